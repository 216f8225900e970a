/* Shared by the files that make findings: check*.c, describe.c, recommend.c and roles.c. PURE. Private to plan/. */
#ifndef REGENT_PLAN_CHECK_FINDINGS_H
#define REGENT_PLAN_CHECK_FINDINGS_H

#include "model/traits.h"
#include "plan/check.h"
#include "plan/due/admit.h"
#include "plan/rules/work.h"

struct checked {
    const struct work *w;
    const struct survey *surveys; /* [FSM_SERVERS_MAX] */
    uint8_t master, backup;       /* As declared; FSM_SERVER_NONE: none. */
    bool is_free;                 /* Regent lets commits wait for an acker, after the enrolment. */
    bool is_managed;              /* Regent owns the roles, semi-sync and the channels of its members already. */
    check_fn *each;
    void *arg;
};

/* The reading of a server; NULL: it could not be read. Likewise its survey. */
const struct view_facts *findings_facts(const struct checked *c, uint8_t server);
const struct survey *findings_survey(const struct checked *c, uint8_t server);

/* "SET GLOBAL name = value;" into the statements, and "name = value" into the lines for the option file. */
void findings_set(struct check_finding *f, const char *name, const char *value);
void findings_add_option(struct check_finding *f, const char *name, const char *value);
/* The same with the value of model/settings.h. One that needs a restart gets no statement. */
void findings_correct(struct check_finding *f, const struct view_facts *facts, enum setting_id id);

/* The GRANT of 'privileges' on 'on' ("": all) to 'account' into the statements. */
void findings_grant(struct check_finding *f, const char *privileges, const char *on, const char *account);
/* The statements that give a channel this setting. */
void findings_change_channel(const struct view_facts *facts, const struct view_channel *ch, const char *setting,
                             struct check_finding *f);

/* Its last transaction in some domain is one that it wrote itself, and the master lacks. */
bool findings_has_own(const struct checked *c, uint8_t server);

/* Fills '*f' for a condition of a server that was read. False: it is met, and not worth a line. */
bool findings_describe(const struct checked *c, uint8_t server, enum admit_point point, struct check_finding *f);
/* The same for the rule that no other replica than the backup acknowledges (A6). */
void findings_describe_stranger(const struct checked *c, uint8_t server, struct check_finding *f);

/* True for a member of a managed cluster. */
bool findings_is_managed(const struct checked *c, uint8_t server);
/* Takes the statements and the lines for the option file out of a finding, and says why. */
void findings_withhold(struct check_finding *f, const char *why);

/* So that no commit comes to wait for a missing acker (check_waits.c). The lines that precede all others: */
void findings_prepare_waits(const struct checked *c);
/* True when the list may let commits wait for the backup without a limit. */
bool findings_may_wait(const struct checked *c);
/* True when the list may stop the other replicas from acknowledging. */
bool findings_may_drop_ackers(const struct checked *c);
/* The acknowledgements that a commit waits for, after those first lines. */
uint32_t findings_acks_n(const struct checked *c);

/* Lists Galera, Group Replication and what rules out semi-sync. True when that hinders a failover. */
bool findings_report_unfit(const struct checked *c);

/* How much a server looks like the master: it feeds others, receives from none of them, and is open, in this order of
 * weight. */
unsigned findings_rank_master(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);

/* Points that only a survey knows, server by server: those that the enrolment refuses (A3), then advice. */
void recommend_boot(const struct checked *c, uint8_t server);
void recommend_accounts(const struct checked *c, uint8_t server);
void recommend_settings(const struct checked *c, uint8_t server);
void recommend_appliers(const struct checked *c, uint8_t server);
void recommend_passwords(const struct checked *c);
void recommend_tables(const struct checked *c);
void recommend_replicas(const struct checked *c);
void recommend_privileged(const struct checked *c);

/* MySQL's own (check_mysql.c): the statements for three points, the points of a surveyed server, the unit. */
void findings_describe_gtid_mode(const struct checked *c, uint8_t server, struct check_finding *f);
void findings_describe_plugins(const struct checked *c, uint8_t server, struct check_finding *f);
void findings_describe_format(const struct checked *c, uint8_t server, struct check_finding *f);
void recommend_for_mysql(const struct checked *c, uint8_t server);
void recommend_unit(const struct checked *c);

/* True when its writes come back to it, and all servers on their way are writable. */
bool findings_is_in_writable_circle(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);

#endif

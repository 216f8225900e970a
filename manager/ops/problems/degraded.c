/* What a working cluster may lack, apart from healthy servers: private.h. */
#include "fsm/channel.h"
#include "fsm/recover.h"
#include "fsm/site.h"
#include "manager/ops/problems/private.h"
#include "model/advice.h"
#include "plan/channels.h"
#include "plan/lease.h"
#include "plan/unit.h"
#include "plan/zones.h"

static void quote(const struct problem_search *s, enum problem_code code, const char *subject, const char *finding)
{
    struct problem p;
    problem_clear(&p, subject);
    problem_quote(&p, code, finding);
    s->found(s->arg, &p);
}

static const char *master_of(const struct report_cluster *c)
{
    return name_of(c->cluster, c->cluster->master);
}

bool problem_of_suspect(const struct report_cluster *c, struct problem *p)
{
    if (c->diagnosis == NULL || observed_is(c, DIAGNOSIS_OK) || observed_is(c, DIAGNOSIS_PAUSED)) return false;
    problem_clear(p, master_of(c));
    bool is_unread = report_facts(c->view, c->cluster->master) == NULL && !observed_is(c, DIAGNOSIS_BLIND);
    problem_is(p, is_unread ? PROBLEM_MASTER_UNREAD : PROBLEM_MASTER_SUSPECT, "%s: %s.", p->subject,
               diagnosis_text(c->diagnosis->row));
    problem_doing(p, "Regent does not fail over while the master may be alive.");
    problem_refer(p, "If that lasts, see which managers and replicas reach it, and check the network.", c->cluster);
    return true;
}

/* A setting that an operator has to change on the master. In a reign without ackers Regent itself keeps semi-sync off:
 * otherwise commits would wait for ever. */
static const char *source_problem(const struct report_cluster *c, const struct fsm_reign *reign)
{
    const struct view_facts *seen = report_facts(c->view, c->cluster->master);
    if (seen == NULL) return NULL;
    struct view_facts facts = *seen;
    if (fsm_reign_awaited(c->cluster, reign) == 0) facts.source_enabled = facts.source_on = true;
    return proof_master_problem(&facts, reign != NULL ? reign->k : 0);
}

static bool find_doubted_replica(const struct problem_search *s, const struct report_cluster *c)
{
    fsm_set doubted = fsm_doubted_replicas(c->state, c->cluster);
    uint8_t unread = c->view != NULL ? proof_find_unread(c->cluster, c->view, doubted) : FSM_SERVER_NONE;
    struct problem p;
    if (unread == FSM_SERVER_NONE) return false;
    problem_clear(&p, name_of(c->cluster, unread));
    bool is_flagged = fsm_set_has(fsm_reign_current(c->cluster)->flagged, unread);
    problem_is(&p, PROBLEM_UNPROTECTED, "%s cannot be read, and %s: a failover now may lose writes.", p.subject,
               is_flagged ? "it had semi-sync switched on when the cluster was added"
                          : "the lost managers may have made it a semi-sync replica");
    problem_doing(&p, "Regent counts writes as protected again when it has read that server.");
    problem_next(&p, "Bring it back. If it will never run again, remove it with --gone.");
    s->found(s->arg, &p);
    return true;
}

static void find_protection(const struct problem_search *s, const struct report_cluster *c)
{
    const struct fsm_cluster *cluster = c->cluster;
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    const char *setting = source_problem(c, reign);
    struct problem p;
    if (cluster->durability == DURABILITY_ASYNC) return;
    if (setting != NULL) {
        quote(s, PROBLEM_UNPROTECTED, master_of(c), setting);
        return;
    }
    if (find_doubted_replica(s, c)) return;
    problem_clear(&p, "");
    bool is_unprotected = reign == NULL || !reign->lossless || reign->ackers == 0;
    if (is_unprotected && fsm_site_is_standby(cluster)) {
        problem_is(&p, PROBLEM_DEGRADED, "No semi-sync replica is ready for the time when this site becomes primary.");
        problem_doing(&p, "Regent connects one as soon as a replica is fit for it.");
    } else if (is_unprotected) {
        problem_is(&p, PROBLEM_UNPROTECTED, "Commits are not protected by a semi-sync replica: a failover now may lose "
                                            "writes.");
        problem_doing(&p, "Regent protects them again as soon as a replica can acknowledge them.");
    } else if (cluster->backup == FSM_SERVER_NONE) {
        problem_is(&p, PROBLEM_DEGRADED, "There is no backup master.");
        problem_doing(&p, "Regent chooses one as soon as a replica is fit for it.");
    } else if (reign->k < cluster->acks_n) {
        problem_is(&p, PROBLEM_DEGRADED, "Commits wait for fewer acknowledgements than `ackers` in the cluster file, "
                                         "so a write has fewer copies.");
        problem_doing(&p, "Regent raises the count when enough replicas acknowledge.");
    } else {
        return;
    }
    problem_next(&p, "If that lasts, repair or add a replica.");
    s->found(s->arg, &p);
}

static void find_rules(const struct problem_search *s, const struct fsm_cluster *cluster)
{
    struct zones_finding found[ZONES_FAULTS_N];
    unsigned found_n = zones_check(cluster, cluster->master, found);
    for (const struct zones_finding *z = found; z < found + found_n; z++) {
        struct problem p;
        problem_clear(&p, "");
        problem_is(&p, z->fault == ZONES_NO_CANDIDATE ? PROBLEM_NO_CANDIDATE : PROBLEM_RULE_NOT_MET, "%s", z->what);
        problem_doing(&p, "%s", z->doing);
        problem_next(&p, "%s", z->next);
        if (z->fault == ZONES_MASTER_NEVER) problem_offer(&p, "switchover", cluster);
        s->found(s->arg, &p);
    }
}

static void find_nodes(const struct problem_search *s, const struct report_cluster *c)
{
    for (uint8_t i = 0; i < c->cluster->nodes.n; i++) {
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        const struct fsm_node *node = &c->cluster->nodes.list[i];
        if (text_equal(report_node_health(c, node, &why), "down")) quote(s, PROBLEM_SERVER_DOWN, node->name, buffer);
    }
}

/* An operator switched semi-sync on: Regent leaves it as it is. */
static void find_unwanted_semi_sync(const struct problem_search *s, const struct report_cluster *c)
{
    const struct view_facts *master = report_facts(c->view, c->cluster->master);
    if (c->cluster->durability != DURABILITY_ASYNC || master == NULL || !master->source_enabled) return;
    quote(s, PROBLEM_DEGRADED, master_of(c),
          ADVICE(master, "semi-sync is on, though the cluster is async: SET GLOBAL ", ADVICE_SEMI_SYNC,
                 "_enabled = 0, or declare another durability"));
}

static void find_units(const struct problem_search *s, const struct fsm_cluster *cluster)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text names = TEXT_ON(buffer);
    struct problem p;
    fsm_set servers = unit_unconfirmed(cluster);
    if (servers == 0) return;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_set_has(servers, i)) text_addf(&names, "%s%s", names.len > 0 ? ", " : "", cluster->servers[i].name);
    }
    problem_clear(&p, "");
    problem_is(&p, fsm_set_has(servers, cluster->master) ? PROBLEM_UNCONFIRMED : PROBLEM_DEGRADED,
               "MySQL answers OK to waiting commits on SIGTERM, which a systemd unit may send (not confirmed: %s).",
               buffer);
    problem_doing(&p, "Regent replaces a lost master only if its unit is confirmed.");
    problem_next(&p, "Set KillSignal=SIGKILL and Restart=no in the unit of every server, then confirm that.");
    problem_offer(&p, "cluster confirm", cluster);
    s->found(s->arg, &p);
}

static void find_lease(const struct problem_search *s, const struct report_cluster *c)
{
    char line[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(line);
    if (c->input != NULL && observed_by_leader(c)) lease_report(c->input, &t);
    if (t.len > 0) quote(s, PROBLEM_DEGRADED, master_of(c), line);
}

/* A setting that a restart has lost would show only after the next failover. */
static void add_ring_finding(void *arg, const struct ring_finding *finding)
{
    const struct problem_search *s = arg;
    struct problem p;
    if (finding->level != RING_REFUSAL || text_equal(finding->point, "unread")) return;
    problem_clear(&p, finding->server);
    problem_quote(&p, PROBLEM_DEGRADED, finding->why);
    problem_next(&p, "Make the repair that the check of the channels prints.");
    (void)TEXT_COPY(p.command, "regent channel check");
    s->found(s->arg, &p);
}

static void find_channel(const struct problem_search *s, const struct report_cluster *c,
                         const struct fsm_channel *channel)
{
    struct channel_report r;
    struct problem p;
    channel_report(c->input, channel, &r);
    problem_clear(&p, channel->spec.name);
    if (!r.is_well) {
        problem_is(&p, PROBLEM_CHANNEL, "The channel %s: %s: %s.", p.subject, r.state, r.problem);
        problem_next(&p, STEP_IS_IN_FINDING);
    } else if (s->lag_max_ms > 0 && r.lag_ms > s->lag_max_ms) {
        problem_is(&p, PROBLEM_CHANNEL, "The channel %s is %lld s behind: %s has old data of other clusters.",
                   p.subject, (long long)r.lag_ms / 1000, c->cluster->name);
        problem_next(&p, "See what the SQL thread does on the server that reads it, and on its source.");
        (void)TEXT_COPY(p.command, "SHOW PROCESSLIST;");
    } else {
        return;
    }
    problem_doing(&p, "Regent keeps watching it.");
    s->found(s->arg, &p);
}

static void find_differences(const struct problem_search *s, const struct fsm_cluster *cluster)
{
    for (const struct fsm_channel *ch = cluster->channels; ch < cluster->channels + cluster->channels_n; ch++) {
        struct problem p;
        if (!ch->difference.is_found) continue;
        problem_clear(&p, ch->spec.name);
        problem_is(&p, PROBLEM_CLUSTERS_DIFFER, "The channel %s: %s.", p.subject, ch->difference.first);
        problem_doing(&p, "Regent cannot tell which cluster is right, and repairs nothing.");
        problem_next(&p, "List the rows that differ.");
        TEXT_FORMAT(p.command, "regent verify --channel %s", p.subject);
        s->found(s->arg, &p);
    }
}

void problems_of_degraded(const struct problem_search *s, const struct report_cluster *c)
{
    struct problem_search of_ring = *s;
    find_nodes(s, c);
    find_protection(s, c);
    find_rules(s, c->cluster);
    find_lease(s, c);
    bool is_explained = problems_of_standby(s, c);
    for (uint8_t i = 0; !is_explained && c->input != NULL && i < c->cluster->channels_n; i++) {
        find_channel(s, c, &c->cluster->channels[i]);
    }
    if (c->input != NULL && fsm_cluster_is_linked(c->state, c->cluster)) {
        ring_check(c->input, add_ring_finding, &of_ring);
    }
    find_differences(s, c->cluster);
    find_unwanted_semi_sync(s, c);
    find_units(s, c->cluster);
}

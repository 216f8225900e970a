/* Logins in status and explain: managers that a server refuses, and servers that query a name server at
 * each login; and other advice. PURE but for the JSON. */
#include "manager/ops/report.h"
#include "model/advice.h"
#include "plan/channels.h"
#include "plan/foresee.h"
#include "plan/series.h"

bool report_refused_manager(const struct report_cluster *c, uint8_t server, struct text *text)
{
    for (uint8_t m = 0; c->view != NULL && m < c->view->managers_n && m < VIEW_MANAGERS_MAX; m++) {
        const struct view_manager *manager = &c->view->managers[m];
        const struct view_observation *o = &manager->servers[server];
        if (!manager->heard && m != c->view->self) continue;
        if (o->outcome == VIEW_LOGIN_REFUSED) {
            text_addf(text, "refuses the login of manager %s (%s); the other managers watch it meanwhile",
                      manager->name, o->error);
        } else if (view_cannot_probe(o)) {
            text_addf(text, "is not watched by manager %s (%s)", manager->name, o->error);
        } else if (o->refuses_control && !c->view->managers[c->view->self].servers[server].refuses_control) {
            text_addf(text, "refuses the control account of manager %s, which could not fail over as the leader: "
                            "check its credentials file, and the account", manager->name);
        } else {
            continue;
        }
        return true;
    }
    return false;
}

/* With two servers no replica could take the place of a lost acker anyway. */
static void advise_own_accounts(const struct report_cluster *c, struct text *text)
{
    unsigned n = 0;
    if (c->view == NULL || c->cluster->durability == DURABILITY_ASYNC || c->cluster->servers_n < 3) return;
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        const char *user = c->view->managers[c->view->self].servers[i].facts.channels[0].user;
        bool is_due = i == c->cluster->backup || c->view->own_users[i][0] == '\0';
        if (user[0] == '\0' || !is_due || text_equal(user, c->view->own_users[i])) continue;
        text_addf(text, "%s%s", n++ > 0 ? ", " : text->len > 0 ? "\n" : "", c->cluster->servers[i].name);
    }
    if (n == 0) return;
    text_add(text, ": the replication account is shared. With one for each server, a failover stays possible after "
                   "the backup master is lost. regent cluster accounts creates them "
                   "(docs/reference/accounts.md#an-account-for-each-server)");
}

/* The enrolment made them frequent, so a person has changed them. */
static void advise_heartbeats(const struct report_cluster *c, json_t *lines)
{
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        const struct fsm_server *s = &c->cluster->servers[i];
        const struct view_facts *facts = report_facts(c->view, i);
        if (facts == NULL || s->state != SERVER_MEMBER || facts->channels_n != 1) continue;
        uint32_t period_ms = facts->channels[0].heartbeat_period_ms;
        bool is_frequent = period_ms > 0 && period_ms <= c->cluster->timeout_ms / 4;
        if (is_frequent || facts->channels[0].io != VIEW_IO_YES || facts->channels[0].delay_s > 0) continue;
        json_t *line = json_sprintf("%s: its heartbeats are too rare to detect a silent master. While the master works "
                                    "and it has no lag: %s", s->name,
                                    ADVICE(facts, "", ADVICE_CHANGE("HEARTBEAT_PERIOD = 0.25", ", "), " there"));
        MUST(json_array_append_new(lines, line) == 0);
    }
}

static bool name_by_password(const struct report_cluster *c, struct view_password sought, struct text *text)
{
    for (uint8_t i = 0; c->view != NULL && i < c->cluster->servers_n; i++) {
        const struct view_password *p = &c->view->managers[c->view->self].servers[i].passwords;
        bool is_found = (sought.expires && p->expires) || (sought.is_native && p->is_native);
        if (is_found) text_addf(text, "%s%s", text->len > 0 ? ", " : "", c->cluster->servers[i].name);
    }
    return text->len > 0;
}

bool report_expiring_passwords(const struct report_cluster *c, struct text *text)
{
    return name_by_password(c, (struct view_password){.expires = true}, text);
}

static void advise_passwords(const struct report_cluster *c, json_t *lines)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    if (!name_by_password(c, (struct view_password){.is_native = true}, &text)) return;
    text_add(&text, ": accounts of Regent use mysql_native_password, which MySQL 8.4 locks out by default, and 9 "
                    "always. Change them before an upgrade "
                    "(docs/reference/accounts.md#accounts-that-will-not-last)");
    MUST(json_array_append_new(lines, report_string(buffer)) == 0);
}

static void advise_series(const struct report_cluster *c, json_t *lines)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    if (c->view == NULL) return;
    series_warn(c->cluster, c->view, c->cluster->master, &text);
    if (c->foresight != NULL && c->foresight->is_possible) {
        char warning[REPORT_TEXT_SIZE];
        struct text next = TEXT_ON(warning);
        series_warn(c->cluster, c->view, c->foresight->to, &next);
        if (next.len > 0) text_addf(&text, "after a failover, %s", warning);
    }
    json_t *more = report_lines(buffer);
    MUST(json_array_extend(lines, more) == 0);
    json_decref(more);
}

static void advise_on_ring(void *lines, const struct ring_finding *f)
{
    char line[REPORT_TEXT_SIZE];
    if (!f->is_silent) return;
    TEXT_FORMAT(line, "%s: %s%s%s", f->server, f->why, f->sql[0] != '\0' ? ": " : "", f->sql);
    MUST(json_array_append_new(lines, report_string(line)) == 0);
}

json_t *report_advice(const struct report_cluster *c)
{
    if (c->cluster->watch_only) return json_array(); /* `cluster manage --dry-run` has it. */
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        const struct view_facts *facts = report_facts(c->view, i);
        if (facts == NULL || !facts->resolves_names) continue;
        text_addf(&text, "%s%s", text.len > 0 ? ", " : "", c->cluster->servers[i].name);
    }
    if (text.len > 0) {
        text_add(&text, ": skip_name_resolve is off, so each login there waits for a name server, 10 s and more when "
                        "that does not answer, and so does a failover. If no account is limited to a host name "
                        "(root@localhost is, for logins by TCP), put skip_name_resolve=1 into the option file; it "
                        "takes effect at the next restart");
    }
    bool is_ndb = c->cluster->flavour == FLAVOUR_NDB;
    if (!is_ndb) advise_own_accounts(c, &text);
    json_t *lines = report_lines(buffer);
    advise_passwords(c, lines);
    if (!is_ndb) advise_heartbeats(c, lines);
    if (!is_ndb) advise_series(c, lines);
    bool reads_others = c->cluster->channels_n > 0 && c->input != NULL && c->broken == NULL;
    if (!is_ndb && reads_others) ring_check(c->input, advise_on_ring, lines);
    return lines;
}

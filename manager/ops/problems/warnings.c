/* Problems that leave the state of a cluster and the health of a server as they are: private.h. */
#include <string.h>

#include "fsm/site.h"
#include "fsm/verify.h"
#include "manager/ops/problems/private.h"
#include "plan/evidence.h"
#include "plan/foresee.h"
#include "plan/host_times.h"
#include "plan/options.h"
#include "plan/traffic.h"

enum { DISK_FREE_PERCENT = 10, HOOK_S = 3600 };

void problems_of_lag(const struct problem_search *s, const struct report_cluster *c, uint8_t server)
{
    const struct view_facts *f = report_facts(c->view, server);
    struct problem p;
    if (server == c->cluster->master || f == NULL || f->channels_n == 0 || c->cluster->flavour == FLAVOUR_NDB) return;
    int64_t lag_ms = f->channels[0].lag_ms - (int64_t)f->channels[0].delay_s * 1000;
    if (s->lag_max_ms == 0 || lag_ms <= s->lag_max_ms) return;
    problem_clear(&p, c->cluster->servers[server].name);
    problem_is(&p, PROBLEM_LAG, "%s is %lld s behind, so its readers get old data.", p.subject,
               (long long)lag_ms / 1000);
    problem_doing(&p, "Regent would let it catch up before it promotes it.");
    problem_next(&p, "See what the SQL thread of %s does.", p.subject);
    (void)TEXT_COPY(p.command, "SHOW PROCESSLIST;");
    s->found(s->arg, &p);
}

void problems_of_disk(const struct problem_search *s, const struct report_cluster *c, uint8_t server)
{
    const struct host_view *host = c->input != NULL ? c->input->hosts[server] : NULL;
    struct problem p;
    if (host == NULL) return;
    const struct host_gauges *g = &host->report.gauges;
    if (g->free_bytes >= g->disk_bytes / 100 * DISK_FREE_PERCENT) return;
    problem_clear(&p, c->cluster->servers[server].name);
    problem_is(&p, PROBLEM_DISK_LOW, "%s has %llu MB left on the disk of its data, less than %d %%. Commits hang when "
               "it is full.", p.subject, (unsigned long long)g->free_bytes / 1000000, DISK_FREE_PERCENT);
    problem_doing(&p, "Regent frees no space by itself.");
    problem_next(&p, "Add space, or delete files that are not the server's.");
    s->found(s->arg, &p);
}

void problems_of_options(const struct problem_search *s, const struct report_cluster *c, uint8_t server)
{
    struct problem p;
    if (c->input == NULL || fsm_options_change_runs(&c->cluster->options_change)) return;
    if (c->cluster->server_options[0] == '\0' && c->cluster->options_change.step != OPTIONS_UNDONE) return;
    const struct host_options *found = options_found(c->input, server);
    const struct host_view *host = c->input->hosts[server];
    bool lacks_agent = host != NULL ? !host->report.can_set_options : c->input->led_ms > HOST_SEARCH_MS;
    problem_clear(&p, c->cluster->servers[server].name);
    if (found != NULL && found->text[0] != '\0') {
        problem_is(&p, PROBLEM_OPTIONS, "%s does not have the declared options: %s.", p.subject, found->text);
        problem_doing(&p, "Regent leaves the running server as it is.");
        problem_next(&p, found->needs_restart ? "Restart it." : "Correct the cause, and set them again.");
        if (found->needs_restart) problem_offer_on_subject(&p, "server restart", c->cluster);
        else problem_offer(&p, "cluster set", c->cluster);
    } else if (lacks_agent && c->cluster->server_options[0] != '\0') {
        problem_is(&p, PROBLEM_OPTIONS, "%s has no agent that keeps the declared options.", p.subject);
        problem_doing(&p, "Regent neither sets nor checks them there.");
        problem_next(&p, "Start or upgrade its agent.");
    } else {
        return;
    }
    s->found(s->arg, &p);
}

/* An open alarm stays until the forecast is known to be well within the budget, so that it does not flap. */
static bool find_slow_failover(const struct problem_search *s, const struct report_cluster *c, struct problem *p)
{
    if (c->foresight == NULL || !c->foresight->is_possible) return false;
    const struct forecast *f = &c->foresight->forecast;
    uint32_t budget_ms = fsm_failover_budget_ms(c->cluster->failover_budget_ms);
    bool is_near = (f->outage_ms >= 0 ? f->outage_ms : f->most_ms) > budget_ms / 4 * 3;
    if (!f->is_over_budget && !(s->has_budget_alarm && is_near)) return false;
    char buffer[REPORT_TEXT_SIZE];
    struct text outage = TEXT_ON(buffer);
    forecast_describe(c->cluster, f, &outage);
    problem_is(p, PROBLEM_SLOW_FAILOVER, "A failover would be slow: failover_budget is %g s, and the expected outage "
               "is %s.", budget_ms / 1000.0, buffer);
    problem_doing(p, "Regent would wait for that, so that no write is lost.");
    problem_next(p, "Pause batch jobs until %s has caught up.", c->cluster->servers[f->server].name);
    return true;
}

bool problems_is_of_failed_hook(const struct fsm_event *event)
{
    return text_equal(event->kind, "hook.failed") || text_equal(event->kind, "hook.retry");
}

uint64_t problems_count_quiet_events(const struct fsm_state *state)
{
    uint64_t n = state->events_n, first = fsm_events_first(state);
    while (n > first && !problems_is_of_failed_hook(fsm_event_at(state, n - 1))) n--;
    return state->events_n - n;
}

/* True when the hook of that event has succeeded for its cluster since. */
static bool is_done_since(const struct fsm_state *state, uint64_t retry_n)
{
    const struct fsm_event *retry = fsm_event_at(state, retry_n);
    for (uint64_t n = retry_n + 1; n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        if (!text_equal(e->kind, "hook.done") || !text_equal(e->cluster, retry->cluster)) continue;
        if (text_equal(EVENT_FIELD(e, "hook"), EVENT_FIELD(retry, "hook"))) return true;
    }
    return false;
}

/* A name that was not moved to the new master is an outage that no probe shows. */
static bool find_failed_hook(const struct problem_search *s, const struct report_cluster *c, struct problem *p)
{
    const struct fsm_state *state = c->state;
    if (c->input == NULL) return false;
    for (uint64_t n = state->events_n - s->quiet_events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(state, n - 1);
        if (c->input->wall.us - e->time.us > HOOK_S * INT64_C(1000000)) return false;
        if (!problems_is_of_failed_hook(e) || !text_equal(e->cluster, c->cluster->name)) continue;
        if (text_equal(EVENT_FIELD(e, "point"), "alarm")) continue; /* That is a problem of the managers. */
        if (text_equal(e->kind, "hook.retry")) {
            if (is_done_since(state, n - 1)) continue;
            problem_is(p, PROBLEM_HOOK, "A hook has not succeeded yet: %s.", PHRASE_SHOWN(e->text));
            problem_doing(p, "Regent tries it again.");
            problem_next(p, "Correct what it waits for, or do its work by hand.");
            return true;
        }
        problem_is(p, PROBLEM_HOOK, "A hook has failed within the last hour: %s.", PHRASE_SHOWN(e->text));
        problem_doing(p, "Regent does not repeat that run.");
        problem_next(p, "Check whether its work is still to be done, and do it by hand.");
        return true;
    }
    return false;
}

/* It raises no alarm, which would fail too. So only status and outside monitoring can tell. */
void problems_of_alarm_hooks(const struct problem_search *s, const struct answer_world *w)
{
    const struct fsm_state *state = w->state;
    struct problem p;
    for (uint64_t n = state->events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(state, n - 1);
        if (w->wall.us - e->time.us > HOOK_S * INT64_C(1000000)) return;
        if (!text_equal(e->kind, "hook.failed") || !text_equal(EVENT_FIELD(e, "point"), "alarm")) continue;
        problem_clear(&p, "");
        problem_is(&p, PROBLEM_ALARM_HOOK, "An alarm hook has failed within the last hour: %s.", PHRASE_SHOWN(e->text));
        problem_doing(&p, "Regent does not send that alarm again.");
        problem_next(&p, "Repair the hook on every manager, and see which alarms you have missed.");
        (void)TEXT_COPY(p.command, "regent alarm list");
        s->found(s->arg, &p);
        return;
    }
}

/* No operator waits for the result of a scheduled run. Differences are problems of their servers. */
static bool find_failed_verification(const struct fsm_cluster *cluster, const struct fsm_channel *channel,
                                     struct problem *p)
{
    const struct fsm_verify *v = fsm_verify_of(cluster, channel);
    if (!v->is_scheduled || v->state != VERIFY_FAILED || fsm_verify_every_ms(cluster, channel) == 0) return false;
    problem_is(p, PROBLEM_VERIFY, "The scheduled verification has failed: %s.", PHRASE_SHOWN(v->text));
    problem_doing(p, "Regent tries again at the next scheduled time.");
    problem_next(p, "Correct the cause, then compare the data again.");
    if (channel == NULL) problem_offer(p, "verify", cluster);
    else TEXT_FORMAT(p->command, "regent verify --channel %s", channel->spec.name);
    return true;
}

static bool find_expiring_passwords(const struct report_cluster *c, struct problem *p)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text servers = TEXT_ON(buffer);
    if (!report_expiring_passwords(c, &servers)) return false;
    problem_is(p, PROBLEM_PASSWORD, "%s: passwords of Regent will expire (default_password_lifetime, or the account's "
               "own).", buffer);
    problem_doing(p, "Regent cannot fail over from that day on.");
    problem_next(p, "On %s: ALTER USER ... PASSWORD EXPIRE NEVER for each account in %s.",
                 c->cluster->flavour == FLAVOUR_NDB ? "each SQL node" : place_for_writes(c->cluster),
                 c->cluster->defaults_file);
    return true;
}

/* The command runs on an operator's machine, so no manager knows whether it still does. */
static void list_rotation(const struct problem_search *s, const struct report_cluster *c)
{
    struct problem p;
    if (!c->is_rotating) return;
    problem_clear(&p, "");
    problem_is(&p, PROBLEM_ROTATION, "A change of Regent's passwords is unfinished, so the old ones may still work.");
    problem_doing(&p, "Regent does not continue it by itself.");
    problem_next(&p, "Finish it, unless its command still runs.");
    TEXT_FORMAT(p.command, "regent cluster accounts %s --rotate", c->cluster->name);
    s->found(s->arg, &p);
}

static void list_unverified(const struct problem_search *s, const struct report_cluster *c)
{
    const struct fsm_channel *channel = fsm_site_channel(c->cluster);
    struct problem p;
    if (channel == NULL || !c->cluster->site.is_unverified) return;
    problem_clear(&p, channel->spec.name);
    problem_is(&p, PROBLEM_NOT_COMPARED, "The rows of this standby site were not compared with those of %s yet.",
               c->cluster->site.primary);
    if (channel->verify.state == VERIFY_RUNNING || channel->verify.all_ended.us == 0) {
        problem_doing(&p, "Regent compares them while the channel runs.");
    } else if (channel->verify.state == VERIFY_INCOMPLETE) {
        problem_doing(&p, "Regent has compared only a part, and uses the site as usual.");
        problem_next(&p, "This can wait until morning: see what was left out. regent server trust on its head accepts "
                         "that.");
        TEXT_FORMAT(p.command, "regent verification show --channel %s", channel->spec.name);
    } else {
        problem_doing(&p, "Regent knows of no difference, and uses it as usual.");
        problem_next(&p, "This can wait until morning: compare the data. The command names any missing grant.");
        TEXT_FORMAT(p.command, "regent verify --channel %s", channel->spec.name);
    }
    s->found(s->arg, &p);
}

/* An outage that no probe shows. An agent that is only cut off from the leader keeps the address. */
static void list_missing_vip(const struct problem_search *s, const struct report_cluster *c)
{
    uint8_t master = c->cluster->master;
    struct problem p;
    if (c->input == NULL || master == FSM_SERVER_NONE || !observed_by_leader(c)) return;
    if (!traffic_master_lacks_vip(c->input)) return;
    problem_clear(&p, c->cluster->servers[master].name);
    problem_is(&p, PROBLEM_NO_VIP, "No agent reports the virtual IP on the master %s, so clients may not reach it.",
               p.subject);
    problem_doing(&p, "Regent does not replace a working master for that.");
    problem_next(&p, "Check that regent-agent runs on %s, with the same `vip` as the others, and read its log.",
                 p.subject);
    s->found(s->arg, &p);
}

/* The last plan that was to give the server its own account, if it has failed; else NULL. */
static const struct fsm_plan *find_failed_account(const struct report_cluster *c, uint8_t server)
{
    uint8_t place = fsm_cluster_index(c->state, c->cluster);
    const struct fsm_plan *plans = fsm_plans_of(c->state, place), *last = NULL;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || p->cluster != place || p->kind != PLAN_ACCOUNT || p->from != server) continue;
        if (p->state != PLAN_STATE_RUNNING && (last == NULL || p->token > last->token)) last = p;
    }
    return last != NULL && phrase_has(last->reason, PHRASE_no_account) ? last : NULL;
}

/* It replicates all the same, so only a failover would show this. */
static void list_shared_account(const struct problem_search *s, const struct report_cluster *c, uint8_t server)
{
    struct problem p;
    if (c->view == NULL || server == c->cluster->master || !evidence_reached(c->cluster, c->view, server)) return;
    const struct view_facts *f = &evidence_self(c->view, server)->facts;
    const char *own = c->view->own_users[server];
    if (own[0] == '\0' || f->channels_n == 0 || text_equal(f->channels[0].user, own)) return;
    const struct fsm_plan *failed = find_failed_account(c, server);
    if (failed == NULL) return;
    problem_clear(&p, c->cluster->servers[server].name);
    problem_is(&p, PROBLEM_SHARED_ACCOUNT, "%s.", PHRASE_SHOWN(failed->reason));
    problem_doing(&p, "Regent leaves it its present account, and cannot lock it out if it is lost.");
    problem_next(&p, "Create or correct the account %s on %s. regent cluster accounts FILE --sql prints its "
                     "statements.", own, place_for_writes(c->cluster));
    s->found(s->arg, &p);
}

static bool has_host_name(const char *address)
{
    return address[0] != '[' && address[strspn(address, "0123456789.:")] != '\0';
}

/* A host may have several names, and none is looked up here: then the name of the manager decides. */
static bool lacks_manager(const struct host_report *r, const struct fsm_member *m)
{
    for (const struct host_manager *known = r->managers; known < r->managers + r->managers_n; known++) {
        bool may_be_alias = has_host_name(known->address) || has_host_name(m->address);
        if (text_equal(known->address, m->address) || (may_be_alias && text_equal(known->name, m->name))) return false;
    }
    return r->managers_n > 0;
}

/* An agent that is connected works on without any manager of its file, so nothing else shows this in time. */
static void list_unknown_manager(const struct problem_search *s, const struct report_cluster *c,
                                 const struct fsm_member *m)
{
    char names[REPORT_TEXT_SIZE / 2];
    struct text servers = TEXT_ON(names);
    struct problem p;
    if (m->want != MEMBER_VOTER || c->input == NULL || !observed_by_leader(c)) return;
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        if (c->input->hosts[i] == NULL || !lacks_manager(&c->input->hosts[i]->report, m)) continue;
        text_addf(&servers, "%s%s", servers.len > 0 ? ", " : "", c->cluster->servers[i].name);
    }
    if (servers.len == 0) return;
    text_mark_cut(&servers);
    problem_clear(&p, m->name);
    problem_is(&p, PROBLEM_AGENT_GROUP, "The agent.yaml of %s lacks %s (%s). An agent finds no leader once the "
               "managers of its file are gone.", names, m->name, m->address);
    problem_doing(&p, "Regent does not change that file.");
    problem_next(&p, "Correct `group` there, and restart each agent when `regent-agent --check` accepts its file.");
    s->found(s->arg, &p);
}

void problems_of_warnings(const struct problem_search *s, const struct report_cluster *c)
{
    struct problem p;
    problem_clear(&p, "");
    list_missing_vip(s, c);
    for (uint8_t i = 0; i < c->state->members_n; i++) list_unknown_manager(s, c, &c->state->members[i]);
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) list_shared_account(s, c, i);
    list_rotation(s, c);
    list_unverified(s, c);
    if (find_expiring_passwords(c, &p)) s->found(s->arg, &p);
    if (find_failed_hook(s, c, &p)) s->found(s->arg, &p);
    if (find_slow_failover(s, c, &p)) s->found(s->arg, &p);
    if (find_failed_verification(c->cluster, NULL, &p)) s->found(s->arg, &p);
    for (uint8_t i = 0; i < c->cluster->channels_n; i++) {
        problem_clear(&p, "");
        if (find_failed_verification(c->cluster, &c->cluster->channels[i], &p)) s->found(s->arg, &p);
    }
}

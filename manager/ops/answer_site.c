/* Requests about sets of sites: status, switchover, failover. No sockets. */
#include <inttypes.h>
#include <string.h>

#include "fsm/site_move.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/report_private.h"
#include "plan/channels.h"
#include "plan/evidence.h"
#include "plan/host_times.h"
#include "plan/site_move.h"
#include "plan/traffic.h"

enum { STEPS_SIZE = 4096 };

/* False: this manager has seen nothing of that cluster yet. */
static bool take_input(const struct answer_world *w, const struct fsm_cluster *cluster, struct plan_input *in)
{
    const char *next = NULL;
    *in = (struct plan_input){0};
    return w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), in, &next) && in->view != NULL;
}

/* --- status --- */

static json_t *number_or_null(int64_t n)
{
    return n >= 0 ? json_integer(n) : json_null();
}

static json_t *describe_site(const struct answer_world *w, const struct fsm_cluster *cluster)
{
    struct channel_report channel = {.lag_ms = -1};
    struct site_gap gap = {-1, -1};
    struct plan_input in;
    const struct view_observation *master = NULL;
    fsm_set unclosed = 0;
    if (cluster->epoch != 0 && take_input(w, cluster, &in)) {
        master = evidence_asked_last(cluster, in.view, cluster->master);
        unclosed = site_find_unclosed(&in);
        if (fsm_site_channel(cluster) != NULL) channel_report(&in, fsm_site_channel(cluster), &channel);
    }
    if (fsm_site_is_standby(cluster) && take_input(w, fsm_site_primary(w->state, cluster), &in)) {
        gap = site_measure_gap(&in, fsm_cluster_index(w->state, cluster));
    }
    json_t *out = json_object();
    put_string(out, "name", cluster->name);
    put_string(out, "role", fsm_site_is_standby(cluster) ? "standby" : "primary");
    put_name(out, "stage", cluster->site.stage != 0 ? fsm_site_stage_name(cluster->site.stage) : NULL);
    put_name(out, "master", server_name(cluster, cluster->master));
    set_at(out, "writable", master != NULL ? json_boolean(!master->facts.read_only) : json_null());
    put_name(out, "channel", channel.state);
    set_at(out, "lag_ms", number_or_null(channel.lag_ms));
    set_at(out, "behind", number_or_null(gap.unreceived_n));
    set_at(out, "primary_seen_ms", number_or_null(gap.seen_ms));
    set_at(out, "unfenced", names_of_set(cluster, unclosed));
    put_string(out, "problem", channel.problem);
    return out;
}

static json_t *describe_set(const struct answer_world *w, const struct fsm_cluster *primary)
{
    const struct fsm_plan *plan = fsm_site_running_move(w->state, primary);
    json_t *sites = json_array();
    push(sites, describe_site(w, primary));
    FOR_EACH_STANDBY(w->state, primary, standby) push(sites, describe_site(w, standby));
    return json_pack("{s:s, s:I, s:o, s:o}", "primary", primary->name, "epoch", (json_int_t)primary->site.epoch,
                     "plan", plan != NULL ? report_plan(w->state, plan, false) : json_null(), "sites", sites);
}

enum answer_kind answer_site_status(const struct answer_world *w, const struct client_request *r,
                                    struct client_answer *a)
{
    const struct fsm_cluster *named = fsm_cluster_find(w->state, r->cluster);
    json_t *sets = json_array();
    for (const struct fsm_cluster *c = w->state->clusters; c < w->state->clusters + fsm_places_end(w->state); c++) {
        if (!fsm_site_is_in_set(c) || fsm_site_is_standby(c)) continue;
        if (named == NULL || fsm_site_is_same_set(c, named)) push(sets, describe_set(w, c));
    }
    return answer_give(w, a, json_pack("{s:o, s:b}", "sets", sets, "stale", !w->node->established));
}

/* --- switchover and failover --- */

static bool lacks_vip(const struct answer_world *w, const struct fsm_cluster *standby)
{
    struct plan_input in;
    return take_input(w, standby, &in) && traffic_head_would_lack_vip(&in);
}

static enum fsm_code judge(const struct answer_world *w, const struct client_request *r, struct plan_input *in,
                           struct fsm_command *command, struct text *dry)
{
    const struct fsm_cluster *to = fsm_cluster_find(w->state, r->cluster), *primary = fsm_site_primary(w->state, to);
    uint8_t place = fsm_cluster_index(w->state, to);
    if (primary == NULL) {
        text_addf(dry, "%s is no standby site: its cluster file has no `standby_of`", to->name);
        return FSM_INVALID;
    }
    if (r->number != 0 && r->number != to->site.epoch) {
        text_add(dry, "the primary site has changed meanwhile: see regent site status");
        return FSM_STALE;
    }
    if (!take_input(w, primary, in)) {
        text_addf(dry, "%s has seen nothing of %s yet", w->node->name, primary->name);
        return FSM_BUSY;
    }
    if (r->op == CLIENT_SITE_FAILOVER && to->site.stage == SITE_CATCHING_UP) {
        return plan_operator_site_stop_waiting(in, r->accept_loss, command, dry);
    }
    if (to == primary) {
        text_addf(dry, "%s is the primary site already", to->name);
        return FSM_INVALID;
    }
    if (r->op == CLIENT_SITE_FAILOVER) return plan_operator_site_failover(in, place, r->is_down, command, dry);
    if (to->epoch != 0 && lacks_vip(w, to)) {
        text_addf(dry, "the agent of %s is away, so it would not get the virtual IP of %s: start it",
                  to->servers[to->master].name, to->name);
        return in->led_ms > HOST_SEARCH_MS ? FSM_UNSAFE : FSM_BUSY; /* It may still look for this leader. */
    }
    return plan_operator_site_switchover(in, place, r->kill_after_s, command, dry);
}

/* Takes the last line off 'lines', and refuses with it. */
static void refuse_with_last(struct client_answer *a, enum fsm_code code, char *lines)
{
    size_t len = strlen(lines);
    if (len > 0 && lines[len - 1] == '\n') lines[len - 1] = '\0';
    char *last = strrchr(lines, '\n') != NULL ? strrchr(lines, '\n') + 1 : lines;
    answer_refuse(a, code, last);
    *last = '\0';
}

enum answer_kind answer_site_move(const struct answer_world *w, const struct client_request *r,
                                  struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *to = fsm_cluster_find(w->state, r->cluster);
    char buffer[STEPS_SIZE];
    struct text dry = TEXT_ON(buffer);
    struct plan_input in = {0};
    enum fsm_code code = judge(w, r, &in, command, &dry);
    bool freezes = code == FSM_OK && r->op == CLIENT_SITE_SWITCHOVER;
    if (freezes && answer_is_held_by_writer(w, r, &w->state->clusters[in.cluster], in.view, a)) return ANSWER_NOW;
    if (code == FSM_OK && !r->dry_run) return ANSWER_PROPOSE;
    if (code != FSM_OK) refuse_with_last(a, code, buffer);
    attach(a, json_pack("{s:b, s:s, s:o, s:I}", "dry_run", (int)r->dry_run, "result", fsm_code_name(code), "steps",
                        report_lines(buffer), "epoch", (json_int_t)to->site.epoch));
    if (code == FSM_BUSY) answer_offer_retry(w, r, a);
    return ANSWER_NOW;
}

void say_site_move(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                   struct client_answer *a)
{
    (void)w;
    say(a, CLIENT_OK, "site %s to %s began: plan %" PRIu64, r->op == CLIENT_SITE_FAILOVER ? "failover" : "switchover",
        r->cluster, result->value);
}

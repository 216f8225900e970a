/* Problems of a cluster whose automatic failover is off (fsm/brake.h): private.h. */
#include "fsm/brake.h"
#include "fsm/words.h"
#include "lib/clock.h"
#include "manager/ops/maintenance.h"
#include "manager/ops/problems/private.h"
#include "model/traits.h"

enum { DAY_LENGTH = 10, BRAKING_FAILOVERS_N = 3 };

#define ON_COMMAND "Regent replaces a failed master only on your command."

/* NULL: it is no longer kept. */
static const struct fsm_event *find_pause(const struct report_cluster *c)
{
    for (uint64_t n = c->state->events_n, first = fsm_events_first(c->state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(c->state, n - 1);
        if (text_equal(e->kind, "cluster.paused") && text_equal(e->cluster, c->cluster->name)) return e;
    }
    return NULL;
}

static bool is_by_recovery(const struct fsm_event *pause)
{
    struct phrase_reader reader;
    if (pause == NULL) return false;
    phrase_read(&reader, pause->kind, pause->text);
    return phrase_next(&reader) && reader.use.code == PHRASE_paused_by_recovery;
}

static const char *describe_pause(const struct fsm_event *pause, char buffer[FSM_TEXT_SIZE])
{
    char time[32], by[WORDS_BY_SIZE];
    struct text t = text_on(buffer, FSM_TEXT_SIZE);
    if (pause == NULL) return "paused by an operator";
    const char *who = pause->by[0] != '\0' ? words_by(pause->by, by) : "an operator";
    clock_print(pause->time, time);
    text_addf(&t, "paused by %s at %.*s %.5s UTC", is_by_recovery(pause) ? "the recovery of the managers" : who,
              DAY_LENGTH, time, time + DAY_LENGTH + 1);
    return buffer;
}

/* The recovered state may be from before the last failover. */
static void advise_comparison(struct problem *p)
{
    problem_next(p, "Before you resume it, check that the master shown here is the one that applications use.");
}

void problem_of_pause(const struct report_cluster *c, struct problem *p)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text window = TEXT_ON(buffer);
    problem_clear(p, "");
    if (report_window(c, FSM_SERVER_NONE, &window) != NULL) {
        problem_is(p, PROBLEM_MAINTENANCE, "The cluster is %s.", buffer);
        problem_doing(p, "Regent only watches it until then.");
        problem_next(p, "End the maintenance when the work is done.");
        problem_offer(p, "maintenance off", c->cluster);
        return;
    }
    const struct fsm_event *pause = find_pause(c);
    problem_is(p, PROBLEM_PAUSED, "%s: the cluster was %s.",
               c->cluster->flavour == FLAVOUR_NDB ? "The channels into it are not moved" : "Automatic failover is off",
               describe_pause(pause, buffer));
    problem_doing(p, "Regent only watches it, and repairs nothing.");
    if (is_by_recovery(pause)) advise_comparison(p);
    else problem_next(p, "Resume it when the reason for the pause is over.");
    problem_offer(p, "cluster resume", c->cluster);
}

void problem_of_option_files(const struct fsm_cluster *cluster, struct problem *p)
{
    char buffer[FSM_TEXT_SIZE];
    struct text names = TEXT_ON(buffer);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(cluster->boots_open, i)) continue;
        text_addf(&names, "%s%s", names.len > 0 ? ", " : "", cluster->servers[i].name);
    }
    text_mark_cut(&names);
    problem_clear(p, "");
    problem_is(p, PROBLEM_UNCONFIRMED, "Automatic failover is off: %s would accept writes after a restart.", buffer);
    problem_doing(p, ON_COMMAND);
    problem_next(p, "Put %s into the option file of every server (no restart is needed), then confirm that.",
                 traits_of(cluster)->boot_lines);
    problem_offer(p, "cluster confirm", cluster);
}

/* The youngest automatic failover before the plan 'token'. NULL: none is kept. */
static const struct fsm_plan *find_failover_before(const struct report_cluster *c, uint64_t token)
{
    uint8_t slot = fsm_cluster_index(c->state, c->cluster);
    const struct fsm_plan *plans = fsm_plans_of(c->state, slot), *last = NULL;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || p->token >= token || p->cluster != slot) continue;
        if (p->kind != PLAN_FAILOVER || p->state != PLAN_STATE_FINISHED) continue;
        if (p->by_operator || p->from == p->to) continue; /* The brake counts neither. */
        if (last == NULL || p->token > last->token) last = p;
    }
    return last;
}

static void add_failed_masters(const struct report_cluster *c, struct text *t)
{
    const struct fsm_plan *plan = find_failover_before(c, UINT64_MAX);
    for (unsigned n = 0; plan != NULL && n < BRAKING_FAILOVERS_N; n++) {
        char time[32];
        clock_print(plan->started, time);
        text_addf(t, "%s%s at %.*s %.8s", n == 0 ? " (" : ", ", name_of(c->cluster, plan->from), DAY_LENGTH, time,
                  time + DAY_LENGTH + 1);
        plan = find_failover_before(c, plan->token);
    }
    if (t->len > 0) text_add(t, " UTC)");
}

void problem_of_brake(const struct report_cluster *c, struct problem *p)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text masters = TEXT_ON(buffer);
    add_failed_masters(c, &masters);
    problem_clear(p, "");
    problem_is(p, PROBLEM_BRAKE, "Automatic failover is off: three failovers within 30 minutes have set the brake.");
    problem_doing(p, ON_COMMAND);
    problem_next(p, "Find in their error logs why the masters failed%s, then release the brake.", buffer);
    TEXT_FORMAT(p->command, "regent brake release %s", c->cluster->name);
    p->operation = "ack";
}

bool problem_advise_braked(const struct report_cluster *c, struct problem *p)
{
    char buffer[FSM_TEXT_SIZE];
    enum fsm_brake brake = fsm_brake_find(c->cluster);
    const struct fsm_event *pause = brake == BRAKE_PAUSED ? find_pause(c) : NULL;
    if (brake == BRAKE_NONE) return false;
    if (brake == BRAKE_MAINTENANCE) {
        problem_doing(p, "Regent does not fail over during the maintenance.");
        problem_next(p, "Start %s when the work is done.", p->subject);
        return true;
    }
    if (brake == BRAKE_PAUSED) {
        problem_doing(p, "Regent does not fail over by itself: the cluster was %s.", describe_pause(pause, buffer));
    } else {
        problem_doing(p, "Regent does not fail over by itself: %s.",
                      brake == BRAKE_FAILOVERS ? "three failovers within 30 minutes have set the brake"
                                               : "the option files are not confirmed");
    }
    if (is_by_recovery(pause)) {
        advise_comparison(p);
        return true;
    }
    problem_next(p, "Unless %s was stopped on purpose, fail over. You are shown the plan first.", p->subject);
    problem_offer(p, "failover", c->cluster);
    return true;
}

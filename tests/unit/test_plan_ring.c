/* Channels between clusters by scripts: tests/golden/ring_*.txt. Lines that begin with "> " set up clusters and their
 * readings, or ask the planner; the others are its answers. After each line the state and the last command pass their
 * encoding. GOLDEN=write rewrites the answers.
 *
 *     clusters NAME...            enrolled, with the servers NAME1 to NAME4; the n-th has domain n and ids n1 to n4
 *     channel FROM TO [SOURCE]    has CLUSTER POSITION    down CLUSTER MS    up CLUSTER    set CLUSTER SETTING
 *     link                        shows what each channel gets, and lets that happen
 *     lose CLUSTER                the leader's own verdict
 *     check    status    heal CLUSTER [accept-loss]    return CLUSTER POLICY [anyway]
 *     version N    merges READER (on_cluster_back)    silent CLUSTER MS    master-down CLUSTER    copied CLUSTER
 *     problem CLUSTER             what status tells an operator to do while it is out of its ring
 *     step CLUSTER                what the leader records, or the next stage of a return
 *     prepare CLUSTER             what a discard saves, now that it has closed the master
 *     repoint CLUSTER VERDICT [unanswered]    what a plan for its first channel does once the source is committed
 *     collect CLUSTER             whether its readers let it fail over
 *     rejects CLUSTER MS          its master refuses the managers; its replicas lost it MS ago, or with 0 have not
 *     untried CLUSTER             no manager has a reading of its master, nor has tried to get one
 *     replaced CLUSTER TARGET     a failover has replaced its third server
 *     third CLUSTER POSITION      what that server has; "away": it cannot be read
 *     rebuilt CLUSTER             its second server has executed all, and its binary log is empty
 *     refused CLUSTER N TIMES [late]    the N-th server of its source refuses its first channel, in so many plans,
 *                                       or just after each
 *     promotes CLUSTER            its failover is at step promote, with its second server
 *     fetch CLUSTER [SOURCE]      names the source of that candidate, or none    fetcher CLUSTER READER POSITION
 *     lease CLUSTER    given-up CLUSTER (an earlier epoch)    events CLUSTER (what follows from its parked ones) */
#include <glob.h>
#include <stdio.h>

#include "lib/file.h"
#include "manager/ops/problems/problem.h"
#include "mysql/outline.h"
#include "plan/channels.h"
#include "plan/rules/events.h"
#include "plan/rules/kind.h"
#include "plan/rules/ring.h"
#include "tests/unit/proto_fixture.h"

enum { CLUSTERS_N = 5, MANAGERS_N = 3, WORDS_N = 6 };

static struct fixture *x;
static struct view *views[CLUSTERS_N];
static uint8_t clusters_n;
static struct plan_input in;
static struct text out;

static struct view_facts *facts(uint8_t cluster, uint8_t server)
{
    return &views[cluster]->managers[0].servers[server].facts;
}

static const struct plan_input *input(uint8_t cluster)
{
    in = (struct plan_input){.state = x->state, .cluster = cluster, .view = views[cluster]};
    for (uint8_t c = 0; c < clusters_n; c++) in.others[c] = views[c];
    return &in;
}

static void observe(uint8_t cluster, enum view_outcome outcome, int64_t failing_ms)
{
    for (unsigned i = 0; i < MANAGERS_N * 4; i++) {
        struct view_observation *o = &views[cluster]->managers[i / 4].servers[i % 4];
        views[cluster]->managers[i / 4].heard = true;
        o->outcome = outcome;
        o->failing_ms = failing_ms;
        o->ok_age_ms = o->refused_span_ms = failing_ms;
    }
}

static void add_cluster(const char *name, const struct fsm_cluster *model)
{
    uint8_t c = clusters_n++;
    struct fsm_cluster *cluster = &x->state->clusters[c];
    *cluster = *model;
    (void)strncpy(cluster->name, name, sizeof(cluster->name) - 1);
    views[c] = calloc(1, sizeof(*views[c]));
    views[c]->managers_n = MANAGERS_N;
    observe(c, VIEW_OK, 0);
    for (uint8_t i = 0; i < 4; i++) {
        struct fsm_server *s = &cluster->servers[i];
        struct view_facts *f = facts(c, i);
        s->server_id = 10u * (c + 1u) + i + 1;
        snprintf(s->name, sizeof(s->name), "%s%d", name, i + 1);
        snprintf(s->address, sizeof(s->address), "127.0.0.1:%u", 3300 + s->server_id);
        *f = (struct view_facts){.server_id = s->server_id, .started_s = 1000u + i, .read_only = i > 0};
        f->set = f->supported = f->binlog_on = f->durable = f->gtid_strict = f->log_replica_updates = true;
        f->ring = (struct view_ring){
            .domain = c + 1u, .ignores_duplicates = true, .increment = CLUSTERS_N, .offset = c + 1u};
        f->channels_n = i > 0;
        f->channels[0] = (struct view_channel){.source_server_id = cluster->servers[0].server_id, .io = VIEW_IO_YES,
                                               .source_host = "127.0.0.1", .source_port = (uint16_t)(3311 + 10 * c),
                                               .applier = true};
        (void)TEXT_COPY(f->identity, s->identity);
        (void)TEXT_COPY(f->binlog, "1-11-10");
    }
}

static void add_clusters(char **names)
{
    static struct fsm_cluster model;
    fixture_enrolled(x);
    x->state->version = 2;
    x->state->version_since = x->index;
    model = x->state->clusters[0];
    for (; *names != NULL; names++) add_cluster(*names, &model);
}

static void apply(void)
{
    static struct fsm_command decoded;
    struct err e = {0};
    void *data;
    size_t size;
    x->command.id.client = 7;
    assert_int_equal(proto_command_encode(&x->command, &data, &size), 0);
    assert_int_equal(proto_command_decode(&decoded, data, size, &e), 0);
    free(data);
    assert_memory_equal(&decoded.u, &x->command.u, sizeof(decoded.u));
    if (fixture_apply(x) != FSM_OK) text_addf(&out, "refused: %s\n", x->result.text);
}

static void declare(char **words)
{
    struct fsm_channel_spec *s = &x->command.u.channels.specs[x->command.u.channels.specs_n++];
    x->command.kind = CMD_CHANNELS;
    x->command.u.channels.create = true;
    snprintf(s->name, sizeof(s->name), "%s-%s", words[0], words[1]);
    (void)TEXT_COPY(s->from, words[0]);
    (void)TEXT_COPY(s->to, words[1]);
    (void)TEXT_COPY(s->source, words[2] != NULL ? words[2] : FSM_SOURCE_ACKER);
    s->position = POSITIONING_GTID;
    s->timeout_ms = 10000;
    apply();
}

static void add_verb(void *arg, const struct verb *verb, const struct view_facts *f)
{
    text_addf(&out, "%s1: ", (const char *)arg);
    verb_outline(FLAVOUR_MARIADB, verb, f, &out);
}

/* What the plan LINK and the server would do. */
static void link_channel(uint8_t c, uint8_t i)
{
    struct fsm_channel *channel = &x->state->clusters[c].channels[i];
    const struct work w = {.in = input(c), .cluster = &x->state->clusters[c]};
    struct view_channel *link = &facts(c, 0)->channels[i];
    struct link_choice choice;
    link_choose(&w, channel, &choice);
    if (choice.verdict == NULL) return;
    text_addf(&out, "%s: %s%s%s\n", channel->spec.name, choice.verdict, choice.until[0] ? " until " : "", choice.until);
    if (i >= facts(c, 0)->outside_n) facts(c, 0)->outside_n = i + 1;
    *link = (struct view_channel){.source_host = "127.0.0.1", .applier = true};
    ring_link_name(channel->spec.name, link->name);
    memset(&channel->source, 0, sizeof(channel->source));
    channel->linked_s = 0;
    if (choice.cluster == RING_NONE) return;
    (void)TEXT_COPY(channel->source.cluster, x->state->clusters[choice.cluster].name);
    channel->source.server_id = link->source_server_id = facts(choice.cluster, choice.server)->server_id;
    channel->linked_s = facts(c, 0)->started_s;
    channel->epoch++;
    link->source_port = (uint16_t)(3300 + link->source_server_id);
    link->io = VIEW_IO_YES;
}

static void add_finding(void *arg, const struct ring_finding *f)
{
    (void)arg;
    text_addf(&out, "%s: level %d: %s\n    [%s] [%s]\n", f->server, (int)f->level, f->why, f->sql, f->option);
}

static void ask_cluster(const char *question, uint8_t c)
{
    struct fsm_cluster *cluster = &x->state->clusters[c];
    if (text_equal(question, "check")) ring_check(input(c), add_finding, NULL);
    if (text_equal(question, "link")) ring_preview(input(c), add_verb, cluster->name);
    if (text_equal(question, "status") && ring_report(input(c), &out)) text_add(&out, "\n");
    for (uint8_t i = 0; i < cluster->channels_n; i++) {
        struct channel_report r;
        if (text_equal(question, "link")) link_channel(c, i);
        if (!text_equal(question, "status")) continue;
        channel_report(input(c), &cluster->channels[i], &r);
        text_addf(&out, "%s: %s [%s] [%s]\n", cluster->channels[i].spec.name, r.state, r.source, r.problem);
    }
}

static void set(struct view_facts *f, const char *setting)
{
    if (text_equal(setting, "closed")) f->read_only = true;
    else if (text_equal(setting, "quiet")) f->ring.quiet_ms = 60000;
    else if (text_equal(setting, "event")) f->events = (struct view_events){.has_keys = true, .on_n = 1, .keys = {7}};
    else if (text_equal(setting, "disabled")) f->events = (struct view_events){.has_keys = true, .off = "7"};
    else if (text_equal(setting, "parked"))
        f->events = (struct view_events){.has_keys = true, .parked_n = 1, .keys = {7}};
    else if (text_equal(setting, "many-events")) f->events.has_keys = false;
    else if (text_equal(setting, "receives-nothing")) f->channels[0].io = VIEW_IO_CONNECTING;
    else if (text_equal(setting, "server_id=11")) f->server_id = 11;
    else if (text_equal(setting, "domain=1")) f->ring.domain = 1;
    else if (text_equal(setting, "increment=1")) f->ring.increment = 1;
    else if (text_equal(setting, "no-workers")) f->ring.has_no_workers = true;
    else if (text_equal(setting, "lax")) f->gtid_strict = f->ring.ignores_duplicates = f->log_replica_updates = false;
    else if (text_equal(setting, "filter")) (void)TEXT_COPY(f->filters, "replicate_do_db=shop");
    else fail_msg("no setting %s", setting);
}

static void set_all(uint8_t c, const char *setting)
{
    for (uint8_t i = 0; i < x->state->clusters[c].servers_n; i++) set(facts(c, i), setting);
}

static void lose(uint8_t c)
{
    struct plan_update *update = calloc(1, sizeof(*update));
    struct work w = {.in = input(c), .cluster = &x->state->clusters[c], .update = update};
    bool is_lost = ring_lose(&w);
    text_add(&out, is_lost ? update->command.u.ring.evidence : "not lost\n");
    x->command = update->command;
    if (is_lost) apply();
    memset(&x->command, 0, sizeof(x->command));
    free(update);
}

static void step(uint8_t c)
{
    struct plan_update *update = calloc(1, sizeof(*update));
    struct work w = {.in = input(c), .cluster = &x->state->clusters[c], .update = update};
    in.wall.us = INT64_MAX / 2; /* Long after the last plan. */
    update->diagnosis.row = facts(c, 0)->read_only ? DIAGNOSIS_CLOSED : DIAGNOSIS_OK;
    facts(c, 0)->source_enabled = true;
    facts(c, 0)->source_clients = 1;
    if (!ring_return(&w)) (void)ring_note_bound(&w);
    if (update->command.kind == CMD_RING) {
        x->command = update->command;
        text_addf(&out, "%s [%s]\n", fsm_ring_act_name(x->command.u.ring.act), x->command.u.ring.position);
        apply();
    }
    if (w.cluster->ring.absence != fsm_absence_none) text_addf(&out, "%s\n", fsm_absence_name(w.cluster->ring.absence));
    free(update);
}

static void prepare(uint8_t c)
{
    static const struct fsm_plan plan = {.kind = PLAN_DISCARD, .step = STEP_PREPARE, .token = 1};
    static const struct verb_outcome none[FSM_SERVERS_MAX];
    struct plan_update *update = calloc(1, sizeof(*update));
    struct work w = {.in = input(c), .cluster = &x->state->clusters[c], .plan = &plan, .update = update};
    in.outcomes = none;
    in.try_ms = 1000;
    plan_kind_discard.step(&w);
    if (update->verbs_n > 0) text_addf(&out, "it saves all behind %s\n", update->verbs[0].target);
    else text_addf(&out, "%s\n", update->why);
    free(update);
}

static void repoint(uint8_t c, const char *verdict, bool is_unanswered)
{
    static const struct verb_outcome none[FSM_SERVERS_MAX], unanswered[FSM_SERVERS_MAX] = {
        {.kind = VERB_LINK, .token = 1, .step = STEP_REPOINT, .state = VERB_STATE_UNKNOWN}};
    const struct fsm_channel *channel = &x->state->clusters[c].channels[0];
    struct fsm_plan plan = {.kind = PLAN_LINK, .step = STEP_REPOINT, .token = 1, .cluster = c};
    struct plan_update *update = calloc(1, sizeof(*update));
    struct work w = {.in = input(c), .cluster = &x->state->clusters[c], .plan = &plan, .update = update};
    (void)TEXT_COPY(plan.link.channel, channel->spec.name);
    (void)TEXT_COPY(plan.verdict, verdict);
    in.outcomes = is_unanswered ? unanswered : none;
    plan_kind_link.step(&w);
    if (update->verbs_n > 0) text_addf(&out, "it reads until [%s]\n", update->verbs[0].until);
    else text_add(&out, "it waits\n");
    free(update);
}

static void collect(uint8_t c)
{
    const struct work w = {.in = input(c), .cluster = &x->state->clusters[c]};
    text_add(&out, collect_is_possible(&w, &out) ? "it can fail over\n" : "\n");
}

static void end_master(uint8_t c)
{
    for (uint8_t m = 0; m < MANAGERS_N; m++) views[c]->managers[m].servers[0].outcome = VIEW_REFUSED;
}

static void forget_master(uint8_t c)
{
    for (uint8_t m = 0; m < MANAGERS_N; m++) {
        views[c]->managers[m].servers[0] = (struct view_observation){.age_ms = -1, .ok_age_ms = -1};
    }
}

static void add_failover(uint8_t c, const char *target)
{
    struct fsm_plan *p = &x->state->plans[fsm_plans_begin(c)];
    p->kind = PLAN_FAILOVER; /* In place of the enrolment. */
    p->cluster = c;
    p->from = 2;
    (void)TEXT_COPY(p->target, target);
}

static void refuse_channel(uint8_t c, char **words)
{
    unsigned long nth = strtoul(words[2], NULL, 10), times = strtoul(words[3], NULL, 10);
    struct fsm_channel *channel = &x->state->clusters[c].channels[0];
    struct view_channel *link = &facts(c, 0)->channels[0];
    struct fsm_plan *p = &x->state->plans[fsm_plans_begin(c)];
    channel->source.server_id = fsm_cluster_find(x->state, channel->source.cluster)->servers[nth - 1].server_id;
    link->source_port = (uint16_t)(3300 + channel->source.server_id);
    link->io = VIEW_IO_NO;
    link->io_errno = 1236;
    (void)TEXT_COPY(channel->received, link->received); /* As each plan leaves it. */
    while (p->token != 0) p++;
    for (; times > 0; times--, p++) {
        *p = (struct fsm_plan){.token = p[-1].token + 1, .kind = PLAN_LINK, .state = PLAN_STATE_FAILED, .cluster = c,
                               .step = STEP_REPOINT, .step_at[STEP_REPOINT].us = 1, .link.source = channel->source,
                               .verdict = LINK_SOURCE_REFUSES};
        if (words[4] != NULL) p->state = PLAN_STATE_FINISHED;
        (void)TEXT_COPY(p->target, link->received);
        (void)TEXT_COPY(p->link.channel, channel->spec.name);
    }
}

static void set_third(uint8_t c, const char *position)
{
    bool is_away = text_equal(position, "away");
    views[c]->managers[0].servers[2].outcome = is_away ? VIEW_REFUSED : VIEW_OK;
    if (!is_away) (void)TEXT_COPY(facts(c, 2)->binlog, position);
}

static void empty_log(struct view_facts *f)
{
    (void)TEXT_COPY(f->executed, f->binlog);
    f->binlog[0] = '\0';
}

static void begin_promotion(uint8_t c)
{
    struct fsm_cluster *cluster = &x->state->clusters[c];
    struct fsm_plan *p = &x->state->plans[fsm_plans_begin(c)];
    while (p->token != 0) p++;
    x->state->index = ++x->index;
    cluster->plan = fsm_token_at(x->state, x->index);
    *p = (struct fsm_plan){.token = cluster->plan, .kind = PLAN_FAILOVER, .state = PLAN_STATE_RUNNING,
                           .step = STEP_PROMOTE, .cluster = c, .to = 1, .acker = FSM_SERVER_NONE,
                           .holder = FSM_SERVER_NONE, .epoch = ++cluster->epoch_used, .ended_reigns_n = 1,
                           .ended_reigns = {cluster->reigns[0]}, .fence = FENCE_F2_CLOSED};
    memset(cluster->reigns, 0, sizeof(cluster->reigns));
    cluster->reigns_n = 0;
}

static void name_fetch(char **words)
{
    x->command = (struct fsm_command){.kind = CMD_RING, .u.ring.act = RING_ACT_FETCH};
    (void)TEXT_COPY(x->command.u.ring.cluster, words[1]);
    if (words[2] != NULL) (void)TEXT_COPY(x->command.u.ring.name, words[2]);
    apply();
}

static void find_fetcher(uint8_t c, char **words)
{
    const struct work w = {.in = input(c), .cluster = &x->state->clusters[c]};
    const struct fsm_plan *p = ring_find_fetch(&w, ring_place(x->state, words[2]), words[3]);
    text_add(&out, p != NULL ? "it may have more\n" : "no\n");
}

static void reject_managers(uint8_t c, int64_t unheard_ms)
{
    observe(c, VIEW_OK, 0);
    end_master(c);
    views[c]->managers[0].servers[0].refused_span_ms = 9000;
    for (uint8_t i = 1; i < 4; i++) {
        facts(c, i)->channels[0].io = unheard_ms == 0 ? VIEW_IO_YES : VIEW_IO_CONNECTING;
        facts(c, i)->channels[0].idle_ms = unheard_ms;
    }
}

/* As after a failover with --accept-loss. */
static void give_up_reign(struct fsm_cluster *cluster)
{
    cluster->reigns[cluster->reigns_n++] = cluster->reigns[0];
    cluster->reigns[1].loss_accepted = true;
    cluster->reigns[0].epoch = cluster->epoch_used = ++cluster->epoch;
}

static void give_lease(struct fsm_cluster *cluster)
{
    cluster->lease = (struct fsm_lease){.phase = LEASE_HELD, .epoch = cluster->epoch, .token = 1, .length_ms = 5000};
}

static void judge_events(uint8_t c)
{
    struct plan_update *update = calloc(1, sizeof(*update));
    struct work w = {.in = input(c), .cluster = &x->state->clusters[c], .update = update};
    in.wall.us = INT64_MAX / 2;
    if (events_note_foreign(&w)) {
        x->command = update->command;
        apply();
    }
    text_addf(&out, "foreign [%s], warns of %u, %s a switchover\n", w.cluster->foreign_events,
              events_count_idle(&w, facts(c, 0)->events.parked_n), events_are_parked(&w) ? "refuses" : "allows");
    free(update);
}

static void copy_to_backup(uint8_t c)
{
    (void)TEXT_COPY(facts(c, 1)->channels[0].received, facts(c, 0)->binlog);
    (void)TEXT_COPY(facts(c, 1)->executed, facts(c, 0)->binlog);
}

/* With 'by_plan' as after a plan that has closed its master. */
static void stop_applier(uint8_t c, uint32_t error, bool by_plan)
{
    facts(c, 0)->channels[0].applier = false;
    facts(c, 0)->channels[0].sql_errno = error;
    if (by_plan) x->state->clusters[c].channels[0].linked_s = 0;
}

static void add_problem(void *arg, const struct problem *p)
{
    (void)arg;
    if (p->code != PROBLEM_LOST_TO_RING) return;
    problem_describe(p, &out);
    text_add(&out, "\n");
}

static void find_problem(uint8_t c)
{
    struct diagnosis diagnosis;
    const struct report_cluster r = {x->state, &x->state->clusters[c], views[c], &diagnosis, .input = input(c)};
    diagnose(r.cluster, r.view, &diagnosis);
    problems_of_cluster(&(struct problem_search){.found = add_problem}, &r);
}

static void command(uint8_t c, char **words)
{
    enum fsm_policy policy = words[2] == NULL ? POLICY_HOLD : words[2][0] == 'm' ? POLICY_MERGE : POLICY_DISCARD;
    enum fsm_code code = text_equal(words[0], "heal")
                             ? ring_operator_heal(input(c), words[2] != NULL, false, &x->command, &out)
                             : ring_operator_return(input(c), policy, words[3] != NULL, &x->command, &out);
    if (code == FSM_OK) apply();
    else text_addf(&out, "(%s)\n", fsm_code_name(code));
}

static void perform(char **words)
{
    uint8_t c = words[1] != NULL ? ring_place(x->state, words[1]) : RING_NONE;
    if (text_equal(words[0], "clusters")) add_clusters(words + 1);
    else if (text_equal(words[0], "channel")) declare(words + 1);
    else if (text_equal(words[0], "has")) (void)TEXT_COPY(facts(c, 0)->binlog, words[2]);
    else if (text_equal(words[0], "down")) observe(c, VIEW_REFUSED, strtol(words[2], NULL, 10));
    else if (text_equal(words[0], "up")) observe(c, VIEW_OK, 0);
    else if (text_equal(words[0], "set")) set(facts(c, 0), words[2]);
    else if (text_equal(words[0], "set-all")) set_all(c, words[2]);
    else if (text_equal(words[0], "lose")) lose(c);
    else if (text_equal(words[0], "version")) x->state->version = (uint32_t)strtoul(words[1], NULL, 10);
    else if (text_equal(words[0], "merges")) x->state->clusters[c].channels[0].spec.merges = true;
    else if (text_equal(words[0], "silent")) observe(c, VIEW_TIMED_OUT, strtol(words[2], NULL, 10));
    else if (text_equal(words[0], "master-down")) end_master(c);
    else if (text_equal(words[0], "untried")) forget_master(c);
    else if (text_equal(words[0], "replaced")) add_failover(c, words[2]);
    else if (text_equal(words[0], "refused")) refuse_channel(c, words);
    else if (text_equal(words[0], "rebuilt")) empty_log(facts(c, 1));
    else if (text_equal(words[0], "third")) set_third(c, words[2]);
    else if (text_equal(words[0], "rejects")) reject_managers(c, strtol(words[2], NULL, 10));
    else if (text_equal(words[0], "promotes")) begin_promotion(c);
    else if (text_equal(words[0], "fetch")) name_fetch(words);
    else if (text_equal(words[0], "fetcher")) find_fetcher(c, words);
    else if (text_equal(words[0], "lease")) give_lease(&x->state->clusters[c]);
    else if (text_equal(words[0], "given-up")) give_up_reign(&x->state->clusters[c]);
    else if (text_equal(words[0], "events")) judge_events(c);
    else if (text_equal(words[0], "copied")) copy_to_backup(c);
    else if (text_equal(words[0], "error")) stop_applier(c, (uint32_t)strtoul(words[2], NULL, 10), words[3] != NULL);
    else if (text_equal(words[0], "step")) step(c);
    else if (text_equal(words[0], "problem")) find_problem(c);
    else if (text_equal(words[0], "prepare")) prepare(c);
    else if (text_equal(words[0], "repoint")) repoint(c, words[2], words[3] != NULL);
    else if (text_equal(words[0], "collect")) collect(c);
    else if (words[1] != NULL) command(c, words);
    for (c = 0; words[1] == NULL && c < clusters_n; c++) ask_cluster(words[0], c);
}

static void pass_snapshot(void)
{
    struct err e = {0};
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    struct fsm_state *back = calloc(1, sizeof(*back)); /* To clear a whole state would take most of the time. */
    if (proto_snapshot_decode_zeroed(back, data, size, &e) != 0) fail_msg("%s", e.text);
    free(data);
    for (uint8_t c = 0; c < clusters_n; c++) {
        const struct fsm_cluster *a = &x->state->clusters[c], *b = &back->clusters[c];
        assert_memory_equal(a->channels, b->channels, sizeof(a->channels));
        assert_memory_equal(&a->ring, &b->ring, sizeof(a->ring));
    }
    free(back);
}

static void play(const char *path)
{
    static char transcript[1 << 16], expected[sizeof(transcript)];
    char *script, *rest = NULL;
    size_t size;
    assert_int_equal(file_read(path, sizeof(expected) - 1, &script, &size, NULL), 0);
    (void)TEXT_COPY(expected, script);
    out = TEXT_ON(transcript);
    (void)fixture_setup((void **)&x);
    for (char *line = strtok_r(script, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        char *words[WORDS_N + 1] = {0}, *more = NULL;
        if (line[0] == '>' || line[0] == '#') text_addf(&out, "%s\n", line);
        if (line[0] != '>') continue;
        for (unsigned i = 0; i < WORDS_N; i++) words[i] = strtok_r(i == 0 ? line + 1 : NULL, " ", &more);
        perform(words);
        pass_snapshot();
    }
    for (; clusters_n > 0; clusters_n--) free(views[clusters_n - 1]);
    (void)fixture_teardown((void **)&x);
    free(script);
    if (getenv("GOLDEN") != NULL) assert_int_equal(file_write_atomic(path, transcript, out.len, 0644, NULL), 0);
    else assert_string_equal(transcript, expected);
}

static void scripts_give_their_answers(void **arg)
{
    glob_t found;
    (void)arg;
    assert_int_equal(glob("tests/golden/ring_*.txt", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) play(found.gl_pathv[i]);
    globfree(&found);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(scripts_give_their_answers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

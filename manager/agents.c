/* The leader's connections with agents: agents.h. */
#include "manager/agents.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/longtext.h"
#include "lib/net/stream.h"
#include "manager/credentials.h"
#include "plan/archiver.h"
#include "plan/evidence.h"
#include "plan/jobs.h"
#include "plan/reject.h"
#include "proto/agent.h"

enum {
    AGENTS_MAX = FSM_CLUSTERS_MAX * FSM_SERVERS_MAX + 64,
    IDLE_MS = 10000,     /* An agent reports every second. */
    REPLACED_MS = 3000,  /* After so long a silence another connection may report for the server. */
    POSITIONS_MS = 3000,
    QUESTION_MS = 3000,  /* A question is dropped when its client has not come back for so long. */
    SWEEP_MS = 1000,     /* Between two rounds that look at all agents. */
    LISTS_N = 256,
};

struct agent {
    struct agents *owner;
    struct stream *stream; /* NULL: closed. Its last report stays until it is forgotten, or its server removed. */
    uint64_t number;       /* Of the last report; 0: there was none. */
    bool is_due;           /* That report is not answered yet. */
    bool has_readers, takes_renewals;
    enum traffic_answer writes; /* As in its last order. */
    struct mono heard_at, down_at, ended_at, sampled_at, reject_at;
    int64_t sampled_lag_ms;
    struct host_question question;
    struct mono asked_at, awaited_at, positions_until;
    struct search search;
    struct host_view view;
    struct list *list; /* NULL: it has not reported yet. */
    struct agent *next;
};

/* The agents of the clusters whose names have one hash. Most rounds concern few of a thousand agents. */
struct list {
    struct agent *first;
    bool is_due;   /* The next round looks at them, */
    bool has_news; /* and sends all their orders again. */
};

struct agents {
    const struct ports *ports;
    struct driver *driver;
    struct agents_hooks hooks;
    struct agent *all[AGENTS_MAX];
    unsigned all_n;
    uint64_t index; /* Of the state from which the last orders were made. */
    bool led;
    bool has_news;  /* For all agents. */
    struct mono positions_until, sweep_at;
    struct list lists[LISTS_N];
    bool poked[FSM_CLUSTERS_MAX];
    bool is_stopping;
    struct host_archiver_order archiver; /* Of the order that is being sent. */
};

struct agents *agents_new(const struct ports *ports, struct driver *driver, const struct agents_hooks *hooks)
{
    struct agents *a = calloc(1, sizeof *a);
    if (!a) return NULL;
    a->ports = ports;
    a->driver = driver;
    a->hooks = *hooks;
    return a;
}

static const struct fsm_state *state_of(const struct agents *a)
{
    return a->ports->consensus.state(a->ports->ctx);
}

static struct list *list_of(struct agents *a, const char *cluster)
{
    uint32_t hash = 0;
    for (; *cluster != '\0'; cluster++) hash = hash * 31 + (unsigned char)*cluster;
    return &a->lists[hash % LISTS_N];
}

static void leave_list(struct agent *agent)
{
    if (agent->list == NULL) return;
    struct agent **at = &agent->list->first;
    while (*at != agent) at = &(*at)->next;
    *at = agent->next;
}

static void join_list(struct agent *agent, const char *cluster)
{
    leave_list(agent);
    agent->list = list_of(agent->owner, cluster);
    agent->next = agent->list->first;
    agent->list->first = agent;
}

static const struct host_view *view_of(struct agent *agent, struct mono now)
{
    agent->view.is_connected = agent->stream != NULL;
    agent->view.age_ms = mono_since_ms(now, agent->heard_at);
    agent->view.down_ms = agent->view.report.is_running ? 0 : mono_since_ms(now, agent->down_at);
    agent->view.reject_ms = agent->view.reject_token != 0 ? mono_since_ms(now, agent->reject_at) : 0;
    agent->view.ended_ms = mono_since_ms(now, agent->ended_at);
    return &agent->view;
}

void agents_hosts(struct agents *agents, uint8_t cluster, const struct host_view **hosts)
{
    const struct fsm_cluster *c = &state_of(agents)->clusters[cluster];
    for (struct agent *agent = list_of(agents, c->name)->first; agent != NULL; agent = agent->next) {
        if (agent->number == 0 || !text_equal(agent->view.report.cluster, c->name)) continue;
        uint8_t server = fsm_server_find(c, agent->view.report.server);
        if (server != FSM_SERVER_NONE) hosts[server] = view_of(agent, clock_mono());
    }
}

const struct host_view *agents_at(struct agents *agents, unsigned i)
{
    for (unsigned at = 0; at < agents->all_n; at++) {
        if (agents->all[at]->number != 0 && i-- == 0) return view_of(agents->all[at], clock_mono());
    }
    return NULL;
}

static struct agent *agent_with(struct agents *agents, const struct host_view *host)
{
    struct agent *agent = list_of(agents, host->report.cluster)->first;
    while (agent != NULL && &agent->view != host) agent = agent->next;
    return agent;
}

void agents_want_positions(struct agents *agents, const struct host_view *host)
{
    struct agent *one = host != NULL ? agent_with(agents, host) : NULL;
    struct mono until = mono_add_ms(clock_mono(), POSITIONS_MS);
    if (one != NULL) {
        one->positions_until = until;
        one->is_due = one->list->is_due = true;
    } else {
        if (!mono_before(clock_mono(), agents->positions_until)) agents->has_news = true;
        agents->positions_until = until;
    }
    agents->ports->clock.wake_at(agents->ports->ctx, clock_mono());
}

json_t *agents_search(struct agents *agents, const struct host_view *host, const struct binlog_search *search)
{
    struct agent *agent = agent_with(agents, host);
    /* A new agent learns the store from the order that is due. */
    if (agent == NULL || agent->stream == NULL || agent->is_due) return NULL;
    return search_ask(&agent->search, agent->stream, search);
}

static bool awaits_answer(const struct agent *agent)
{
    return agent->question.id != 0 && agent->question.id != agent->view.report.answer.question &&
           mono_since_ms(clock_mono(), agent->awaited_at) < QUESTION_MS;
}

const struct host_answer *agents_ask(struct agents *agents, const struct host_view *host,
                                     const struct host_question *question, int64_t since_ms)
{
    struct agent *agent = agent_with(agents, host);
    if (agent == NULL) return NULL;
    struct host_question *last = &agent->question;
    struct mono now = clock_mono();
    bool is_same = last->id != 0 && text_equal(last->backup, question->backup) && last->flags == question->flags &&
                   last->server_id == question->server_id;
    is_same &= last->restore_to.time.us == question->restore_to.time.us &&
               text_equal(last->restore_to.before_gtid, question->restore_to.before_gtid);
    is_same &= last->is_about_options == question->is_about_options && text_equal(last->options, question->options);
    if (is_same && mono_since_ms(now, agent->asked_at) <= since_ms) {
        agent->awaited_at = now;
        return host->report.answer.question == last->id ? &host->report.answer : NULL;
    }
    if (awaits_answer(agent)) return NULL; /* Another client's. */
    *last = *question;
    last->id = (uint64_t)agents->ports->clock.wall(agents->ports->ctx).us; /* No earlier leader has used it. */
    agent->asked_at = agent->awaited_at = now;
    agent->is_due = agent->list->is_due = true;
    agents->ports->clock.wake_at(agents->ports->ctx, now);
    return NULL;
}

static struct agent *find_connected(struct agents *agents, const char *cluster, const char *server)
{
    for (struct agent *agent = list_of(agents, cluster)->first; agent != NULL; agent = agent->next) {
        const struct host_report *r = &agent->view.report;
        if (agent->number == 0 || !text_equal(r->cluster, cluster) || !text_equal(r->server, server)) continue;
        return agent->stream != NULL ? agent : NULL;
    }
    return NULL;
}

bool agents_call_reader(struct agents *agents, const struct link_target *target, uint64_t ticket)
{
    const struct frame_header header = {.type = AGENT_FRAME_READER, .request = ticket,
                                        .flags = target->is_restored ? READER_FLAG_RESTORED : 0};
    struct agent *agent = find_connected(agents, target->cluster, target->server);
    return agent != NULL && agent->has_readers && stream_send(agent->stream, &header, NULL) == 0;
}

int agents_offer_renewal(struct agents *agents, const char *cluster, const char *server, const char *renewal,
                         struct tls_identity *used)
{
    const struct frame_header header = {.type = AGENT_FRAME_RENEWAL, .body_size = (uint32_t)strlen(renewal) + 1};
    struct agent *agent = find_connected(agents, cluster, server);
    if (agent == NULL) return -ENOTCONN;
    *used = *conn_identity(stream_conn(agent->stream));
    if (renewal[0] == '\0') return 0;
    return agent->takes_renewals ? stream_send(agent->stream, &header, renewal) : -ENOTSUP;
}

/* --- reports ---------------------------------------------------------------------------------------------------- */

/* Takes the place of an earlier connection for the same server. False: that one still reports. */
static bool take_place(struct agent *agent, const struct host_report *r)
{
    struct agents *a = agent->owner;
    for (struct agent *other = list_of(a, r->cluster)->first; other != NULL; other = other->next) {
        const struct host_report *o = &other->view.report;
        if (other->number == 0 || !text_equal(o->cluster, r->cluster) || !text_equal(o->server, r->server)) continue;
        if (other->stream && mono_since_ms(clock_mono(), other->heard_at) < REPLACED_MS) return false;
        if (other->stream) stream_close(other->stream);
        other->number = 0;
    }
    return true;
}

static void take_report(struct agent *agent, uint64_t number, const struct host_report *r)
{
    struct agents *a = agent->owner;
    const struct host_report *last = &agent->view.report;
    const struct fsm_cluster *cluster = fsm_cluster_find(state_of(a), r->cluster);
    bool is_first = agent->number == 0;
    bool has_news = is_first || last->is_running != r->is_running || last->token != r->token || last->state != r->state;
    has_news |= last->reject_token != r->reject_token;
    has_news |= last->options.is_known != r->options.is_known || last->options.change != r->options.change;
    bool has_ended = is_first || last->lease_ended != r->lease_ended;
    has_news |= has_ended || last->lease_token != r->lease_token;
    agent->heard_at = clock_mono();
    if (has_ended) agent->ended_at = agent->heard_at;
    if (is_first || last->is_running) agent->down_at = agent->heard_at;
    agent->view.clock_ms = (r->time.us - a->ports->clock.wall(a->ports->ctx).us) / 1000;
    agent->view.report = *r;
    agent->number = number;
    if (is_first) join_list(agent, r->cluster);
    agent->is_due = agent->list->is_due = true;
    if (cluster != NULL && has_news) a->hooks.changed(a->hooks.arg, fsm_cluster_index(state_of(a), cluster));
}

static void on_frame(void *arg, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    struct agent *agent = arg;
    struct conn *conn = stream_conn(stream);
    const struct host_report *last = &agent->view.report;
    struct host_report r;
    struct err e = {.text = "no report"};
    if (header->type == AGENT_FRAME_PAGE) {
        search_take_page(&agent->search, header, body);
    } else if (header->type != AGENT_FRAME_REPORT || header->request == 0 ||
               agent_report_decode(&r, body, header->body_size, &e) != 0) {
        conn_refuse(conn, CONN_REFUSED_BYTES, "%s", e.text);
    } else if (!host_is_named(conn_identity(conn)->name, r.cluster, r.server)) {
        conn_refuse(conn, CONN_REFUSED_ID, "it reports for another server than its certificate names");
    } else if (agent->number != 0 && (!text_equal(last->cluster, r.cluster) || !text_equal(last->server, r.server))) {
        conn_refuse(conn, CONN_REFUSED_ID, "it reports for two servers");
    } else if (agent->number == 0 && !take_place(agent, &r)) {
        conn_refuse(conn, CONN_REFUSED_ID, "another agent reports for that server");
    } else {
        agent->has_readers = (header->flags & AGENT_FLAG_READS) != 0;
        agent->takes_renewals = (header->flags & AGENT_FLAG_RENEWS) != 0;
        agent->view.not_after_s = conn_identity(conn)->not_after_s;
        take_report(agent, header->request, &r);
    }
}

static void on_closed(void *arg, struct stream *stream, const char *why)
{
    (void)stream;
    (void)why;
    struct agent *agent = arg;
    agent->stream = NULL;
    search_end(&agent->search);
    agent->owner->sweep_at = MONO_NEVER;
}

void agents_accept(struct agents *agents, struct conn *conn)
{
    struct agent *agent = agents->all_n < AGENTS_MAX && !agents->is_stopping ? calloc(1, sizeof *agent) : NULL;
    if (!agent) {
        conn_refuse(conn, CONN_REFUSED_LIMIT, "%d agents are connected", AGENTS_MAX);
        return;
    }
    agent->owner = agents;
    agents->all[agents->all_n++] = agent;
    agent->stream = stream_take(conn, on_frame, on_closed, agent);
    if (agent->stream) stream_set_idle(agent->stream, IDLE_MS);
}

/* --- orders ----------------------------------------------------------------------------------------------------- */

static void sample_lag(struct agent *agent, const struct view_observation *o)
{
    struct mono now = clock_mono();
    int64_t lag_ms = o->outcome == VIEW_OK && o->facts.channels_n > 0 ? o->facts.channels[0].lag_ms : -1;
    bool has_sample = mono_is_set(agent->sampled_at) && lag_ms >= 0;
    if (has_sample && mono_since_ms(now, agent->sampled_at) < HOST_GAIN_MS) return;
    agent->view.gain_ms = has_sample ? agent->sampled_lag_ms - lag_ms : 0;
    agent->sampled_at = lag_ms >= 0 ? now : MONO_NEVER;
    agent->sampled_lag_ms = lag_ms;
}

static enum traffic_answer judge_writes(const struct plan_input *input, uint8_t server)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    return traffic_judge(&(struct traffic_question){input->state, c, input->view, true, server, TRAFFIC_PRIMARY, -1})
        .answer;
}

/* A probe, not a commit, shows that the new master is open. */
static bool has_vip_news(const struct agent *agent)
{
    struct agents *a = agent->owner;
    const struct host_report *r = &agent->view.report;
    const struct fsm_cluster *c = r->has_vip ? fsm_cluster_find(state_of(a), r->cluster) : NULL;
    uint8_t server = c != NULL ? fsm_server_find(c, r->server) : FSM_SERVER_NONE;
    struct plan_input input;
    if (server == FSM_SERVER_NONE || !a->poked[fsm_cluster_index(state_of(a), c)]) return false;
    return driver_input(a->driver, fsm_cluster_index(state_of(a), c), &input) &&
           judge_writes(&input, server) != agent->writes;
}

/* The token of the failover that waits for this agent to reject connections; 0: none does. */
static uint64_t awaiting_token(const struct agent *agent)
{
    struct agents *a = agent->owner;
    const struct host_report *r = &agent->view.report;
    const struct fsm_cluster *c = r->can_reject ? fsm_cluster_find(state_of(a), r->cluster) : NULL;
    uint8_t server = c != NULL && c->plan != 0 ? fsm_server_find(c, r->server) : FSM_SERVER_NONE;
    if (server == FSM_SERVER_NONE) return 0;
    const struct driver_decision *decision = driver_update(a->driver, fsm_cluster_index(state_of(a), c));
    return decision != NULL && fsm_set_has(decision->rejecting, server) ? c->plan : 0;
}

/* The failover's wait begins here, so it ends whatever becomes of the order. True: the order is due. */
static bool begin_reject(struct agent *agent)
{
    uint64_t token = awaiting_token(agent);
    if (token == 0 || token == agent->view.reject_token) return false;
    agent->view.reject_token = token;
    agent->reject_at = clock_mono();
    return true;
}

void agents_poke(struct agents *agents, uint8_t cluster)
{
    agents->poked[cluster] = true;
}

/* A former master that was removed while it was cut off may still have the virtual IP. But the agent of a renamed
 * master is not declared either, and must keep it: so it is taken away only when the master's agent has it. */
static enum traffic_answer judge_undeclared(struct agents *a, const struct fsm_cluster *c)
{
    const struct host_view *hosts[FSM_SERVERS_MAX] = {0};
    if (c == NULL || c->watch_only || c->master == FSM_SERVER_NONE) return TRAFFIC_UNSURE;
    agents_hosts(a, fsm_cluster_index(state_of(a), c), hosts);
    const struct host_view *master = hosts[c->master];
    if (master == NULL || !master->is_connected) return TRAFFIC_UNSURE; /* It may be this one, under its old name. */
    return (int64_t)master->report.vip_left_ms > master->age_ms ? TRAFFIC_NO : TRAFFIC_UNSURE;
}

/* A restore sets the passwords outside the binary log, so an earlier backup does not get them by catching up. */
static bool needs_passwords(const struct fsm_cluster *c, const struct host_order *order)
{
    if (order->step != JOB_STEP_SWAP) return false;
    if ((order->flags & JOB_RESTORES_CLUSTER) != 0) return true;
    if (order->backup[0] == '\0' || c->restore.since == 0) return false;
    return !credentials_are_rotating(c->defaults_file, c->group); /* The backup may have two, and would lose one. */
}

/* False when the order has to wait. After a new declaration the old probes must end, and the server be probed again.
 * Until then an order would tell the agent that its server is not declared, or has no duties. */
static bool make_order(struct agent *agent, struct host_order *order)
{
    struct agents *a = agent->owner;
    const struct fsm_cluster *c = fsm_cluster_find(state_of(a), agent->view.report.cluster);
    uint8_t server = c != NULL ? fsm_server_find(c, agent->view.report.server) : FSM_SERVER_NONE;
    const char *user, *password;
    struct plan_input input;
    if (server == FSM_SERVER_NONE && agent->view.report.has_vip) order->writes = judge_undeclared(a, c);
    if (server == FSM_SERVER_NONE || c->watch_only) return true; /* The empty order (W1). */
    if (!driver_input(a->driver, fsm_cluster_index(state_of(a), c), &input)) return false;
    const struct view_observation *seen = evidence_self(input.view, server);
    if (seen->outcome == VIEW_NONE && seen->error[0] == '\0') return false; /* With an error no probe will come. */
    sample_lag(agent, seen);
    jobs_order(&input, server, order);
    order->is_archiver = archiver_order(&input, server, &a->archiver);
    if (awaits_answer(agent)) jobs_add_question(&input, &agent->question, order);
    if (awaiting_token(agent) != 0) reject_order(&input, server, order);
    if (agent->view.report.has_vip) order->writes = judge_writes(&input, server);
    const struct view_facts *facts = &seen->facts;
    bool has_failed = facts->channels_n > 0 && facts->channels[0].sql_errno != 0;
    bool is_asked = mono_before(clock_mono(), a->positions_until) || mono_before(clock_mono(), agent->positions_until);
    order->wants_positions = has_failed || is_asked;
    struct text accounts = TEXT_ON(order->accounts);
    if (needs_passwords(c, order)) credentials_list(c, &accounts);
    if (!order->needs_account) return true;
    /* Without it the job fails, and says why. */
    const struct fsm_cluster *from = order->peer_site[0] != '\0' ? fsm_cluster_find(input.state, order->peer_site) : c;
    uint8_t place = fsm_cluster_index(input.state, from);
    if (!a->ports->servers.replication_account(a->ports->ctx, place, &user, &password)) return true;
    TEXT_COPY(order->user, user);
    TEXT_COPY(order->password, password);
    return true;
}

static bool spell_out(char position[HOST_POSITION_SIZE])
{
    static_assert(HOST_POSITION_SIZE == LONGTEXT_MAX + 1, "each position fits");
    const char *text = longtext_get(position);
    return text == position || (text != NULL && text_copy(position, HOST_POSITION_SIZE, text));
}

static int send_archiver_order(struct agent *agent)
{
    struct host_archiver_order *order = &agent->owner->archiver;
    void *data = NULL;
    size_t size = 0;
    order->has_limit &= spell_out(order->limit) && spell_out(order->kept);
    int rc = agent_archiver_order_encode(order, &data, &size);
    struct frame_header header = {.body_size = (uint32_t)size, .type = AGENT_FRAME_ARCHIVER, .request = agent->number};
    if (rc == 0) rc = stream_send(agent->stream, &header, data);
    free(data);
    return rc;
}

static void send_order(struct agent *agent, bool leads)
{
    struct host_order order = {.is_redirect = !leads};
    void *data = NULL;
    size_t size = 0;
    if (leads && !make_order(agent, &order)) {
        agent->is_due = agent->list->is_due = true; /* A probe that ends brings the next round. */
        return;
    }
    if (!leads) agent->owner->hooks.leader(agent->owner->hooks.arg, order.leader);
    agent->writes = order.writes;
    agent->is_due = false;
    int rc = agent_order_encode(&order, &data, &size);
    struct frame_header header = {.body_size = (uint32_t)size, .type = AGENT_FRAME_ORDER, .request = agent->number};
    if (rc == 0) rc = stream_send(agent->stream, &header, data);
    if (rc == 0 && order.is_archiver) rc = send_archiver_order(agent);
    if (rc != 0) stream_close(agent->stream);
    explicit_bzero(&order, sizeof order);
    if (data) explicit_bzero(data, size);
    free(data);
}

static bool is_kept(const struct agent *agent, bool leads)
{
    if (agent->stream) return true;
    const struct fsm_cluster *c = fsm_cluster_find(state_of(agent->owner), agent->view.report.cluster);
    uint8_t server = leads && agent->number != 0 && c ? fsm_server_find(c, agent->view.report.server) : FSM_SERVER_NONE;
    return server != FSM_SERVER_NONE && c->servers[server].agent != AGENT_FORGOTTEN;
}

static void mark_lists(struct agents *a)
{
    const struct fsm_state *state = state_of(a);
    for (uint8_t c = 0; c < fsm_places_end(state); c++) {
        bool has_news = driver_take_news(a->driver, c);
        if (!has_news && !a->poked[c] && state->clusters[c].plan == 0) continue;
        struct list *list = list_of(a, state->clusters[c].name);
        list->is_due = true;
        list->has_news |= has_news;
    }
}

static void run_list(struct list *list, bool leads, bool has_news)
{
    list->is_due = list->has_news = false;
    for (struct agent *agent = list->first; agent != NULL; agent = agent->next) {
        bool is_due = agent->is_due || has_news || (leads && has_vip_news(agent));
        is_due |= leads && begin_reject(agent);
        if (agent->stream && agent->number != 0 && is_due) send_order(agent, leads);
    }
}

static void sweep(struct agents *a, bool leads)
{
    a->sweep_at = mono_add_ms(clock_mono(), SWEEP_MS);
    for (unsigned i = a->all_n; i-- > 0;) {
        struct agent *agent = a->all[i];
        if (is_kept(agent, leads)) continue;
        leave_list(agent);
        free(agent);
        a->all[i] = a->all[--a->all_n];
    }
}

/* In a large group a commit concerns the agents of few clusters. What else it changes, the next report fetches. */
void agents_run(struct agents *agents)
{
    const struct fsm_state *state = state_of(agents);
    uint64_t term;
    bool leads = agents->ports->consensus.is_established(agents->ports->ctx, &term);
    bool has_news = agents->has_news || leads != agents->led;
    has_news |= state->index != agents->index && state->last_block == 0;
    agents->index = state->index;
    agents->led = leads;
    agents->has_news = false;
    if (agents->all_n > 0) mark_lists(agents);
    for (struct list *list = agents->lists; agents->all_n > 0 && list < agents->lists + LISTS_N; list++)
        if (has_news || list->is_due) run_list(list, leads, has_news || list->has_news);
    if (has_news || !mono_before(clock_mono(), agents->sweep_at)) sweep(agents, leads);
    memset(agents->poked, 0, sizeof agents->poked);
}

void agents_stop(struct agents *agents)
{
    agents->is_stopping = true;
    for (unsigned i = 0; i < agents->all_n; i++)
        if (agents->all[i]->stream) stream_close(agents->all[i]->stream);
}

void agents_free(struct agents *agents)
{
    if (!agents) return;
    for (unsigned i = 0; i < agents->all_n; i++) free(agents->all[i]);
    free(agents);
}

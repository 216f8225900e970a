/* Finds what fails together with each host and each zone, and reports what plan/whatif.h says: report_whatif.h. */
#include "manager/ops/report_whatif.h"

#include <strings.h>

#include "fsm/site.h"
#include "lib/json.h"
#include "manager/group/upgrade.h"
#include "plan/evidence.h"
#include "plan/fork.h"
#include "plan/whatif.h"
#include "plan/zones.h"

enum { PROCESSES_MAX = FSM_SERVERS_MAX + FSM_NODES_MAX + RAFT_NODE_MEMBERS_MAX };

struct process {
    enum process_kind { IS_SERVER, IS_NODE, IS_MANAGER } kind;
    uint8_t index; /* Among those of its kind. */
    const char *name, *zone;
    char host[FSM_ADDRESS_SIZE]; /* "": it counts as alone on its host. */
};

struct layout {
    const struct report_node *node;
    const struct plan_input *input;
    const struct fsm_cluster *cluster;
    unsigned processes_n;
    struct process processes[PROCESSES_MAX];
};

/* A host or a zone. */
struct domain {
    const struct process *first;
    bool is_zone;
};

/* --- the host and zone of each process --- */

/* A trial on one machine stands for several hosts. */
static void find_host(const char *address, char host[FSM_ADDRESS_SIZE])
{
    uint16_t port;
    (void)evidence_address(address, host, &port);
    if (text_equal(host, "127.0.0.1") || text_equal(host, "::1") || text_equal(host, "localhost")) host[0] = '\0';
}

static bool is_in(struct domain d, const char *host, const char *zone)
{
    if (d.is_zone) return text_equal(d.first->zone, zone);
    return host[0] != '\0' && strcasecmp(d.first->host, host) == 0;
}

static bool has_process(struct domain d, const struct process *p)
{
    return p == d.first || is_in(d, p->host, p->zone);
}

static bool has_master(struct domain d, const struct fsm_cluster *cluster)
{
    char host[FSM_ADDRESS_SIZE];
    if (cluster->master >= cluster->servers_n) return false;
    find_host(cluster->servers[cluster->master].address, host);
    return is_in(d, host, cluster->servers[cluster->master].zone);
}

/* One without a zone is in that of its host. */
static void add_process(struct layout *l, struct process p, const char *address)
{
    find_host(address, p.host);
    for (unsigned i = 0; i < l->processes_n && p.zone[0] == '\0'; i++) {
        if (has_process((struct domain){&l->processes[i], false}, &p)) p.zone = l->processes[i].zone;
    }
    l->processes[l->processes_n++] = p;
}

static void find_processes(struct layout *l)
{
    for (uint8_t i = 0; i < l->cluster->servers_n; i++) {
        const struct fsm_server *s = &l->cluster->servers[i];
        add_process(l, (struct process){IS_SERVER, i, s->name, s->zone, ""}, s->address);
    }
    for (uint8_t i = 0; i < l->cluster->nodes.n; i++) {
        const struct fsm_node *n = &l->cluster->nodes.list[i];
        add_process(l, (struct process){IS_NODE, i, n->name, n->zone, ""}, n->address);
    }
    for (uint8_t i = 0; i < l->node->members_n; i++) {
        const struct raft_node_member *m = &l->node->members[i];
        const struct hello *hello = upgrade_find_hello(l->node->hellos, l->node->hellos_n, m->id);
        if (!report_manager_answers(l->node, m->id)) continue;
        add_process(l, (struct process){IS_MANAGER, i, m->name, hello != NULL ? hello->zone : "", ""}, m->address);
    }
}

/* --- one case --- */

static void push_string(json_t *list, const char *text)
{
    MUST(json_array_append_new(list, report_string(text)) == 0);
}

static json_t *server_name(const struct fsm_cluster *cluster, uint8_t server)
{
    return server < cluster->servers_n ? report_string(cluster->servers[server].name) : json_null();
}

static struct whatif_loss put_loss(json_t *out, const struct layout *l, struct domain d)
{
    struct whatif_loss loss = {0};
    json_t *servers = json_array(), *managers = json_array();
    unsigned left_n = 0;
    for (const struct process *p = l->processes; p < l->processes + l->processes_n; p++) {
        if (!has_process(d, p)) {
            left_n += p->kind == IS_MANAGER;
            continue;
        }
        push_string(p->kind == IS_MANAGER ? managers : servers, p->name);
        if (p->kind == IS_SERVER) loss.servers |= FSM_BIT(p->index);
        if (p->kind == IS_NODE) loss.nodes |= UINT64_C(1) << p->index;
        if (p->kind == IS_MANAGER) loss.managers_n++;
    }
    loss.keeps_majority = left_n > l->node->members_n / 2;
    set_at(out, "servers", servers);
    set_at(out, "managers", managers);
    set_at(out, "voters_left", json_integer(left_n));
    set_at(out, "majority", json_boolean(loss.keeps_majority));
    return loss;
}

/* False while the standby waits for its check, or for a rebuild (G5). */
static bool can_follow(const struct layout *l, const struct fsm_cluster *standby)
{
    struct plan_input its = *l->input;
    if (fsm_is_forked(standby)) return false;
    its.others[its.cluster] = its.view;
    its.cluster = fsm_cluster_index(its.state, standby);
    its.view = its.others[its.cluster];
    return its.view == NULL || fork_report_rebuild_cause(&its) == NULL;
}

static void add_takeover(const struct layout *l, struct domain d, bool keeps_majority, struct text *t)
{
    const char *stopped = NULL;
    FOR_EACH_STANDBY(l->input->state, l->cluster, standby) {
        if (has_master(d, standby)) continue;
        if (can_follow(l, standby)) {
            text_addf(t, "; the standby site %s can take over, by %sregent site failover", standby->name,
                      keeps_majority ? "" : "regent recover and ");
            return;
        }
        stopped = standby->name;
    }
    if (stopped != NULL) text_addf(t, "; the standby site %s does not follow: see regent status %s", stopped, stopped);
}

static void add_sites(const struct layout *l, struct domain d, bool keeps_majority, struct whatif *result,
                      struct text *t)
{
    if (fsm_site_is_standby(l->cluster)) {
        const struct fsm_cluster *primary = fsm_site_primary(l->input->state, l->cluster);
        if (!can_follow(l, l->cluster)) {
            result->writes = WRITES_STOP;
            text_addf(t, "%sthe site does not follow %s now", t->len > 0 ? "; " : "", primary->name);
        }
        if (!has_master(d, primary)) return;
        if (result->writes != WRITES_STOP) result->writes = keeps_majority ? WRITES_UNKNOWN : WRITES_STOP;
        text_addf(t, "%sthe primary site loses its master: see regent whatif %s", t->len > 0 ? "; " : "",
                  primary->name);
    } else if (result->writes == WRITES_STOP) {
        add_takeover(l, d, keeps_majority, t);
    }
}

static json_t *report_case(const struct layout *l, struct domain d)
{
    static struct whatif_scratch scratch; /* Fresh memory would cost more than the planner. Loop thread only. */
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    struct plan_input input = *l->input;
    struct whatif result;
    json_t *out = json_object(), *ackers = json_array();
    set_at(out, "kind", json_string(d.is_zone ? "zone" : "host"));
    set_at(out, "name", report_string(d.is_zone ? d.first->zone : d.first->name));
    struct whatif_loss loss = put_loss(out, l, d);
    /* R2: a failover may need the master of another cluster. */
    for (unsigned i = 0; i < fsm_places_end(input.state); i++) {
        if (input.others[i] != NULL && has_master(d, &input.state->clusters[i])) input.others[i] = NULL;
    }
    whatif_judge(&input, &loss, &scratch, &result);
    for (uint8_t i = 0; i < l->cluster->servers_n; i++) {
        if (fsm_set_has(result.ackers, i)) push_string(ackers, l->cluster->servers[i].name);
    }
    text_add(&text, result.text);
    add_sites(l, d, loss.keeps_majority, &result, &text);
    set_at(out, "master", server_name(l->cluster, result.master));
    set_at(out, "ackers", ackers);
    set_at(out, "writes", json_string(whatif_writes_name(result.writes)));
    set_at(out, "may_lose", json_boolean(result.may_lose));
    set_at(out, "text", report_string(buffer));
    return out;
}

/* --- the cluster --- */

static void add_cases(const struct layout *l, bool of_zones, json_t *cases)
{
    for (const struct process *p = l->processes; p < l->processes + l->processes_n; p++) {
        const struct domain d = {p, of_zones};
        const struct process *first = l->processes;
        while (!has_process(d, first)) first++;
        if (first != p || (of_zones && p->zone[0] == '\0')) continue;
        MUST(json_array_append_new(cases, report_case(l, d)) == 0);
    }
}

static void add_notes(const struct layout *l, json_t *notes)
{
    struct zones_finding found[ZONES_FAULTS_N];
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    unsigned found_n = zones_check(l->cluster, l->cluster->master, found), zoneless_n = 0;
    for (unsigned i = 0; i < found_n; i++) push_string(notes, found[i].what);
    text_add(&t, "These have no zone, and count as surviving each:");
    for (const struct process *p = l->processes; p < l->processes + l->processes_n; p++) {
        if (p->zone[0] == '\0') text_addf(&t, "%s %s", zoneless_n++ > 0 ? "," : "", p->name);
    }
    text_add(&t, ".");
    if (zoneless_n > 0 && zoneless_n < l->processes_n) push_string(notes, buffer);
}

json_t *report_whatif(const struct report_node *node, const struct plan_input *input, const char *note)
{
    struct layout l = {.node = node, .input = input, .cluster = &input->state->clusters[input->cluster]};
    json_t *notes = json_array(), *cases = json_array();
    if (note != NULL) push_string(notes, note);
    if (input->view != NULL) {
        find_processes(&l);
        add_notes(&l, notes);
        add_cases(&l, false, cases);
        add_cases(&l, true, cases);
    }
    return json_pack("{s:s, s:o, s:b, s:i, s:o, s:o}", "cluster", l.cluster->name, "master",
                     server_name(l.cluster, l.cluster->master), "standby", fsm_site_is_standby(l.cluster), "voters",
                     (int)node->members_n, "notes", notes, "cases", cases);
}

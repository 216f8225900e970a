/* The loss of hosts of an NDB cluster: whatif_ndb.h. PURE.
 *
 * NDB itself decides whether its data nodes continue. Regent does not know their node groups, so it answers only where
 * those do not matter. */
#include "plan/explain/whatif_ndb.h"

#include "fsm/channel.h"
#include "plan/channels.h"
#include "plan/rules/work.h"

struct nodes {
    unsigned declared_n, running_n, left_n;
};

static struct nodes count_nodes(const struct work *w, const struct whatif_loss *loss, enum fsm_node_role role)
{
    struct nodes nodes = {0};
    for (uint8_t i = 0; i < w->cluster->nodes.n; i++) {
        const struct fsm_node *node = &w->cluster->nodes.list[i];
        bool is_known;
        if (node->role != role) continue;
        nodes.declared_n++;
        if (!ring_node_works(w->in, node, &is_known) && is_known) continue;
        nodes.running_n++;
        nodes.left_n += (loss->nodes >> i & 1) == 0;
    }
    return nodes;
}

static enum whatif_writes judge_data_nodes(const struct work *w, const struct whatif_loss *loss, struct text *t)
{
    struct nodes data = count_nodes(w, loss, NODE_DATA), management = count_nodes(w, loss, NODE_MANAGEMENT);
    if (data.left_n == data.running_n) return WRITES_CONTINUE;
    if (data.left_n == 0) {
        text_add(t, "no data node is left");
        return WRITES_STOP;
    }
    if (2 * data.left_n <= data.running_n && management.declared_n > 0 && management.left_n == 0) {
        text_add(t, "the other data nodes have neither a majority nor an arbitrator, and shut down");
        return WRITES_STOP;
    }
    if (data.left_n + 1 == data.declared_n) {
        text_add(t, "its node group takes over, if NoOfReplicas is above 1");
        return WRITES_PAUSE;
    }
    text_add(t, "NDB continues only if each node group keeps a data node: see ndb_mgm -e show");
    return WRITES_UNKNOWN;
}

void whatif_judge_ndb(const struct plan_input *input, const struct whatif_loss *loss, struct whatif *out)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    struct text t = TEXT_ON(out->text);
    fsm_set left = work_select(&w, ~loss->servers, work_reads);
    out->writes = judge_data_nodes(&w, loss, &t);
    /* A commit is answered before the global checkpoint that puts it on disk. */
    out->may_lose = out->writes == WRITES_STOP || out->writes == WRITES_UNKNOWN;
    if (out->writes == WRITES_STOP || (left != 0 && loss->servers == 0)) return;
    if (t.len > 0) text_add(&t, "; ");
    if (left == 0) {
        out->writes = WRITES_STOP;
        text_add(&t, "no SQL node is left");
        return;
    }
    text_add(&t, "clients have to use ");
    work_names(&t, w.cluster, left);
    if (!fsm_cluster_is_linked(input->state, w.cluster)) return;
    bool may_move = loss->keeps_majority && !w.cluster->paused;
    text_add(&t, may_move ? "; channels move there" : "; a channel of a lost SQL node is not moved");
}

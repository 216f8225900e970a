/* Problems of the managers: problem.h. */
#include "fsm/invariant.h"
#include "fsm/site.h"
#include "manager/group/members.h"
#include "manager/group/upgrade.h"
#include "manager/ops/problems/private.h"

enum { STALLED_MS = 1000 };

static bool takes_writes(const struct answer_world *w, const struct fsm_cluster *cluster)
{
    struct plan_input input = {0};
    const char *next = NULL;
    if (!w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), &input, &next)) return false;
    const struct view_facts *f = report_facts(input.view, cluster->master);
    if (f == NULL || f->read_only) return false;
    /* A master that the other managers have fenced is writable, too. */
    return f->stalled_ms < STALLED_MS && f->commits.hung_ms < STALLED_MS && f->commits.space_n == 0;
}

static void add_masters(const struct answer_world *w, struct text *t)
{
    unsigned all_n = 0, writing_n = 0;
    const char *name = "";
    for (unsigned slot = 0; slot < fsm_places_end(w->state); slot++) {
        const struct fsm_cluster *cluster = &w->state->clusters[slot];
        if (!cluster->used || cluster->master >= cluster->servers_n || fsm_site_is_standby(cluster)) continue;
        all_n++;
        writing_n += takes_writes(w, cluster);
        name = cluster->servers[cluster->master].name;
    }
    if (all_n > 1) text_addf(t, " %u of %u masters still take writes.", writing_n, all_n);
    else if (writing_n == 1) text_addf(t, " The master %s still takes writes.", name);
    else if (all_n == 1) text_addf(t, " %s does not see the master %s take writes.", w->node->name, name);
}

void problem_of_no_quorum(const struct answer_world *w, struct problem *p)
{
    char names[REPORT_TEXT_SIZE], masters[FSM_TEXT_SIZE];
    struct text silent = TEXT_ON(names), writes = TEXT_ON(masters);
    unsigned silent_n = 0;
    for (const struct raft_node_member *m = w->node->members; m < w->node->members + w->node->members_n; m++) {
        if (!report_manager_answers(w->node, m->id)) text_addf(&silent, "%s%s", silent_n++ > 0 ? " and " : "", m->name);
    }
    add_masters(w, &writes);
    problem_clear(p, w->node->name);
    if (silent_n == 0 && w->node->cannot_commit) {
        problem_is(p, PROBLEM_NO_QUORUM, "No quorum: %s leads, but too few managers store its log.%s", p->subject,
                   masters);
        problem_next(p, "Check the disks of the managers' data directories, and free space there.");
    } else if (silent_n == 0) {
        problem_is(p, PROBLEM_NO_QUORUM, "No quorum: %s knows no leader.%s", p->subject, masters);
        problem_next(p, "If that lasts, check regentd on the other managers, and the network between them.");
    } else {
        problem_is(p, PROBLEM_NO_QUORUM, "No quorum: %s %s not answer %s.%s", names, silent_n > 1 ? "do" : "does",
                   p->subject, masters);
        problem_next(p, "Start regentd on %s. If it runs there, repair the network to %s.", names, p->subject);
    }
    problem_doing(p, "Regent cannot fail over or repair until a majority of the managers reach each other.");
}

void problem_of_changing_leaders(const struct answer_world *w, struct problem *p)
{
    problem_clear(p, w->node->name);
    problem_is(p, PROBLEM_NO_QUORUM, "The leader of the managers keeps changing, as %s sees it.", p->subject);
    problem_doing(p, "Regent may fail over late, and may raise no other alarm, until a leader lasts.");
    problem_next(p, "See regent status, then check the load and the disks of the managers, and the network between "
                    "them.");
}

static void find_silence(const struct problem_search *s, const struct report_node *node, const struct fsm_member *m)
{
    struct problem p;
    if (report_manager_answers(node, m->id)) return;
    problem_clear(&p, m->name);
    problem_is(&p, PROBLEM_MANAGER_DOWN, "The manager %s (%s) does not answer.", m->name, m->address);
    problem_doing(&p, "Regent works as usual while a majority of the managers answers.");
    problem_next(&p, "Start regentd on %s. If it runs there, read its log: its certificate may be refused. Else "
                     "repair the network to it.", m->name);
    s->found(s->arg, &p);
}

/* It keeps its vote, but no commit can count on it. */
static void find_stuck_log(const struct problem_search *s, const struct report_node *node, const struct fsm_member *m)
{
    const struct raft_node_peer *peer = members_find_peer(node->peers, node->peers_n, m->id);
    struct problem p;
    if (peer == NULL || !peer->is_stuck || !report_manager_answers(node, m->id)) return;
    problem_clear(&p, m->name);
    problem_is(&p, PROBLEM_MANAGER_FAULT, "The manager %s answers, but does not store the Raft log.", m->name);
    problem_doing(&p, "Regent works as usual while a majority of the managers stores it.");
    problem_next(&p, "Check the disk of its data directory, and free space there. If that directory was emptied or "
                     "put back from a backup, stop that manager, and run regent member replace.");
    s->found(s->arg, &p);
}

static void find_unread_users(const struct problem_search *s, const char *manager, const char *error)
{
    struct problem p;
    problem_clear(&p, manager);
    problem_is(&p, PROBLEM_MANAGER_FAULT, "The manager %s cannot read the users of its API: %s.", manager, error);
    problem_doing(&p, "Regent keeps the previous API tokens valid.");
    problem_next(&p, "Correct the file. An empty one locks all users out.");
    s->found(s->arg, &p);
}

static void find_fault(const struct problem_search *s, const struct answer_world *w)
{
    const char *rule = fsm_group_invariant(w->state);
    struct problem p;
    if (rule == NULL) return;
    problem_clear(&p, w->node->name);
    problem_is(&p, PROBLEM_GROUP_FAULT, "By a fault of Regent the state of the group breaks the invariant \"%s\".",
               rule);
    problem_doing(&p, "Regent manages the clusters as before.");
    problem_next(&p, "Keep a copy of a manager's data directory for a bug report.");
    s->found(s->arg, &p);
}

void problems_of_group(const struct problem_search *s, const struct answer_world *w)
{
    const struct report_node *node = w->node;
    if (!report_has_quorum(node)) {
        struct problem p;
        problem_of_no_quorum(w, &p);
        s->found(s->arg, &p);
    }
    find_fault(s, w);
    problems_of_alarm_hooks(s, w);
    for (const struct fsm_member *m = w->state->members; m < w->state->members + w->state->members_n; m++) {
        const struct hello *hello = upgrade_find_hello(node->hellos, node->hellos_n, m->id);
        if (m->want == MEMBER_GONE) continue;
        if (node->established) find_silence(s, node, m);
        find_stuck_log(s, node, m);
        if (hello == NULL) continue;
        if (hello->users_error[0] != '\0') find_unread_users(s, m->name, hello->users_error);
        problems_of_manager_certificate(s, m->name, hello->not_after_s, w->wall);
    }
}

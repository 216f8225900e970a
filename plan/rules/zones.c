/* Zones and promotion rules: plan/zones.h. PURE. */
#include "plan/zones.h"

#include "model/traits.h"
#include "plan/dry_run.h"
#include "plan/due/admit.h"

const char *zones_promotion_problem(const struct fsm_cluster *cluster, uint8_t master, uint8_t server, bool is_named)
{
    const struct fsm_server *s = &cluster->servers[server];
    if (s->promote == PROMOTION_NEVER) return "it has promote: never in the cluster file";
    if (!cluster->failover_to_same_zone || is_named || master >= cluster->servers_n) return NULL;
    if (text_equal(s->zone, cluster->servers[master].zone)) return NULL;
    return "failover_to is same-zone, so it needs --to";
}

static enum fsm_promotion rank_of(const struct fsm_server *server)
{
    return server->promote != fsm_promotion_none ? server->promote : PROMOTION_NEUTRAL;
}

bool zones_is_preferred(const struct fsm_cluster *cluster, uint8_t server, uint8_t other)
{
    return rank_of(&cluster->servers[server]) < rank_of(&cluster->servers[other]);
}

/* A server without a zone may be in any. */
static bool are_apart(const struct fsm_server *a, const struct fsm_server *b)
{
    return a->zone[0] != '\0' && b->zone[0] != '\0' && !text_equal(a->zone, b->zone);
}

fsm_set zones_allowed_ackers(const struct fsm_cluster *cluster, uint8_t master)
{
    bool has_rule = cluster->ackers_in_other_zone && cluster->durability != DURABILITY_ASYNC;
    fsm_set allowed = 0;
    if (!has_rule || master >= cluster->servers_n) return ~(fsm_set)0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (are_apart(&cluster->servers[i], &cluster->servers[master])) allowed |= FSM_BIT(i);
    }
    return allowed;
}

/* --- rules that are not met --- */

static const struct zones_finding no_candidate = {
    ZONES_NO_CANDIDATE, "promote", "No server may replace the master: each replica in service has promote: never.",
    "Regent does not fail over.", "Bring back or add a replica that may be promoted, or change the cluster file."};
static const struct zones_finding no_candidate_in_zone = {
    ZONES_NO_CANDIDATE, "failover_to",
    "No server may replace the master: failover_to is same-zone, and its zone has no candidate in service.",
    "Regent fails over only on a command with --to.",
    "Bring back or add a replica in the master's zone, or change the cluster file."};
static const struct zones_finding no_semi_sync = {
    ZONES_NO_ACKER, "ackers_in", "The rule ackers_in: other-zone has no effect, because the cluster is async.",
    "Regent lets no commit wait for a replica.", "Remove the rule, or declare another durability."};
static const struct zones_finding no_acker = {
    ZONES_NO_ACKER, "ackers_in",
    "The rule ackers_in: other-zone cannot be met: too few replicas are in service outside the master's zone.",
    "Regent lets replicas in that zone acknowledge, so writes could be lost with the zone.",
    "Bring back or add a replica in another zone, or change the cluster file."};
static const struct zones_finding acker_in_zone = {
    ZONES_ACKER_IN_ZONE, "ackers_in",
    "Commits are acknowledged in the master's zone, against ackers_in: other-zone: they could be lost with the zone.",
    "Regent moves semi-sync to another zone as soon as a replica there is fit and has caught up.",
    "If that lasts, repair or add a replica in another zone."};
static const struct zones_finding missing = {
    ZONES_MISSING, "zone", "A server has no zone, although ackers_in or failover_to goes by zones.",
    "Regent counts it neither as inside nor as outside a named zone.", "Give each server a zone in the cluster file."};
static const struct zones_finding master_never = {
    ZONES_MASTER_NEVER, "promote", "The master has promote: never.", "Regent does not move a master that works.",
    "Switch over to another server, or change the cluster file."};

static fsm_set find_replicas_in_service(const struct fsm_cluster *cluster, uint8_t master)
{
    fsm_set replicas = 0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct fsm_server *s = &cluster->servers[i];
        bool is_out = s->state == SERVER_QUARANTINED || s->maintenance || fsm_server_steps_down(s);
        if (i != master && !is_out) replicas |= FSM_BIT(i);
    }
    return replicas;
}

/* Without any replica the rules are not the cause. */
static const struct zones_finding *check_candidates(const struct fsm_cluster *cluster, uint8_t master)
{
    fsm_set replicas = find_replicas_in_service(cluster, master);
    const struct zones_finding *finding = replicas != 0 ? &no_candidate : NULL;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(replicas, i)) continue;
        if (zones_promotion_problem(cluster, master, i, false) == NULL) return NULL;
        if (zones_promotion_problem(cluster, master, i, true) == NULL) finding = &no_candidate_in_zone;
    }
    return finding;
}

/* Each commit has left the master's zone as long as fewer than k ackers are in it. Where k is above 1, A has a spare
 * member, so that takes two outside. */
static const struct zones_finding *check_ackers(const struct fsm_cluster *cluster, uint8_t master)
{
    if (!cluster->ackers_in_other_zone) return NULL;
    if (cluster->durability == DURABILITY_ASYNC) return &no_semi_sync;
    fsm_set allowed = zones_allowed_ackers(cluster, master), replicas = find_replicas_in_service(cluster, master);
    bool needs_two = cluster->acks_n > 1 && fsm_set_count(replicas & ~allowed) >= cluster->acks_n;
    if (fsm_set_count(replicas & allowed) < (needs_two ? 2u : 1u)) return &no_acker;
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (reign == NULL || reign->k == 0) return NULL;
    return fsm_set_count(reign->ackers & ~allowed) >= reign->k ? &acker_in_zone : NULL;
}

static bool lacks_zone(const struct fsm_cluster *cluster)
{
    if (!cluster->ackers_in_other_zone && !cluster->failover_to_same_zone) return false;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].zone[0] == '\0') return true;
    }
    return false;
}

unsigned zones_check(const struct fsm_cluster *cluster, uint8_t master, struct zones_finding out[ZONES_FAULTS_N])
{
    if (master == FSM_SERVER_NONE) master = admit_with_role(cluster, ROLE_MASTER);
    if (master == FSM_SERVER_NONE || traits_of(cluster)->has_sql_nodes) return 0;
    const struct zones_finding *candidates = check_candidates(cluster, master), *ackers = check_ackers(cluster, master);
    unsigned n = 0;
    if (lacks_zone(cluster)) out[n++] = missing;
    if (candidates != NULL) out[n++] = *candidates;
    if (ackers != NULL) out[n++] = *ackers;
    if (cluster->servers[master].promote == PROMOTION_NEVER) out[n++] = master_never;
    return n;
}

void zones_warn_of_promotion(const struct fsm_cluster *cluster, uint8_t to, fsm_set ackers, struct text *dry)
{
    const char *name = cluster->servers[to].name;
    if (zones_promotion_problem(cluster, cluster->master, to, false) != NULL) {
        text_addf(dry, DRY_WARNING "%s is in another zone; failover_to: same-zone then keeps the master there\n", name);
    }
    if (check_candidates(cluster, to) != NULL) {
        text_addf(dry, DRY_WARNING "promote and failover_to leave no server that would replace %s\n", name);
    }
    if (ackers != 0 && (ackers & zones_allowed_ackers(cluster, to)) == 0) {
        text_addf(dry, DRY_WARNING "commits are acknowledged in the zone of %s, against ackers_in, until a replica in "
                                   "another zone follows it\n", name);
    } else if (check_ackers(cluster, to) == &no_acker) {
        text_addf(dry, DRY_WARNING "too few replicas are outside the zone of %s, so commits may be acknowledged in it, "
                                   "against ackers_in\n", name);
    }
}

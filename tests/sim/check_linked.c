/* Clusters with channels between them: R2, and that all works and has equal data in the end. See check.h. */
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "lib/base/text.h"
#include "plan/channels.h"
#include "plan/fork.h"
#include "tests/sim/check_private.h"
#include "tests/sim/site.h"
#include "tests/sim/topology.h"

enum { FLOWS_US = 2 * SIM_S };

static const char *name_of(const struct site *site, unsigned server)
{
    return sim_node_name(site->world->sim, mysqld_node(site->servers[server]));
}

/* --- R2 ----------------------------------------------------------------------------------------------------------- */

/* The newest write in the binary log of 'm' that a server of 'origin' has made; NULL: none. */
static const struct mysqld_trx *find_last_write(const struct mysqld *m, const struct site *origin)
{
    for (uint64_t i = mysqld_trx_n(m); i-- > 0;) {
        const struct mysqld_trx *trx = mysqld_trx(m, i, NULL);
        if (trx->kind == MYSQLD_TRX_WRITE && site_has_id(origin, trx->server)) return trx;
    }
    return NULL;
}

void check_ring_opening(const struct check_site *cs, unsigned server)
{
    struct world *w = cs->site->world;
    if (w->options.topology != TOPOLOGY_RING || w->has_had_mistake) return;
    for (const struct check_site *reader = cs->check->sites; reader < cs->check->sites + w->sites_n; reader++) {
        if (reader == cs || reader->is_out_of_ring || reader->epoch == 0) continue;
        const struct mysqld_trx *trx = find_last_write(reader->site->servers[reader->master], cs->site);
        if (!trx || mysqld_holds(cs->site->servers[server], trx)) continue;
        world_break(w, WORLD_SAFETY, "R2: %s opens without %u-%u-%llu of its cluster, which %s has",
                    name_of(cs->site, server), trx->domain, trx->server, (unsigned long long)trx->seq,
                    name_of(reader->site, reader->master));
    }
}

/* --- the end ------------------------------------------------------------------------------------------------------ */

static bool site_works(const struct check_site *cs, struct text *why)
{
    const struct site *site = cs->site, *source = topology_source(site);
    if (cs->epoch == 0 || cs->is_out_of_ring) {
        text_addf(why, "%s does not take part", site->name);
    } else if (source && site_server_at(source, mysqld_link_source(site->servers[cs->master])) == FSM_SERVER_NONE) {
        text_addf(why, "%s does not replicate from %s", name_of(site, cs->master), source->name);
    } else if (!check_is_standby(cs) && sim_now_us(site->world->sim) - cs->last_ok_us > FLOWS_US) {
        text_addf(why, "%s takes no writes", site->name);
    }
    return why->len == 0;
}

bool check_linked_works(const struct check *check, struct text *why)
{
    for (unsigned i = 0; i < check->world->sites_n; i++)
        if (!site_works(&check->sites[i], why)) return false;
    return true;
}

static bool has_rows_of(const struct site *site, unsigned server, const struct site *other_site, unsigned other,
                        struct text *why)
{
    for (uint64_t i = mysqld_trx_n(other_site->servers[other]); i-- > 0;) {
        bool is_visible = false;
        const struct mysqld_trx *trx = mysqld_trx(other_site->servers[other], i, &is_visible);
        if (!is_visible || trx->kind != MYSQLD_TRX_WRITE || mysqld_has_write(site->servers[server], trx->id)) continue;
        text_addf(why, "%s lacks %u-%u-%llu, which %s has", name_of(site, server), trx->domain, trx->server,
                  (unsigned long long)trx->seq, name_of(other_site, other));
        return false;
    }
    return true;
}

/* A server that is quarantined, or does not replicate from its declared source, is the matter of L2: status must not
 * show it as ok, and must say what to do. */
static bool is_in_service(const struct check_site *cs, unsigned server)
{
    const struct fsm_cluster *c = site_cluster(cs->site);
    struct mysqld *const *servers = cs->site->servers;
    if (server == cs->master) return true;
    if (cs->is_out[server]) return false;
    if (mysqld_follows(servers[server], mysqld_node(servers[cs->master]))) return true;
    bool is_chained = !c || (c->replicas_from_backup && c->backup < c->servers_n);
    bool is_receiving = false;
    return is_chained && mysqld_follows(servers[server], mysqld_source(servers[server], &is_receiving));
}

bool check_linked_is_equal(const struct check *check, struct text *why)
{
    const struct check_site *first = check->sites;
    for (const struct check_site *cs = first; cs < first + check->world->sites_n; cs++) {
        for (unsigned i = 0; i < cs->site->servers_n; i++) {
            if (!is_in_service(cs, i)) continue;
            if (!has_rows_of(cs->site, i, first->site, first->master, why)) return false;
            if (!has_rows_of(first->site, first->master, cs->site, i, why)) return false;
        }
    }
    MARK(sim_clusters_are_equal);
    return true;
}

/* Its commits wait, and those of its channels, until an operator has rebuilt a server by hand. */
static bool lacks_ackers(const struct check_site *cs)
{
    unsigned members_n = 0;
    for (unsigned i = 0; i < cs->site->servers_n; i++) members_n += !cs->is_out[i];
    return cs->site->durability == DURABILITY_LOSSLESS && members_n <= cs->site->acks_n;
}

/* A cluster has returned with writes that a failover of another one lost while it was out of the ring. Their
 * numbers are used again, so no server can ever have both. Regent has said so, and how to replace the cluster. */
static bool has_lost_write(const struct check_site *cs)
{
    const struct check *check = cs->check;
    if (!cs->is_out_of_ring || !cs->site->is_to_replace) return false;
    for (const struct check_site *other = check->sites; other < check->sites + check->world->sites_n; other++) {
        const struct mysqld_trx *trx = other != cs ? find_last_write(cs->site->servers[cs->master], other->site) : NULL;
        if (trx && !mysqld_has_write(other->site->servers[other->master], trx->id)) return true;
    }
    return false;
}

static bool is_told_to_replace(const struct site *site)
{
    static struct plan_input input;
    struct manager *leader = world_leader(site->world);
    const struct fsm_cluster *c = site_cluster(site);
    struct channel_report report;
    if (!c || !driver_input(leader->driver, fsm_cluster_index(manager_state(leader), c), &input)) return false;
    if (fsm_site_is_standby(c)) return !site->world->options.has_agents && fork_report_rebuild_cause(&input) != NULL;
    channel_report(&input, &c->channels[0], &report);
    return strstr(report.problem, "logs that it needs, replace") != NULL;
}

/* While a reader was away, each server of its source has begun a new binary log. Status says so. */
static bool has_missed_all_logs(const struct check_site *cs)
{
    const struct site *source = topology_source(cs->site);
    if (!source || cs->epoch == 0) return false;
    for (unsigned i = 0; i < source->servers_n; i++) {
        if (cs->check->sites[source->index].is_out[i]) continue;
        if (!mysqld_needs_purged(cs->site->servers[cs->master], source->servers[i])) return false;
    }
    return is_told_to_replace(cs->site);
}

/* A standby site has writes that the primary lacks, they cannot be undone, and status asks for its rebuild. */
static bool has_diverged(const struct check_site *cs)
{
    const struct check_site *primary = &cs->check->sites[cs->check->primary];
    const struct fsm_cluster *c = site_cluster(cs->site);
    char unused[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(unused);
    if (!check_is_standby(cs) || !c) return false;
    /* On MariaDB only the refusal of the sources shows a transaction whose number the primary has passed. */
    if (c->fork.stage != FORK_DIVERGED && !is_told_to_replace(cs->site)) return false;
    return !has_rows_of(primary->site, primary->master, cs->site, cs->master, &why);
}

/* The clock of the master was set back by as long as it had run, so its restart looks like an operator's read_only.
 * Regent must not undo that, and waits for a person (docs/operate/rare-failures.md). */
static bool has_hidden_restart(const struct check_site *cs)
{
    if (cs->epoch == 0 || cs->stays_closed) return false; /* A head is not opened. */
    const struct mysqld *m = cs->site->servers[cs->master];
    if (!mysqld_is_up(m)) return false;
    /* No restart, or one within a second: no clock is to blame for either. */
    if (mysqld_started_at_us(m) - cs->open_started_at_us[cs->master] < SIM_S) return false;
    return mysqld_started_s(m) == cs->open_started_s[cs->master];
}

bool check_linked_is_excused(const struct check *check)
{
    const struct world *w = check->world;
    for (const struct check_site *cs = check->sites; cs < check->sites + w->sites_n; cs++) {
        if (has_lost_write(cs) || has_missed_all_logs(cs) || has_hidden_restart(cs)) return true;
        if (!w->options.has_agents && (lacks_ackers(cs) || has_diverged(cs))) return true;
    }
    return false;
}

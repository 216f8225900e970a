/* S5 and S8 for agents: they take data only from servers that no plan can choose, and delete no last copy of a write.
 * See check.h. */
#include "lib/base/mark.h"
#include "tests/sim/check_private.h"
#include "tests/sim/site.h"

static const char *name_of(const struct site *site, uint8_t server)
{
    return sim_node_name(site->world->sim, mysqld_node(site->servers[server]));
}

static bool is_promised(struct check_site *cs, const struct mysqld_trx *trx)
{
    return trx->kind == MYSQLD_TRX_WRITE && check_was_answered(cs, trx->id);
}

void check_agent_cuts(struct check *check, struct site *site, uint8_t server, const char *target)
{
    struct check_site *cs = &check->sites[site->index];
    const struct mysqld *m = site->servers[server];
    if (!cs->is_out[server]) world_break(site->world, WORLD_SAFETY, "S8: the member %s is cut", name_of(site, server));
    for (uint64_t i = mysqld_trx_n(m); i-- > 0 && !mysqld_is_within(m, target, mysqld_trx(m, i, NULL));) {
        bool is_visible;
        if (!is_promised(cs, mysqld_trx(m, i, &is_visible)) || is_visible) continue;
        world_break(site->world, WORLD_SAFETY, "S5: %s drops a write that a client received OK for",
                    name_of(site, server));
    }
}

/* True when the old data that another rebuild has kept has it. That data must then stay. */
static bool rests_on_old_data(struct check_site *cs, uint8_t server, const struct mysqld_trx *trx)
{
    for (uint8_t other = 0; other < cs->site->servers_n; other++) {
        const struct gtid_domain *last = gtid_pos_last(&cs->old_data[other], trx->domain);
        if (other == server || last == NULL || last->server != trx->server || last->seq < trx->seq) continue;
        MARK(sim_rests_on_old_data);
        cs->needed_old_data |= FSM_BIT(other);
        return true;
    }
    return false;
}

bool check_agent_swaps(struct check *check, struct site *site, uint8_t server)
{
    struct check_site *cs = &check->sites[site->index];
    const struct mysqld *m = site->servers[server];
    /* A rebuilt site is enrolled without a server that is away. That one is no member, and gets its copy later,
     * also if its site has become primary by then. */
    bool is_whole_site = check_is_standby(cs) && (cs->epoch == 0 || cs->is_new[server]);
    if (!is_whole_site && cs->awaits_copy[server]) {
        if (cs->old_data[server].n > 0) MARK(sim_late_copy_is_repeated);
        else MARK(sim_late_copy_in_primary_site);
        is_whole_site = true;
    }
    if (!cs->is_out[server] && !is_whole_site) {
        world_break(site->world, WORLD_SAFETY, "S8: the data of the member %s is replaced", name_of(site, server));
    }
    /* Each job has a folder of its own, so the retry of a rebuild leaves what the first try has moved aside. */
    const struct gtid_pos *before = &cs->old_data[server];
    for (const struct gtid_domain *d = before->d; d < before->d + before->n; d++) {
        if (d->server == site_id(site, server)) cs->older_data[server] = *before;
    }
    mysqld_binlog_pos(m, &cs->old_data[server]);
    cs->needed_old_data &= ~FSM_BIT(server); /* That of an earlier rebuild is not touched again. */
    cs->lives[server] = 0;
    cs->was_master[server] = cs->has_returned[server] = false;
    cs->token[server] = cs->term[server] = 0;
    cs->flagged_by_hand &= ~FSM_BIT(server);
    for (uint64_t i = mysqld_trx_n(m); i-- > 0;) {
        const struct mysqld_trx *trx = mysqld_trx(m, i, NULL);
        bool is_elsewhere = !is_promised(cs, trx);
        for (uint8_t other = 0; !is_elsewhere && other < site->servers_n; other++) {
            is_elsewhere = other != server && mysqld_has_write(site->servers[other], trx->id);
        }
        if (!is_elsewhere && !rests_on_old_data(cs, server, trx)) return true;
    }
    return false;
}

void check_agent_deletes(struct check *check, struct site *site, uint8_t server, bool has_own_rows)
{
    check->sites[site->index].old_data[server].n = 0;
    if (has_own_rows || fsm_set_has(check->sites[site->index].needed_old_data, server)) {
        world_break(site->world, WORLD_SAFETY, "S5: the old data of %s is deleted with the last copy of a write",
                    name_of(site, server));
    }
    if (!check->sites[site->index].has_returned[server]) {
        world_break(site->world, WORLD_SAFETY, "S5: the old data of %s is deleted, and its copy has never replicated",
                    name_of(site, server));
    }
}

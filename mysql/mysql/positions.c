/* What the GTID sets of a MySQL server show. PURE. */
#include "lib/base/mutant.h"
#include "mysql/mysql/verbs.h"
#include "plan/position.h"

/* In a set no transaction takes the place of another one. */
enum script_place my_place(const struct view_facts *facts, const char *target)
{
    return position_contains(FLAVOUR_MYSQL, facts->executed, target) ? PLACE_AT : PLACE_BEFORE;
}

/* Without relay_log_recovery a server reads its received set from the relay log when it starts. Source_Server_Id is 0
 * until a receiver has connected. */
bool my_has_forgotten(const struct script *s, unsigned c)
{
    const struct view_channel *channel = &s->facts->channels[c];

    if (MUTANT(trust_restarted)) return false;
    return s->facts->mysql.drops_relay_log && channel->io == VIEW_IO_NO && channel->source_server_id == 0;
}

bool my_has_written(const struct script *s)
{
    return !text_equal(s->facts->binlog, s->facts->executed);
}

bool my_has_own_transactions(const struct script *s)
{
    return my_has_written(s);
}

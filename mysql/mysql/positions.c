/* What the GTID sets of a MySQL server show. PURE. */
#include "model/position.h"
#include "mysql/mysql/verbs.h"

/* In a set no transaction takes the place of another one. */
enum script_place my_place(const struct view_facts *facts, const char *target)
{
    return position_contains(FLAVOUR_MYSQL, facts->executed, target) ? PLACE_AT : PLACE_BEFORE;
}

bool my_has_written(const struct script *s)
{
    return !text_equal(s->facts->binlog, s->facts->executed);
}

bool my_has_own_transactions(const struct script *s)
{
    return my_has_written(s);
}

/* Which errors of replication are temporary. See passing.h. PURE.
 *
 * The numbers are those of MariaDB and MySQL; 1595 and 13122 are what a receiver reports when it could not queue an
 * event, because another channel's receiver was stopped (mysql/verbs/outside.c). MySQL reports 13117 when a receiver
 * connects again after its semi-sync flag was switched off, and 13120 when it loses its source while it registers. */
#include "model/passing.h"

#include <string.h>

#include "lib/base/must.h"
#include "model/advice.h"
#include "model/position.h"
#include "model/relay_log.h"

/* A login by caching_sha2_password needs TLS or the source's public key, once the source has emptied its cache. */
enum { MYSQL_NEEDS_KEY = 2061, MYSQL_ACCOUNT_LOCKED = 3118 };

static bool has(const uint32_t *errors, unsigned n, uint32_t error)
{
    for (unsigned i = 0; i < n; i++) {
        if (errors[i] == error) return true;
    }
    return false;
}

bool passing_receiver_error(uint32_t error)
{
    static const uint32_t errors[] = {1040, 1042, 1043, 1044, 1045, 1053, 1129, 1130, 1152, 1158, 1159, 1160, 1161,
                                      1184, 1203, 1226, 1595, 1698, 1820, 1862, 1927, 3118, 3955, 4150, 4151,
                                      13117, 13120, 13122};
    return has(errors, ARRAY_LEN(errors), error) || (error >= 2000 && error < 3000); /* The client library's. */
}

bool passing_is_login_refused(uint32_t error)
{
    bool is_expired = error == 1820 || error == 1862;
    if (is_expired || passing_is_over_limit(error)) return true;
    return error == 1045 || error == 1698 || error == MYSQL_NEEDS_KEY || passing_is_account_locked(error);
}

bool passing_is_over_limit(uint32_t error)
{
    return error == 1226;
}

bool passing_is_account_locked(uint32_t error)
{
    return error == VIEW_ACCOUNT_LOCKED || error == MYSQL_ACCOUNT_LOCKED;
}

bool passing_source_refuses(uint32_t error)
{
    return error == 1236 || error == 13114; /* MariaDB, MySQL. */
}

bool passing_says_purged(const char *error)
{
    /* MariaDB has the word only beyond the length that is kept. */
    return strstr(error, "purged") != NULL || strstr(error, "Could not find GTID state") != NULL;
}

/* Lock wait, deadlock, read lock, memory, killed, and statements that took too long. 3030 is what MySQL's
 * parallel workers report of a deadlock with their order of commits; mysql/mysql/probe.c prefers any other cause. */
static bool is_passing_applier_error(uint32_t error)
{
    static const uint32_t errors[] = {1037, 1038, 1041, 1205, 1206, 1213, 1223, 1317, 1927, 1964, 1969, 3030, 4192};
    return has(errors, ARRAY_LEN(errors), error);
}

bool passing_is_halted(const struct view_facts *facts, const struct view_channel *channel)
{
    if (channel->applier || channel->io == VIEW_IO_NO || position_may_have_hole(facts)) return false;
    if (is_passing_applier_error(channel->sql_errno)) return true;
    return facts->channels_n == 1 && position_is_in_order_again(facts);
}

bool passing_is_killed(uint32_t error)
{
    static const uint32_t errors[] = {1317, 1756, 1927, 1964};
    return has(errors, ARRAY_LEN(errors), error);
}

bool passing_is_lasting(const struct view_channel *channel)
{
    if (relay_log_is_unreadable(channel)) return false; /* It can be fetched again. */
    return !channel->applier && channel->sql_errno != 0 && !is_passing_applier_error(channel->sql_errno);
}

static bool is_broken(const struct view_facts *facts, const struct view_channel *channel)
{
    return channel->sql_errno != 0 && !channel->applier && !passing_is_halted(facts, channel);
}

#define CORRECT "correct the cause, then "
#define THERE " SQL_THREAD there"

const char *passing_applier_advice(const struct view_facts *facts, const struct view_channel *channel)
{
    if (position_has_hole(facts)) return POSITION_HOLE " as one of its own: rebuild it";
    if (position_may_have_hole(facts)) {
        return "it was written to, so its parallel workers may have skipped a transaction: do not start them before "
               "Regent has read its binary log";
    }
    if (channel->gtid && position_is_logged_twice(channel)) {
        return "it has logged that GTID already, as happens when a statement opens a MEMORY table that a restart has "
               "emptied. It may lack rows, and a start fails again: rebuild it";
    }
    return is_broken(facts, channel) && channel->io != VIEW_IO_NO ? ADVICE(facts, CORRECT, ADVICE_START, THERE) : NULL;
}

const char *passing_applier_problem(const struct view_facts *facts, const struct view_channel *channel)
{
    if (position_may_have_hole(facts)) return passing_applier_advice(facts, channel);
    if (!is_broken(facts, channel)) return NULL;
    bool keeps_relay_log = channel->io != VIEW_IO_NO || words_is_mysql(facts->version);
    if (keeps_relay_log) return ADVICE(facts, "its SQL thread stopped on an error: " CORRECT, ADVICE_START, THERE);
    return "its SQL thread stopped on an error: correct the cause, and START SLAVE there only beside a writable "
           "master: it discards the relay log";
}

bool passing_is_divergence(uint32_t error)
{
    static const uint32_t errors[] = {1007, 1008, 1032, 1049, 1050, 1051, 1054, 1060, 1062, 1091, 1146, 1950};
    for (unsigned i = 0; i < ARRAY_LEN(errors); i++) {
        if (errors[i] == error) return true;
    }
    return false;
}

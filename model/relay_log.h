/* What a channel shows of its relay log, which a power cut may have shortened or torn (A10). PURE. */
#ifndef REGENT_MODEL_RELAY_LOG_H
#define REGENT_MODEL_RELAY_LOG_H

#include "model/view.h"

enum { RELAY_LOG_MYSQL_UNREADABLE = 13121 }; /* Error of an applier at a torn event. */

static inline bool relay_log_is_unreadable(const struct view_channel *channel)
{
    enum { MARIADB_UNREADABLE = 1594 };
    return channel->sql_errno == MARIADB_UNREADABLE || channel->sql_errno == RELAY_LOG_MYSQL_UNREADABLE;
}

/* MySQL: true when the receiver has not connected since the server's start, which clears Source_Server_Id. */
static inline bool relay_log_may_be_torn(const struct view_channel *channel)
{
    return channel->io == VIEW_IO_NO && channel->source_server_id == 0;
}

/* Parallel workers may still execute what it has read. */
static inline bool relay_log_is_read(const struct view_channel *channel)
{
    return strstr(channel->doing, "has read all relay log") != NULL;
}

/* MariaDB: as SALVAGE sets a channel up, to execute its relay log after a restart or an error of the applier. */
static inline bool relay_log_is_salvaged(const struct view_channel *channel)
{
    return channel->io == VIEW_IO_NO && channel->applier && !channel->gtid;
}

/* The same after a restart, when no position shows what that log has. */
static inline bool relay_log_is_salvaged_after_restart(const struct view_channel *channel)
{
    return relay_log_is_salvaged(channel) && channel->received[0] == '\0';
}

/* MariaDB: as SALVAGE leaves a channel when it ends between its CHANGE and its START. */
static inline bool relay_log_awaits_salvage(const struct view_channel *channel)
{
    return channel->io == VIEW_IO_NO && !channel->applier && !channel->gtid && channel->sql_errno == 0;
}

/* True when no failover waits until this delayed replica has executed its relay log. */
static inline bool relay_log_has_long_delay(const struct view_channel *channel)
{
    enum { AWAITED_S = 30 };
    return channel->delay_s > AWAITED_S;
}

#endif

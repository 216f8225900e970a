/* The properties of each flavour: model/traits.h. PURE. */
#include "model/traits.h"

#include <string.h>

#include "lib/base/must.h"

#define MYSQL_SERVER                                                                                                  \
    .has_super_read_only = true, .has_clone = true, .product = "MySQL", .copy_method = "CLONE",                       \
    .has_filter_statement = true, .applier_keeps_format = true, .sigterm_ends_ack_wait = true,                        \
    .tested_versions = "MySQL 8.0, 8.4 or 9.x", .hides_skip_start = "MySQL before 8.0.24 does not show it",           \
    .status_table = "performance_schema.global_status",                                                               \
    .for_channel = " FOR CHANNEL", .gtid_problem = "gtid_mode is not ON",                                             \
    .boot_lines = "super_read_only = 1 and skip_replica_start = 1 (before 8.0.26: skip_slave_start)"

static const struct traits flavours[fsm_flavour_count] = {
    [FLAVOUR_MARIADB] = {
        .has_gtid_domains = true,
        .start_discards_relay_log = true,
        .restart_forgets_received = true,
        .can_cut_binlog_at_start = true,
        .leaves_torn_binlog = true,
        .refuses_replica_ahead = true,
        .keeps_stopped_receiver = true,
        .ack_thread_deadlocks = true,
        .kill_ends_ack_wait = true,
        .stop_waits_for_master = true,
        .has_extra_port = true,
        .product = "MariaDB",
        .tested_versions = "MariaDB 10.11 or 11.8",
        .hides_skip_start = "MariaDB does not show it",
        .status_table = "information_schema.GLOBAL_STATUS",
        .copy_method = "mariadb-backup",
        .for_channel = "",
        .gtid_problem = "gtid_strict_mode is off",
        .boot_lines = "read_only = 1 and skip_slave_start = 1",
    },
    [FLAVOUR_MYSQL] = {
        MYSQL_SERVER,
        .has_gtid_sets = true,
        .restart_keeps_relay_log = true,
        .repoints_with_backlog = true,
        .has_ack_count = true,
        .has_instance_lock = true,
        .hears_new_acker_late = true,
        .counts_acker_twice = true,
    },
    [FLAVOUR_NDB] = {MYSQL_SERVER, .has_sql_nodes = true},
};

const struct traits *traits_of_flavour(enum fsm_flavour flavour)
{
    MUST(flavour < fsm_flavour_count);
    return &flavours[flavour];
}

const char *traits_product(const char *version)
{
    return flavours[strstr(version, "MariaDB") != NULL ? FLAVOUR_MARIADB : FLAVOUR_MYSQL].product;
}

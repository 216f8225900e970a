/* Settings with which an SQL node cannot send or receive: SETTING(end, name, condition, right value, dynamic, why).
 * The probe asks for each condition, and regent channel check reports it. Included several times.
 *
 * 'end' says where the check refuses it: SOURCE, SINK, RELAY. It may add what follows for a channel:
 *   BARS_SOURCE, BARS_SINK: no link is set up with that end, and one that runs stays.
 *   DAMAGES: as BARS_SOURCE, and a link that runs loses or repeats rows, so it has to move.
 * The others at worst stop a thread with an error, which loses nothing. */

SETTING(SOURCE | SINK | BARS_SINK, "binlog_format", "@@GLOBAL.binlog_format = 'STATEMENT'", "ROW", true,
        "binlog_format is STATEMENT: rows that are written there are not logged, and its SQL thread stops at the first "
        "row, with error 1666")
SETTING(SOURCE | BARS_SOURCE, "ndb_log_binlog_index", "NOT @@GLOBAL.ndb_log_binlog_index", "ON", true,
        "ndb_log_binlog_index is off, so no position can be found in its binary log")
SETTING(RELAY | DAMAGES, "ndb_log_transaction_compression",
        MY_SINCE(80031, "@@GLOBAL.ndb_log_transaction_compression", "0"), "OFF", true,
        "it compresses epochs, and IGNORE_SERVER_IDS does not look into those: its readers get updates twice, or stop "
        "with error 1296. binlog_transaction_compression in the option file also switches that on")
SETTING(SOURCE | DAMAGES, "ndb_log_row_slice_count", MY_SINCE(90700, "@@GLOBAL.ndb_log_row_slice_count > 1", "0"),
        "1", false, "it logs only a slice of the rows")
SETTING(SINK | BARS_SINK, "replica_parallel_workers", MY_SINCE(80033, "0", "@@GLOBAL.replica_parallel_workers > 0"),
        "0", true, "before 8.0.33 NDB does not replicate with worker threads")
SETTING(SINK | BARS_SINK, "replica_preserve_commit_order",
        "@@GLOBAL.replica_parallel_workers > 1 AND NOT @@GLOBAL.replica_preserve_commit_order", "ON", true,
        "its workers may commit epochs out of order, so a channel that moves would skip some")
SETTING(SINK, "replica_max_allowed_packet", "@@GLOBAL.replica_max_allowed_packet < @@GLOBAL.max_allowed_packet",
        "1073741824", true, "replica_max_allowed_packet is below max_allowed_packet: a large row stops its IO thread")
SETTING(SINK, "ndb_allow_copying_alter_table", "NOT @@GLOBAL.ndb_allow_copying_alter_table", "ON", true,
        "ndb_allow_copying_alter_table is off: an ALTER TABLE that copies stops its SQL thread, with error 1846")
SETTING(SINK | BARS_SINK, "ndb_use_transactions", "NOT @@GLOBAL.ndb_use_transactions", "ON", true,
        "ndb_use_transactions is off, so an epoch and its position may be applied in parts")
SETTING(SINK, "replica_transaction_retries", "@@GLOBAL.replica_transaction_retries = 0", "10", true,
        "replica_transaction_retries is 0: each temporary error of the data nodes stops its SQL thread")

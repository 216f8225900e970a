/* ENROL (its last part), TUNE: the channel of a replica gets GTID and frequent heartbeats. PURE.
 *
 * A replica that was set up by file and position knows its GTID position too: the master sends it when such a receiver
 * connects (measured: an older gtid_slave_pos is corrected then), and it moves with each transaction. The replica must
 * have executed, by that position, what the master had, before anything is changed.
 *
 * CHANGE MASTER discards the relay log. So one request stops the receiver, waits until all that was received is
 * executed, and changes the channel; if that takes too long, the receiver is started again. The server does it alone,
 * also when the manager is lost meanwhile. Source, account and everything else of the channel stay as they are.
 *
 * Failure mode: another leader takes over in that moment, or the server was frozen: the guards refuse the rest, and the
 * receiver stays stopped. Status says what to do then. */
#include "mysql/mariadb/verbs.h"

enum { STAGE_CHANGED = 1u << 2, CHANGE_MS = 3000 };

/* While it is true, the applier or one of its workers still executes. */
#define APPLIES                                                                                                       \
    "EXISTS (SELECT 1 FROM information_schema.PROCESSLIST WHERE"                                                      \
    " (COMMAND = 'Slave_SQL' AND STATE NOT LIKE 'Slave has read all relay log%')"                                     \
    " OR (COMMAND = 'Slave_worker' AND STATE NOT LIKE 'Waiting for work%'))"

static enum verb_next change_channel(struct script *s, const char *name)
{
    script_block(s);
    text_add(&s->sql, "DECLARE n INT DEFAULT 0;\n");
    script_on_channel(s, "STOP", name, "IO_THREAD");
    text_add(&s->sql, "WHILE n < 40 AND " APPLIES " DO DO SLEEP(0.05); SET n = n + 1; END WHILE;\nIF " APPLIES
                      " THEN\n");
    script_on_channel(s, "START", name, "IO_THREAD");
    text_addf(&s->sql, "SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = %d;\nEND IF;\n", GUARD_APPLIES);
    script_on_channel(s, "STOP", name, "");
    maria_change_channel(s, name, "MASTER_USE_GTID=slave_pos, MASTER_HEARTBEAT_PERIOD=0.25");
    if (s->facts->net_timeout_s > VIEW_NET_TIMEOUT_S) script_set_net_timeout(s); /* A receiver reads it as it starts. */
    script_on_channel(s, "START", name, "");
    return script_send(s);
}

enum verb_next maria_adjust(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const struct view_channel *channel = &facts->channels[0];

    if (facts->channels_n != 1 || facts->outside_n > 0) {
        return script_fail(s, "it has several channels, so set GTID and heartbeats yourself: STOP SLAVE, CHANGE MASTER"
                              " TO MASTER_USE_GTID = slave_pos, MASTER_HEARTBEAT_PERIOD = 0.25, START SLAVE");
    }
    if ((s->run->stage & STAGE_CHANGED) != 0) {
        if (channel->io != VIEW_IO_YES) return script_poll(s, "the IO thread to connect with GTID");
        return channel->gtid ? script_done(s) : script_fail(s, "it still replicates without GTID");
    }
    if (!script_contains(s, facts->executed, s->run->verb.target)) {
        return script_poll(s, "its GTID position (gtid_slave_pos) to reach that of the master");
    }
    /* Past the deadline the guards would refuse to start the receiver again. */
    if (s->run->left_ms < CHANGE_MS) return script_poll(s, "its SQL thread, and too little time was left after that");
    s->run->stage |= STAGE_CHANGED;
    return change_channel(s, channel->name);
}

/* TUNE: shortens slave_net_timeout; and the table regent.former, from which `regent cluster remove` restores the
 * settings of a server (release.c). PURE.
 *
 * The table is local, as regent.fence is. The first value of a setting stays, until it was restored: then it is NULL,
 * because the control account may not delete rows. */
#include "mysql/mariadb/verb_script.h"

enum { STAGE_SET = 1u << 0 };

void script_keep_former(struct script *s, void (*guard)(struct script *s), const char *names)
{
    text_add(&s->sql, "keep_former: BEGIN\n");
    guard(s);
    text_add(&s->sql, "CREATE TABLE IF NOT EXISTS regent.former (name VARCHAR(64) NOT NULL PRIMARY KEY,"
                      " was VARCHAR(64)) ENGINE=InnoDB DEFAULT CHARSET=ascii;\n");
    guard(s);
    text_addf(&s->sql, "INSERT INTO regent.former SELECT LOWER(VARIABLE_NAME), GLOBAL_VALUE FROM"
                       " information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME IN (%s) ON DUPLICATE KEY UPDATE"
                       " was = IFNULL(was, VALUES(was));\nEND keep_former;\n", names);
}

void script_set_net_timeout(struct script *s)
{
    script_guard(s);
    text_addf(&s->sql, "SET GLOBAL slave_net_timeout = %d;\n", VIEW_NET_TIMEOUT_S);
}

enum verb_next script_tune(struct script *s)
{
    if (s->run->verb.is_to_adjust) return script_adjust(s);
    if (!view_is_to_tune(s->facts)) return script_done(s);
    if (!script_once(s, STAGE_SET)) return script_fail(s, "slave_net_timeout does not show the value that was set");
    script_block(s);
    script_keep_former(s, script_guard, "'slave_net_timeout'"); /* An earlier release may have enrolled the server. */
    script_set_net_timeout(s);
    return script_send(s);
}

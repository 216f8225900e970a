/* Scheduled events move with the master: CLEAR switches them on on the new master, CLOSE parks them on the old one.
 * PURE.
 *
 * The changes are not logged, as all statements of a control session, so the events of the other replicas stay parked.
 * Without DEFINER, ALTER EVENT would make the control account the definer of an event, so each statement names the
 * event's own. An event also takes the character set and the collation of the session, while its body keeps its bytes.
 * Failure modes: the account lacks EVENT or SET USER: the errors are ignored, the events stay as they were, and Regent
 * reports what the next probe shows (plan/rules/events.c). */
#include "mysql/mariadb/events.h"
#include "mysql/mariadb/verbs.h"

/* Quotes a definer: mysql.event has app@%, the statement needs 'app'@'%'. A role is jobs@, and needs 'jobs'. */
#define DEFINER                                                                                                       \
    "IF(definer NOT LIKE '%%@_%%', QUOTE(TRIM(TRAILING '@' FROM definer)),"                                           \
    " CONCAT(QUOTE(LEFT(definer, CHAR_LENGTH(definer) -"                                                              \
    " CHAR_LENGTH(SUBSTRING_INDEX(definer, '@', -1)) - 1)), '@', QUOTE(SUBSTRING_INDEX(definer, '@', -1))))"

#define EVENT_NAME "CONCAT('`', REPLACE(db, '`', '``'), '`.`', REPLACE(name, '`', '``'), '`')"

/* Sends one ALTER for each event that matches 'where'; 'then' is an SQL expression for the end of the statement. */
static enum verb_next alter_all(struct script *s, const char *where, const char *then)
{
    script_block(s);
    script_guard(s);
    text_add(&s->sql, "SET @is_locked = 0;\n");
    text_addf(&s->sql, "FOR r IN (SELECT CONCAT('ALTER DEFINER=', " DEFINER ", ' EVENT ', " EVENT_NAME ", %s) AS a,"
                       " character_set_client AS s, collation_connection AS c"
                       " FROM mysql.event WHERE %s) DO\n", then, where);
    script_guard(s);
    /* No error of an event (denied, dropped meanwhile, no definer) ends the loop; an error of the guard does. Behind
     * the lock of a backup each event would wait again, until the verb is late. */
    text_add(&s->sql, "IF NOT @is_locked THEN BEGIN DECLARE CONTINUE HANDLER FOR 1205 SET @is_locked = 1;"
                      " DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END;"
                      " SET character_set_client = r.s, collation_connection = r.c; EXECUTE IMMEDIATE r.a; END;"
                      " END IF;\n"
                      "SET character_set_client = 'utf8mb4', collation_connection = 'utf8mb4_general_ci';\n"
                      "END FOR;\n");
    return script_send(s);
}

enum verb_next maria_events_on(struct script *s)
{
    const struct verb *verb = &s->run->verb;
    char then_buffer[sizeof verb->events_off + 256];
    char where_buffer[sizeof verb->foreign_events + sizeof verb->foreign_ids + 256];
    struct text then = TEXT_ON(then_buffer), where = TEXT_ON(where_buffer);

    text_add(&then, "IF(");
    events_add_is_in(&then, verb->events_off);
    text_add(&then, ", ' DISABLE', ' ENABLE')");
    text_add(&where, "status = 'SLAVESIDE_DISABLED' AND NOT (FIND_IN_SET(originator, ");
    text_add_sql(&where, verb->foreign_ids);
    text_add(&where, ") > 0 OR ");
    events_add_is_in(&where, verb->foreign_events);
    text_add(&where, ")");
    MUST(!then.cut && !where.cut);
    return alter_all(s, where_buffer, then_buffer);
}

enum verb_next maria_events_park(struct script *s)
{
    return alter_all(s, "status = 'ENABLED'", "' DISABLE ON SLAVE'");
}

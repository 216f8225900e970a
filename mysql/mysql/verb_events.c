/* Scheduled events move with the master: CLEAR switches them on on the new master, CLOSE parks them on the old one.
 * PURE.
 *
 * Before 9.0 no procedure can alter an event by its name. So the server writes the statement for one event, with its
 * names quoted, and the next request sends it. Failure mode: an event cannot be altered (denied, dropped meanwhile): it
 * stays as it was, and Regent reports what the next probe shows (plan/rules/events.c). */
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"

#define HOST "SUBSTRING_INDEX(DEFINER, '@', -1)"

/* Without DEFINER the control account would become the definer; and an event takes the character set and the
 * collation of the session that alters it. */
static const char alter_head[] =
    "SELECT CONCAT('SET character_set_client = ', QUOTE(CHARACTER_SET_CLIENT), ', collation_connection = ',"
    " QUOTE(COLLATION_CONNECTION), '; ',"
    " 'ALTER DEFINER=', QUOTE(LEFT(DEFINER, CHAR_LENGTH(DEFINER) - CHAR_LENGTH(" HOST ") - 1)), '@',"
    " QUOTE(" HOST "), ' EVENT `', REPLACE(EVENT_SCHEMA, '`', '``'), '`.`', REPLACE(EVENT_NAME, '`', '``'), '` ', ";

static void add_is_own_and_parked(struct script *s)
{
    text_add(&s->sql, "STATUS NOT IN ('ENABLED', 'DISABLED') AND FIND_IN_SET(ORIGINATOR, ");
    text_add_sql(&s->sql, s->run->verb.foreign_ids);
    text_add(&s->sql, ") = 0 AND FIND_IN_SET(" MY_EVENT_KEY ", ");
    text_add_sql(&s->sql, s->run->verb.foreign_events);
    text_add(&s->sql, ") = 0");
}

static enum verb_next ask_next(struct script *s, enum my_request request)
{
    struct mysql_run *run = &s->run->mysql;

    text_add(&s->sql, "SET @regent_alter = NULL, @regent_charset = 'utf8mb4';\n");
    text_add(&s->sql, alter_head);
    if (run->parking != NULL) {
        text_add_sql(&s->sql, run->parking);
    } else {
        text_add(&s->sql, "IF(FIND_IN_SET(" MY_EVENT_KEY ", ");
        text_add_sql(&s->sql, s->run->verb.events_off);
        text_add(&s->sql, ") > 0, 'DISABLE', 'ENABLE')");
    }
    text_add(&s->sql, "), CHARACTER_SET_CLIENT INTO @regent_alter, @regent_charset FROM information_schema.EVENTS"
                      " WHERE ");
    if (run->parking != NULL) text_add(&s->sql, "STATUS = 'ENABLED'");
    else add_is_own_and_parked(s);
    text_addf(&s->sql, " ORDER BY EVENT_SCHEMA, EVENT_NAME LIMIT %u, 1;\n", run->unchanged_n);
    /* The names are fetched in the character set in which the server will read them. */
    text_add(&s->sql, "SET character_set_results = @regent_charset;\nSELECT @regent_alter AS alter_event;\n"
                      "SET character_set_results = 'utf8mb4'");
    if (s->sql.cut) return script_fail(s, "the name of a scheduled event is too long");
    run->awaited = request;
    return VERB_SEND;
}

enum verb_next my_event_answered(struct script *s)
{
    enum { NO_SUCH_PROCEDURE = 1305 };
    const char *alter = script_cell(s->result, 0, "alter_event");
    unsigned code = s->result->code;
    bool is_of_event =
        s->run->mysql.awaited == MY_REQUEST_ALTER_EVENT && code < GUARD_NO_LOCK && code != NO_SUCH_PROCEDURE;

    s->run->mysql.awaited = MY_REQUEST_NONE;
    if (s->result->status != DB_OK && !is_of_event) return script_refused(s, code);
    if (s->result->status != DB_OK) {
        s->run->mysql.unchanged_n++;
        text_add(&s->sql, MY_SET_NAMES MY_RESTORE);
        return ask_next(s, MY_REQUEST_NEXT_EVENT);
    }
    if (alter == NULL) return script_send(s);
    script_guard(s);
    text_addf(&s->sql, MY_LIFT "%s;\n" MY_SET_NAMES MY_RESTORE, alter);
    return ask_next(s, MY_REQUEST_ALTER_EVENT);
}

/* A scheduler ends when super_read_only stops an event, and its setting stays ON. Before 8.0.26 only SET starts it. */
enum verb_next my_events_on(struct script *s)
{
    s->run->mysql.parking = NULL;
    s->run->mysql.unchanged_n = 0;
    if (s->facts->events.scheduler) script_set_global(s, "event_scheduler", "ON");
    return ask_next(s, MY_REQUEST_NEXT_EVENT);
}

enum verb_next my_events_park(struct script *s)
{
    s->run->mysql.parking = words_for(s->facts, WORD_DISABLE_ON_REPLICA);
    s->run->mysql.unchanged_n = 0;
    return ask_next(s, MY_REQUEST_NEXT_EVENT);
}

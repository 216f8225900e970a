/* Global variables: variable.h. Names go into SQL as they are: they are those of a valid list (fsm/options_list.h). */
#include "agent/options/variable.h"

#include <errno.h>
#include <mysqld_error.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "agent/options/help.h"
#include "agent/role.h"
#include "model/settable.h"

enum { RESIZE_POLL_MS = 100 };

static const char *name_of(const struct variable *v)
{
    bool has_old_name = v->site->is_mariadb && v->site->release < 110100;
    if (has_old_name && text_equal(v->option, "transaction_isolation")) return "tx_isolation";
    return text_equal(v->option, "default_time_zone") ? "time_zone" : v->option;
}

static bool is_buffer_pool(const struct variable *v)
{
    return text_equal(v->option, "innodb_buffer_pool_size");
}

int variable_read(struct variable *v, struct err *e)
{
    bool is_read = session_askf(v->session, "SELECT @@GLOBAL.%s LIMIT 1", name_of(v));
    (void)TEXT_COPY(v->value, session_cell(v->session, 0, 0));
    if (is_read) return 0;
    if (v->session->code != ER_UNKNOWN_SYSTEM_VARIABLE) return err_set(e, -EIO, "%s", v->session->error);
    return err_set(e, -ENOENT, "%s is no variable of the server, so its effect cannot be checked", v->option);
}

bool variable_is(const struct variable *v, const char *value)
{
    long double a, b;
    if (value == NULL) return v->value[0] == '\0';
    if (help_to_number(v->value, &a) && help_to_number(value, &b)) return a <= b && a >= b;
    return strcasecmp(v->value, value) == 0;
}

bool variable_is_of_appliers(const struct variable *v)
{
    static const char *const ends[] = {"_parallel_threads", "_parallel_workers", "_parallel_mode", "_checkpoint_group",
                                       "_pending_jobs_size_max"};
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        if (strstr(v->option, ends[i]) != NULL) return true;
    }
    return false;
}

bool variable_needs_restart(const struct variable *v, const char *value)
{
    struct session *s = v->session;
    if (variable_is_of_appliers(v)) return true; /* Only plans stop and start replication. */
    if (settable_changes_ddl(v->option)) return true; /* An applier keeps the value with which it has started. */
    if (is_buffer_pool(v) && value != NULL) {
        /* Some versions of MariaDB fix that limit at their start. */
        bool has_limit = session_askf(s, "SELECT @@GLOBAL.innodb_buffer_pool_size_max LIMIT 1");
        return has_limit && strtoull(value, NULL, 10) > strtoull(session_cell(s, 0, 0), NULL, 10);
    }
    /* MySQL has no table that tells. A SET checks all assignments before it makes one, and the second always fails. */
    (void)session_askf(s, "SET GLOBAL %s = @@GLOBAL.%s, GLOBAL max_connections = ''", name_of(v), name_of(v));
    /* MariaDB's max_user_connections, after a start with 0. */
    if (s->code == ER_OPTION_PREVENTS_STATEMENT) return true;
    return s->code == ER_INCORRECT_GLOBAL_LOCAL_VAR || s->code == ER_SLAVE_MUST_STOP;
}

/* MySQL resizes in the background, and tells how that goes from 8.0.31 on. The next server must not begin before. */
static int await_resize(struct session *s, struct err *e)
{
    enum { DONE = 0, FAILED = 7 };
    for (int ms = 0; ms < HOST_OPTIONS_SET_MS; ms += RESIZE_POLL_MS) {
        (void)usleep(RESIZE_POLL_MS * 1000);
        if (!session_askf(s, "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_resize_status_code'")) break;
        unsigned long code = strtoul(session_cell(s, 0, 1), NULL, 10);
        if (code == DONE) return 0;
        if (code == FAILED) break;
    }
    return err_set(e, -EIO, "the buffer pool was not resized: see the server's error log");
}

int variable_set(struct variable *v, const char *value, struct err *e)
{
    struct text sql = session_sql();
    long double number;
    text_addf(&sql, "SET GLOBAL %s = ", name_of(v));
    if (value == NULL) text_add(&sql, "DEFAULT");
    else if (help_to_number(v->value, &number) && help_to_number(value, &number)) text_add(&sql, value);
    else text_add_sql(&sql, value);
    session_send(v->session, &sql, HOST_OPTIONS_SET_MS);
    if (!session_await(v->session)) return err_set(e, -EIO, "SET GLOBAL %s fails: %s", name_of(v), v->session->error);
    if (is_buffer_pool(v) && !v->site->is_mariadb && await_resize(v->session, e) != 0) return e->code;
    return variable_read(v, e);
}

static bool is_on_command_line(const char *option, pid_t mysqld)
{
    FILE *words = fopen(PATH("/proc/%d/cmdline", (int)mysqld), "re");
    char *word = NULL;
    size_t size = 0;
    bool is_found = false;
    if (words == NULL) return false;
    while (!is_found && getdelim(&word, &size, '\0', words) > 0) {
        is_found = strncmp(word, "--", 2) == 0 && fsm_options_has(word + 2, option);
    }
    free(word);
    (void)fclose(words);
    return is_found;
}

/* The names of the groups depend on the version; the oldest format has one inside another. */
static bool is_persisted(const struct variable *v)
{
    json_t *group, *file = json_load_file(PATH("%s/mysqld-auto.cnf", v->site->datadir), 0, NULL);
    const char *key;
    bool is_found = false;
    json_object_foreach(file, key, group)
    {
        is_found |= json_object_get(group, name_of(v)) != NULL;
        is_found |= json_object_get(json_object_get(group, "mysql_server_static_options"), name_of(v)) != NULL;
    }
    json_decref(file);
    return is_found;
}

int variable_check_origin(const struct variable *v, pid_t mysqld, struct err *e)
{
    if (role_is_overridden(v->site, v->option)) {
        return err_set(e, -EEXIST, "%s is also in an option file that is read after %s: remove it there", v->option,
                       v->site->option_file);
    }
    if (is_on_command_line(v->option, mysqld)) {
        return err_set(e, -EEXIST, "%s is on the command line of mysqld: remove it from the unit", v->option);
    }
    if (v->site->is_mariadb || !is_persisted(v)) return 0;
    return err_set(e, -EEXIST, "SET PERSIST overrides %s: run RESET PERSIST %s there", v->option, name_of(v));
}

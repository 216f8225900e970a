/* The survey: the module of the flavour writes the questions; the answers are read here. See survey.h. PURE.
 *
 * The sets are found by their columns. Failure mode: a list that the account may not read is missing from the answer,
 * and stays unknown. */
#include "mysql/survey.h"

#include "mysql/facts.h"
#include "mysql/flavour.h"
#include "mysql/survey_sql.h"

enum { DENIED = 1227 };

void survey_write(enum fsm_flavour flavour, const struct view_facts *facts, struct text *sql)
{
    flavour_find(flavour)->write_survey(facts, sql);
}

void survey_end_settings(const struct view_facts *facts, unsigned left_out, struct text *sql)
{
    text_add(sql, " WHERE VARIABLE_NAME IN (");
    for (unsigned s = 0; s < SETTINGS_SURVEYED_N; s++) {
        if ((setting_of((enum setting_id)s)->flags & left_out) != 0) continue;
        text_add(sql, s > 0 ? ", " : "");
        text_add_sql(sql, setting_name(facts, (enum setting_id)s));
    }
    text_add(sql, ");\n");
}

static enum survey_origin read_origin(const char *text)
{
    if (text_equal(text, "SQL")) return SURVEY_ORIGIN_RUN_TIME;
    if (text_equal(text, "COMMAND-LINE")) return SURVEY_ORIGIN_COMMAND_LINE;
    return text_equal(text, "CONFIG") ? SURVEY_ORIGIN_FILE : SURVEY_ORIGIN_DEFAULT;
}

static void read_setting(struct db_reader *in, uint32_t r, const struct view_facts *facts, struct survey *survey)
{
    const char *name = db_text(in, r, "setting_name");

    for (unsigned s = 0; s < SETTINGS_SURVEYED_N; s++) {
        struct survey_value *v = &survey->settings[s];
        if (!db_is_name(name, setting_name(facts, (enum setting_id)s))) continue;
        v->known = TEXT_COPY(v->value, db_text(in, r, "setting_value"));
        v->origin = read_origin(db_text(in, r, "setting_origin"));
        (void)TEXT_COPY(v->file, db_text(in, r, "setting_path"));
        (void)TEXT_COPY(v->persisted, db_text(in, r, "setting_persisted"));
    }
}

static void read_replicas(const struct db_result *result, struct survey *survey)
{
    struct db_reader in = db_reader_of(result, "Server_id"), hosts = db_reader_of(result, "fed_host");

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n && r < SURVEY_REPLICAS_MAX; r++) {
        struct survey_replica *replica = &survey->replicas[survey->replicas_n++];
        replica->server_id = db_read_u32(&in, r, "Server_id");
        replica->port = (uint16_t)db_read_u64(&in, r, "Port", 0);
        if (!TEXT_COPY(replica->host, db_text(&in, r, "Host"))) replica->host[0] = '\0';
    }
    for (uint32_t r = 0; hosts.set != NULL && r < hosts.set->rows_n && r < SURVEY_REPLICAS_MAX; r++) {
        if (TEXT_COPY(survey->hosts[survey->hosts_n], db_text(&hosts, r, "fed_host"))) survey->hosts_n++;
    }
}

static void read_filters(const struct db_result *result, struct survey *survey)
{
    struct db_reader in = db_reader_of(result, "filter_name");
    struct text filters = TEXT_ON(survey->filters);

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        const char *name = db_text(&in, r, "filter_name");
        const char *none = text_equal(name, "replicate_wild_do_table") ? "%.%" : "";
        facts_add_filter(&filters, name, db_text(&in, r, "filter_value"), none);
    }
}

static bool read_sets(const struct db_result *result, const struct view_facts *facts, struct survey *survey)
{
    struct db_reader now = db_reader_of(result, "survey_now"), in = db_reader_of(result, "setting_name");
    struct db_reader anonymous = db_reader_of(result, "anonymous_n"), retries = db_reader_of(result, "retries_n");

    if (now.set == NULL || now.set->rows_n != 1 || in.set == NULL || result->cut) return false;
    survey->clock_ms = facts_ms(db_text(&now, 0, "survey_now"));
    for (uint32_t r = 0; r < in.set->rows_n; r++) read_setting(&in, r, facts, survey);
    survey->anonymous_n = db_read_u32(&anonymous, 0, "anonymous_n");
    survey->retries_n = db_read_u32(&retries, 0, "retries_n");
    struct db_reader admins = db_reader_of(result, "admin_client");
    (void)TEXT_COPY(survey->admin_client, db_text(&admins, 0, "admin_client"));
    struct db_reader appliers = db_reader_of(result, "applier_account");
    (void)TEXT_COPY(survey->applier_account, db_text(&appliers, 0, "applier_account"));
    read_replicas(result, survey);
    read_filters(result, survey);
    return true;
}

bool survey_read(const struct db_result *result, const struct view_facts *facts, struct survey *survey,
                 struct text *error)
{
    enum { TABLE_DENIED = 1142 };
    bool is_denied = result->code == DENIED || result->code == TABLE_DENIED;
    bool lacks_only_last = is_denied && db_reader_of(result, "fed_host").set != NULL;

    if (result->status != DB_OK && !lacks_only_last) {
        text_add(error, result->error);
        return false;
    }
    survey->set = read_sets(result, facts, survey);
    if (!survey->set) text_add(error, "the answer to the survey does not have the expected shape");
    return survey->set;
}

void survey_write_tables(enum fsm_flavour flavour, struct text *sql)
{
    text_add(sql, flavour_find(flavour)->tables_question);
}

static void read_tables(const struct db_result *result, const char *n, const char *first, struct survey_tables *tables)
{
    struct db_reader in = db_reader_of(result, n);

    tables->n = db_read_u32(&in, 0, n);
    if (!TEXT_COPY(tables->first, db_text(&in, 0, first))) tables->first[0] = '\0';
}

static void read_memory_tables(const struct db_result *result, struct survey_tables *tables)
{
    struct db_reader in = db_reader_of(result, "memory_n");

    tables->n = db_read_u32(&in, 0, "memory_n");
    if (TEXT_COPY(tables->first, db_text(&in, 0, "memory_names"))) return;
    char *cut = strrchr(tables->first, ',');
    if (cut != NULL) *cut = '\0';
}

void survey_read_tables(const struct db_result *result, struct survey *survey)
{
    struct db_reader known = db_reader_of(result, "tables_known");
    struct db_reader last = db_reader_of(result, "keyless_n");

    if (result->status != DB_OK || last.set == NULL) return;
    survey->tables_known = db_read_u64(&known, 0, "tables_known", 0) == 1;
    read_tables(result, "other_n", "other_first", &survey->other_engine);
    read_tables(result, "keyless_n", "keyless_first", &survey->keyless);
    read_memory_tables(result, &survey->memory);
    if (db_reader_of(result, "programs_n").set != NULL)
        read_tables(result, "programs_n", "programs_first", &survey->programs);
}

const char survey_managed_question[] = "SELECT COUNT(*) > 0 AND COUNT(was) = 0 AS is_released FROM regent.former";

void survey_read_managed(const struct db_result *result, struct survey *survey)
{
    struct db_reader in = db_reader_of(result, "is_released");

    survey->is_managed = db_read_u32(&in, 0, "is_released") == 0;
}

void survey_write_login(enum fsm_flavour flavour, enum survey_account account, struct text *sql)
{
    flavour_find(flavour)->write_login(account, sql);
}

void survey_read_login(const struct db_result *result, struct survey_login *login)
{
    struct db_reader in = db_reader_of(result, "login_name");

    (void)TEXT_COPY(login->name, db_text(&in, 0, "login_name"));
    (void)TEXT_COPY(login->missing, db_text(&in, 0, "login_missing"));
    (void)TEXT_COPY(login->missing_on, db_text(&in, 0, "login_missing_on"));
    login->lacks_replay = db_read_u64(&in, 0, "login_replays", 1) == 0;
}

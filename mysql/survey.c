/* The survey: finds the module of the flavour, which writes the questions and reads the answers. See survey.h. PURE. */
#include "mysql/survey.h"

#include "mysql/flavour.h"

void survey_write(enum fsm_flavour flavour, struct text *sql)
{
    const struct flavour *module = flavour_find(flavour);

    MUST(module != NULL);
    module->write_survey(sql);
}

bool survey_read(enum fsm_flavour flavour, const struct db_result *result, struct survey *survey, struct text *error)
{
    const struct flavour *module = flavour_find(flavour);

    MUST(module != NULL);
    if (result->status != DB_OK) {
        text_add(error, result->error);
        return false;
    }
    survey->set = module->read_survey(result, survey);
    if (!survey->set) text_add(error, "the answer to the survey does not have the expected shape");
    return survey->set;
}

void survey_write_tables(enum fsm_flavour flavour, struct text *sql)
{
    const struct flavour *module = flavour_find(flavour);

    MUST(module != NULL);
    text_add(sql, module->tables_question);
}

static void read_tables(const struct db_result *result, const char *n, const char *first, struct survey_tables *tables)
{
    struct db_reader in = db_reader_of(result, n);

    tables->n = db_read_u32(&in, 0, n);
    if (!TEXT_COPY(tables->first, db_text(&in, 0, first))) tables->first[0] = '\0';
}

void survey_read_tables(const struct db_result *result, struct survey *survey)
{
    struct db_reader known = db_reader_of(result, "tables_known");
    struct db_reader last = db_reader_of(result, "keyless_n");

    if (result->status != DB_OK || last.set == NULL) return;
    survey->tables_known = db_read_u64(&known, 0, "tables_known", 0) == 1;
    read_tables(result, "other_n", "other_first", &survey->other_engine);
    read_tables(result, "keyless_n", "keyless_first", &survey->keyless);
}

void survey_write_login(enum fsm_flavour flavour, enum survey_account account, struct text *sql)
{
    const struct flavour *module = flavour_find(flavour);

    MUST(module != NULL);
    module->write_login(account, sql);
}

void survey_read_login(const struct db_result *result, struct survey_login *login)
{
    struct db_reader in = db_reader_of(result, "login_name");

    (void)TEXT_COPY(login->name, db_text(&in, 0, "login_name"));
    (void)TEXT_COPY(login->missing, db_text(&in, 0, "login_missing"));
    login->lacks_replay = db_read_u64(&in, 0, "login_replays", 1) == 0;
}

/* The survey of `regent cluster check`: its questions to a server beyond the probe. PURE: writes text, reads results.
 *
 * The questions change nothing. Facts hidden from the account stay unknown in 'struct survey'; the server still
 * answers the rest. */
#ifndef REGENT_MYSQL_SURVEY_H
#define REGENT_MYSQL_SURVEY_H

#include "lib/base/text.h"
#include "model/survey.h"
#include "mysql/result.h"

/* Settings, replicas and clock. survey_read() keeps the logins in 'survey', and sets clock_ms to the server's own time.
 * It returns false, with 'error', when the request failed or the answer does not have the expected shape. */
void survey_write(enum fsm_flavour flavour, const struct view_facts *facts, struct text *sql);
bool survey_read(const struct db_result *result, const struct view_facts *facts, struct survey *survey,
                 struct text *error);

/* Tables. This is a request of its own, since it may take long; the server ends it after some seconds. */
void survey_write_tables(enum fsm_flavour flavour, struct text *sql);
void survey_read_tables(const struct db_result *result, struct survey *survey);

/* For a server that has an identity, which outlasts `cluster remove`. In doubt it is managed. */
extern const char survey_managed_question[];
void survey_read_managed(const struct db_result *result, struct survey *survey);

/* Name of the session's account, and the privileges that it lacks for its purpose. To be asked with each account of the
 * credentials file. */
void survey_write_login(enum fsm_flavour flavour, enum survey_account account, struct text *sql);
void survey_read_login(const struct db_result *result, struct survey_login *login);

#endif

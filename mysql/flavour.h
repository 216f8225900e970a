/* Flavours: products of database servers behind one interface, each a module in a folder of its own. PURE.
 *
 * Products differ not only in syntax but also in the effects of statements and in the rules for semi-sync, GTIDs and
 * relay logs. So a module writes all SQL that its servers get, and judges their answers. The other folders use
 * mysql/probe.h, mysql/survey.h and mysql/verb.h, which find the module of a flavour here. */
#ifndef REGENT_MYSQL_FLAVOUR_H
#define REGENT_MYSQL_FLAVOUR_H

#include "lib/base/text.h"
#include "model/survey.h"
#include "model/view.h"
#include "mysql/accounts.h"
#include "mysql/release.h"
#include "mysql/result.h"
#include "mysql/verb.h"

struct flavour {
    /* Settings that every session relies on, run after each connect: a server may have any defaults, and an
     * init_connect. They need no privilege, and limit waits for locks. */
    const char *session_settings;
    /* True when a server that reports 'version' is supported. Otherwise 'error' gets a sentence for operators that
     * names what was found and what is supported. */
    bool (*supports)(const char *version, struct text *error);
    /* True for a version that is supported only where an operator asks for it. */
    bool (*is_untested)(const char *version);

    void (*write_probe_again)(const struct view_facts *last, struct text *sql); /* May be NULL. */
    /* As probe_write() and probe_write_binlog(); the question that probe_write_commits() appends. */
    void (*write_probe)(struct text *sql), (*write_binlog_probe)(struct text *sql);
    const char *commits_question;
    const char *reigns_question;  /* Of probe_write_reigns(). NULL: its probe reads them in any case. */
    const char *readers_question; /* NULL: it has no master. */
    /* True when the error of a request concerns only a last part of the probe, which a server may lack. May be NULL. */
    bool (*is_answered)(const struct db_result *result);
    /* As probe_read(), but only for an answer without an error from a server whose version is supported. */
    enum view_outcome (*read_probe)(const struct db_result *result, struct view_facts *facts, struct text *error);

    /* As survey_write(); the question of survey_write_tables(); as survey_write_login(). */
    void (*write_survey)(const struct view_facts *facts, struct text *sql);
    const char *tables_question;
    void (*write_login)(enum survey_account account, struct text *sql);
    /* Writes the GRANTs of one account. */
    void (*write_grants)(const struct account *account, enum survey_account kind, struct text *sql);
    unsigned user_len_max, channel_password_len_max;
    /* Writes one part of a release. */
    void (*write_release)(const struct release *release, enum release_part part, struct text *sql);

    const struct dialect *dialect; /* For the verbs: mysql/verbs/dialect.h. */
    /* As verb_outline(), for a flavour with verbs of its own. Else NULL. */
    void (*outline_of_verb)(const struct verb *verb, const struct view_facts *facts, struct text *sql);
};

/* The module of a flavour, which is not fsm_flavour_none. Static. */
const struct flavour *flavour_find(enum fsm_flavour flavour);

#endif

/* The statements of regent channel replace. PURE. 'ids': the server ids of an NDB cluster, "11, 12". */
#ifndef REGENT_MYSQL_REPLACE_H
#define REGENT_MYSQL_REPLACE_H

#include "mysql/seed.h"

/* Each asks for one number: the last epoch that was applied of that cluster; the epoch at which its seeding ended. */
void replace_write_applied_question(const char *ids, struct text *sql);
void replace_write_seeded_question(struct text *sql);

/* The changes of its own cluster that an SQL node has logged behind an epoch. */
struct replace_unsent {
    uint64_t rows_n;
    uint32_t server_id;
    char file[256]; /* Where they begin. */
    uint64_t offset;
};
void replace_write_unsent_question(uint64_t sent, struct text *sql);
bool replace_unsent_read(void *unsent, const struct db_result *result);

/* Takes the positions away, so that no channel can begin in a cluster that is half replaced. */
extern const char replace_forget_positions[];
/* For each SQL node: its old epochs lead into data that is gone. The binary logs stay. */
extern const char replace_forget_epochs[];
/* Asks for a part of the NDB tables. 'sql': a struct text, which gets the statements that drop them; empty: none. */
extern const char replace_tables_question[];
bool replace_tables_read(void *sql, const struct db_result *result);

/* For another cluster: it has the replaced one up to 'seeded'. */
void replace_write_position(const char *ids, uint64_t seeded, struct text *sql);
/* For each of its SQL nodes, when the epochs of the replaced one have begun again. */
void replace_write_renumbering(const char *ids, struct text *sql);

#endif

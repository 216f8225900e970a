/* The statements that an operator's commands send to the SQL nodes of NDB: regent channel seed, and the index of regent
 * channel check. PURE. */
#ifndef REGENT_MYSQL_SEED_H
#define REGENT_MYSQL_SEED_H

#include "lib/base/text.h"
#include "mysql/result.h"

enum { SEED_DATA_NODES_MAX = 144, SEED_SQL_SIZE = 1 << 16 };

#define SEED_IS_OF_APPLICATION(schema) schema " NOT IN ('mysql', 'sys', 'regent')"
#define SEED_KNOWN_TABLES                                                                                             \
    " FROM information_schema.TABLES WHERE ENGINE = 'ndbcluster' AND " SEED_IS_OF_APPLICATION("TABLE_SCHEMA")

/* An NDB cluster as one of its SQL nodes shows it. */
struct seed_survey {
    uint32_t server_id;
    uint32_t tables_n;    /* NDB tables of applications, by the data nodes, */
    uint32_t known_n;     /* and those that this SQL node knows. */
    bool has_link;
    bool can_send;        /* ndb_log_bin is on, and gtid_mode off. */
    bool checks_metadata; /* ndb_metadata_check */
    bool is_syncing;      /* ndb_metadata_sync */
    unsigned data_nodes_n, started_n;
    uint32_t data_nodes[SEED_DATA_NODES_MAX];
    char create[SEED_SQL_SIZE]; /* Creates its databases with NDB tables, unlogged. */
    char show[SEED_SQL_SIZE];   /* Lets an SQL node find their tables, and log them. */
};

extern const char seed_survey_question[];
/* For struct query. 'arg': a struct seed_survey. */
bool seed_survey_read(void *arg, const struct db_result *result);

/* The first cell of the last set; 0 for NULL. 'arg': a uint64_t. */
bool seed_number_read(void *arg, const struct db_result *result);

/* Lets every SQL node of the cluster log an epoch. */
extern const char seed_pulse[];
/* Asks for the epoch that ndb_restore has recorded. */
extern const char seed_restored_question[];
/* Asks the source for the last epoch that it has logged by then. */
void seed_write_logged_question(uint64_t restored, struct text *sql);
/* Records that the new cluster has that epoch of 'source_id', and where its own updates begin. */
void seed_write_positions(uint32_t source_id, uint64_t epoch, struct text *sql);

/* Searches ndb_binlog_index as a heal does, and answers with the microseconds that this took. */
extern const char seed_lookup_question[];

#endif

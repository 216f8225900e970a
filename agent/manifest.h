/* What a copy of a server's data is: as its donor offers it, and as a file beside it once it is complete. JSON. */
#ifndef REGENT_AGENT_MANIFEST_H
#define REGENT_AGENT_MANIFEST_H

#include "agent/losses.h"

enum { MANIFEST_SIZE = 64 << 10, MANIFEST_POSITION_SIZE = 32 << 10, MANIFEST_SET_SIZE = 52 << 10 };
enum { MANIFEST_FILTERS_SIZE = 4 << 10 };

struct manifest {
    uint64_t job; /* Its id. */
    char cluster[FSM_NAME_SIZE];
    char version[VIEW_VERSION_SIZE]; /* Of the server that the data comes from. */
    uint64_t bytes;                  /* Of the data. */
    uint64_t time_us;
    uint64_t checksum; /* Of a backup: tree_checksum(). */
    uint64_t is_dump;
    /* Settings that the data depends on. */
    uint64_t page_size, lower_case_names;
    char charset[64], collation[64];
    char plugins[512];        /* MySQL: all libraries that are loaded, with ';' between them, */
    char option_plugins[512]; /* and those of semi-sync that its options load. */
    char position[MANIFEST_POSITION_SIZE]; /* MariaDB: its GTID position. MySQL has it in the data. */
    /* MySQL: its set right after a backup, so some transactions more than the data may have. Empty: not known, as in
     * the backups of older agents. */
    char gtid_executed[MANIFEST_SET_SIZE];
    char events_off[VIEW_EVENTS_SIZE]; /* Of a backup: as in its order. */
    char filters[MANIFEST_FILTERS_SIZE]; /* Of a stored backup: those of its server, as lines of an option file. */
    char timeline[FSM_NAME_SIZE]; /* Of data that was rolled forward: the archive has its position there. */
};

/* A donor's offer is a manifest, and what each way of copying would lose; an older agent leaves that out. The text
 * is malloc'd. */
char *manifest_print_offer(const struct manifest *m, const struct losses *losses);
int manifest_parse_offer(struct manifest *m, struct losses *losses, const char *text, size_t size,
                         struct err *e) MUST_CHECK;

/* Describes the data of the running server. Fails when a copy of it would not work. */
int manifest_of_server(struct manifest *m, const struct site *site, struct err *e) MUST_CHECK;
/* Takes the position from a directory that mariadb-backup has filled. */
int manifest_read_position(struct manifest *m, const char *dir, struct err *e) MUST_CHECK;
/* Takes gtid_executed from the running MySQL. */
int manifest_read_executed(struct manifest *m, const struct site *site, struct err *e) MUST_CHECK;
/* Takes the replication filters from the running server. */
int manifest_read_filters(struct manifest *m, const struct site *site, struct err *e) MUST_CHECK;
/* True when files of that version fit the installed server; else it takes a dump. */
bool manifest_fits(const struct manifest *m, const struct site *site);
/* True when the installed server can start on a backup of that version. */
bool manifest_can_be_restored(const struct manifest *m, const struct site *site);

/* The file beside a copy or a backup. */
int manifest_write(const struct manifest *m, const char *path, struct err *e) MUST_CHECK;
int manifest_read(struct manifest *m, const char *path, struct err *e) MUST_CHECK;

#endif

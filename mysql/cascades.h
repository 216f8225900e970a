/* Keeps MySQL's appliers from skipping the cascades of foreign keys after a start. PURE.
 *
 * The first thread that opens a table shows it to the others before it has loaded the keys that refer to it. A row that
 * an applier deletes in that moment keeps its children, without an error. Once loaded, the keys stay in memory. */
#ifndef REGENT_MYSQL_CASCADES_H
#define REGENT_MYSQL_CASCADES_H

/* Reading INNODB_TABLESTATS opens every table, and needs no privilege on any. That takes time and memory, and cannot be
 * interrupted, so it has a limit: files count the partitions, indexes also the tables in shared tablespaces.
 * TYPE & 15: CASCADE or SET NULL, on delete or on update. */
#define CASCADES_LOAD_SQL                                                                                             \
    "DO IF(EXISTS (SELECT 1 FROM information_schema.INNODB_FOREIGN WHERE TYPE & 15)"                                  \
    " AND (SELECT COUNT(*) FROM information_schema.INNODB_DATAFILES) <= 20000"                                        \
    " AND (SELECT COUNT(*) FROM information_schema.INNODB_FIELDS WHERE POS = 0) <= 100000,"                           \
    " (SELECT COUNT(*) FROM information_schema.INNODB_TABLESTATS), 0)"

#endif

/* Changed rows in the binary log, and the events that take their changes back. PURE. */
#ifndef REGENT_MYSQL_ROW_IMAGE_H
#define REGENT_MYSQL_ROW_IMAGE_H

#include "mysql/tail.h"

struct row_table {
    char schema[256], name[256];
};

extern const char row_image_damaged[];

/* Writes into 'to', as large as 'rows', the event that undoes it, without a valid checksum: an insert becomes a delete,
 * a delete an insert, and an update is done backwards, the last row first. 'to' may be NULL. Returns NULL, or why that
 * is impossible. */
const char *row_image_reverse(const struct tail_event *map, const struct tail_event *rows, uint8_t *to);
/* The names are empty when the map is damaged. */
void row_image_table(const struct tail_event *map, struct row_table *table);

#endif

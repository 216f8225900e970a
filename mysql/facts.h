/* Conversion of the cells of a probe's answer to the facts of model/view.h, as far as it is the same for all flavours.
 * PURE. Only for the modules of flavours. */
#ifndef REGENT_MYSQL_FACTS_H
#define REGENT_MYSQL_FACTS_H

#include "lib/base/text.h"
#include "model/view.h"
#include "mysql/result.h"

/* True for "1", "ON" and "YES": the spelling differs by variable and version. */
bool facts_is_on(const char *value);
/* Converts "0.250" seconds to 250; returns 0 when the text begins with no number. */
int64_t facts_ms(const char *seconds);
/* State of a receiver. */
enum view_io facts_io(const char *text);
/* Adds 's' to a hash, which changes when any of its texts does (view_channel.receive_mark). */
uint64_t facts_mark(uint64_t mark, const char *s);
/* Returns false when the position is too long, or cannot be compared with others. */
bool facts_set_position(char field[FSM_GTID_SIZE], const char *text);
/* Appends "replicate_do_db=shop" unless the value is empty or 'none', or the filter leaves no rows out. A list that is
 * too long is cut: the beginning is enough to show an operator which filter there is. */
void facts_add_filter(struct text *filters, const char *setting, const char *value, const char *none);

/* "timeout" for rpl_semi_sync_master_timeout and rpl_semi_sync_source_timeout; "" for names of another kind. */
const char *facts_of_source(const char *name);
/* Each returns false when the answer does not have the expected shape. */
bool facts_read_status(const struct db_result *result, struct view_facts *facts);
bool facts_read_fence(const struct db_result *result, struct view_facts *facts);
/* All of a channel but its name, GTIDs and heartbeats. */
bool facts_read_channel(struct db_reader *in, uint32_t r, struct view_channel *channel);
void facts_read_binlog(const struct db_result *result, struct view_binlog *binlog);
/* Returns false when the answer does not have the expected shape. If it has no such part, as that to an older manager's
 * probe, events are not known. */
bool facts_read_events(const struct db_result *result, struct view_events *events);
/* Sets 'reigns', 'reigns_read' and 'reigns_denied'. */
void facts_read_reigns(const struct db_result *result, struct view_facts *facts);
void facts_read_ring(const struct db_result *result, struct view_ring *ring);

#endif

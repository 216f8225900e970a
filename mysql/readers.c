/* Reads the list of the readers of a binary log: readers.h. PURE. */
#include "mysql/readers.h"

#include "lib/base/text.h"

void readers_read(const struct db_result *result, uint8_t server, struct view_readers *readers)
{
    struct db_reader in = db_reader_of(result, "reader_id");

    if (in.set == NULL) return;
    *readers = (struct view_readers){.server = server};
    readers->denied = db_reader_of(result, "open_rows").set == NULL;
    for (uint32_t r = 0; r < in.set->rows_n && r < VIEW_READERS_MAX; r++) {
        struct view_reader *reader = &readers->list[readers->n++];
        reader->session = db_read_u64(&in, r, "reader_id", 0);
        (void)TEXT_COPY(reader->user, db_text(&in, r, "USER"));
        (void)TEXT_COPY(reader->address, db_text(&in, r, "HOST"));
    }
}

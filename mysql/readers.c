/* Reads the list of the readers of a binary log: readers.h. PURE. */
#include "mysql/readers.h"

#include <string.h>

#include "lib/base/text.h"

/* A proxy makes a connection of its own, from another port or through the socket. NAT mostly keeps the port. */
static bool is_other_connection(const char *seen, uint16_t own_port)
{
    const char *colon = strrchr(seen, ':');
    uint64_t port = 0;

    if (own_port == 0) return false;
    if (colon == NULL || !text_to_u64(colon + 1, &port)) return text_equal(seen, "localhost");
    return port != own_port;
}

void readers_read(const struct db_result *result, uint8_t server, struct view_readers *readers)
{
    struct db_reader in = db_reader_of(result, "reader_id");

    if (in.set == NULL) return;
    *readers = (struct view_readers){.server = server};
    readers->denied = db_reader_of(result, "open_rows").set == NULL;
    for (uint32_t r = 0; r < in.set->rows_n; r++) {
        bool is_own = db_read_u32(&in, r, "is_own") == 1;
        if (is_own) readers->has_proxy = is_other_connection(db_text(&in, r, "HOST"), result->own_port);
        if (is_own || readers->n == VIEW_READERS_MAX) continue;
        struct view_reader *reader = &readers->list[readers->n++];
        reader->session = db_read_u64(&in, r, "reader_id", 0);
        (void)TEXT_COPY(reader->user, db_text(&in, r, "USER"));
        (void)TEXT_COPY(reader->address, db_text(&in, r, "HOST"));
    }
}

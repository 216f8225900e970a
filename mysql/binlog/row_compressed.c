/* Unpacks a COMPRESSED value: row_compressed.h.
 *
 * Its first byte is 0 when the rest is plain. Else it has the method in its upper four bits, a bit for a stream without
 * zlib's wrapper, and the number of bytes that follow it with the plain length. */
#include "mysql/binlog/row_compressed.h"

#define ZLIB_CONST
#include <zlib.h>

enum { METHOD_ZLIB = 8, IS_RAW = 8, LENGTH_BYTES = 7, PIECE_BYTES = 1024 };

bool row_compressed_read(const struct row_value *v, void (*each)(void *arg, const uint8_t *bytes, size_t size),
                         void *arg)
{
    if (v->size == 0) return true;
    uint8_t head = v->bytes[0], piece[PIECE_BYTES];
    size_t skipped_n = 1u + (head & LENGTH_BYTES);
    if (head == 0) {
        each(arg, v->bytes + 1, v->size - 1);
        return true;
    }
    if (head >> 4 != METHOD_ZLIB || skipped_n > v->size) return false;
    z_stream stream = {.next_in = v->bytes + skipped_n, .avail_in = (uInt)(v->size - skipped_n)};
    int rv = inflateInit2(&stream, (head & IS_RAW) != 0 ? -MAX_WBITS : MAX_WBITS);
    while (rv == Z_OK && stream.total_out < v->size * ROW_COMPRESSED_GROWTH) {
        stream.next_out = piece;
        stream.avail_out = sizeof piece;
        rv = inflate(&stream, Z_NO_FLUSH);
        each(arg, piece, sizeof piece - stream.avail_out);
    }
    (void)inflateEnd(&stream);
    return rv == Z_STREAM_END;
}

/* Reads a binary log piece by piece, and what is compressed in it, in memory of a fixed size. */
#ifndef REGENT_MYSQL_BINLOG_INPUT_H
#define REGENT_MYSQL_BINLOG_INPUT_H

#include <stddef.h>
#include <stdint.h>

enum { INPUT_BUFFER_BYTES = 16 << 10 };
enum input_method { INPUT_ZLIB, INPUT_ZSTD };

/* Returns how many bytes it has written; 0 at the end. */
typedef size_t input_fill_fn(void *arg, uint8_t *to, size_t size);

struct input {
    input_fill_fn *fill;
    void *arg;
    uint64_t offset; /* Of the next byte. */
    uint64_t limit;  /* The offset at which reading ends; the caller moves it from event to event. */
    bool is_bad;     /* Bytes were missing, or malformed. From then on numbers are 0. */
    size_t at, end;
    uint8_t buffer[INPUT_BUFFER_BYTES];
};

/* Without a limit. */
void input_begin(struct input *in, input_fill_fn *fill, void *arg);
/* False at the end, at the limit, and once it is bad. */
bool input_has_more(struct input *in);
/* Reads up to 'size' bytes, and returns how many. With NULL for 'to' they are passed over. */
uint64_t input_read_some(struct input *in, uint8_t *to, uint64_t size);
/* The same for bytes that must be there. */
void input_read(struct input *in, uint8_t *to, uint64_t size);
/* As cursor_take() and cursor_packed(). */
uint64_t input_take(struct input *in, size_t bytes);
uint64_t input_packed(struct input *in);

/* What the bytes of 'packed' up to its limit stand for. Closing it marks 'packed' as bad if it was. */
struct input *input_open_compressed(struct input *packed, enum input_method method);
void input_close_compressed(struct input *plain);

#endif

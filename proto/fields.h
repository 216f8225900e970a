/* Bounds-checked copies between protobuf messages and our structs, for the code that is made from the tags of the
 * .proto files (README.md), and the little that is written by hand. Private to proto/.
 *
 * A decoder runs through all fields; struct fields keeps the first error and ignores later ones, and a wrong value is
 * read as a harmless 0. */
#ifndef REGENT_PROTO_FIELDS_H
#define REGENT_PROTO_FIELDS_H

#include <protobuf-c/protobuf-c.h>

#include "fsm/state.h"
#include "lib/base/err.h"
#include "lib/base/mtime.h"

struct fields {
    struct err *e;    /* Borrowed; may be NULL. */
    const char *what; /* "command": for error texts. Borrowed. */
    int code;         /* 0, or what is wrong. */
    bool is_lenient;  /* Fields of a newer version are passed over. */
    const struct long_texts *texts; /* That fields name: proto/long_texts.h. Borrowed. NULL: names will do. */
};

/* --- reading --- */

/* Notes that the field 'name' is wrong: "<what>: <name> <why>". The first one sticks; 'code' is negative. */
void fields_fail(struct fields *f, int code, const char *name, const char *why);

/* Unpacks 'size' bytes of at most 'max'. NULL and noted when they are no such message. Free it with
 * protobuf_c_message_free_unpacked(). */
ProtobufCMessage *fields_unpack(struct fields *f, const ProtobufCMessageDescriptor *type, const void *data, size_t size,
                                size_t max);

/* Frees 'm', which may be NULL. Returns 0; or the error, and clears the 'size' bytes at 'to'. For messages that are
 * not stored: a field of a newer version is -EPROTO as any other fault. */
int fields_end(const struct fields *f, ProtobufCMessage *m, void *to, size_t size) MUST_CHECK;

/* Wrong: 'm' has fields that this version does not know (-ENOTSUP). */
void fields_known(struct fields *f, const char *name, const ProtobufCMessage *m);

/* Copies a text into the zeroed 'to' of 'size' bytes. Wrong: does not fit, or has a NUL inside. */
void fields_text(struct fields *f, const char *name, const ProtobufCBinaryData *from, char *to, size_t size);
#define FIELDS_TEXT(f, from, array) fields_text((f), #array, &(from), (array), sizeof(array))

/* Returns 'value', which must be below 'limit'. */
uint32_t fields_below(struct fields *f, const char *name, uint64_t value, uint32_t limit);

/* Place of a server: below FSM_SERVERS_MAX, or FSM_SERVER_NONE. */
uint8_t fields_server(struct fields *f, const char *name, uint64_t value);

/* Set of servers. */
fsm_set fields_set(struct fields *f, const char *name, uint64_t value);

/* A TCP port, or 0. */
uint16_t fields_port(struct fields *f, const char *name, uint64_t value);

/* A size or a time, so small that sums and differences of two do not overflow. */
uint64_t fields_size(struct fields *f, const char *name, uint64_t value);

/* Ages are added to one another: an impossible one becomes the greatest age, or unknown (-1). */
int64_t fields_age(int64_t ms);

/* Microseconds of another host's monotonic clock. 0 when no clock can show it, so that differences of two do not
 * overflow. */
int64_t fields_moment(int64_t us);

/* Number of repeated fields: at most 'max', else noted and 0. */
size_t fields_count(struct fields *f, const char *name, size_t n, size_t max);

/* Copies 'n' numbers, one a server, into the zeroed 'to' of FSM_SERVERS_MAX. Wrong: too many, or the last one is 0 (so
 * that equal numbers are equal bytes). */
void fields_numbers(struct fields *f, const char *name, const uint64_t *from, size_t n, uint64_t to[FSM_SERVERS_MAX]);

/* Copies exactly 'size' bytes, which may be any. Wrong: another length. */
void fields_raw_to(struct fields *f, const char *name, const ProtobufCBinaryData *from, uint8_t *to, size_t size);
#define FIELDS_RAW(f, from, array) fields_raw_to((f), #array, &(from), (array), sizeof(array))

/* --- writing --- */

/* Holds a message and its parts until they are packed. The largest is an observation of FSM_SERVERS_MAX servers. */
struct fields_room {
    size_t used_n;
    uint64_t words[6 << 10];
};
/* Declares one without clearing its words, which would cost more than most messages do. */
#define FIELDS_ROOM(name)                                                                                             \
    struct fields_room name;                                                                                          \
    name.used_n = 0

/* The next 'size' bytes of it, which are not cleared. */
void *fields_take(struct fields_room *room, size_t size);
#define FIELDS_LIST(room, list, n) ((list) = (typeof(list))fields_take((room), (n) * sizeof(typeof(*(list)))))

/* Bytes as a field; borrows them. */
ProtobufCBinaryData fields_raw(const uint8_t *bytes, size_t size);

/* A text as a field; borrows 's'. */
ProtobufCBinaryData fields_bytes(const char *s);

/* How many of the FSM_SERVERS_MAX numbers are written: all up to the last that is not 0. */
size_t fields_numbers_n(const uint64_t numbers[FSM_SERVERS_MAX]);

/* True when all fields of 'm' are zero. */
bool fields_is_empty(const ProtobufCMessage *m);

/* Packs 'm' into malloc'd bytes: the caller frees '*data'. Returns 0 or -ENOMEM. */
int fields_pack(const ProtobufCMessage *m, void **data, size_t *size) MUST_CHECK;

#endif

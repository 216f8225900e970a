/* The client protocol between bytes and structs. The bytes are hostile: sizes, counts, enum values and NUL bytes inside
 * texts are checked, memory is bounded by the input's size, and on failure the output is all zero. */
#include "proto/client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/net/frame.h"
#include "proto/client.fields.h"

bool client_op_has_member(enum client_op op)
{
    return op == CLIENT_TOKEN_CREATE || op == CLIENT_MEMBER_SET || op == CLIENT_MEMBER_JOIN;
}

bool client_op_is(enum client_op op, unsigned traits)
{
    static const unsigned of_op[CLIENT_OPS_N] = {
#define OPERATION(id, number, all) [CLIENT_##id] = (all),
#include "proto/operations.h"
    };
    return op < CLIENT_OPS_N && (of_op[op] & traits) != 0;
}

bool client_request_changes(const struct client_request *r)
{
    /* A leader that lacks a dry run refuses it: it does not know the operation, or misses the request's id. */
    if (r->dry_run && client_op_is(r->op, OP_DRY_RUN)) return false;
    return client_op_is(r->op, OP_CHANGES);
}

int client_answer_encode(const struct client_answer *a, void **data, size_t *size)
{
    FIELDS_ROOM(room);
    Regent__Client__Answer *m = write_client_answer(&room, a);
    m->refusal = (uint32_t)client_refusal_of(a);
    if (a->json != NULL) m->json = fields_bytes(a->json);
    int rv = fields_pack(&m->base, data, size);
    if (rv == 0 && *size > FRAME_BODY_MAX) {
        free(*data);
        *data = NULL;
        *size = 0;
        rv = -EMSGSIZE;
    }
    return rv;
}

/* The codes are not consecutive: a new one must be listed here to be accepted. */
static bool code_is_known(uint32_t code)
{
    return code <= CLIENT_REFUSED || code == CLIENT_REDIRECT || code == CLIENT_MORE || code == CLIENT_EXPIRED;
}

static void read_answer(struct fields *f, const Regent__Client__Answer *m, struct client_answer *a)
{
    if (!code_is_known(m->code)) f->code = err_set(f->e, -EPROTO, "answer: unknown code %u", m->code);
    read_client_answer(f, m, a);
    if (m->refusal < REFUSALS_N) a->refusal = (enum client_refusal)m->refusal; /* Else 'code' has to do. */
    if (m->refusal == 0 && a->code == CLIENT_FAILED) a->refusal = client_refusal_of_old_text(a->text);
    if (m->json.len == 0) return;
    a->json = calloc(1, m->json.len + 1);
    if (a->json == NULL) fields_fail(f, -ENOMEM, "the JSON", "does not fit into memory");
    else fields_text(f, "the JSON", &m->json, a->json, m->json.len + 1);
}

int client_answer_decode(struct client_answer *a, const void *data, size_t size, struct err *e)
{
    struct fields f = {.e = e, .what = "answer", .is_lenient = true};
    ProtobufCMessage *m = fields_unpack(&f, &regent__client__answer__descriptor, data, size, FRAME_BODY_MAX);
    memset(a, 0, sizeof(*a));
    if (m != NULL) read_answer(&f, (const Regent__Client__Answer *)m, a);
    if (f.code != 0) client_answer_fini(a);
    return fields_end(&f, m, a, sizeof(*a));
}

void client_answer_fini(struct client_answer *a)
{
    free(a->json);
    a->json = NULL;
}

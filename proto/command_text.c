/* Commands printed field by field: walks the generated message by its descriptors. See command_text.h. */
#include "proto/command_text.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/base/text.h"
#include "proto/command.fields.h"
#include "proto/convert.h"

struct walk {
    const struct proto_visitor *visitor;
    struct proto_field field;
    const char *message, *name; /* Of that field, as in command.proto. */
    bool newer;
};

static bool is_at(const struct walk *w, const char *message, const char *name)
{
    return text_equal(w->name, name) && text_equal(w->message, message);
}

static void emit_text(struct walk *w, const char *text, size_t size, enum proto_field_type type)
{
    w->field.type = type;
    w->field.text = text;
    w->field.size = size;
    if (w->visitor != NULL) w->visitor->field(w->visitor->arg, &w->field);
    w->field.text = "";
    w->field.size = 0;
}

static void emit_number(struct walk *w, uint64_t value, enum proto_field_type type)
{
    const char *word = NULL;
    /* Numbers that mean something else than their value. */
#define ENUM(message, name, NAME) if (is_at(w, message, name)) word = NAME##_name((enum NAME)value);
#define OTHER(message, name, TYPE) if (is_at(w, message, name)) type = PROTO_FIELD_##TYPE;
    COMMAND_MEANINGS(ENUM, OTHER);
    if (word != NULL) {
        if (value != 0) emit_text(w, word, strlen(word), PROTO_FIELD_TEXT);
        return;
    }
    if (value == 0 && type != PROTO_FIELD_SERVER) return;
    w->field.type = type;
    w->field.number = value;
    if (w->visitor != NULL) w->visitor->field(w->visitor->arg, &w->field);
    w->field.number = 0;
}

static bool is_printable(const uint8_t *data, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (data[i] < ' ' && data[i] != '\n' && data[i] != '\t') return false;
    }
    return true;
}

static void emit_bytes(struct walk *w, const ProtobufCBinaryData *b)
{
    char text[FSM_EVIDENCE_SIZE + 1];
    size_t size = b->len < sizeof text ? b->len : sizeof text - 1;
    if (size == 0) return;
    memcpy(text, b->data, size);
    text[size] = '\0';
    struct phrase_reader r;
    phrase_read(&r, "", text);
    if (!r.is_sentence && phrase_next(&r) && r.use.code != PHRASE_none) { /* A hash may begin like a code. */
        const char *shown = PHRASE_SHOWN(text);
        emit_text(w, shown, strlen(shown), PROTO_FIELD_TEXT);
        return;
    }
    emit_text(w, text, size, is_printable(b->data, size) ? PROTO_FIELD_TEXT : PROTO_FIELD_BYTES);
}

static void walk_message(struct walk *w, const ProtobufCMessage *m);

/* Value number 'i' of those at 'at'. */
static void emit_value(struct walk *w, ProtobufCType type, const void *at, size_t i)
{
    if (type == PROTOBUF_C_TYPE_MESSAGE) {
        const ProtobufCMessage *m = ((ProtobufCMessage *const *)at)[i];
        if (m != NULL) walk_message(w, m);
    } else if (type == PROTOBUF_C_TYPE_BYTES) {
        emit_bytes(w, (const ProtobufCBinaryData *)at + i);
    } else if (type == PROTOBUF_C_TYPE_BOOL) {
        emit_number(w, ((const protobuf_c_boolean *)at)[i] != 0, PROTO_FIELD_TRUE);
    } else if (type == PROTOBUF_C_TYPE_UINT32) {
        emit_number(w, ((const uint32_t *)at)[i], PROTO_FIELD_NUMBER);
    } else if (type == PROTOBUF_C_TYPE_UINT64 || type == PROTOBUF_C_TYPE_FIXED64) {
        emit_number(w, ((const uint64_t *)at)[i], PROTO_FIELD_NUMBER);
    } else if (type == PROTOBUF_C_TYPE_SINT64) {
        emit_number(w, ((const uint64_t *)at)[i], PROTO_FIELD_SIGNED);
    } else {
        emit_text(w, "?", 1, PROTO_FIELD_TEXT); /* command.proto has no other type. */
    }
}

/* "prefix" + "name" + ".3" */
static void set_path(struct walk *w, const char *prefix, const char *name, const size_t *i)
{
    struct text t = TEXT_ON(w->field.path);
    text_addf(&t, "%s%s%s", prefix, prefix[0] != '\0' ? "." : "", name);
    if (i != NULL) text_addf(&t, ".%zu", *i);
}

/* The values of one field. */
static void walk_values(struct walk *w, const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f,
                        const char *prefix)
{
    const uint8_t *at = (const uint8_t *)m + f->offset;
    size_t n;
    w->message = m->descriptor->name;
    w->name = f->name;
    if (f->label != PROTOBUF_C_LABEL_REPEATED) {
        set_path(w, prefix, f->name, NULL);
        emit_value(w, f->type, at, 0);
        return;
    }
    memcpy(&n, (const uint8_t *)m + f->quantifier_offset, sizeof n);
    const uint8_t *list;
    memcpy(&list, at, sizeof list);
    for (size_t i = 0; i < n; i++) {
        set_path(w, prefix, f->name, &i);
        emit_value(w, f->type, list, i);
    }
}

/* Its own values come first. No message of command.proto contains itself, so the depth is bounded. */
static void walk_message(struct walk *w, const ProtobufCMessage *m)
{
    const ProtobufCFieldDescriptor *first = m->descriptor->fields, *end = first + m->descriptor->n_fields;
    char prefix[PROTO_PATH_SIZE];
    (void)TEXT_COPY(prefix, w->field.path);
    w->newer |= m->n_unknown_fields != 0;
    for (const ProtobufCFieldDescriptor *f = first; f < end; f++) {
        if (f->type != PROTOBUF_C_TYPE_MESSAGE) walk_values(w, m, f, prefix);
    }
    for (const ProtobufCFieldDescriptor *f = first; f < end; f++) {
        if (f->type == PROTOBUF_C_TYPE_MESSAGE) walk_values(w, m, f, prefix);
    }
}

int proto_command_describe(const void *data, size_t size, struct proto_command_head *head,
                           const struct proto_visitor *visitor, struct err *e)
{
    struct fields f = {.e = e, .what = "command"};
    struct walk w = {.visitor = visitor, .field = {.text = ""}};
    struct text name = TEXT_ON(head->name);
    memset(head, 0, sizeof *head);
    ProtobufCMessage *m = fields_unpack(&f, &regent__command__command__descriptor, data, size, PROTO_COMMAND_SIZE_MAX);
    if (m == NULL) return f.code;
    const Regent__Command__Command *c = (const Regent__Command__Command *)m;
    head->id = (struct fsm_request_id){.client = c->client, .seq = c->seq, .since = c->since};
    head->time.us = c->time_us;
    head->kind = c->kind;
    w.newer = m->n_unknown_fields != 0;
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &m->descriptor->fields[i];
        const ProtobufCMessage *body = NULL;
        if (field->type != PROTOBUF_C_TYPE_MESSAGE) continue;
        memcpy(&body, (const uint8_t *)m + field->offset, sizeof body);
        if (body == NULL) continue;
        text_addf(&name, "%s%s", name.len > 0 ? "+" : "", field->name);
        w.field.path[0] = '\0';
        walk_message(&w, body);
    }
    if (name.len == 0) text_addf(&name, "unknown-%" PRIu32, head->kind);
    head->newer = w.newer;
    protobuf_c_message_free_unpacked(m, NULL);
    return 0;
}

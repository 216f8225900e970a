/* Long texts in messages: a field names its text (lib/longtext.h), and the message contains each text once. Private to
 * proto/.
 *
 * A message must contain every text that it names, so that all readers understand it alike, whatever texts they knew
 * before. */
#ifndef REGENT_PROTO_LONG_TEXTS_H
#define REGENT_PROTO_LONG_TEXTS_H

#include "proto/fields.h"

enum { LONG_TEXTS_MAX = 160 }; /* Of one message. */

struct long_texts {
    size_t n;
    bool missing; /* Writing: a field names a text that is not stored. */
    const char *names[LONG_TEXTS_MAX];
    ProtobufCBinaryData texts[LONG_TEXTS_MAX];
};

/* Writing: adds the text that 'field' names, if it is a name. Borrows it. */
void long_texts_add(struct long_texts *t, const char *field);

/* The same, for fsm/positions.h: 'texts' is a struct long_texts. */
void long_texts_each(void *texts, const char *field);

/* Reading, first of all: keeps the texts of a message in 't' and lets fields name them. */
void long_texts_read(struct fields *f, struct long_texts *t, const ProtobufCBinaryData *texts, size_t n);
/* As fields_text(), for a field that may name one of f->texts. */
void long_texts_field(struct fields *f, const char *name, const ProtobufCBinaryData *from, char *to, size_t size);

#endif

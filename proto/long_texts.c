/* Long texts in messages: see the header. */
#include "proto/long_texts.h"

#include <errno.h>

#include "lib/base/text.h"
#include "lib/longtext.h"

static bool has(const struct long_texts *t, const char *name)
{
    for (size_t i = 0; i < t->n; i++) {
        if (text_equal(t->names[i], name)) return true;
    }
    return false;
}

void long_texts_add(struct long_texts *t, const char *field)
{
    const char *text = longtext_get(field);

    if (text == field || has(t, field)) return;
    if (text == NULL || t->n == LONG_TEXTS_MAX) {
        t->missing = true;
        return;
    }
    t->names[t->n] = field;
    t->texts[t->n++] = fields_bytes(text);
}

void long_texts_each(void *texts, const char *field)
{
    long_texts_add(texts, field);
}

void long_texts_read(struct fields *f, struct long_texts *t, const ProtobufCBinaryData *texts, size_t n)
{
    t->n = 0;
    f->texts = t;
    n = fields_count(f, "texts", n, LONG_TEXTS_MAX);
    for (size_t i = 0; i < n; i++) {
        const char *name = longtext_add(texts[i].data, texts[i].len);
        if (name == NULL) fields_fail(f, -EPROTO, "a text", "is too long or has a NUL inside");
        else t->names[t->n++] = name;
    }
}

void long_texts_field(struct fields *f, const char *name, const ProtobufCBinaryData *from, char *to, size_t size)
{
    fields_text(f, name, from, to, size);
    bool is_missing = f->texts != NULL && longtext_is_name(to) && !has(f->texts, to);
    if (is_missing) fields_fail(f, -EPROTO, name, "is named, but not there");
}

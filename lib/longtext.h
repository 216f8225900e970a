/* Texts that are too long for the fields that hold them: each is kept once, and the fields hold its name.
 *
 * A GTID position has mostly some ten characters, and with a thousand domains some ten thousand. The structs that hold
 * positions are copied, compared and sent all the time, so their fields are small. A longer position gets a name that
 * fits: its length, its beginning and its SHA-256, as in "{21034 characters: 0-1-1234,1-1-5,... 9f86d081884c7d65...}".
 * The same text has the same name on every manager and at any time, so names can be copied, compared and replicated
 * instead of texts, and a process that sends a name to another one sends the text with it, once.
 *
 * Code that reads a position calls longtext_get() first (model/gtid/gtid.h does). longtext_sweep() frees the texts that
 * no field names any more, at a moment when no work is in progress (manager/sweep.h). One thread only: that of the
 * loop. */
#ifndef REGENT_LONGTEXT_H
#define REGENT_LONGTEXT_H

#include <stddef.h>

#include "lib/base/must.h"

enum {
    LONGTEXT_MAX = 48 << 10,    /* Characters of a text: 1,100 domains with the greatest numbers, 2,000 as they are. */
    LONGTEXT_NAME_SIZE = 128,
};

/* Puts 'text' into the field 'to' of 'size' bytes (at least LONGTEXT_NAME_SIZE), or keeps it and puts its name there.
 * False, with 'to' empty: longer than longtext_max(), or it looks like a name. */
bool longtext_set(char *to, size_t size, const char *text);
#define LONGTEXT_SET(array, text) longtext_set((array), sizeof(array), (text))
/* The text of a field: the field itself, or the text that it names. NULL: no text of that name is kept. Borrowed, until
 * the next longtext_sweep(). */
const char *longtext_get(const char *field);
bool longtext_is_name(const char *field);
/* Keeps a text that another process sent with its name, allowed or not. Returns the name, borrowed; NULL when it is too
 * long or has a NUL inside. */
const char *longtext_add(const void *text, size_t length);

/* While the group runs at a version without long texts they are refused: LONGTEXT_MAX when 'is_allowed' (as at the
 * start), else only texts that fit a field. */
void longtext_allow(bool is_allowed);
bool longtext_is_allowed(void);

/* True when enough was kept since the last sweep to be worth one. Then: longtext_mark() for each field that is still
 * read, and longtext_sweep(), which frees the rest. */
bool longtext_is_due(void);
void longtext_mark(const char *field);
void longtext_sweep(void);

#endif

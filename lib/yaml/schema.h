/* Binds a YAML file to a struct by a table, and prints the struct in normal form by the same table.
 *
 * A file has keys at its root, sections (one map each) and lists of maps:
 *
 *     node: m1                                  root key "node"
 *     raft: {heartbeat: 100ms}                  key "heartbeat" of section "raft"
 *     group: [{name: m1, address: h:7401}]      list "group" with the keys "name" and "address"
 *
 * Unknown keys, missing keys and wrong values are refused with their line, what is expected and the most similar valid
 * word. The printed file reads back as the same struct. Independent of the rest of Regent. */
#ifndef REGENT_SCHEMA_H
#define REGENT_SCHEMA_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "lib/base/err.h"
#include "lib/base/text.h"
#include "lib/yaml/yaml.h"

enum schema_kind {
    SCHEMA_TEXT,     /* char[]; 'check' validates it. */
    SCHEMA_WORD,     /* char[]; one of 'choices'. */
    SCHEMA_ENUM,     /* enum; 'choices' number i from 0 is the value i + 1 (0 is "none", never in a file). */
    SCHEMA_EITHER,   /* bool: false for the first of two 'choices', true for the second. */
    SCHEMA_BOOL,     /* bool; see schema_parse_bool(). */
    SCHEMA_DURATION, /* uint32_t in ms; "500ms", "1s", "2m", between 'min_ms' and 'max_ms'. */
    SCHEMA_SECONDS,  /* uint32_t in s, for durations of months; between 'min' and 'max'. */
    SCHEMA_NUMBER,   /* uint32_t, from 1 to 'max'. */
    SCHEMA_OMITTED,  /* uint32_t; a list of some 'choices'. Bit i is set when number i is not in it. */
    SCHEMA_PAIRS,    /* char[]; a map with any keys, as lines KEY=VALUE. Then as SCHEMA_TEXT. */
};

/* Another word for one of the choices. */
struct schema_alias {
    const char *word, *choice;
};

struct schema_type {
    enum schema_kind kind;
    const char *expected; /* Completes "expected ..."; NULL: the choices. */
    const char *noun;     /* Of a SCHEMA_TEXT, in the manual; NULL: "text". */
    bool (*check)(const char *text);
    /* Writes the form of 'typed' that is checked and stored. NULL: the text as it is. */
    void (*normalise)(const struct schema_type *type, const char *typed, struct text *to);
    const char *const *choices;
    unsigned choices_n;
    const struct schema_alias *aliases; /* Up to one without a word. May be NULL. */
    uint16_t port;                      /* Of an address that is typed without one. */
    uint32_t min_ms, max_ms;
    uint32_t min, max;
    bool enables_section; /* While this key is unset, the others of its section mean nothing, and are not shown. */
};

struct schema_key {
    const char *section; /* "": the root, or an entry of the list. */
    const char *key;
    const struct schema_type *type;
    size_t offset, size;  /* Of the destination in the struct, in bytes. */
    const char *fallback; /* Default, as a file would have it; "": it stays empty or zero; NULL: required. */
    const char *about;    /* For the manual, in Markdown. NULL in a file that has no generated page. */
};

struct schema_list {
    const char *key, *about;
    const struct schema_key *keys;
    unsigned keys_n;
    size_t offset, item_size;        /* Of the array in the struct; of one entry. */
    size_t count_offset, count_size; /* Of the number of entries; 1 or 4 bytes. */
    unsigned max;                    /* Entries; at least one is required, */
    bool optional;                   /* or none at all. */
    bool may_be_empty;               /* Its key may stand without entries. */
    const struct schema_list *next;  /* Another list of the same file; may be NULL. */
};

/* A struct schema_key for 'member' of the struct 'owner'. Then come 'fallback' and, if there is one, 'about'. */
#define SCHEMA_SIZE(owner, member) sizeof(((struct owner *)0)->member)
#define SCHEMA_KEY(owner, section, key, type, member, ...)                                                            \
    {section, key, &type, offsetof(struct owner, member), SCHEMA_SIZE(owner, member), .fallback = __VA_ARGS__}

/* The fields of a struct schema_list that follow from the keys of an entry, and from two members of 'owner'. */
#define SCHEMA_ENTRIES(entry_keys, owner, array, count)                                                               \
    .keys = (entry_keys), .keys_n = ARRAY_LEN(entry_keys),                                                            \
    .offset = offsetof(struct owner, array), .item_size = SCHEMA_SIZE(owner, array[0]),                               \
    .count_offset = offsetof(struct owner, count), .count_size = SCHEMA_SIZE(owner, count),                           \
    .max = SCHEMA_SIZE(owner, array) / SCHEMA_SIZE(owner, array[0])

struct schema {
    const struct schema_key *keys; /* Those of one section stand together. */
    unsigned keys_n;
    const struct schema_list *list; /* May be NULL. */
};

/* Fills the struct at 'to' (zeroed by the caller) from 'file'. Returns 0, or -EINVAL with 'e' as yaml_file_error()
 * sets it; then 'to' is undefined. */
int schema_read(const struct schema *schema, const struct yaml_file *file, void *to, struct err *e) MUST_CHECK;

/* Prints the struct at 'from' as YAML with all defaults. Empty optional text is left out, and so is a section
 * that has nothing else. */
void schema_print(const struct schema *schema, const void *from, FILE *out);

/* True when 'key' may stay empty or zero, and is so in the struct at 'from'. */
bool schema_is_unset(const struct schema_key *key, const void *from);

/* True when the key that enables 'section' is unset. */
bool schema_is_disabled(const struct schema *schema, const char *section, const void *from);

/* Number of 'text' among the choices, or choices_n. Case does not matter, and aliases count. */
unsigned schema_find_choice(const struct schema_type *type, const char *text);

/* Writes the normal form of a SCHEMA_TEXT into 'to' of 'size' bytes. False: it is wrong, or does not fit. */
bool schema_parse_text(const struct schema_type *type, const char *typed, char *to, size_t size) MUST_CHECK;

enum { SCHEMA_PAIRS_SIZE = 4096 };
/* Takes the first line off '*lines', a copy of a SCHEMA_PAIRS. False at the end. */
bool schema_next_pair(char **lines, const char **key, const char **value);

/* Reads true, yes, on, 1 and their opposites, in any case. False for any other text. */
bool schema_parse_bool(const char *text, bool *to);

/* Reads "500ms", "1.5s", "2 min", "1h" or "7d". False for any other text. */
bool schema_parse_duration(const char *text, uint64_t *ms);

/* Writes 'ms' as a duration in its largest whole unit ("500ms", "1s") into 'to' of at least 16 bytes. */
void schema_print_duration(uint32_t ms, char *to);
/* The same with hours and days. */
void schema_print_seconds(uint32_t seconds, char *to);

#endif

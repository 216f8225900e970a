/* The schema binder: see the header. One level (root, section, list entry) is read at a time: first the keys that are
 * there, then those that are missing. */
#include "lib/yaml/schema.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/text.h"
#include "lib/suggest.h"
#include "lib/yaml/yaml_text.h"

enum { NAMES_MAX = 32, LABEL_SIZE = 64, NAMES_TEXT_SIZE = 256 };

#define DIGITS "0123456789"

struct reader {
    const struct schema *schema;
    const struct yaml_file *file;
    struct err *e;
};

/* One map of the file and the keys that it may have. */
struct level {
    const char *label; /* Name of the section or list; "" at the root. */
    const char *section;
    const struct schema_key *keys;
    unsigned keys_n;
    const struct yaml_node *map; /* NULL: absent, all is default. */
    unsigned line;               /* Where a missing key is reported. */
    char *base;                  /* Struct that the offsets count from. */
    bool root;
};

#define FAIL(r, line, ...) yaml_file_error((r)->e, (r)->file->path, line, __VA_ARGS__)

/* ", did you mean "x"?", or nothing. */
static void add_suggestion(struct text *t, const char *word, const char *const *names, unsigned names_n)
{
    const char *near = suggest(word, names, names_n);

    if (near != NULL) text_addf(t, ", did you mean \"%s\"?", near);
}

static void add_names(struct text *t, const char *const *names, unsigned names_n)
{
    for (unsigned i = 0; i < names_n; i++) {
        const char *between = i == 0 ? "" : i + 1 == names_n ? " or " : ", ";

        text_addf(t, "%s%s", between, names[i]);
    }
}

/* A file's text in a message: cut, and without control characters. */
static void add_shown(struct text *t, const char *s)
{
    enum { SHOWN_MAX = 60 };

    text_add(t, "\"");
    for (unsigned i = 0; s[i] != '\0' && i < SHOWN_MAX; i++) {
        unsigned char c = (unsigned char)s[i];

        if (c < 0x20 || c == 0x7f) text_addf(t, "\\x%02x", c);
        else text_addf(t, "%c", c);
    }
    text_add(t, strlen(s) > SHOWN_MAX ? "...\"" : "\"");
}

void schema_print_duration(uint32_t ms, char *to)
{
    struct text t = text_on(to, 16);

    if (ms > 0 && ms % 60000 == 0) text_addf(&t, "%um", ms / 60000);
    else if (ms > 0 && ms % 1000 == 0) text_addf(&t, "%us", ms / 1000);
    else text_addf(&t, "%ums", ms);
}

void schema_print_seconds(uint32_t seconds, char *to)
{
    struct text t = text_on(to, 16);

    if (seconds == 0 || seconds % 60 != 0) text_addf(&t, "%us", seconds);
    else if (seconds % 3600 != 0) text_addf(&t, "%um", seconds / 60);
    else if (seconds % 86400 != 0) text_addf(&t, "%uh", seconds / 3600);
    else text_addf(&t, "%ud", seconds / 86400);
}

/* 0: there is no such unit. */
static uint64_t unit_ms(const char *text)
{
    static const struct {
        const char *unit;
        uint64_t ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"sec", 1000}, {"m", 60000}, {"min", 60000}, {"h", 3600000}, {"d", 86400000}};

    for (size_t i = 0; i < ARRAY_LEN(units); i++) {
        if (text_equal(text, units[i].unit)) return units[i].ms;
    }
    return 0;
}

bool schema_parse_duration(const char *text, uint64_t *ms)
{
    size_t whole_n = strspn(text, DIGITS);
    const char *fraction = text + whole_n + (text[whole_n] == '.');
    const char *end = fraction + strspn(fraction, DIGITS);
    uint64_t each_ms = unit_ms(end + (*end == ' '));

    if (whole_n == 0 || whole_n > 11 || each_ms == 0) return false;
    uint64_t sum_ms = strtoull(text, NULL, 10) * each_ms; /* At most 11 digits: no overflow. */
    for (const char *digit = fraction; digit < end; digit++) {
        if (each_ms % 10 != 0) return false; /* Finer than a millisecond; "1.000ms" may also mean a thousand. */
        each_ms /= 10;
        sum_ms += (uint64_t)(*digit - '0') * each_ms;
    }
    *ms = sum_ms;
    return true;
}

bool schema_parse_bool(const char *text, bool *to)
{
    static const char *const yes[] = {"true", "yes", "on", "1"}, *const no[] = {"false", "no", "off", "0"};

    for (size_t i = 0; i < ARRAY_LEN(yes); i++) {
        if (strcasecmp(text, yes[i]) != 0 && strcasecmp(text, no[i]) != 0) continue;
        *to = strcasecmp(text, yes[i]) == 0;
        return true;
    }
    return false;
}

bool schema_parse_text(const struct schema_type *type, const char *typed, char *to, size_t size)
{
    struct text t = text_on(to, size);

    if (type->normalise != NULL) type->normalise(type, typed, &t);
    else text_add(&t, typed);
    return !t.cut && type->check(to);
}

static bool parse_duration(const struct schema_type *type, const char *text, uint32_t *ms)
{
    uint64_t value;

    if (!schema_parse_duration(text, &value) || value < type->min_ms || value > type->max_ms) return false;
    *ms = (uint32_t)value;
    return true;
}

static bool parse_seconds(const struct schema_type *type, const char *text, uint32_t *seconds)
{
    uint64_t ms;

    if (!schema_parse_duration(text, &ms) || ms % 1000 != 0) return false;
    *seconds = (uint32_t)(ms / 1000);
    return ms / 1000 >= type->min && ms / 1000 <= type->max;
}

static bool parse_number(const struct schema_type *type, const char *text, uint32_t *to)
{
    uint64_t value;

    if (!text_to_u64(text, &value) || value < 1 || value > type->max) return false;
    if (type->check != NULL && !type->check(text)) return false;
    *to = (uint32_t)value;
    return true;
}

unsigned schema_find_choice(const struct schema_type *type, const char *text)
{
    unsigned i = 0;

    for (const struct schema_alias *alias = type->aliases; alias != NULL && alias->word != NULL; alias++) {
        if (strcasecmp(alias->word, text) == 0) text = alias->choice;
    }
    while (i < type->choices_n && strcasecmp(type->choices[i], text) != 0) i++;
    return i;
}

/* Parses 'text' into the destination. Returns false when it is not right. */
static bool parse_value(const struct schema_key *key, const char *text, void *to)
{
    const struct schema_type *type = key->type;
    unsigned choice;

    switch (type->kind) {
    case SCHEMA_TEXT: return schema_parse_text(type, text, to, key->size);
    case SCHEMA_PAIRS: return false;
    case SCHEMA_WORD:
        choice = schema_find_choice(type, text);
        return choice < type->choices_n && text_copy(to, key->size, type->choices[choice]);
    case SCHEMA_EITHER:
        choice = schema_find_choice(type, text);
        *(bool *)to = choice == 1;
        return choice < type->choices_n;
    case SCHEMA_ENUM:
        choice = schema_find_choice(type, text);
        if (choice == type->choices_n) return false;
        choice++;
        MUST(key->size == sizeof choice);
        memcpy(to, &choice, sizeof choice);
        return true;
    case SCHEMA_BOOL: return schema_parse_bool(text, to);
    case SCHEMA_DURATION: return parse_duration(type, text, to);
    case SCHEMA_SECONDS: return parse_seconds(type, text, to);
    case SCHEMA_NUMBER: return parse_number(type, text, to);
    case SCHEMA_OMITTED:
        choice = schema_find_choice(type, text);
        *(uint32_t *)to = ((1u << type->choices_n) - 1) & ~(1u << choice);
        return choice < type->choices_n;
    }
    MUST_NOT_REACH();
}

static void add_expected(struct text *t, const struct schema_type *type)
{
    char min[16], max[16];

    text_add(t, ", expected ");
    if (type->expected != NULL) text_add(t, type->expected);
    else if (type->kind == SCHEMA_BOOL) text_add(t, "true or false");
    else add_names(t, type->choices, type->choices_n);
    if (type->kind == SCHEMA_SECONDS) {
        schema_print_seconds(type->min, min);
        schema_print_seconds(type->max, max);
        text_addf(t, "a duration with its unit (30s, 12h, 7d) from %s to %s, in whole seconds", min, max);
    }
    if (type->kind != SCHEMA_DURATION) return;
    schema_print_duration(type->min_ms, min);
    schema_print_duration(type->max_ms, max);
    text_addf(t, "a duration with its unit (500ms, 1s, 2m) from %s to %s", min, max);
}

static void make_label(const struct level *level, const char *key, char *label)
{
    struct text t = text_on(label, LABEL_SIZE);

    text_addf(&t, "%.30s%s%.30s", level->label, level->label[0] == '\0' ? "" : ".", key);
}

/* Returns the first item that is wrong, or NULL. */
static const struct yaml_node *parse_choices(const struct schema_key *key, const struct yaml_node *list, void *to)
{
    uint32_t omitted = UINT32_MAX, one = 0;

    for (const struct yaml_node *item = list->first; item != NULL; item = item->next) {
        if (item->kind != YAML_KIND_TEXT || !parse_value(key, item->text, &one)) return item;
        omitted &= one;
    }
    memcpy(to, &omitted, sizeof omitted);
    return NULL;
}

/* In {a: b,c} the comma ends the value, and c is such a key. */
static const char *find_key_without_value(const struct yaml_node *map)
{
    for (const struct yaml_node *item = map->first; item != NULL; item = item->next) {
        if (item->kind == YAML_KIND_TEXT && item->text[0] == '\0' && !item->is_quoted) return item->key;
    }
    return NULL;
}

static bool parse_pairs(const struct schema_key *key, const struct yaml_node *map, void *to)
{
    char lines[SCHEMA_PAIRS_SIZE];
    struct text t = TEXT_ON(lines);

    for (const struct yaml_node *item = map->first; item != NULL; item = item->next) {
        if (item->kind != YAML_KIND_TEXT) return false;
        if (strpbrk(item->key, "=\n") != NULL || strchr(item->text, '\n') != NULL) return false;
        text_addf(&t, "%s=%s\n", item->key, item->text);
    }
    return !t.cut && schema_parse_text(key->type, lines, to, key->size);
}

bool schema_next_pair(char **lines, const char **key, const char **value)
{
    char *line = strsep(lines, "\n");

    *key = strsep(&line, "=");
    *value = line;
    return line != NULL;
}

static int read_value(struct reader *r, const struct level *level, const struct schema_key *key,
                      const struct yaml_node *node)
{
    char label[LABEL_SIZE], message[ERR_TEXT_SIZE];
    struct text t = TEXT_ON(message);

    make_label(level, key->key, label);
    text_add(&t, label);
    if (key->type->kind == SCHEMA_OMITTED && node->kind == YAML_KIND_LIST && node->first != NULL) {
        node = parse_choices(key, node, level->base + key->offset);
        if (node == NULL) return 0;
    }
    bool are_pairs = key->type->kind == SCHEMA_PAIRS && node->kind == YAML_KIND_MAP;
    if (are_pairs && find_key_without_value(node) != NULL) {
        text_add(&t, " has no value for ");
        add_shown(&t, find_key_without_value(node));
        text_add(&t, " (a value that is empty or has a comma needs quotes)");
    } else if (are_pairs) {
        if (parse_pairs(key, node, level->base + key->offset)) return 0;
        text_add(&t, " has a wrong entry");
    } else if (node->kind != YAML_KIND_TEXT) {
        text_add(&t, node->kind == YAML_KIND_MAP ? " is a map" : " is a list");
    } else if (node->text[0] == '\0') {
        text_add(&t, " has no value");
    } else {
        if (parse_value(key, node->text, level->base + key->offset)) return 0;
        text_add(&t, " is ");
        add_shown(&t, node->text);
    }
    add_expected(&t, key->type);
    if (node->kind == YAML_KIND_TEXT && key->type->choices_n > 0) {
        add_suggestion(&t, node->text, key->type->choices, key->type->choices_n);
    }
    return FAIL(r, node->line, "%s", message);
}

/* All names that are allowed at a level: keys, and at the root also the sections and the list. Returns their number. */
static unsigned level_names(const struct reader *r, const struct level *level, const char *names[NAMES_MAX])
{
    const char *section = "";
    unsigned n = 0;

    for (unsigned i = 0; i < level->keys_n; i++) {
        const struct schema_key *key = &level->keys[i];

        MUST(n < NAMES_MAX - 1);
        if (text_equal(key->section, level->section)) {
            names[n++] = key->key;
        } else if (level->root && !text_equal(key->section, section)) {
            section = key->section;
            names[n++] = section;
        }
    }
    for (const struct schema_list *list = r->schema->list; level->root && list != NULL; list = list->next) {
        MUST(n < NAMES_MAX);
        names[n++] = list->key;
    }
    return n;
}

/* The key of that name in another place of the file: ", did you mean "detect.probe"?". */
static void add_elsewhere(const struct reader *r, struct text *t, const char *word)
{
    for (unsigned i = 0; i < r->schema->keys_n; i++) {
        const struct schema_key *key = &r->schema->keys[i];

        if (!text_equal(key->key, word)) continue;
        text_addf(t, ", did you mean \"%s%s%s\"?", key->section, key->section[0] == '\0' ? "" : ".", word);
        return;
    }
}

static int refuse_unknown(struct reader *r, const struct level *level, const struct yaml_node *node)
{
    const char *names[NAMES_MAX];
    char label[LABEL_SIZE], message[ERR_TEXT_SIZE];
    unsigned names_n = level_names(r, level, names);
    struct text t = TEXT_ON(message);

    if (yaml_text_is_glued(node->key)) {
        return FAIL(r, node->key_line, "no space behind \":\" in \"%.60s\", expected \"key: value\"", node->key);
    }
    make_label(level, node->key, label);
    text_add(&t, "unknown key ");
    add_shown(&t, label);
    text_add(&t, ", expected ");
    add_names(&t, names, names_n);
    if (suggest(node->key, names, names_n) != NULL) add_suggestion(&t, node->key, names, names_n);
    else add_elsewhere(r, &t, node->key);
    return FAIL(r, node->key_line, "%s", message);
}

static const struct schema_key *find_key(const struct level *level, const char *name)
{
    for (unsigned i = 0; i < level->keys_n; i++) {
        const struct schema_key *key = &level->keys[i];

        if (text_equal(key->section, level->section) && text_equal(key->key, name)) return key;
    }
    return NULL;
}

static bool is_name_of_level(const struct reader *r, const struct level *level, const char *name)
{
    const char *names[NAMES_MAX];
    unsigned n = level_names(r, level, names);

    for (unsigned i = 0; i < n; i++) {
        if (text_equal(names[i], name)) return true;
    }
    return false;
}

static int read_present(struct reader *r, const struct level *level)
{
    const struct yaml_node *node = level->map == NULL ? NULL : level->map->first;

    for (; node != NULL; node = node->next) {
        const struct schema_key *key = find_key(level, node->key);
        int rv = 0;

        if (key != NULL) rv = read_value(r, level, key, node);
        else if (!is_name_of_level(r, level, node->key)) rv = refuse_unknown(r, level, node);
        if (rv != 0) return rv;
    }
    return 0;
}

static int read_absent(struct reader *r, const struct level *level)
{
    for (unsigned i = 0; i < level->keys_n; i++) {
        const struct schema_key *key = &level->keys[i];
        char label[LABEL_SIZE], message[ERR_TEXT_SIZE];
        struct text t = TEXT_ON(message);

        if (!text_equal(key->section, level->section) || yaml_node_find(level->map, key->key) != NULL) continue;
        if (key->fallback != NULL) {
            MUST(key->fallback[0] == '\0' || parse_value(key, key->fallback, level->base + key->offset));
            continue;
        }
        make_label(level, key->key, label);
        text_addf(&t, "key \"%s\" is missing", label);
        add_expected(&t, key->type);
        return FAIL(r, level->line, "%s", message);
    }
    return 0;
}

static int read_level(struct reader *r, const struct level *level)
{
    int rv = 0;

    if (level->map != NULL && level->map->kind == YAML_KIND_TEXT && yaml_text_is_glued(level->map->text)) {
        return FAIL(r, level->map->line, "no space behind \":\" in \"%.60s\", expected \"key: value\"",
                    level->map->text);
    }
    if (level->map != NULL && level->map->kind != YAML_KIND_MAP) {
        const char *names[NAMES_MAX];
        char message[ERR_TEXT_SIZE];
        struct text t = TEXT_ON(message);

        text_add(&t, level->root ? "the file" : level->label);
        text_add(&t, " is no map, expected {key: value, ...} with the keys ");
        add_names(&t, names, level_names(r, level, names));
        return FAIL(r, level->map->line, "%s", message);
    }
    rv = read_present(r, level);
    return rv == 0 ? read_absent(r, level) : rv;
}

static int read_sections(struct reader *r, char *to)
{
    const struct schema *schema = r->schema;
    const char *section = "";

    for (unsigned i = 0; i < schema->keys_n; i++) {
        const struct yaml_node *map;
        struct level level;
        int rv;

        if (text_equal(schema->keys[i].section, section)) continue;
        section = schema->keys[i].section;
        map = yaml_node_find(r->file->root, section);
        level = (struct level){.label = section, .section = section, .keys = schema->keys, .keys_n = schema->keys_n,
                               .map = map, .line = map == NULL ? r->file->root->line : map->key_line, .base = to};
        rv = read_level(r, &level);
        if (rv != 0) return rv;
    }
    return 0;
}

static int read_list(struct reader *r, const struct schema_list *list, char *to)
{
    const struct yaml_node *node = yaml_node_find(r->file->root, list->key), *item;
    uint32_t n = 0;

    if (node == NULL && list->optional) return 0;
    if (node == NULL) {
        return FAIL(r, r->file->root->line, "key \"%s\" is missing, expected a list of 1 to %u entries", list->key,
                    list->max);
    }
    bool is_empty = node->kind == YAML_KIND_TEXT ? node->text[0] == '\0' : node->children_n == 0;
    if (is_empty && list->may_be_empty) return 0;
    if (node->kind != YAML_KIND_LIST || node->children_n == 0) {
        return FAIL(r, node->line, "%s is %s, expected a list of 1 to %u entries", list->key,
                    node->kind == YAML_KIND_LIST ? "empty" : "no list", list->max);
    }
    for (item = node->first; item != NULL; item = item->next) {
        struct level level = {.label = list->key, .section = "", .keys = list->keys, .keys_n = list->keys_n,
                              .map = item, .line = item->line, .base = to + list->offset + n * list->item_size};
        int rv;

        if (n == list->max) {
            return FAIL(r, item->line, "%s has %u entries, expected at most %u", list->key, node->children_n,
                        list->max);
        }
        rv = read_level(r, &level);
        if (rv != 0) return rv;
        n++;
    }
    if (list->count_size == 1) *(uint8_t *)(to + list->count_offset) = (uint8_t)n;
    else memcpy(to + list->count_offset, &n, sizeof n);
    return 0;
}

int schema_read(const struct schema *schema, const struct yaml_file *file, void *to, struct err *e)
{
    struct reader r = {.schema = schema, .file = file, .e = e};
    struct level root = {.label = "", .section = "", .keys = schema->keys, .keys_n = schema->keys_n,
                         .map = file->root, .base = to, .root = true};
    int rv;

    if (file->root == NULL) return FAIL(&r, 1, "the file is empty, expected \"key: value\" lines");
    root.line = file->root->line;
    rv = read_level(&r, &root);
    if (rv == 0) rv = read_sections(&r, to);
    for (const struct schema_list *list = schema->list; rv == 0 && list != NULL; list = list->next) {
        rv = read_list(&r, list, to);
    }
    return rv;
}

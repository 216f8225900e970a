/* Conversion of cells to facts: facts.h. PURE. */
#include "mysql/facts.h"

#include <string.h>
#include <strings.h>

#include "lib/longtext.h"
#include "model/gtid/gtid.h"

bool facts_is_on(const char *value)
{
    if (value[0] == '0' || value[0] == '1') return text_equal(value, "1");
    return strcasecmp(value, "ON") == 0 || strcasecmp(value, "YES") == 0;
}

int64_t facts_ms(const char *seconds)
{
    int64_t ms = 0;
    unsigned digits = 0;

    for (; *seconds >= '0' && *seconds <= '9' && ms < INT64_MAX / 100000; seconds++) ms = ms * 10 + *seconds - '0';
    if (*seconds == '.') seconds++;
    for (; digits < 3; digits++) ms = ms * 10 + (*seconds >= '0' && *seconds <= '9' ? *seconds++ - '0' : 0);
    return ms;
}

uint64_t facts_mark(uint64_t mark, const char *s)
{
    for (; *s != '\0'; s++) mark = (mark ^ (uint8_t)*s) * 1099511628211u; /* FNV-1a */
    return (mark ^ '|') * 1099511628211u;
}

/* A long position must be comparable with others. A short one is not checked here. */
static bool is_readable(const char *field)
{
    struct gtid_pos pos;

    return !longtext_is_name(field) || gtid_pos_parse(&pos, field) == 0;
}

static bool is_readable_set(const char *field)
{
    struct gtid_set set;

    return gtid_set_parse(&set, field) == 0;
}

bool facts_set_position(char field[FSM_GTID_SIZE], const char *text)
{
    return longtext_set(field, FSM_GTID_SIZE, text) && (is_readable(field) || is_readable_set(field));
}

/* True when a list of schemas, or of patterns for their tables, names only schemas without rows of their own: a filter
 * that ignores them loses nothing. */
static bool names_only_views(const char *list)
{
    static const char *const views[] = {"information_schema", "performance_schema"};

    for (;; list++) {
        bool is_view = false;
        for (unsigned i = 0; i < ARRAY_LEN(views); i++) {
            size_t n = strlen(views[i]);
            is_view |= strncasecmp(list, views[i], n) == 0 && (list[n] == '\0' || list[n] == ',' || list[n] == '.');
        }
        if (!is_view) return false;
        list += strcspn(list, ",");
        if (*list == '\0') return true;
    }
}

void facts_add_filter(struct text *filters, const char *setting, const char *value, const char *none)
{
    if (value[0] == '\0' || strcasecmp(value, none) == 0) return;
    if (strstr(setting, "_ignore_") != NULL && names_only_views(value)) return;
    text_addf(filters, "%s%s=%s", filters->len > 0 ? ", " : "", setting, value);
}

enum view_io facts_io(const char *text)
{
    if (strcasecmp(text, "Yes") == 0) return VIEW_IO_YES;
    if (strcasecmp(text, "No") == 0) return VIEW_IO_NO;
    return VIEW_IO_CONNECTING; /* "Connecting", "Preparing" */
}

/* Scenarios. See scenario.h. */
#include "tests/sim/scenario.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/text.h"

#define TIME_MAX_S 100000

/* --- values as text ----------------------------------------------------------------------------------------------- */

bool line_is(const struct line *line, const char *head)
{
    size_t n = strlen(head);
    return strncmp(line->text, head, n) == 0 && (line->text[n] == ' ' || line->text[n] == '\0');
}

/* Where the value begins; NULL: there is none. */
static const char *find_value(const struct line *line, const char *key)
{
    size_t n = strlen(key);
    for (const char *at = strchr(line->text, ' '); at != NULL; at = strchr(at + 1, ' '))
        if (strncmp(at + 1, key, n) == 0 && at[1 + n] == '=') return at + n + 2;
    return NULL;
}

bool line_has(const struct line *line, const char *key)
{
    return find_value(line, key) != NULL;
}

struct value line_get(const struct line *line, const char *key)
{
    struct value value = {""};
    const char *at = find_value(line, key);
    if (at) (void)snprintf(value.text, sizeof value.text, "%.*s", (int)strcspn(at, " "), at);
    return value;
}

void line_set(struct line *line, const char *key, const char *format, ...)
{
    struct value value;
    char base[LINE_SIZE];
    struct text t = TEXT_ON(base);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(value.text, sizeof value.text, format, args);
    va_end(args);
    const char *at = find_value(line, key);
    if (at) text_addf(&t, "%.*s%s%s", (int)(at - line->text), line->text, value.text, at + strcspn(at, " "));
    else text_addf(&t, "%s %s=%s", line->text, key, value.text);
    if (t.cut) line_refuse(line, key, "room in the line");
    (void)TEXT_COPY(line->text, base);
}

void line_set_time(struct line *line, const char *key, int64_t us)
{
    char text[32];
    MUST(us >= 0);
    int n = snprintf(text, sizeof text, "%lld.%06lld", (long long)(us / SIM_S), (long long)(us % SIM_S));
    while (text[n - 1] == '0') n--;
    if (text[n - 1] == '.') n--;
    line_set(line, key, "%.*ss", n, text);
}

int64_t line_get_time(const struct line *line, const char *key)
{
    struct value value = line_get(line, key);
    char *end = NULL;
    double seconds = strtod(value.text, &end);
    bool is_time = end != value.text && text_equal(end, "s") && seconds >= 0 && seconds <= TIME_MAX_S;
    if (!is_time) line_refuse(line, key, "seconds, such as 1.5s");
    return ((int64_t)(seconds * 2 * (double)SIM_S) + 1) / 2; /* The nearest microsecond. */
}

void line_refuse(const struct line *line, const char *key, const char *expected)
{
    fflush(stdout);
    fprintf(stderr, "regent-sim: \"%s\": %s needs %s\n", line->text, key, expected);
    _exit(SCENARIO_REFUSED);
}

/* Item number 'index' of "a,b,c"; empty behind the last. */
static struct value list_item(const char *list, unsigned index)
{
    struct value item;
    for (unsigned i = 0; i < index && *list; i++) {
        list += strcspn(list, ",");
        list += *list == ',';
    }
    (void)snprintf(item.text, sizeof item.text, "%.*s", (int)strcspn(list, ","), list);
    return item;
}

/* The number of items, when it is none of them. */
static unsigned list_place(const char *list, const char *item)
{
    for (unsigned i = 0;; i++) {
        struct value other = list_item(list, i);
        if (other.text[0] == '\0' || text_equal(other.text, item)) return i;
    }
}

bool list_has(const char *list, const char *item)
{
    return list_item(list, list_place(list, item)).text[0] != '\0';
}

/* --- given, or drawn ---------------------------------------------------------------------------------------------- */

struct rng line_rng(const struct line *line, const char *key)
{
    struct rng rng;
    rng_init(&rng, line->seed, key, 0);
    return rng;
}

struct value line_text(struct line *line, const char *key, const char *drawn)
{
    if (!line_has(line, key)) line_set(line, key, "%s", drawn);
    return line_get(line, key);
}

int64_t line_number(struct line *line, const char *key, int64_t low, int64_t high, int64_t drawn)
{
    if (!line_has(line, key)) line_set(line, key, "%lld", (long long)drawn);
    struct value value = line_get(line, key);
    char *end = NULL;
    int64_t number = strtoll(value.text, &end, 10);
    if (end != value.text && *end == '\0' && number >= low && number <= high) return number;
    (void)snprintf(value.text, sizeof value.text, "a number from %lld to %lld", (long long)low, (long long)high);
    line_refuse(line, key, value.text);
}

int64_t line_time(struct line *line, const char *key, int64_t drawn_us)
{
    bool is_long = drawn_us >= 100 * SIM_MS; /* Then whole milliseconds are exact enough, and easier to read. */
    if (!line_has(line, key)) line_set_time(line, key, is_long ? drawn_us / SIM_MS * SIM_MS : drawn_us);
    return line_get_time(line, key);
}

unsigned line_word(struct line *line, const char *key, const char *words, unsigned drawn)
{
    struct value value = line_text(line, key, list_item(words, drawn).text);
    if (list_has(words, value.text)) return list_place(words, value.text);
    (void)snprintf(value.text, sizeof value.text, "one of %s", words);
    line_refuse(line, key, value.text);
}

bool line_flag(struct line *line, const char *key, bool drawn)
{
    return line_word(line, key, "no,yes", drawn) == 1;
}

int64_t draw_number(struct line *line, const char *key, int64_t low, int64_t high)
{
    struct rng rng = line_rng(line, key);
    return line_number(line, key, low, high, rng_between(&rng, low, high));
}

int64_t draw_log_number(struct line *line, const char *key, int64_t low, int64_t high)
{
    struct rng rng = line_rng(line, key);
    return line_number(line, key, low, high, rng_log_between(&rng, low, high));
}

int64_t draw_time(struct line *line, const char *key, int64_t low_us, int64_t high_us)
{
    struct rng rng = line_rng(line, key);
    return line_time(line, key, rng_between(&rng, low_us, high_us));
}

int64_t draw_log_time(struct line *line, const char *key, int64_t low_us, int64_t high_us)
{
    struct rng rng = line_rng(line, key);
    return line_time(line, key, rng_log_between(&rng, low_us, high_us));
}

bool draw_flag(struct line *line, const char *key, uint32_t ppm)
{
    struct rng rng = line_rng(line, key);
    return line_flag(line, key, rng_chance(&rng, ppm));
}

unsigned draw_word(struct line *line, const char *key, const char *words)
{
    struct rng rng = line_rng(line, key);
    return line_word(line, key, words, (unsigned)rng_below(&rng, list_place(words, "")));
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

static void seed_line(const struct scenario *s, struct line *line)
{
    struct rng rng;
    rng_init(&rng, s->seed, line->text, 0);
    line->seed = rng_u64(&rng);
    line->is_used = false;
}

void scenario_begin(struct scenario *s, uint64_t seed)
{
    s->seed = seed;
    for (unsigned i = 0; i < s->lines_n; i++) seed_line(s, &s->lines[i]);
}

struct line *scenario_add(struct scenario *s, const char *format, ...)
{
    MUST(s->lines_n < SCENARIO_LINES_MAX);
    struct line *line = &s->lines[s->lines_n++];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(line->text, sizeof line->text, format, args);
    va_end(args);
    seed_line(s, line);
    return line;
}

struct line *scenario_find(struct scenario *s, const char *head)
{
    for (unsigned i = 0; i < s->lines_n; i++)
        if (line_is(&s->lines[i], head)) return &s->lines[i];
    return NULL;
}

struct line *scenario_line(struct scenario *s, const char *kind, const char *name)
{
    char head[64];
    (void)snprintf(head, sizeof head, "%s%s%s", kind, name ? " " : "", name ? name : "");
    struct line *line = scenario_find(s, head);
    if (!line) line = scenario_add(s, "%s", head);
    line->is_used = true;
    return line;
}

void scenario_drop(struct scenario *s, unsigned index)
{
    MUST(index < s->lines_n);
    s->lines_n--;
    memmove(&s->lines[index], &s->lines[index + 1], (s->lines_n - index) * sizeof s->lines[0]);
}

static const char *const kinds[] = {"expect", "world", "manager", "cluster", "server", "client", "fault"};

/* Its place in 'kinds'; ARRAY_LEN(kinds): none. */
static unsigned kind_of(const struct line *line)
{
    unsigned kind = 0;
    while (kind < ARRAY_LEN(kinds) && !line_is(line, kinds[kind])) kind++;
    return kind;
}

static int64_t rank_of(const struct line *line)
{
    if (!line_is(line, "fault")) return (int64_t)kind_of(line) - (int64_t)ARRAY_LEN(kinds);
    return line_has(line, "at") ? line_get_time(line, "at") : INT64_MAX;
}

void scenario_tidy(struct scenario *s)
{
    for (unsigned i = s->lines_n; i-- > 0;)
        if (!s->lines[i].is_used && !line_is(&s->lines[i], "expect")) scenario_drop(s, i);
    for (unsigned i = 1; i < s->lines_n; i++) { /* Faults of the same time keep their order. */
        struct line moved = s->lines[i];
        unsigned at = i;
        for (; at > 0 && rank_of(&s->lines[at - 1]) > rank_of(&moved); at--) s->lines[at] = s->lines[at - 1];
        s->lines[at] = moved;
    }
}

bool scenario_take(struct scenario *s, const char *text)
{
    struct line line = {.text = ""};
    if (text[0] == '#' || text[0] == '\0') return true;
    if (!TEXT_COPY(line.text, text) || kind_of(&line) == ARRAY_LEN(kinds)) return false;
    if (s->lines_n == SCENARIO_LINES_MAX) return false;
    (void)scenario_add(s, "%s", text);
    return true;
}

bool scenario_read(struct scenario *s, const char *path)
{
    char text[2 * LINE_SIZE];
    bool is_good = true;
    FILE *file = fopen(path, "r");
    if (!file) {
        fprintf(stderr, "regent-sim: cannot read %s: %s\n", path, strerror(errno));
        return false;
    }
    for (unsigned number = 1; is_good && fgets(text, sizeof text, file); number++) {
        text[strcspn(text, "\n")] = '\0';
        is_good = scenario_take(s, text);
        if (!is_good) fprintf(stderr, "regent-sim: %s:%u: not a line of a scenario: %s\n", path, number, text);
    }
    fclose(file);
    return is_good;
}

void scenario_print(const struct scenario *s, FILE *out)
{
    for (unsigned i = 0; i < s->lines_n; i++) fprintf(out, "%s\n", s->lines[i].text);
}

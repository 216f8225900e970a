/* A scenario: a world and its faults, as lines of text. See "Scenarios" in tests/sim/README.md.
 *
 * A line is a head ("world", "cluster a", "fault kill-server") and its values ("for=1.5s"). The simulator asks a line
 * for each decision by name. A value that the line lacks is drawn, and written into the line. So a run of a seed begins
 * with no lines, and ends with a scenario that repeats it.
 *
 * Each value is drawn from a stream of its own, of seed, line and name: a new decision changes no other one.
 * A value that makes no sense ends the process with a message and SCENARIO_REFUSED. */
#ifndef REGENT_TESTS_SIM_SCENARIO_H
#define REGENT_TESTS_SIM_SCENARIO_H

#include <stdio.h>

#include "tests/sim/env.h"

enum { LINE_SIZE = 512, SCENARIO_LINES_MAX = 1024, SCENARIO_REFUSED = 2 };

struct line {
    char text[LINE_SIZE];
    uint64_t seed; /* Of its draws. */
    bool is_used;  /* The run has built this part of the world, or has come to this fault. */
};

struct scenario {
    uint64_t seed;
    unsigned lines_n;
    struct line lines[SCENARIO_LINES_MAX];
};

/* A value, as text; empty: the line has none of that name. */
struct value {
    char text[LINE_SIZE];
};

/* --- the whole ---------------------------------------------------------------------------------------------------- */

/* Adds a line that a person has written; nothing for a comment. False: it is no line of a scenario, or one too many. */
bool scenario_take(struct scenario *s, const char *text);
/* Adds the lines of a file. False, with a message, when one is wrong or the file cannot be read. */
bool scenario_read(struct scenario *s, const char *path);
void scenario_print(const struct scenario *s, FILE *out);
/* Before a run: what is missing will be drawn from 'seed'. */
void scenario_begin(struct scenario *s, uint64_t seed);
/* After a run: drops the lines that it did not use, and puts the faults in the order of their times. */
void scenario_tidy(struct scenario *s);
struct line *scenario_add(struct scenario *s, const char *format, ...) REGENT_PRINTF(2, 3);
/* The first line with that head; NULL: none. */
struct line *scenario_find(struct scenario *s, const char *head);
/* The line "KIND NAME" ('name' NULL: "KIND"), which is added if it is missing; it counts as used. */
struct line *scenario_line(struct scenario *s, const char *kind, const char *name);
void scenario_drop(struct scenario *s, unsigned index);

/* --- one line ----------------------------------------------------------------------------------------------------- */

/* True when it begins with these words. */
bool line_is(const struct line *line, const char *head);
struct value line_get(const struct line *line, const char *key);
bool line_has(const struct line *line, const char *key);
void line_set(struct line *line, const char *key, const char *format, ...) REGENT_PRINTF(3, 4);
void line_set_time(struct line *line, const char *key, int64_t us);
/* A time that the line must have. */
int64_t line_get_time(const struct line *line, const char *key);
[[noreturn]] void line_refuse(const struct line *line, const char *key, const char *expected);
/* True when 'list' ("a,b,c") has that item. */
bool list_has(const char *list, const char *item);

/* The stream from which the value 'key' is drawn. */
struct rng line_rng(const struct line *line, const char *key);

/* The line's value. One that it lacks becomes 'drawn'. */
struct value line_text(struct line *line, const char *key, const char *drawn);
int64_t line_number(struct line *line, const char *key, int64_t low, int64_t high, int64_t drawn);
int64_t line_time(struct line *line, const char *key, int64_t drawn_us);
bool line_flag(struct line *line, const char *key, bool drawn);
/* Its place among 'words' ("dead,frozen,cut"), from 0. */
unsigned line_word(struct line *line, const char *key, const char *words, unsigned drawn);

/* The line's value. One that it lacks is drawn: evenly, or by draw_log_*() with small ones likelier. */
int64_t draw_number(struct line *line, const char *key, int64_t low, int64_t high);
int64_t draw_log_number(struct line *line, const char *key, int64_t low, int64_t high);
int64_t draw_time(struct line *line, const char *key, int64_t low_us, int64_t high_us);
int64_t draw_log_time(struct line *line, const char *key, int64_t low_us, int64_t high_us);
bool draw_flag(struct line *line, const char *key, uint32_t ppm);
unsigned draw_word(struct line *line, const char *key, const char *words);

#endif

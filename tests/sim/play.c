/* Plays a scenario. See play.h. */
#include "tests/sim/play.h"

#include "lib/base/text.h"
#include "tests/sim/minimise.h"
#include "tests/sim/mutant.h"

struct expected {
    struct value mark, mutant, rules; /* Empty: none. */
    int64_t outage_max_us;
};

static void read_expected(const struct line *line, struct expected *e)
{
    *e = (struct expected){line_get(line, "mark"), line_get(line, "mutant"), line_get(line, "rule"),
                           line_has(line, "outage") ? line_get_time(line, "outage") : INT64_MAX};
    bool has_mark = e->mark.text[0] != '\0', has_mutant = e->mutant.text[0] != '\0';
    if (!has_mark && !has_mutant && !line_has(line, "outage"))
        line_refuse(line, "the line", "a mark, a mutant or an outage");
    if (has_mark && marks_find(e->mark.text) == marks_n())
        line_refuse(line, "mark", "a mark of this program, and a build with MUTANTS=1");
    if (has_mutant && !mutant_exists(e->mutant.text))
        line_refuse(line, "mutant", "a mutant of this program, and a build with MUTANTS=1");
    if (has_mutant && e->rules.text[0] == '\0') line_refuse(line, "rule", "the rule that the mutant breaks");
}

/* RUN_OK: this seed does what is expected. Else RUN_MISSED, or how it has failed. */
static int play_seed(const struct run_options *options, const struct expected *e, uint64_t seed, struct told *told)
{
    struct run_options o = *options;
    if (e->mutant.text[0] != '\0') {
        o.mutant = e->mutant.text;
        run_one(&o, seed, told);
        if (told->code == RUN_USAGE) return RUN_USAGE;
        if (!list_has(e->rules.text, run_rule(told).text)) return RUN_MISSED;
        if (options->is_minimised) {
            minimise(&o, told, e->mark.text);
            return RUN_OK;
        }
        o.mutant = options->mutant;
    }
    if (options->is_minimised) o.world.until_mark = e->mark.text;
    run_one(&o, seed, told);
    if (told->code != RUN_OK) return told->code;
    if (e->mark.text[0] != '\0' && told->marks_s[marks_find(e->mark.text)] == 0) return RUN_MISSED;
    if (told->stats.outage_us > e->outage_max_us) {
        TEXT_FORMAT(told->broken, "outage: no write was acknowledged for %lld ms; the limit is %lld ms",
                    (long long)(told->stats.outage_us / SIM_MS), (long long)(e->outage_max_us / SIM_MS));
        return RUN_LIVENESS;
    }
    if (options->is_minimised) minimise(&o, told, e->mark.text);
    return RUN_OK;
}

int play(const struct run_options *options, const struct line *expect)
{
    static struct mark_sum marks[MARKS_MAX];
    static struct told told;
    struct expected e;
    int code = RUN_MISSED;
    uint64_t played_n = 0;
    read_expected(expect, &e);
    while (code == RUN_MISSED && played_n < options->seeds)
        code = play_seed(options, &e, options->from + played_n++, &told);
    if (code == RUN_MISSED) {
        printf("FAILED: none of %llu seeds does this: %s\n", (unsigned long long)played_n, expect->text);
    } else if (code != RUN_OK) {
        printf("FAILED seed %llu: %s\n", (unsigned long long)told.seed, told.broken);
        run_show(options, &told);
    } else {
        marks_add(marks, told.seed, told.marks_s);
        if (options->lists_marks) marks_print(marks);
        run_print_outage(&told.stats);
        printf("played: as expected with seed %llu, after %llu others\n", (unsigned long long)told.seed,
               (unsigned long long)(played_n - 1));
    }
    return code;
}

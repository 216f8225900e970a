/* Makes a scenario small. See minimise.h.
 *
 * Each change is tried in a run, and kept when that run still finds the same. The run writes into shared memory what it
 * has drawn and used, so that this survives a crash. */
#include "tests/sim/minimise.h"

#include <stdlib.h>
#include <sys/mman.h>

#include "lib/base/text.h"
#include "tests/sim/nemesis.h"

enum {
    LATER_US = 5 * SIM_S,    /* A changed scenario may take so much longer to find it. */
    HEALS_AFTER_US = 10 * SIM_S, /* After the find, so that its consequences show. */
};

struct search {
    struct run_options options; /* Its scenario is the one that is tried. */
    struct scenario best;
    struct told told;  /* Of the best. */
    struct value rule; /* Empty: the mark is looked for. */
};

static struct scenario *begin_change(struct search *s)
{
    *s->options.scenario = s->best;
    return s->options.scenario;
}

static struct line *world_of(struct scenario *scenario)
{
    return scenario_line(scenario, "world", NULL);
}

/* True when the changed scenario still finds it, and has become the best. */
static bool keep_change(struct search *s)
{
    struct told told;
    run_one(&s->options, s->told.seed, &told);
    if (!text_equal(run_rule(&told).text, s->rule.text)) return false;
    if (told.code == RUN_OK && told.marks_s[marks_find(s->options.world.until_mark)] == 0) return false;
    s->best = *s->options.scenario;
    s->told = told;
    scenario_tidy(&s->best);
    int64_t ended_us = told.stats.ended_us > 0 ? told.stats.ended_us : 0;
    if (told.code != RUN_CRASH) s->options.world.until_us = ended_us + LATER_US;
    return true;
}

/* --- the world ---------------------------------------------------------------------------------------------------- */

static bool drop_cluster(struct search *s, const char *name)
{
    struct scenario *tried = begin_change(s);
    struct value names = line_get(world_of(tried), "clusters"), left;
    struct text t = TEXT_ON(left.text);
    if (!list_has(names.text, name)) return false;
    for (char other[2] = "a"; other[0] < 'a' + CLUSTERS_MAX; other[0]++)
        if (other[0] != name[0] && list_has(names.text, other)) text_addf(&t, "%s%s", t.len ? "," : "", other);
    line_set(world_of(tried), "clusters", "%s", t.len ? left.text : "none");
    for (unsigned i = tried->lines_n; i-- > 0;) {
        struct value who = line_get(&tried->lines[i], "who");
        bool is_its_node = who.text[0] == name[0] && !line_has(&tried->lines[i], "cluster");
        if (is_its_node || text_equal(line_get(&tried->lines[i], "cluster").text, name)) scenario_drop(tried, i);
    }
    return keep_change(s);
}

static bool change_value(struct search *s, const char *head, const char *key, const char *value)
{
    struct line *line = scenario_find(begin_change(s), head);
    if (!line || text_equal(line_get(line, key).text, value)) return false;
    line_set(line, key, "%s", value);
    return keep_change(s);
}

static void shrink_cluster(struct search *s, const char *head)
{
    const struct line *line = scenario_find(&s->best, head);
    if (!line) return;
    char most = line_get(line, "servers").text[0];
    (void)change_value(s, head, "probe_ms", "1000");
    (void)change_value(s, head, "clients", "1");
    for (char fewer[2] = {(char)(most - 1), '\0'}; fewer[0] >= '3' && change_value(s, head, "servers", fewer);)
        fewer[0]--;
}

static void shrink_world(struct search *s)
{
    (void)change_value(s, "world", "managers", "3");
    (void)change_value(s, "world", "agents", "no");
    for (char head[] = "cluster a"; head[8] < 'a' + CLUSTERS_MAX; head[8]++) shrink_cluster(s, head);
}

/* --- times -------------------------------------------------------------------------------------------------------- */

static unsigned first_fault(const struct scenario *scenario)
{
    unsigned first = 0;
    while (first < scenario->lines_n && !line_is(&scenario->lines[first], "fault")) first++;
    return first;
}

/* When the faults before line 'end' have begun. A trial must be left alone until it is over. */
static int64_t begun_us(const struct scenario *scenario, unsigned end)
{
    int64_t last_us = 0;
    for (const struct line *fault = scenario->lines; fault < scenario->lines + end; fault++) {
        if (!line_has(fault, "at")) continue;
        int64_t at_us = line_get_time(fault, "at") + (line_is(fault, "fault trial") ? NEMESIS_TRIAL_END_US : 0);
        if (at_us > last_us) last_us = at_us;
    }
    return last_us;
}

/* Moves all from line 'first' on, and the healing, to 'pause_us' behind the faults before. By whole seconds: probes
 * then meet the faults as they did. */
static bool shorten_pause(struct search *s, unsigned first, int64_t pause_us)
{
    struct scenario *tried = begin_change(s);
    int64_t heals_us = line_get_time(world_of(tried), "heals");
    bool is_healing = first == tried->lines_n || !line_has(&tried->lines[first], "at");
    int64_t at_us = is_healing ? heals_us : line_get_time(&tried->lines[first], "at");
    int64_t by_us = (at_us - begun_us(tried, first) - pause_us) / SIM_S * SIM_S;
    if (by_us < 2 * SIM_S || (is_healing && s->told.code != RUN_CRASH && s->told.stats.ended_us < heals_us))
        return false;
    line_set_time(world_of(tried), "heals", heals_us - by_us);
    for (struct line *fault = &tried->lines[first]; fault < tried->lines + tried->lines_n; fault++)
        if (line_has(fault, "at")) line_set_time(fault, "at", line_get_time(fault, "at") - by_us);
    return keep_change(s);
}

static void shorten_pauses(struct search *s)
{
    for (unsigned i = first_fault(&s->best); i <= s->best.lines_n; i++) {
        bool is_last = i == s->best.lines_n || !line_has(&s->best.lines[i], "at");
        if (!shorten_pause(s, i, i == first_fault(&s->best) ? 0 : 4 * SIM_S)) (void)shorten_pause(s, i, 12 * SIM_S);
        if (is_last) break;
    }
}

/* --- faults ------------------------------------------------------------------------------------------------------- */

/* Tries to do without each piece of so many faults. */
static bool drop_faults(struct search *s, unsigned piece)
{
    bool is_less = false;
    for (unsigned at = 0; first_fault(&s->best) + at < s->best.lines_n;) {
        struct scenario *tried = begin_change(s);
        unsigned first = first_fault(tried) + at;
        for (unsigned i = 0; i < piece && first < tried->lines_n; i++) scenario_drop(tried, first);
        bool is_kept = keep_change(s);
        is_less |= is_kept;
        if (!is_kept) at += piece;
        else if (at == 0) (void)shorten_pause(s, first_fault(&s->best), 0); /* It makes all later runs cheaper. */
    }
    return is_less;
}

static unsigned faults_n(const struct search *s)
{
    return s->best.lines_n - first_fault(&s->best);
}

static void shrink(struct search *s)
{
    for (char name[2] = "a"; name[0] < 'a' + CLUSTERS_MAX; name[0]++) (void)drop_cluster(s, name);
    for (unsigned piece = faults_n(s) / 2; piece > 1; piece = (piece < faults_n(s) ? piece : faults_n(s)) / 2)
        (void)drop_faults(s, piece);
    (void)drop_faults(s, 1);
    shorten_pauses(s);
    shrink_world(s);
    while (drop_faults(s, 1)) {}
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

static void print(struct search *s, const char *mark)
{
    struct line *world = world_of(&s->best), expect = {.text = "expect"};
    int64_t heals_us = (s->told.stats.ended_us > 0 ? s->told.stats.ended_us / SIM_S * SIM_S : 0) + HEALS_AFTER_US;
    if (heals_us < begun_us(&s->best, s->best.lines_n)) heals_us = begun_us(&s->best, s->best.lines_n);
    if (s->told.code != RUN_CRASH && heals_us < line_get_time(world, "heals")) line_set_time(world, "heals", heals_us);
    if (mark && mark[0] != '\0') line_set(&expect, "mark", "%s", mark);
    if (s->options.mutant && s->told.code != RUN_OK) {
        line_set(&expect, "mutant", "%s", s->options.mutant);
        line_set(&expect, "rule", "%s", s->rule.text);
    }
    if (line_is(&s->best.lines[0], "expect")) scenario_drop(&s->best, 0);
    if (s->told.code != RUN_OK) printf("# %s\n", s->told.broken);
    if (!text_equal(expect.text, "expect")) printf("%s\n", expect.text);
    scenario_print(&s->best, stdout);
    putchar('\n');
}

void minimise(const struct run_options *options, const struct told *found, const char *mark)
{
    struct search *s = calloc(1, sizeof *s);
    void *shared = mmap(NULL, sizeof s->best, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    MUST(s && shared != MAP_FAILED);
    s->options = *options;
    s->options.scenario = shared;
    s->options.is_traced = false;
    s->options.is_silent = true;
    s->options.world.until_mark = found->code == RUN_OK ? mark : NULL;
    s->best = *options->scenario;
    s->told = *found;
    s->rule = run_rule(found);
    (void)begin_change(s);
    MUST(keep_change(s)); /* A seed does the same every time. */
    line_set(world_of(&s->best), "faults", "listed");
    (void)line_time(world_of(&s->best), "heals", 0); /* It is missing when the run has ended before its faults. */
    shrink(s);
    printf("minimised: seed %llu has %u faults left\n", (unsigned long long)found->seed, faults_n(s));
    print(s, mark);
    MUST(munmap(shared, sizeof s->best) == 0);
    free(s);
}

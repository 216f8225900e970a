/* The state of a cluster in one word, with the account of its first problem: report.h.
 *
 * Monitoring compares these words, so each has one meaning. */
#include "manager/ops/problems/private.h"

const char *report_state_name(enum report_state state)
{
    switch (state) {
#define X(id, name)                                                                                                   \
    case REPORT_##id: return #name;
        REPORT_STATES(X)
#undef X
    }
    return "?";
}

/* Counts problems; the first one goes into 'text'. */
struct tally {
    unsigned n;
    struct text *text;
};

static void count(void *arg, const struct problem *p)
{
    struct tally *tally = arg;
    if (tally->n++ == 0) problem_describe(p, tally->text);
}

static void count_servers(const struct report_cluster *c, struct tally *tally)
{
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        const char *health = report_server_health(c, i, &why);
        if (text_equal(health, "ok")) continue;
        if (c->view == NULL && text_equal(health, "unknown")) continue; /* Nothing was observed yet. */
        if (tally->n++ == 0) text_addf(tally->text, "%s: %s: %s", c->cluster->servers[i].name, health, buffer);
    }
}

static bool is_degraded(const struct report_cluster *c, struct text *text)
{
    struct tally tally = {.text = text};
    struct problem p;
    if (problem_of_suspect(c, &p)) count(&tally, &p);
    if (fsm_awaits_confirmation(c->cluster)) {
        problem_of_option_files(c->cluster, &p);
        count(&tally, &p);
    }
    count_servers(c, &tally);
    if (!c->cluster->watch_only) problems_of_degraded(&(struct problem_search){.found = count, .arg = &tally}, c);
    if (tally.n > 1) text_addf(text, " (and %u more)", tally.n - 1);
    return tally.n > 0;
}

enum report_state report_cluster_state(const struct report_cluster *c, struct text *text)
{
    struct problem p;
    enum report_state state = problem_of_master(c, &p, text);
    if (state == REPORT_OK && c->cluster->paused) {
        problem_of_pause(c, &p);
        state = REPORT_PAUSED;
    }
    if (state != REPORT_OK && text->len == 0) problem_describe(&p, text);
    if (state == REPORT_OK && is_degraded(c, text)) state = REPORT_DEGRADED;
    text_mark_cut(text);
    return state;
}

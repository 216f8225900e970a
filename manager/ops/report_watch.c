/* The opinions on a watched cluster, as JSON: report.h. */
#include "manager/ops/report_private.h"
#include "plan/watch.h"

/* Two leaders may have read these from different clocks. */
static double seconds_between(struct wall from, struct wall to)
{
    return to.us > from.us ? ((double)to.us - (double)from.us) / 1e6 : 0;
}

static void describe_choice(const struct fsm_opinion *o, struct text *t)
{
    if (o->choice == CHOICE_PROMOTE) text_addf(t, "would have begun to promote %s", o->candidate);
    else if (o->choice == CHOICE_REOPEN) text_addf(t, "would have begun to make %s writable again", o->master);
    else if (o->choice == CHOICE_REFUSE) text_add(t, "would have refused a failover");
    else text_add(t, "would have begun no failover");
    if (o->choice >= CHOICE_REOPEN) text_addf(t, " after %.2f s", seconds_between(o->began, o->decided));
}

static void describe_outcome(const struct fsm_opinion *o, struct text *t)
{
    double took_s = seconds_between(o->began, o->ended);
    if (o->successor[0] == '\0') text_add(t, "it lasts: no server is seen to work as master");
    else if (text_equal(o->successor, o->master)) text_addf(t, "%s worked again after %.1f s", o->master, took_s);
    else text_addf(t, "%s was the master after %.1f s", o->successor, took_s);
}

static json_t *report_opinion(const struct fsm_opinion *o)
{
    char buffer[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    json_t *out = json_object();
    set_at(out, "began", report_time(o->began));
    put_string(out, "master", o->master);
    put_string(out, "verdict", o->verdict);
    set_at(out, "decided", report_time(o->decided));
    put_string(out, "choice", fsm_choice_name(o->choice));
    put_name(out, "candidate", o->candidate);
    describe_choice(o, &t);
    put_string(out, "opinion", buffer);
    put_string(out, "why", o->why);
    set_at(out, "ended", report_time(o->ended));
    put_name(out, "successor", o->successor);
    t = TEXT_ON(buffer);
    describe_outcome(o, &t);
    put_string(out, "outcome", buffer);
    return out;
}

json_t *report_opinions(const struct fsm_cluster *c)
{
    json_t *list = json_array();
    for (unsigned i = c->watch.opinions_n; i-- > 0;) push(list, report_opinion(&c->watch.opinions[i]));
    return json_pack("{s:s, s:b, s:o}", "cluster", c->name, "watch_only", c->watch_only, "incidents", list);
}

json_t *report_watch(const struct report_cluster *c)
{
    json_t *out = json_object();
    put_name(out, "candidate", c->outlook != NULL ? server_name(c->cluster, c->outlook->to) : NULL);
    put_string(out, "outlook", c->outlook != NULL ? c->outlook->text : "not known yet");
    put_number(out, "incidents", c->cluster->watch.opinions_n);
    return out;
}

/* DOUBT: records runs that are not durable, and begins and ends doubts: doubt.h. PURE. S9. */
#include "fsm/doubt.h"

#include <string.h>

#include "fsm/internal.h"
#include "fsm/job.h"
#include "fsm/kind.h"
#include "fsm/version.h"

/* The gravest first. */
static const struct cause {
    uint32_t bit;
    enum phrase phrase;
} causes[] = {
    {DOUBT_BY_CRASH, PHRASE_crash},
    {DOUBT_BY_SOURCE, PHRASE_source},
    {DOUBT_BY_LINK, PHRASE_channel_error},
    {DOUBT_BY_MISSED_UNDO, PHRASE_missed_undo},
    {DOUBT_BY_DUMP, PHRASE_dump},
    {DOUBT_BY_HAND, PHRASE_manual_rebuild},
    {DOUBT_BY_COPY, PHRASE_copy},
    {DOUBT_BY_UNDO, PHRASE_undo},
    {DOUBT_BY_CUT, PHRASE_cut},
    {DOUBT_BY_ERROR, PHRASE_replication_error},
    {DOUBT_BY_REPEAT, PHRASE_repeat},
    {DOUBT_BY_RESTART, PHRASE_restart},
};

static const struct cause *find_cause(const struct fsm_doubt *doubt)
{
    const struct cause *cause = causes;

    while (cause + 1 < causes + ARRAY_LEN(causes) && (doubt->causes & cause->bit) == 0) cause++;
    return cause;
}

const char *fsm_doubt_cause_name(const struct fsm_doubt *doubt)
{
    return phrase_rows[find_cause(doubt)->phrase].code;
}

const char *fsm_doubt_cause_text(const struct fsm_doubt *doubt)
{
    return phrase_rows[find_cause(doubt)->phrase].wording;
}

enum fsm_check fsm_doubt_next_check(const struct fsm_doubt *doubt)
{
    enum {
        ANY_ROW = DOUBT_BY_CRASH | DOUBT_BY_SOURCE | DOUBT_BY_MISSED_UNDO | DOUBT_BY_DUMP | DOUBT_BY_HAND |
                  DOUBT_BY_ANY_ERROR
    };
    bool is_about_all = (doubt->causes & ANY_ROW) != 0;

    if (doubt->state == DOUBT_CRASHED) return CHECK_ACCESS;
    if (doubt->state == DOUBT_OPEN) return is_about_all ? CHECK_ALL : CHECK_PART;
    if (doubt->state != DOUBT_COUNTS) return fsm_check_none;
    return is_about_all || (doubt->causes & DOUBT_BY_COPY) != 0 ? CHECK_ALL : CHECK_PART;
}

bool fsm_doubt_halts(const struct fsm_cluster *cluster, uint8_t server)
{
    const struct fsm_server *s = &cluster->servers[server];

    if (s->doubt.state != DOUBT_IMPOSSIBLE || s->state != SERVER_QUARANTINED || s->maintenance) return false;
    for (uint8_t i = 0; i < cluster->reigns_n; i++) { /* Commits may wait for it, or a proof may rest on it. */
        if (fsm_set_has(cluster->reigns[i].ackers, server)) return false;
    }
    return true;
}

/* --- beginning --- */

/* Mostly nothing has happened, and most servers have only InnoDB. So the server stays in use, without an event. */
static void add_routine(const struct fsm_apply *a, struct fsm_doubt *doubt, uint32_t cause)
{
    if (!fsm_doubt_keeps_out(doubt)) doubt->state = DOUBT_COUNTS;
    doubt->id = fsm_token_at(a->state, a->index);
    doubt->causes |= cause;
    FSM_TEXT_SET(doubt->text, "");
}

void fsm_doubt_add(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, uint32_t cause)
{
    struct fsm_server *s = &cluster->servers[server];
    struct fsm_doubt *doubt = &s->doubt;

    if (a->state->version < FSM_VERSION_DOUBTS) return;
    if (fsm_doubt_is_final(doubt)) return; /* No check would end it. */
    if ((cause & DOUBT_BY_ROUTINE) != 0) {
        add_routine(a, doubt, cause);
        return;
    }
    if (doubt->state == DOUBT_NOT_COMPARED) doubt->causes = 0; /* That doubt has ended. */
    doubt->id = fsm_token_at(a->state, a->index);
    /* A second start replaces the record of the first one's cut. The check then misses it, and compares all rows. */
    if (cause == DOUBT_BY_CUT && (doubt->causes & DOUBT_BY_CUT) == 0) doubt->cut_job = s->job.id;
    doubt->causes |= cause;
    if (doubt->state != DOUBT_CRASHED) doubt->state = cause == DOUBT_BY_CRASH ? DOUBT_CRASHED : DOUBT_OPEN;
    FSM_TEXT_SET(doubt->text, "");
    FSM_RECORD(a, cluster, in_doubt, s->name);
    fsm_say(a, &(struct phrase_use){.code = find_cause(&(struct fsm_doubt){.causes = cause})->phrase});
}

static void forget(struct fsm_server *s)
{
    memset(&s->doubt, 0, sizeof(s->doubt));
}

void fsm_doubt_replace(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, uint32_t cause)
{
    struct fsm_difference *difference = &cluster->servers[server].difference;

    forget(&cluster->servers[server]);
    if (a->state->version >= FSM_VERSION_DOUBTS) memset(difference, 0, sizeof(*difference));
    memset(&cluster->servers[server].fork, 0, sizeof(cluster->servers[server].fork));
    cluster->servers[server].started_s = cluster->servers[server].relaxed_s = 0;
    cluster->servers[server].stopped = fsm_thread_none; /* The data that it was to keep is gone. */
    if (server == cluster->master) cluster->site.is_unverified = false; /* The doubt has its own comparison. */
    fsm_doubt_add(a, cluster, server, cause);
}

/* True in a chain, while an operator may have skipped a transaction on a server that was not compared since. It may
 * have been the source of all other replicas. */
static bool may_share_skip(const struct fsm_cluster *cluster, uint8_t old)
{
    for (uint8_t i = 0; cluster->replicas_from_backup && i < cluster->servers_n; i++) {
        const struct fsm_doubt *doubt = &cluster->servers[i].doubt;

        if (i != old && doubt->state == DOUBT_COUNTS && (doubt->causes & DOUBT_BY_ERROR) != 0) return true;
    }
    return false;
}

/* Only the old master can show the difference. Both stay in use: mostly nothing was skipped. */
static void doubt_shared_skip(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t old)
{
    struct fsm_doubt *of_old = &cluster->servers[old].doubt, *of_new = &cluster->servers[cluster->master].doubt;

    if (!fsm_doubt_is_final(of_old)) add_routine(a, of_old, DOUBT_BY_ERROR);
    if (fsm_doubt_is_final(of_new)) return;
    bool awaits_check = fsm_doubt_next_check(of_new) != fsm_check_none;
    add_routine(a, of_new, DOUBT_BY_SOURCE);
    if (!awaits_check) of_new->state = DOUBT_NOT_COMPARED; /* A comparison with a replica would prove nothing. */
}

void fsm_doubt_note_new_master(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t old)
{
    if (old == FSM_SERVER_NONE || old == cluster->master) return;
    const struct fsm_doubt *doubt = &cluster->servers[old].doubt;
    struct fsm_doubt *its = &cluster->servers[cluster->master].doubt;

    if (!fsm_site_is_standby(cluster)) {
        if (fsm_doubt_is_by_source(its)) fsm_doubt_add(a, cluster, old, DOUBT_BY_SOURCE);
        else if (may_share_skip(cluster, old)) doubt_shared_skip(a, cluster, old);
        return;
    }
    if (!fsm_doubt_is_replicated(doubt)) return;
    if (fsm_doubt_keeps_out(doubt)) {
        fsm_doubt_add(a, cluster, cluster->master, fsm_doubt_is_of_site(doubt) ? DOUBT_BY_SOURCE : DOUBT_BY_LINK);
    } else if (!fsm_doubt_is_final(its)) {
        add_routine(a, its, doubt->causes & (DOUBT_BY_SOURCE | DOUBT_BY_LINK));
    }
}

void fsm_doubt_note_new_primary(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    struct fsm_server *s = &cluster->servers[cluster->master];

    if (s->doubt.state != DOUBT_OPEN || (s->doubt.causes & ~(uint32_t)DOUBT_BY_ROUTINE) != DOUBT_BY_LINK) return;
    s->doubt.state = DOUBT_NOT_COMPARED;
    FSM_TEXT_SET(s->doubt.text, "its site has taken over before");
    FSM_RECORD(a, cluster, not_compared, s->name);
}

void fsm_doubt_note_verified(struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        struct fsm_server *s = &cluster->servers[i];
        bool has_no_check = s->doubt.state == DOUBT_NOT_COMPARED || i == cluster->master;

        if (!has_no_check || s->doubt.id >= cluster->verify.id || fsm_doubt_needs_primary(cluster, i)) continue;
        if (i != cluster->master || !fsm_doubt_is_replicated(&s->doubt)) {
            forget(s);
        } else if ((s->doubt.causes & DOUBT_BY_CRASH) != 0) { /* Its replicas clear it of that alone. */
            s->doubt.causes &= ~(uint32_t)DOUBT_BY_CRASH;
            s->doubt.state = DOUBT_OPEN;
        }
    }
}

void fsm_doubt_note_channel_verified(struct fsm_cluster *cluster, const struct fsm_channel *channel)
{
    if (cluster->master == FSM_SERVER_NONE || fsm_doubt_channel(cluster, cluster->master) != channel) return;
    struct fsm_server *head = &cluster->servers[cluster->master];

    if (head->doubt.state == DOUBT_NOT_COMPARED && head->doubt.id < channel->verify.id) forget(head);
}

/* --- results --- */

struct change {
    struct fsm_apply *a;
    const struct fsm_cmd_doubt *c;
    struct fsm_cluster *cluster;
    uint8_t server;
    struct fsm_server *s;
};

static void record_result(const struct change *x, enum phrase result)
{
    fsm_record(x->a, x->cluster, &(struct phrase_use){result, {x->s->name}});
    fsm_say_why(x->a, x->c->text);
}

static enum fsm_code start(struct change *x)
{
    bool is_restart = x->s->started_s != 0 && x->s->started_s != x->c->id;

    x->s->started_s = x->c->id;
    if (is_restart) fsm_doubt_add(x->a, x->cluster, x->server, DOUBT_BY_RESTART);
    return FSM_OK;
}

static enum fsm_code add_error(struct change *x)
{
    bool is_head = fsm_site_is_standby(x->cluster) && x->server == x->cluster->master;

    fsm_doubt_add(x->a, x->cluster, x->server, is_head ? DOUBT_BY_LINK : DOUBT_BY_ERROR);
    return FSM_OK;
}

static enum fsm_code relax(struct change *x)
{
    if (x->s->relaxed_s != 0) return FSM_OK; /* An earlier run keeps its place until its end is known. */
    x->s->relaxed_s = x->c->id;
    FSM_RECORD(x->a, x->cluster, not_durable, x->s->name);
    return FSM_OK;
}

static enum fsm_code end_run(struct change *x)
{
    bool is_whole = x->c->outcome == OUTCOME_PASSED;

    if (x->s->relaxed_s == 0 || x->c->id != x->s->relaxed_s) {
        return FSM_REFUSE(x->a, FSM_STALE, "the end of that run of %s is known already", x->s->name);
    }
    if (x->c->outcome == OUTCOME_RETRY || (x->c->check == CHECK_FLUSH && !is_whole)) {
        return FSM_REFUSE(x->a, FSM_INVALID, "that is no result");
    }
    x->s->relaxed_s = 0;
    if (!is_whole) {
        record_result(x, PHRASE_crashed);
        fsm_doubt_add(x->a, x->cluster, x->server, DOUBT_BY_CRASH);
        return FSM_OK;
    }
    if (x->c->check == CHECK_FLUSH) FSM_RECORD(x->a, x->cluster, durable_again, x->s->name);
    else FSM_RECORD(x->a, x->cluster, shut_down, x->s->name);
    return FSM_OK;
}

/* A master of the primary site is compared with a replica, which shares what came by replication. */
static bool keep_replicated(struct change *x)
{
    struct fsm_doubt *doubt = &x->s->doubt;

    if (x->server != x->cluster->master || fsm_site_is_standby(x->cluster)) return false;
    if (!fsm_doubt_is_replicated(doubt)) return false;
    doubt->causes &= DOUBT_BY_SOURCE | DOUBT_BY_LINK;
    doubt->state = DOUBT_NOT_COMPARED;
    return true;
}

static void pass(struct change *x)
{
    struct fsm_doubt *doubt = &x->s->doubt;

    if (keep_replicated(x)) return;
    FSM_TEXT_SET(doubt->text, "");
    if (x->c->check == CHECK_ACCESS) {
        doubt->state = DOUBT_OPEN;
    } else if (x->c->check == CHECK_PART && (doubt->causes & DOUBT_BY_COPY) != 0) {
        doubt->state = DOUBT_COUNTS;
    } else if (doubt->causes == DOUBT_BY_RESTART) {
        forget(x->s);
    } else {
        forget(x->s);
        record_result(x, PHRASE_compared);
    }
}

/* If an operator has skipped a transaction on it, the servers that read it lack that one too. */
static void doubt_readers(const struct change *x)
{
    struct fsm_cluster *cluster = x->cluster;

    for (uint8_t i = 0; cluster->replicas_from_backup && x->server == cluster->backup && i < cluster->servers_n; i++) {
        if (i == cluster->master || i == x->server || cluster->servers[i].difference.is_found) continue;
        fsm_doubt_add(x->a, cluster, i, DOUBT_BY_ERROR);
    }
    FOR_EACH_STANDBY(x->a->state, cluster, standby) {
        const struct fsm_channel *channel = fsm_site_channel(standby);

        if (channel == NULL || !text_equal(channel->source.cluster, cluster->name)) continue;
        if (channel->source.server_id != x->s->server_id || standby->master == FSM_SERVER_NONE) continue;
        fsm_doubt_add(x->a, fsm_apply_cluster(x->a, standby->name), standby->master, DOUBT_BY_SOURCE);
    }
}

static void find_difference(struct change *x)
{
    struct fsm_difference *known = &x->s->difference;
    bool has_other_table = known->is_found && !text_equal(known->table, x->c->table);
    bool is_reference = x->server == x->cluster->master && !fsm_doubt_needs_primary(x->cluster, x->server);
    bool may_have_skipped = (x->s->doubt.causes & DOUBT_BY_ERROR) != 0 && x->server != x->cluster->master;

    x->s->doubt.state = DOUBT_DIFFERS;
    /* Such tables often differ long before, on all replicas. That counts as if a verification had found it. */
    if ((fsm_doubt_is_routine(&x->s->doubt) || is_reference) && !keep_replicated(x)) forget(x->s);
    fsm_difference_set(x->cluster, x->server, true);
    FSM_TEXT_SET(known->table, has_other_table ? "" : x->c->table);
    record_result(x, is_reference ? PHRASE_master_differs : PHRASE_differs);
    if (may_have_skipped) doubt_readers(x);
}

static void give_up(struct change *x)
{
    struct fsm_doubt *doubt = &x->s->doubt;

    /* Nothing says that it has any table that a restart could harm. */
    if (doubt->causes == DOUBT_BY_RESTART && x->c->outcome == OUTCOME_NOT_BEGUN) {
        forget(x->s);
        return;
    }
    /* The rest of a copy may still show a difference, and what is left out now is left out again then. */
    if (x->c->check == CHECK_PART && (doubt->causes & DOUBT_BY_COPY) != 0) {
        pass(x);
        return;
    }
    doubt->state = (doubt->causes & DOUBT_BY_CRASH) != 0 ? DOUBT_IMPOSSIBLE : DOUBT_NOT_COMPARED;
    record_result(x, PHRASE_not_compared);
}

static enum fsm_code take_result(struct change *x)
{
    const struct fsm_cmd_doubt *c = x->c;

    if (c->check == fsm_check_none || c->outcome == fsm_outcome_none) {
        return FSM_REFUSE(x->a, FSM_INVALID, "a result needs a check and its outcome");
    }
    if (c->check == CHECK_FLUSH || c->check == CHECK_SHUTDOWN) return end_run(x);
    if (c->id != x->s->doubt.id || c->check != fsm_doubt_next_check(&x->s->doubt)) {
        return FSM_REFUSE(x->a, FSM_STALE, "%s has another doubt, or none", x->s->name);
    }
    if (c->epoch != x->cluster->epoch) { /* What was compared with a replaced master proves nothing. */
        return FSM_REFUSE(x->a, FSM_STALE, "%s has another master", x->cluster->name);
    }
    FSM_TEXT_SET(x->s->doubt.text, c->text);
    if (c->outcome == OUTCOME_PASSED) pass(x);
    if (c->outcome == OUTCOME_DIFFERS) find_difference(x);
    if (c->outcome == OUTCOME_IMPOSSIBLE || c->outcome == OUTCOME_NOT_BEGUN) give_up(x);
    return FSM_OK;
}

/* --- an operator's word, and data that an operator has replaced --- */

static enum fsm_code release(struct change *x)
{
    return x->s->state == SERVER_QUARANTINED ? fsm_server_release(x->a, x->cluster, x->server, x->c->text) : FSM_OK;
}

static enum fsm_code trust(struct change *x)
{
    bool was_errant = fsm_server_is_errant(x->s);
    enum fsm_code code = release(x);
    bool is_for_site = x->server == x->cluster->master && x->cluster->site.is_unverified;
    bool is_in_doubt = is_for_site || x->s->doubt.state != fsm_doubt_state_none || x->s->relaxed_s != 0;

    if (code == FSM_OK) fsm_job_forget_failure(x->a->state, &x->s->job);
    if (code != FSM_OK || !is_in_doubt) return code;
    /* The operator vouches for the cure of errant transactions. No comparison could begin during that quarantine. */
    if (was_errant && fsm_doubt_keeps_out(&x->s->doubt) && !fsm_doubt_is_final(&x->s->doubt)) return FSM_OK;
    if (is_for_site) x->cluster->site.is_unverified = false;
    forget(x->s);
    x->s->relaxed_s = 0; /* It is recorded again if the present run is not durable. */
    record_result(x, PHRASE_trusted);
    return FSM_OK;
}

static enum fsm_code admit_rebuilt(struct change *x)
{
    /* The doubt of an agent's rebuild is the newest, and stands. */
    bool is_by_agent = x->s->job.step == JOB_STEP_FOLLOW && x->s->job.state == PLAN_STATE_RUNNING;

    if (x->s->state != SERVER_QUARANTINED) return FSM_REFUSE(x->a, FSM_STALE, "%s is not quarantined", x->s->name);
    enum fsm_code code = release(x);
    if (code == FSM_OK && !is_by_agent) fsm_doubt_replace(x->a, x->cluster, x->server, DOUBT_BY_HAND);
    /* After a later step the new data may be the agent's copy, which has failed. */
    if (code == FSM_OK && x->s->job.step < JOB_STEP_FOLLOW) fsm_job_forget_failure(x->a->state, &x->s->job);
    return code;
}

enum fsm_code fsm_apply_doubt(struct fsm_apply *a)
{
    const struct fsm_cmd_doubt *c = &a->command->u.doubt;
    struct change x = {.a = a, .c = c};

    x.cluster = fsm_apply_server(a, c->cluster, c->server, &x.server);
    if (x.cluster == NULL) return FSM_NOT_FOUND;
    x.s = &x.cluster->servers[x.server];
    switch (c->act) {
    case DOUBT_ACT_START: return start(&x);
    case DOUBT_ACT_RELAX: return relax(&x);
    case DOUBT_ACT_ERROR: return add_error(&x);
    case DOUBT_ACT_SOURCE: fsm_doubt_add(a, x.cluster, x.server, DOUBT_BY_SOURCE); return FSM_OK;
    case DOUBT_ACT_RESULT: return take_result(&x);
    case DOUBT_ACT_TRUST: return trust(&x);
    case DOUBT_ACT_REBUILT: return admit_rebuilt(&x);
    case fsm_doubt_act_none:
    case fsm_doubt_act_count: break;
    }
    return FSM_REFUSE(a, FSM_INVALID, "no such change");
}

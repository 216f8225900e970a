/* The sentences of versions 1 and 2: see the header. All words in this file are frozen with those formats. PURE. */
#include "fsm/phrase_old.h"

#include <string.h>

#include "fsm/version.h"

/* Where version 1 differs from version 2. */
static const char *const first_wordings[PHRASES_N] = {
    [PHRASE_step_continues] = "{step} goes on",
    [PHRASE_not_lossless] = "; not lossless: nobody acknowledges",
    [PHRASE_interrupted] =
        "the group of managers was made anew from one survivor: what this plan had done by then is not known",
    [PHRASE_may_hold_unacknowledged] =
        "; it may hold transactions that nobody acknowledged; do not open it; rebuild or rejoin it",
    [PHRASE_begins_degraded] =
        "epoch {epoch} of {cluster} begins with nobody to acknowledge: a write may be lost if {master} fails",
    [PHRASE_forgotten] =
        "epoch {epoch} of {master} is watched no longer, a newer reign needs its place: close {master} for good; "
        "ackers: {ackers}",
    [PHRASE_paused_by_recovery] =
        "paused: the group of managers was made anew, and may not know the last master; compare `regent status "
        "{cluster}` with the servers, then resume it",
    [PHRASE_recovered] = "made anew from the log of {manager}, as generation {generation} with the group id {group}",
};

/* Where version 2 differs from today. tests/unit/test_phrase.c says when a row is missing. */
static const char *const second_wordings[PHRASES_N] = {
    [PHRASE_with_verdict] = "; verdict {verdict}",
    [PHRASE_aim_reopen] = ": {server} is to be opened again in epoch {epoch}",
    [PHRASE_aim_stay_closed] = ": {server} gets its ackers, and stays closed",
    [PHRASE_aim_acker] = ": {server} is to be an acker of {master}",
    [PHRASE_aim_backup] = ": {server} is to be the backup of {master}",
    [PHRASE_aim_protect] = ": {server} is to acknowledge for {master}",
    [PHRASE_aim_detach] = ": {server} is to leave the ackers of {master}",
    [PHRASE_aim_count] = ": commits on {master} are to wait for {count} of its ackers",
    [PHRASE_aim_degrade] = ": {server} continues without an acker",
    [PHRASE_aim_member] = ": {server} is to become a member",
    [PHRASE_aim_pulse] = ": {server} writes a pulse",
    [PHRASE_aim_account] = ": {server} is to replicate with its own account",
    [PHRASE_aim_follow] = ": {server} is to receive from {master} again",
    [PHRASE_aim_as_acker] = ", as its acker",
    [PHRASE_aim_shape] = ": {server} is to follow the {role} {source}",
    [PHRASE_aim_halt] = ": {server} is to stop replicating",
    [PHRASE_aim_tune] = ": a setting of {server} is corrected",
    [PHRASE_aim_neutralise] = ": {server} has transactions that {master} never had, and they are read",
    [PHRASE_aim_rejoin] = ": {server}, a former master, is to become a replica of {master}",
    [PHRASE_aim_rejoin_replica] = ": {server} is to become a replica of {master}",
    [PHRASE_aim_discard] = ": the transactions that {cluster} had not sent are to be saved and undone",
    [PHRASE_aim_link] = ": channel {channel} is to lead from {from} to {sink}",
    [PHRASE_aim_cut] = ": channel {channel} is to be cut",
    [PHRASE_aim_cut_on] = ": channel {channel} is to be cut on {sink}",
    [PHRASE_aim_drop_links] = ": {server} is to drop the links that it has no use for",
    [PHRASE_aim_drop_link] = ": {server} is to drop a link that no channel has",
    [PHRASE_step_done] = "{step} is done, {next} begins",
    [PHRASE_step_continues] = "{step} continues",
    [PHRASE_step_failed] = "{step} failed, undo begins; ",
    [PHRASE_fence] = "; fence {fence}",
    [PHRASE_revoked] = ", revoked {revoked}",
    [PHRASE_candidate] = "; candidate {candidate}",
    [PHRASE_fetches_rest] = " fetches the rest from {holder}",
    [PHRASE_promoted] = " has executed all, and is promoted",
    [PHRASE_not_proven] = "; NOT PROVEN: acknowledged writes may be lost, an operator accepted that",
    [PHRASE_may_lose] = "; an ended reign was not lossless: writes may be lost",
    [PHRASE_choice] = "; master {master}, acker {ackers}",
    [PHRASE_acker] = "; acker {ackers}",
    [PHRASE_ackers] = "; ackers: {ackers}",
    [PHRASE_not_lossless] = "; not lossless: there is no acker",
    [PHRASE_is_acker] = "; {acker} is an acker",
    [PHRASE_is_backup] = "; {acker} is the backup",
    [PHRASE_commits_do_not_wait] = "; commits on {master} no longer wait for an acker",
    [PHRASE_channel_cut] = "; channel {channel} is cut",
    [PHRASE_plan_failed] = "{plan} {token} failed at step {step}",
    [PHRASE_plan_aborted] = "{plan} {token} was aborted at step {step}",
    [PHRASE_still_closed] = "{master} is still closed: see regent status. ",
    [PHRASE_not_opened] = "{master} could not be opened again: see regent status. ",
    [PHRASE_not_counted] =
        "commits on {master} could not be made to wait for {count} of its ackers; Regent retries later: {error}",
    [PHRASE_not_degraded] =
        "semi-sync could not be switched off on {master}, so its commits still wait: SET GLOBAL {variable} = 0 there, "
        "or bring the acker back ({error})",
    [PHRASE_not_detached] = "{acker} stays an acker, so a failover needs it; Regent retries later: {error}",
    [PHRASE_backup_first] = "{master} has lost its backup: that comes first",
    [PHRASE_not_collected] =
        "{master} stays closed: {other} may have transactions of {old} that it lacks. Bring back {old}, or regent "
        "failover {cluster} --accept-loss ({error})",
    [PHRASE_candidate_restarted] = "the candidate {master} was restarted at step {step}, so it must be promoted again",
    [PHRASE_none_attaches] =
        "no acker attaches to {master}, so another candidate is tried: check the network to it ({acker}: {error})",
    [PHRASE_skipped_own] =
        "another cluster has brought back transactions that it wrote as master, and it has skipped them for their "
        "server_id",
    [PHRASE_candidate_gone] = "the candidate {master} is gone at step open: bring it back",
    [PHRASE_does_not_open] = "{master} does not open: {error}",
    [PHRASE_candidate_lost] = "the candidate {master} is lost at step {step}: bring it back",
    [PHRASE_verb_fails] = "{verb} on {subject} fails: {error}",
    [PHRASE_not_adopted] = "{master} is not adopted: {error}",
    [PHRASE_not_reopened] = "{master} was not opened; check {subject}: {error}",
    [PHRASE_opened_by_hand] = "{master} was opened by hand meanwhile",
    [PHRASE_works_again] = "the master works again: {count} of {total} managers read {master}",
    [PHRASE_evidence_gone] =
        "the evidence against {master} from the beginning of the failover is gone ({diagnosis}), but it is not "
        "certain that it works; nothing was changed; another failover begins when it is certain",
    [PHRASE_cannot_resume] =
        "{master} cannot resume as master: an acker has transactions that it lacks. Bring back a replica that can "
        "acknowledge for that acker, or the server that was master since",
    [PHRASE_not_stopped] =
        "{master} was not stopped: {error}. Or stop its host, then regent failover {cluster} --accept-loss",
    [PHRASE_answers_open] = "{master} answers, but could not be closed: {error}",
    [PHRASE_greater_token] =
        "{subject} holds a greater token, and not from this group of managers: stop the other group, then drop the "
        "table regent.fence there, unlogged",
    [PHRASE_not_closed] = "{subject} could not be closed: {error}",
    [PHRASE_not_rejoined] = "{subject} does not return: {error}",
    [PHRASE_too_far] =
        "{subject} is {distance_ms} ms from the leader, too far for step {step}: `regent member transfer` to a nearer "
        "manager",
    [PHRASE_too_slow] = "{subject} was too slow at step {step}; try again when it has less load",
    [PHRASE_stays_closed] = "{master} is the master now, but has not opened; regent status shows what follows. ",
    [PHRASE_positions_contradict] =
        "the received positions of the followers contradict, so no server can be promoted without loss: compare the "
        "positions, bring back the old master, or regent failover {cluster} --accept-loss",
    [PHRASE_no_proof] =
        "every acker is revoked, but one was restarted since it acknowledged, or the reign was not lossless: bring "
        "back the old master {old}",
    [PHRASE_candidate_unfit] = "every acker is revoked, but {master} cannot be promoted: ",
    [PHRASE_applier_stopped] =
        "correct the error that stops the applier of {acker}, and Regent continues: only its relay log may have all "
        "that was acknowledged, so do not start its replication. Or bring back the old master {old}. ({error})",
    [PHRASE_ackers_missing] = "bring back the ackers that prove what was acknowledged: ",
    [PHRASE_may_hold_unacknowledged] =
        "; it may hold transactions that were not acknowledged; do not open it; rebuild or rejoin it",
    [PHRASE_may_hold_own] =
        "; do not open it; rebuild or rejoin it; it may hold transactions that no other server has: ",
    [PHRASE_last_seen] = "it was last seen at {position}, and {successor} opened at {target}",
    [PHRASE_could_not_follow] = ", and could not follow it; do not open it; it has to rejoin",
    [PHRASE_overrun] =
        "it has missed failover {token}, and has transactions of the old master that the new one lacks; it has to "
        "rejoin",
    [PHRASE_has_skipped] =
        "it has transactions that were undone on {master}, and has skipped new ones with the same GTIDs: regent "
        "server rejoin {cluster} {server} --rebuild",
    [PHRASE_has_undone] =
        "it has transactions that were undone on {master}, and would skip new ones with the same GTIDs: regent server "
        "rejoin {cluster} {server} --rebuild",
    [PHRASE_acker_of_given_up] =
        "may still acknowledge for {master} (epoch {epoch}), which was given up: stop its replication or rebuild it",
    [PHRASE_set_aside] = "set aside by plan {token} at step {step}: check it",
    [PHRASE_would_skip] =
        "has GTIDs that another server is still to use, and would skip those transactions: rebuild it",
    [PHRASE_being_rebuilt] =
        "it is being rebuilt: it becomes a member when it replicates from the master, has its former server_id, and "
        "no table regent.fence",
    [PHRASE_not_fetched] =
        "has transactions that {master} could not fetch from it; none was acknowledged: save its data directory, then "
        "rebuild it",
    [PHRASE_ahead_of_successor] =
        "{server} has transactions that {master} lacks: save its data directory, then rebuild it; ",
    [PHRASE_ahead_of_adopted] =
        "may have transactions that {master} lacks, which was promoted by hand: save its data directory, then rebuild "
        "it",
    [PHRASE_ahead_of_master] = "has transactions that the master lacks: save its data directory, then rebuild it",
    [PHRASE_ahead_of_ackers] = "has transactions that no acker has: save its data directory, then rebuild it",
    [PHRASE_ahead_of_log] =
        "has received transactions that the binary log of {master} lacks: the log was reset ({statement}) or "
        "restored. It would skip new ones: rebuild it from {master}, then regent server trust {cluster} {server}",
    [PHRASE_relay_log_unsaved] =
        "its relay log may hold acknowledged transactions that no other server has, and could not be executed: save "
        "its data directory before you rebuild it",
    [PHRASE_not_accepted] = "not accepted at enrolment; nothing was written to it. ",
    [PHRASE_has_discarded] = "it may have transactions that were discarded when its cluster returned: rebuild it",
    [PHRASE_leaves_data_out] =
        "leaves out data that the master has: remove the setting, rebuild it, then regent server trust {cluster} "
        "{server} ({settings})",
    [PHRASE_member_again] = "{server} is a member again",
    [PHRASE_new_again] = "{server} is new again",
    [PHRASE_rebuilt_by_hand] = "{server} is a member again: an operator has rebuilt it",
    [PHRASE_rejoined] = "{server} is a member again: it replicates from {master}",
    [PHRASE_server_declared] = "{server} at {address} is to become a member",
    [PHRASE_examined_again] = "{server} was never enrolled, and is examined again",
    [PHRASE_leaves_anyway] = "; also if no acker is left",
    [PHRASE_begins_degraded] =
        "epoch {epoch} of {cluster} begins without an acker: a write may be lost if {master} fails",
    [PHRASE_degraded] = "epoch {epoch} of {cluster} continues without an acker: a write may be lost if {master} fails",
    [PHRASE_forgotten] =
        "epoch {epoch} of {master} is no longer tracked: the reign list is full; close {master} for good; ackers: "
        "{ackers}",
    [PHRASE_unproven] = "epoch {epoch} of {master} is not proven lossless: ",
    [PHRASE_acker_start_unknown] = "it is not known when its acker was started",
    [PHRASE_acker_removed] = "an acker was removed that may have had the only second copy of a write",
    [PHRASE_salvage_dropped] = "salvage {salvage} of {server} is dropped: a newer one needs its room",
    [PHRASE_job_begins] = "{job} of {server} begins",
    [PHRASE_job_step] = "{job} of {server} is at step {step}",
    [PHRASE_job_done] = "{job} of {server} is done",
    [PHRASE_job_failed] = "{job} of {server} failed",
    [PHRASE_job_cancelled] = "{job} of {server} is cancelled",
    [PHRASE_with_ackers] = ", ackers {declared}",
    [PHRASE_paused] = "paused: only an operator begins plans now",
    [PHRASE_resumed] = "resumed: plans begin by themselves again",
    [PHRASE_brake_set] =
        "brake too-many-failovers: three masters were replaced within 30 minutes, so only an operator replaces the "
        "next: find the cause, then regent ack {cluster}",
    [PHRASE_brake_released] = "an operator has seen the failovers: their count begins again",
    [PHRASE_ring_heal] = "an operator decides on the heal",
    [PHRASE_ring_returned] = "{cluster} is back in its ring, and open",
    [PHRASE_member_joins] = "{manager} at {address} joins with the id {id}, to become a {role}",
    [PHRASE_member_wanted] = "{manager} is to become a {role}",
    [PHRASE_member_is] = "{manager} is a {role}",
    [PHRASE_member_kept] = "{manager} stays a {role}: ",
    [PHRASE_token_created] = "a token reserves the id {id} for {manager}",
    [PHRASE_token_revoked] = "the token of {manager} is revoked, and its id {id} is not given again",
    [PHRASE_braked] = "verdict: {verdict}\n",
};

/* The words by which the released programs decide. A group with one of them must decide alike (S4). */
static const struct mark {
    const char *begins, *contains;
} marks[PHRASES_N] = {
    [PHRASE_replaced] = {.begins = "replaced by "},
    [PHRASE_overrun] = {.begins = "it has missed failover "},
    [PHRASE_errant] = {.begins = "has errant transactions, which its master never had"},
    [PHRASE_being_rebuilt] = {.begins = "it is being rebuilt: it becomes a member when "},
    [PHRASE_for_stop] = {.begins = "stopped by regent "},
    [PHRASE_leaves_data_out] = {.contains = "leaves "},
    [PHRASE_stays_master] = {.contains = "stays master"},
    [PHRASE_held_up] = {.contains = "the freeze"},
    [PHRASE_would_mix] = {.contains = "it would also send"},
    [PHRASE_would_repeat] = {.contains = "it may repeat a statement"},
    [PHRASE_log_too_short] = {.contains = "its binary log does not reach back"},
    /* Only this release decides by the following, also while its group still stores sentences. */
    [PHRASE_none_attaches] = {.begins = "no acker attaches to "},
    [PHRASE_master_is_back] = {.contains = " is back: "},
    [PHRASE_candidate_is_slow] = {.contains = " is back, and is tried next"},
    [PHRASE_cannot_fetch] = {.contains = " cannot fetch what only "},
    [PHRASE_no_account] = {.contains = " does not get its own replication account"},
    [PHRASE_holder_unfit] = {.contains = "the acknowledged transactions cannot be fetched from "},
    [PHRASE_positions_contradict] = {.begins = "the received positions of the followers contradict"},
    [PHRASE_master_is_apart] = {.contains = " each have transactions that the other lacks"},
    [PHRASE_not_fetched] = {.contains = " could not fetch from it"},
    [PHRASE_has_discarded] = {.begins = "it may have transactions that were discarded "},
    [PHRASE_binlog_failed] = {.begins = "its binary log was turned off after an error"},
    [PHRASE_skipped_own] = {.begins = "another cluster has brought back "},
};

/* Fields whose values have blanks. */
static const char *const lists[] = {"{ackers}", "{revoked}", "{servers}", "{managers}", "{settings}", "{statement}",
                                    "{error}", "{acker_error}", "{advice}"};

/* So much of a wording tells it from all others, where the end of a sentence was cut off. */
enum { CUT_MATCH_MIN_BYTES = 20 };

static bool begins(const char *s, const char *with)
{
    if (*with != '\0' && *s != *with) return false; /* It is asked at each byte of a value. */
    return strncmp(s, with, strlen(with)) == 0;
}

const char *phrase_old_wording(enum phrase code, uint32_t version)
{
    if (version == 1 && first_wordings[code] != NULL) return first_wordings[code];
    return second_wordings[code] != NULL ? second_wordings[code] : phrase_rows[code].wording;
}

bool phrase_old_has(const char *sentence, enum phrase code)
{
    if (marks[code].begins != NULL) return begins(sentence, marks[code].begins);
    return marks[code].contains != NULL && strstr(sentence, marks[code].contains) != NULL;
}

/* The length of the value at 's', for the field with which 'wording' begins. */
static size_t measure_value(const char *s, const char *wording)
{
    const char *next = strchr(wording, '}') + 1;
    size_t next_n = strcspn(next, "{"), n = 0;
    bool is_list = false;

    for (size_t i = 0; i < ARRAY_LEN(lists); i++) is_list |= begins(wording, lists[i]);
    for (; s[n] != '\0' && s[n] != ';'; n++) {
        if (next_n > 0 && strncmp(s + n, next, next_n) == 0) break;
        if (!is_list && (s[n] == ' ' || begins(s + n, ", ") || begins(s + n, ": "))) break;
    }
    return n;
}

/* Reads 'wording' from the rest of the sentence. Returns how many bytes of its own words were found; 0: not all. */
static size_t match(struct phrase_reader *r, enum phrase code, const char *wording)
{
    size_t found_n = 0;

    r->use = (struct phrase_use){.code = code};
    while (*wording != '\0') {
        if (*r->rest == '\0' && r->is_cut) return found_n >= CUT_MATCH_MIN_BYTES ? found_n : 0;
        if (*wording != '{') {
            if (*r->rest++ != *wording++) return 0;
            found_n++;
            continue;
        }
        size_t n = measure_value(r->rest, wording);
        unsigned place = phrase_take_field(code, &wording);
        struct text value = TEXT_ON(r->values[place]);
        text_add_bytes(&value, r->rest, n);
        r->use.values[place] = r->values[place];
        r->rest += n;
    }
    return found_n;
}

/* These have no word of their own, so they would also match a detail. They only begin an event. */
static bool is_loose(enum phrase code)
{
    return code == PHRASE_in_plan || code == PHRASE_verdict || code == PHRASE_ended || code == PHRASE_alarm ||
           code == PHRASE_alarm_in;
}

/* Takes the longest wording that fits, of those that this kind of event has. */
bool phrase_old_next(struct phrase_reader *r)
{
    const char *start = r->rest, *best_wording = "";
    enum phrase best = PHRASE_none;
    size_t best_n = 0;

    for (enum phrase code = PHRASE_none + 1; code < PHRASES_N && *start != '\0'; code++) {
        if (!begins(r->kind, phrase_rows[code].kind)) continue;
        if (is_loose(code) && (!r->is_at_start || text_equal(r->kind, OF_PLAN))) continue;
        for (uint32_t version = FSM_VERSION_FIRST; version < FSM_VERSION_CODES; version++) {
            size_t found_n = match(r, code, phrase_old_wording(code, version));

            r->rest = start;
            if (found_n <= best_n) continue;
            best = code;
            best_wording = phrase_old_wording(code, version);
            best_n = found_n;
        }
    }
    r->is_at_start = false;
    return match(r, best, best_wording) > 0;
}

/* The evidence has a line for each manager: "m1 -> db1: connection lost, no answer for 412 ms". */
static void add_probed(const char *evidence, struct text *t)
{
    static const char arrow[] = " -> ", silent[] = "no answer for ";
    char master[FSM_NAME_SIZE] = "";
    unsigned managers_n = 0, silent_n = 0;
    uint64_t least_ms = UINT64_MAX;

    for (const char *line = evidence; (line = strstr(line, arrow)) != NULL; managers_n++) {
        const char *span = strstr(line, silent);
        struct text name = TEXT_ON(master);
        uint64_t ms = 0;

        line += strlen(arrow);
        text_add_bytes(&name, line, strcspn(line, ":"));
        line += strcspn(line, "\n");
        if (span == NULL || span > line) continue;
        for (span += strlen(silent); *span >= '0' && *span <= '9'; span++) ms = 10 * ms + (uint64_t)(*span - '0');
        if (ms < least_ms) least_ms = ms;
        silent_n++;
    }
    if (managers_n == 0) return;
    PHRASE_ADD(t, FSM_VERSION_CODES, probed, master, PHRASE_NUMBER(2 * silent_n > managers_n ? least_ms : 0));
}

void phrase_old_complete(const struct fsm_event *event, struct text *t)
{
    bool is_job = text_equal(event->kind, "job.begin");

    if (!phrase_is_sentence(event->text) || !phrase_is_sentence(event->evidence)) return;
    if (is_job && strstr(event->text, ": by an operator") != NULL) PHRASE_ADD(t, FSM_VERSION_CODES, job_ordered);
    if (text_equal(event->kind, "server.cleared") && strstr(event->text, "an operator vouches") != NULL)
        PHRASE_ADD(t, FSM_VERSION_CODES, by_operator);
    add_probed(event->evidence, t);
}

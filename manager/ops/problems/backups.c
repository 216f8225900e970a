/* The problems of a cluster's backups and of its archive: private.h. */
#include "plan/backups.h"

#include <stdlib.h>

#include "manager/ops/problems/private.h"
#include "plan/jobs.h"

enum {
    LAG_MAX_MS = 30000,
    LATE_BACKUP_S = 600, /* Until one that is due must have begun. */
    LONG_JOB_S = 86400,  /* Until a backup or a proof that is due must have ended. */
    HOUR_S = 3600,
};

static long long since_s(const struct report_cluster *c, struct wall time)
{
    return (c->input->wall.us - time.us) / 1000000;
}

static bool has_fit_agent(const struct report_cluster *c)
{
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        if (jobs_has_agent(c->input, i) && c->input->hosts[i]->report.can_use_store) return true;
    }
    return false;
}

static bool find_archive_behind(const struct report_cluster *c, struct problem *p)
{
    const struct host_report *r = backups_archiver(c->input);
    if (!has_fit_agent(c)) {
        problem_is(p, PROBLEM_ARCHIVE_STOPPED, "The binary log is not archived: no agent runs that knows the store.");
        problem_next(p, "Start or upgrade regent-agent on the database hosts.");
        TEXT_FORMAT(p->command, "regent agent list %s", c->cluster->name);
    } else if (r == NULL) {
        problem_is(p, PROBLEM_ARCHIVE_STOPPED, "No agent has read the store yet.");
        problem_next(p, "If this lasts, check that the database hosts reach %s.", c->cluster->backup_store);
    } else if (r->archive.problem[0] != '\0') {
        problem_is(p, PROBLEM_ARCHIVE_STOPPED, "The binary log is not archived: %s.", r->archive.problem);
        problem_next(p, "Correct that on the host of %s. Purge no binary logs meanwhile.", r->server);
    } else if (r->archive.lag_ms > LAG_MAX_MS) {
        problem_is(p, PROBLEM_ARCHIVE_LAG, "The archive is %llu s behind, so a restore would lack those writes.",
                   (unsigned long long)r->archive.lag_ms / 1000);
        problem_next(p, "Check how fast the host of %s writes to %s.", r->server, c->cluster->backup_store);
    } else {
        return false;
    }
    problem_doing(p, "Regent catches up from the servers' binary logs. Commits do not wait for the store.");
    return true;
}

static void advise_backup(const struct report_cluster *c, struct problem *p)
{
    if (backups_is_on_its_way(c->input)) {
        problem_doing(p, "Regent is taking a backup.");
        problem_next(p, "Check that it advances.");
        TEXT_FORMAT(p->command, "regent agent list %s", c->cluster->name);
        return;
    }
    struct plan_update *scratch = malloc(sizeof(*scratch));
    MUST(scratch != NULL);
    const char *hindrance = backups_find_hindrance(c->input, scratch);
    free(scratch);
    if (c->cluster->backup_every_s == 0 && !backups_archive(c->input)->has_gap) hindrance = "backups.every is 0s";
    if (hindrance != NULL) problem_doing(p, "Regent begins no backup now: %s.", hindrance);
    else problem_doing(p, "Regent begins a backup when it is due.");
    problem_next(p, "Correct the cause, then take a backup.");
    problem_offer(p, "backup take", c->cluster);
}

static bool find_gap(const struct report_cluster *c, const struct host_archive *a, struct problem *p)
{
    if (!a->has_gap) return false;
    problem_is(p, PROBLEM_ARCHIVE_GAP, "The archived binary log has a gap. Nothing between it and the next backup can "
               "be restored.");
    advise_backup(c, p);
    return true;
}

static bool find_damage(const struct report_cluster *c, const struct host_archive *a, struct problem *p)
{
    if (a->damage[0] == '\0') return false;
    problem_is(p, PROBLEM_STORE_DAMAGED, "The store needs attention: %s.", a->damage);
    problem_doing(p, "Regent restores nothing from a damaged file.");
    problem_next(p, "Check the storage, then take a backup.");
    problem_offer(p, "backup take", c->cluster);
    return true;
}

/* Wrong dates stay in the store after the clock is corrected. */
static bool find_future_dates(const struct report_cluster *c, const struct host_archive *a, struct problem *p)
{
    long long ahead_s = -since_s(c, a->to.us > a->backed_up.us ? a->to : a->backed_up);
    if (ahead_s <= HOUR_S) return false;
    problem_is(p, PROBLEM_STORE_DAMAGED, "The store has dates %lld min in the future: a clock is or was wrong.",
               ahead_s / 60);
    problem_doing(p, "Until then Regent may take no scheduled backup, and a restore to a time may lack writes.");
    problem_next(p, "Correct the clocks. If this lasts, give backups.store a new directory, and keep the old one.");
    return true;
}

/* A single failure is no problem, since a switchover may cause one. An agent's refusal of a scheduled backup is. */
static const struct fsm_server *find_failing(const struct fsm_cluster *cluster, const struct host_archive *a)
{
    for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        if (s->job.kind != JOB_BACKUP || s->job.changed.us <= a->backed_up.us) continue;
        if (s->job.failures_n > (backups_was_refused(&s->job) ? 0 : 1)) return s;
    }
    return NULL;
}

static bool find_missing_backup(const struct report_cluster *c, const struct host_archive *a, struct problem *p)
{
    const struct fsm_server *s = find_failing(c->cluster, a);
    bool is_on_its_way = backups_is_on_its_way(c->input);
    long long age_s = since_s(c, a->backed_up), every_s = c->cluster->backup_every_s;
    if (s != NULL && s->job.failures_n == 1) {
        problem_is(p, PROBLEM_BACKUP_FAILED, "The backup on %s has failed: %s.", s->name, s->job.text);
    } else if (s != NULL) {
        problem_is(p, PROBLEM_BACKUP_FAILED, "The backup on %s has failed %u times: %s.", s->name, s->job.failures_n,
                   fsm_job_runs(&s->job) ? "see regent events" : s->job.text);
    } else if (a->backed_up.us == 0) {
        bool is_awaited = is_on_its_way && since_s(c, backups_last_taker(c->cluster)->job.changed) <= LONG_JOB_S;
        if (is_awaited || a->has_gap) return false;
        problem_is(p, PROBLEM_BACKUP_MISSING, "The store has no backup from which the present data can be restored.");
    } else if (every_s != 0 && age_s > every_s + (is_on_its_way ? LONG_JOB_S : LATE_BACKUP_S)) {
        problem_is(p, PROBLEM_BACKUP_MISSING, "A backup has been due for %lld min, so a restore takes ever longer.",
                   (age_s - every_s) / 60);
    } else {
        return false;
    }
    advise_backup(c, p);
    return true;
}

/* 'a' may be NULL. */
static bool find_unproven(const struct report_cluster *c, const struct host_archive *a, struct problem *p)
{
    if (c->cluster->backup_proof.has_failed) {
        problem_is(p, PROBLEM_PROOF_FAILED, "The proof of a backup has failed: %s.", c->cluster->backup_proof.text);
        problem_doing(p, "Regent deletes nothing that the last proven backup needs.");
        problem_next(p, "Take a new backup, then prove it: regent backup prove %s.", c->cluster->name);
        problem_offer(p, "backup take", c->cluster);
        return true;
    }
    if (a == NULL || a->from.us == 0 || c->cluster->backup_prove_s == 0) return false;
    /* The first proof is due with the first backup. */
    long long due_s = a->proven.us != 0 ? since_s(c, a->proven) - c->cluster->backup_prove_s : since_s(c, a->from);
    if (due_s <= LONG_JOB_S) return false;
    problem_is(p, PROBLEM_PROOF_OVERDUE, "The proof of a backup has been due for %lld hours.", due_s / HOUR_S);
    problem_doing(p, "Regent deletes nothing that the last proven backup needs, so the store may grow.");
    problem_next(p, "Start a proof, to see what hinders it.");
    TEXT_FORMAT(p->command, "regent backup prove %s", c->cluster->name);
    return true;
}

void problems_of_backups(const struct problem_search *s, const struct report_cluster *c)
{
    struct problem p;
    if (!fsm_has_store(c->cluster) || c->input == NULL || c->view == NULL || !observed_by_leader(c)) return;
    const struct host_archive *a = backups_archive(c->input);
    problem_clear(&p, "");
    if (find_archive_behind(c, &p)) s->found(s->arg, &p);
    bool is_stopped = p.code == PROBLEM_ARCHIVE_STOPPED; /* Then no backup can be taken. */
    if (a != NULL && find_gap(c, a, &p)) s->found(s->arg, &p);
    if (a != NULL && (find_damage(c, a, &p) || find_future_dates(c, a, &p))) s->found(s->arg, &p);
    if (a != NULL && !is_stopped && find_missing_backup(c, a, &p)) s->found(s->arg, &p);
    if (find_unproven(c, a, &p)) s->found(s->arg, &p);
}

/* The one write of `regent verify-deployment`: when it is harmless, and how it is sent (mysql/checkup.h).
 *
 * Happy path: a session on the master starts a short time limit there; the leader confirms master and epoch; the row is
 * written within that limit. Failure modes: the master is closed meanwhile, or the time is over: nothing is written,
 * and the next round tries again. The commit waits for an acker: this program gives up, and never sends another. */
#include "cmd/regent/deploy/checkup.h"
#include "cmd/regent/query.h"
#include "lib/clock.h"

enum { WRITES_MAX = 3, VALID_MIN_MS = 1000, COMMIT_MS = 5000 };

struct writing {
    struct checkup *c;
    struct checkup_write write;
};

/* ---- whether ---- */

static bool is_calm(json_t *cluster)
{
    const char *state = field(cluster, "state");
    bool works = text_equal(state, "ok") || text_equal(state, "degraded") || text_equal(state, "paused");
    return works && !json_is_object(json_object_get(cluster, "plan"));
}

static bool is_master_fit(const struct checkup *c)
{
    const struct view_facts *f = c->master != NULL ? c->master->facts : NULL;
    if (f == NULL || f->read_only || f->channels_n > 0 || checkup_is_standby(c)) return false;
    return f->identity[0] != '\0' && text_equal(f->identity, field(c->master->status, "identity"));
}

/* On an idle cluster a commit that waits would be the first one, and could be the cause of a failover. */
static bool find_obstacle(const struct checkup *c, struct text *why)
{
    if (!is_master_fit(c)) {
        text_add(why, "there is no master that is fit for it: see the point servers");
    } else if (json_is_object(json_object_get(c->cluster, "plan"))) {
        text_addf(why, "a plan runs on %s: see regent plan list, and try again when it has ended", c->spec.name);
    } else if (!is_calm(c->cluster)) {
        text_addf(why, "%s is %s: %s", c->spec.name, field(c->cluster, "state"), field(c->cluster, "text"));
    } else if (c->master->facts->source_enabled && !checkup_has_ackers(c)) {
        text_add(why, "its commit could wait for a semi-sync replica: see the point semi_sync");
    }
    for (const struct checkup_server *s = c->servers; why->len == 0 && s < c->servers + c->servers_n; s++) {
        if (s->row_error[0] == '\0' || checkup_is_delayed(s)) continue;
        text_addf(why, "regent.reign cannot be read on %s (%s), and without it the row would stop replication: see "
                       "regent cluster check", s->name, s->row_error);
    }
    return why->len > 0;
}

/* ---- which row ---- */

/* Also true when that is not known. */
static bool is_linked(struct checkup *c)
{
    struct client_answer a;
    json_t *ring = ask_about(&c->asker, CLIENT_CHANNEL_LIST, "", &a);
    bool is_listed = ring == NULL || find_named(ring, "clusters", c->spec.name) != NULL;

    json_decref(ring);
    return is_listed;
}

/* The old row is used again only when it is wherever its update arrives. Another cluster may never have got it. */
static bool is_everywhere(struct checkup *c)
{
    for (const struct checkup_server *s = c->servers; s < c->servers + c->servers_n; s++) {
        if (s->facts != NULL && !checkup_is_delayed(s) && s->row.id != c->master->row.id) return false;
    }
    return c->master->row.id != 0 && !is_linked(c);
}

/* ---- the write ---- */

static bool is_still_master(struct checkup *c)
{
    struct client_answer a;
    json_t *status = ask_about(&c->asker, CLIENT_STATUS, c->spec.name, &a);
    json_t *cluster = json_array_get(field_array(status, "clusters"), 0);
    bool is_same = is_calm(cluster) && text_equal(field(cluster, "master"), c->master->name) &&
                   number_at(cluster, "epoch") == number_at(c->cluster, "epoch");
    json_decref(status);
    return is_same;
}

static void take_failure(struct checkup *c, const struct db_result *answer)
{
    struct text why = TEXT_ON(c->written.why_not);
    if (c->written.is_open) {
        text_addf(&why, "its commit has not ended (%s), so those of clients may hang, too: see regent status",
                  answer->error);
    } else if (answer->status == DB_OK || checkup_is_withheld(answer)) {
        text_add(&why, "the leader did not confirm in time that it is the master, or another run writes: try again");
    } else {
        text_addf(&why, "%s: check the control account, and regent status", answer->error);
    }
}

static void take_write(struct checkup *c, const struct db_result *answer)
{
    struct checkup_written *w = &c->written;
    w->sent_n += !checkup_is_withheld(answer);
    w->is_open = answer->status == DB_TIMED_OUT;
    if (answer->status != DB_OK) {
        take_failure(c, answer);
        return;
    }
    *w = (struct checkup_written){.sent_n = w->sent_n, .row = checkup_read_row(answer),
                                  .epoch = number_at(c->cluster, "epoch"), .yes_tx = c->master->facts->yes_tx,
                                  .no_tx = c->master->facts->no_tx};
}

/* The time limit is that in which the managers would not even begin to replace a silent master. */
static void write_row(void *arg, unsigned step, const struct db_result *answer, struct text *sql)
{
    enum { BEGIN, WRITE, END };
    struct writing *w = arg;
    struct checkup *c = w->c;
    uint32_t valid_ms = c->spec.timeout_ms > VALID_MIN_MS ? c->spec.timeout_ms : VALID_MIN_MS;
    if (step == BEGIN && c->spec.filters[0] != '\0') text_add(sql, "USE regent;\n"); /* For the do_db filters. */
    if (step == BEGIN) checkup_write_begin(c->spec.flavour, valid_ms, sql);
    else if (step == END) take_write(c, answer);
    else if (answer->status == DB_OK && is_still_master(c)) checkup_write_row(&w->write, sql);
    else take_failure(c, answer);
}

static void take_round(struct checkup *c)
{
    struct checkup_written *w = &c->written;
    const struct view_facts *f = c->master != NULL ? c->master->facts : NULL;
    if (w->epoch != number_at(c->cluster, "epoch")) w->row.id = 0; /* It says nothing about a new master. */
    if (w->row.id == 0 || w->position[0] != '\0' || f == NULL) return;
    (void)TEXT_COPY(w->position, f->executed);
    w->was_acknowledged = f->source_on && f->yes_tx > w->yes_tx && f->no_tx == w->no_tx;
}

bool checkup_write(struct checkup *c)
{
    struct checkup_written *written = &c->written;
    take_round(c);
    bool is_due = written->row.id == 0 || (!written->was_acknowledged && checkup_has_ackers(c));
    if (!is_due || written->is_open || written->sent_n == WRITES_MAX) return false;
    struct text why = TEXT_ON(written->why_not);
    if (find_obstacle(c, &why)) return false;
    struct writing w = {c, {.flavour = c->spec.flavour, .cluster = c->spec.name, .label = c->label,
                            .identity = c->master->facts->identity, .epoch = number_at(c->cluster, "epoch"),
                            .is_new = !is_everywhere(c)}};
    /* Linked clusters share the table, so the next number could be that of another cluster's row. */
    w.write.id = w.write.is_new ? (uint64_t)clock_wall().us : c->master->row.id;
    talks_run(c->spec.flavour, &(struct talk){&c->control, c->master->address, write_row, &w}, 1, COMMIT_MS);
    return written->why_not[0] == '\0';
}

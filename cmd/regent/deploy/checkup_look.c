/* One round of `regent verify-deployment`: asks the managers, then all servers at once. Changes nothing. */
#include <string.h>
#include <zlib.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/deploy/checkup.h"
#include "cmd/regent/query.h"
#include "mysql/probe.h"

bool checkup_is_delayed(const struct checkup_server *s)
{
    return s->facts != NULL && s->facts->channels_n > 0 && s->facts->channels[0].delay_s > 0;
}

/* ---- the managers ---- */

/* A refusal is an answer, too, and has its reason in the steps. */
static void ask_dry_run(struct checkup *c)
{
    struct client_request r = {.op = CLIENT_FAILOVER, .dry_run = true};
    struct client_answer a;
    (void)TEXT_COPY(r.cluster, c->spec.name);
    (void)asker_ask(&c->asker, &r, false, &a);
    c->dry_run = a.json != NULL ? json_loads(a.json, 0, NULL) : NULL;
    (void)TEXT_COPY(c->dry_run_error, a.text);
    client_answer_fini(&a);
}

/* The servers are those of the status, which may have changed since the declaration was read. */
static void take_servers(struct checkup *c)
{
    json_t *list = field_array(c->cluster, "servers");
    c->servers_n = json_array_size(list) < FSM_SERVERS_MAX ? (unsigned)json_array_size(list) : FSM_SERVERS_MAX;
    c->spec.servers_n = (uint8_t)c->servers_n;
    for (unsigned i = 0; i < c->servers_n; i++) {
        json_t *status = json_array_get(list, i);
        struct checkup_server *s = &c->servers[i];
        *s = (struct checkup_server){.checkup = c, .status = status, .name = text_at(status, "name"),
                                     .address = text_at(status, "address")};
        s->is_left_out = text_equal(field(status, "health"), "maintenance");
        if (text_equal(s->name, field(c->cluster, "master"))) c->master = s;
        (void)TEXT_COPY(c->spec.servers[i].name, s->name);
        (void)TEXT_COPY(c->spec.servers[i].address, s->address);
    }
}

/* A row with this label was written while all of these servers replicated, so it reaches each of them. */
static void make_label(struct checkup *c)
{
    uLong sum = crc32(0, NULL, 0);
    for (unsigned i = 0; i < c->servers_n; i++) {
        const char *name = c->servers[i].name, *identity = field(c->servers[i].status, "identity");
        sum = crc32(sum, (const Bytef *)name, (uInt)strlen(name) + 1);
        sum = crc32(sum, (const Bytef *)identity, (uInt)strlen(identity) + 1);
    }
    TEXT_FORMAT(c->label, "verify-deployment %08lx", sum);
}

/* ---- the servers ---- */

static void try_write(void *arg, unsigned step, const struct db_result *answer, struct text *sql)
{
    struct checkup_server *s = arg;
    if (step == 0) {
        text_add(sql, checkup_impossible_write);
        return;
    }
    s->refuses = checkup_is_refused_as_closed(answer);
    (void)TEXT_COPY(s->write_error, answer->error);
}

static void take_probe(struct checkup_server *s, const struct db_result *answer)
{
    struct text error = TEXT_ON(s->seen->error);
    s->seen->outcome = probe_read(s->checkup->spec.flavour, answer, &s->seen->facts, &error);
    if (s->seen->outcome == VIEW_OK) s->facts = &s->seen->facts;
}

static void read_server(void *arg, unsigned step, const struct db_result *answer, struct text *sql)
{
    enum { PROBE, ROW, WRITE };
    struct checkup_server *s = arg;
    const struct checkup *c = s->checkup;
    const struct checkup_write row = {.cluster = c->spec.name, .label = c->label, .id = c->written.row.id};
    if (step == PROBE) {
        probe_write(c->spec.flavour, sql);
    } else if (step == ROW) {
        take_probe(s, answer);
        if (s->facts != NULL) checkup_write_question(&row, sql);
    } else {
        if (step == WRITE && answer->status == DB_OK) s->row = checkup_read_row(answer);
        else if (step == WRITE) (void)TEXT_COPY(s->row_error, answer->error);
        if (s != c->master) try_write(s, step - WRITE, answer, sql);
    }
}

static void read_servers(struct checkup *c)
{
    struct talk talks[TALKS_MAX];
    unsigned n = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        struct checkup_server *s = &c->servers[i];
        s->seen = looked_server(c->looked, i);
        if (!s->is_left_out) talks[n++] = (struct talk){&c->probe, s->address, read_server, s};
    }
    talks_run(c->spec.flavour, talks, n, CHECKUP_ANSWER_MS);
    looked_finish(c->looked);
}

/* A probe account that is the control account, too, is exempt from read_only. */
static void try_as_replication(struct checkup *c)
{
    struct talk talks[TALKS_MAX];
    unsigned n = 0;
    for (struct checkup_server *s = c->servers; s < c->servers + c->servers_n; s++) {
        if (s == c->master || s->facts == NULL || !s->facts->read_only || s->refuses) continue;
        talks[n++] = (struct talk){&c->replication, s->address, try_write, s};
    }
    talks_run(c->spec.flavour, talks, n, CHECKUP_ANSWER_MS);
}

bool checkup_look(struct checkup *c, struct client_answer *a)
{
    c->index_before = number_at(c->members, "index");
    checkup_forget(c);
    c->status = ask_about(&c->asker, CLIENT_STATUS, c->spec.name, a);
    c->members = c->status != NULL ? ask_about(&c->asker, CLIENT_MEMBER_LIST, "", a) : NULL;
    if (c->members == NULL) return false;
    c->cluster = json_array_get(field_array(c->status, "clusters"), 0);
    ask_dry_run(c);
    take_servers(c);
    make_label(c);
    c->looked = looked_new(&c->spec);
    read_servers(c);
    try_as_replication(c);
    return true;
}

void checkup_forget(struct checkup *c)
{
    json_decref(c->status);
    json_decref(c->members);
    json_decref(c->dry_run);
    looked_free(c->looked);
    c->status = c->members = c->dry_run = c->cluster = NULL;
    c->looked = NULL;
    c->master = NULL;
    c->servers_n = 0;
}

/* Finds the servers of a cluster from one of them: sources by their channels, replicas by what they registered with
 * their source. See survey.h.
 *
 * Failure modes: a replica without report_host is looked for at the hosts that receive the binary log, at the ports
 * that replicas report, or at the source's port if the account may not list them; an address without a replica of the
 * cluster is then dropped. A server that is found under two addresses counts once. */
#include <errno.h>
#include <string.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/survey.h"
#include "config/types.h"
#include "lib/base/text.h"
#include "lib/net/address.h"
#include "model/words.h"

enum { ROUNDS_MAX = 6 };

/* Adds a server that is not there yet, while there is room. */
static void add(struct looked *l, const char *host, uint16_t port, fsm_set *guessed)
{
    struct fsm_cluster *c = looked_cluster(l);
    bool is_v6 = strchr(host, ':') != NULL;
    char address[FSM_ADDRESS_SIZE];
    struct text t = TEXT_ON(address);
    text_addf(&t, "%s%s%s:%u", is_v6 ? "[" : "", host, is_v6 ? "]" : "", port);
    if (host[0] == '\0' || port == 0 || t.cut || !config_address_is_right(address)) return;
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (text_equal(c->servers[i].address, address)) return;
    if (c->servers_n == FSM_SERVERS_MAX) return;
    if (guessed != NULL) *guessed |= FSM_BIT(c->servers_n);
    (void)TEXT_COPY(c->servers[c->servers_n++].address, address);
}

static void swap(struct looked *l, uint8_t a, uint8_t b)
{
    struct fsm_server server = looked_cluster(l)->servers[a];
    struct view_observation observation = *looked_server(l, a);
    struct survey survey = l->surveys[a];
    looked_cluster(l)->servers[a] = looked_cluster(l)->servers[b];
    looked_cluster(l)->servers[b] = server;
    *looked_server(l, a) = *looked_server(l, b);
    *looked_server(l, b) = observation;
    l->surveys[a] = l->surveys[b];
    l->surveys[b] = survey;
}

static void drop(struct looked *l, uint8_t server)
{
    struct fsm_cluster *c = looked_cluster(l);
    uint8_t last = (uint8_t)(c->servers_n - 1);
    if (server != last) swap(l, server, last);
    memset(&c->servers[last], 0, sizeof c->servers[last]);
    memset(looked_server(l, last), 0, sizeof *looked_server(l, last));
    memset(&l->surveys[last], 0, sizeof l->surveys[last]);
    c->servers_n = last;
}

/* True when it was read under another address before. */
static bool is_known(const struct looked *l, uint8_t server)
{
    const struct view_facts *f = &looked_server(l, server)->facts;
    for (uint8_t i = 0; i < server; i++) {
        const struct view_facts *other = &looked_server(l, i)->facts;
        if (f->set && other->set && f->server_id == other->server_id && f->started_s == other->started_s) return true;
    }
    return false;
}

static bool has_id(const struct looked *l, uint32_t server_id)
{
    for (uint8_t i = 0; i < looked_cluster(l)->servers_n; i++)
        if (looked_server(l, i)->facts.set && looked_server(l, i)->facts.server_id == server_id) return true;
    return false;
}

/* A host that only saves the binary log may run a server of another cluster. */
static bool is_replica(const struct looked *l, uint8_t server)
{
    const struct view_observation *o = looked_server(l, server);
    for (uint8_t i = 0; o->outcome == VIEW_OK && i < o->facts.channels_n && i < VIEW_CHANNELS_MAX; i++)
        if (has_id(l, o->facts.channels[i].source_server_id)) return true;
    return false;
}

/* From the back, so that the place of the others stays. */
static void drop_mistakes(struct looked *l, uint8_t first, fsm_set guessed)
{
    for (uint8_t i = looked_cluster(l)->servers_n; i-- > first;) {
        bool is_wrong_guess = fsm_set_has(guessed, i) && !is_replica(l, i);
        if (is_wrong_guess || is_known(l, i)) drop(l, i);
    }
}

static void add_neighbours(struct looked *l, uint8_t server, fsm_set *guessed)
{
    const struct view_facts *f = &looked_server(l, server)->facts;
    const struct survey *s = &l->surveys[server];
    if (!f->set) return;
    /* With several channels, the default one is the cluster's. */
    for (uint8_t i = 0; i < f->channels_n && i < VIEW_CHANNELS_MAX; i++) {
        const struct view_channel *ch = &f->channels[i];
        bool is_of_cluster = f->channels_n == 1 || ch->name[0] == '\0';
        if (is_of_cluster && !has_id(l, ch->source_server_id)) add(l, ch->source_host, ch->source_port, NULL);
    }
    for (uint8_t i = 0; i < s->replicas_n; i++) {
        if (has_id(l, s->replicas[i].server_id)) continue;
        add(l, s->replicas[i].host, s->replicas[i].port, NULL);
        for (uint8_t h = 0; s->replicas[i].host[0] == '\0' && h < s->hosts_n; h++)
            add(l, s->hosts[h], s->replicas[i].port, guessed);
    }
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    if (s->replicas_n > 0 || address_split(looked_cluster(l)->servers[server].address, host, sizeof host, &port) != 0)
        return;
    for (uint8_t h = 0; h < s->hosts_n; h++) add(l, s->hosts[h], port, guessed);
}

static bool is_taken(const struct looked *l, uint8_t server, enum setting_id setting, const char *name)
{
    for (uint8_t i = 0; i < looked_cluster(l)->servers_n; i++) {
        if (i < server && text_equal(looked_cluster(l)->servers[i].name, name)) return true;
        if (i != server && text_equal(l->surveys[i].settings[setting].value, name)) return true;
    }
    return false;
}

/* Its report_host or its host's name, when no other server has the same. Else db1, db2, ..., but never the name of
 * another server's host: an operator would work on the wrong machine. */
static void name_server(struct looked *l, uint8_t server)
{
    static const enum setting_id sources[] = {SETTING_REPORT_HOST, SETTING_HOSTNAME};
    struct fsm_server *s = &looked_cluster(l)->servers[server];
    for (unsigned i = 0; i < ARRAY_LEN(sources); i++) {
        const char *name = l->surveys[server].settings[sources[i]].value;
        bool is_name = config_type_name.check(name) && strspn(name, "0123456789.") < strlen(name);
        if (is_name && !is_taken(l, server, sources[i], name) && TEXT_COPY(s->name, name)) return;
    }
    unsigned number = server;
    do {
        TEXT_FORMAT(s->name, "db%u", ++number);
    } while (is_taken(l, server, SETTING_REPORT_HOST, s->name) || is_taken(l, server, SETTING_HOSTNAME, s->name));
}

/* Master, backup, then the others. */
static void order(struct looked *l)
{
    struct fsm_cluster *c = looked_cluster(l);
    uint8_t master, backup;
    check_find_roles(c, l->view, &master, &backup);
    swap(l, 0, master);
    if (backup == 0) backup = master;
    if (backup != FSM_SERVER_NONE) swap(l, 1, backup);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool is_backup = i == 1 && backup != FSM_SERVER_NONE;
        c->servers[i].declared = i == 0 ? ROLE_MASTER : is_backup ? ROLE_BACKUP : ROLE_REPLICA;
        name_server(l, i);
    }
}

static void declare(const struct looked *l, struct fsm_cluster_spec *spec)
{
    const struct fsm_cluster *c = looked_cluster(l);
    spec->flavour = c->flavour;
    spec->servers_n = c->servers_n;
    for (uint8_t i = 0; i < c->servers_n; i++) fsm_server_settings_get(&c->servers[i], &spec->servers[i]);
}

/* MariaDB answers the probe of MySQL as far as its version; the other way round the session fails before. */
static void read_first(struct looked *l, const struct db_endpoint *reader)
{
    struct view_observation *o = looked_server(l, 0);
    looked_cluster(l)->flavour = FLAVOUR_MYSQL;
    looked_read(l, 0, reader, false);
    if (o->outcome != VIEW_UNSUPPORTED || words_is_mysql(o->facts.version)) return;
    looked_cluster(l)->flavour = FLAVOUR_MARIADB;
    looked_read(l, 0, reader, false);
}

struct looked *look_around(struct fsm_cluster_spec *spec, const char *address, const struct db_endpoint *reader,
                           struct err *e)
{
    struct looked *l = looked_new(spec);
    uint8_t first = 0;
    fsm_set guessed = 0;
    (void)TEXT_COPY(looked_cluster(l)->servers[0].address, address);
    looked_cluster(l)->servers_n = 1;
    for (unsigned round = 0; round < ROUNDS_MAX && first < looked_cluster(l)->servers_n; round++) {
        if (round == 0) read_first(l, reader);
        else looked_read(l, first, reader, false);
        if (looked_server(l, 0)->outcome != VIEW_OK) break;
        drop_mistakes(l, first, guessed);
        uint8_t read_n = looked_cluster(l)->servers_n;
        for (guessed = 0; first < read_n; first++) add_neighbours(l, first, &guessed);
    }
    const struct view_observation *start = looked_server(l, 0);
    if (start->outcome != VIEW_OK) {
        (void)err_set(e, -EHOSTUNREACH, "%s cannot be read: %s (%s)", address, view_outcome_text(start->outcome),
                      start->error);
        looked_free(l);
        return NULL;
    }
    order(l);
    looked_finish(l);
    declare(l, spec);
    return l;
}

/* `regent host add`: a bare host gets the server and the agent of a cluster, by the script deploy/script/add_host.sh.
 *
 * Happy path: the managers name the hosts of the cluster, and one of them with an agent is the model for the new one.
 * The command ends when the leader hears the new agent. Failure modes: the script says where it has stopped, and
 * continues when it is repeated. */
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cmd/regent/program.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "deploy/configure/answers.h"
#include "deploy/configure/script.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/address.h"

enum { HOSTS_MAX = FSM_SERVERS_MAX + FSM_MEMBERS_MAX + 1, MODEL_MS = 15000, REPORT_MS = 30000, POLL_US = 200000 };

struct addition {
    struct asker asker;
    json_t *status, *cluster, *members; /* 'cluster' is a part of 'status'. */
    struct answers_host hosts[HOSTS_MAX]; /* The new one first, then servers, then hosts with only a manager. */
    unsigned hosts_n, servers_n;
    bool is_declared; /* The new host replaces that of a server, or the command is repeated. */
    const char *model;
    uint16_t port;
};

static int choose_cluster(struct addition *a, struct err *e)
{
    json_t *clusters = field_array(a->status, "clusters");
    a->cluster = json_array_get(clusters, 0);
    if (a->cluster == NULL) return err_set(e, -EINVAL, "there is no cluster yet: `regent deploy` makes one");
    if (json_array_size(clusters) > 1) return err_set(e, -EINVAL, "there are several clusters: name one by --cluster");
    if (!text_equal(field(a->cluster, "flavour"), "ndb")) return 0;
    return err_set(e, -EINVAL, "%s is an NDB cluster, whose hosts have no agents", field(a->cluster, "name"));
}

static struct answers_host *find_host(struct addition *a, const char *name, const char *address)
{
    for (struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        if (text_equal(h->name, name) || text_equal(h->address, address)) return h;
    }
    return NULL;
}

static int take_new_host(struct addition *a, const char *word, struct err *e)
{
    if (answers_is_ip(word)) return err_set(e, -EINVAL, "the host needs a name, too, like db5=%s", word);
    return answers_take_host(&a->hosts[0], word, "", e);
}

/* The master is the model only when no other server has an agent. */
static int take_servers(struct addition *a, struct err *e)
{
    const struct answers_host *new = &a->hosts[0];
    json_t *servers = field_array(a->cluster, "servers");
    a->hosts_n = 1;
    for (size_t i = 0; i < json_array_size(servers) && i < FSM_SERVERS_MAX; i++) {
        json_t *server = json_array_get(servers, i);
        struct answers_host *h = &a->hosts[a->hosts_n];
        uint16_t port = 0;
        (void)TEXT_COPY(h->name, field(server, "name"));
        if (address_split(field(server, "address"), h->address, sizeof h->address, &port) != 0) continue;
        if (text_equal(h->name, new->name) != text_equal(h->address, new->address)) {
            return err_set(e, -EEXIST, "the cluster has the server %s at %s: a new host needs another name and "
                                       "address, and one that replaces it both of these", h->name, h->address);
        }
        a->is_declared |= text_equal(h->name, new->name);
        if (text_equal(h->name, new->name)) continue;
        a->hosts_n++;
        bool works = text_equal(field(server, "health"), "ok");
        if (!works || !flag_at(json_object_get(server, "agent"), "connected")) continue;
        if (a->model != NULL && text_equal(h->name, field(a->cluster, "master"))) continue;
        a->model = h->name;
        a->port = port;
    }
    a->servers_n = a->hosts_n;
    if (a->model != NULL) return 0;
    return err_set(e, -ENOENT, "no other server of %s is ok and has an agent, so the new host has no model, and would "
                               "get no data: see `regent status`, and agent.md", field(a->cluster, "name"));
}

/* A manager whose name is also that of another host goes by its address. */
static void print_managers(struct addition *a, FILE *out)
{
    static char entries[FSM_MEMBERS_MAX][FSM_NAME_SIZE + FSM_ADDRESS_SIZE + 32];
    const char *names[FSM_MEMBERS_MAX], *group[FSM_MEMBERS_MAX];
    json_t *members = field_array(a->members, "members");
    unsigned n = 0;
    for (size_t i = 0; i < json_array_size(members) && n < FSM_MEMBERS_MAX; i++) {
        json_t *member = json_array_get(members, i);
        struct answers_host *h = &a->hosts[a->hosts_n];
        const char *name = field(member, "name"), *address = field(member, "address");
        uint16_t port;
        if (address_split(address, h->address, sizeof h->address, &port) != 0) continue;
        (void)TEXT_COPY(h->name, find_host(a, name, "") == NULL ? name : h->address);
        const struct answers_host *known = find_host(a, "", h->address);
        a->hosts_n += known == NULL;
        names[n] = known != NULL ? known->name : h->name;
        (void)snprintf(entries[n], sizeof entries[n], "{name: %s, address: '%s'}", name, address);
        group[n] = entries[n];
        n++;
    }
    script_print_list(out, "MANAGERS", names, n);
    script_print_list(out, "GROUP", group, n < CONFIG_GROUP_MAX ? n : CONFIG_GROUP_MAX);
}

static void print_script(struct addition *a, const struct cli *cli, FILE *out)
{
    const char *names[HOSTS_MAX], *addresses[HOSTS_MAX];
    char regent[PATH_MAX];
    program_find("regent", regent);
    print_managers(a, out);
    for (unsigned i = 0; i < a->hosts_n; i++) {
        names[i] = a->hosts[i].name;
        addresses[i] = a->hosts[i].address;
    }
    script_print_list(out, "HOSTS", names, a->hosts_n);
    script_print_list(out, "ADDRESSES", addresses, a->hosts_n);
    script_print_list(out, "SERVERS", names, a->servers_n);
    script_print_variable(out, "CLUSTER", field(a->cluster, "name"));
    script_print_variable(out, "FLAVOUR", field(a->cluster, "flavour"));
    script_print_variable(out, "MASTER", field(a->cluster, "master"));
    script_print_variable(out, "STORE", text_at(json_object_get(a->cluster, "backups"), "store"));
    script_print_variable(out, "NEW", a->hosts[0].name);
    script_print_variable(out, "MODEL", a->model);
    script_print_variable(out, "CA_DIR", cli->dir != NULL ? cli->dir : "");
    script_print_variable(out, "REGENT", regent);
    fprintf(out, "PORT=%u\n", a->port);
    script_print_code(out, add_host_sh);
}

/* Returns its exit code, or a negative errno. The script reads itself again for each host. */
static int run_script(struct addition *a, const struct cli *cli, struct err *e)
{
    char path[64];
    int fd = memfd_create("add_host.sh", 0);
    FILE *out = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (out == NULL) return err_errno(e, -errno, "cannot make the script");
    print_script(a, cli, out);
    MUST(fflush(out) == 0);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    const char *argv[] = {"bash", path, "--deb", cli->package != NULL ? cli->package : "", "--ssh",
                          cli->ssh != NULL ? cli->ssh : "", cli->dry_run ? "--dry-run" : NULL, NULL};
    int code = subprocess_run(&(struct subprocess_options){.argv = argv}, e);
    (void)fclose(out);
    return code;
}

static bool has_reported(struct addition *a)
{
    struct client_answer answer;
    json_t *list = ask_about(&a->asker, CLIENT_AGENT_LIST, field(a->cluster, "name"), &answer);
    json_t *servers = field_array(list, "servers");
    bool has = false;
    for (size_t i = 0; i < json_array_size(servers); i++) {
        json_t *server = json_array_get(servers, i);
        has |= text_equal(field(server, "server"), a->hosts[0].name) &&
               flag_at(json_object_get(server, "agent"), "connected");
    }
    json_decref(list);
    return has;
}

static bool has_zones(const struct addition *a)
{
    json_t *servers = field_array(a->cluster, "servers");
    for (size_t i = 0; i < json_array_size(servers); i++) {
        if (text_at(json_array_get(servers, i), "zone")[0] != '\0') return true;
    }
    return false;
}

static int await_agent(struct addition *a, struct err *e)
{
    const struct answers_host *h = &a->hosts[0];
    const char *cluster = field(a->cluster, "name");
    for (struct mono end = mono_add_ms(clock_mono(), REPORT_MS); !has_reported(a); (void)usleep(POLL_US)) {
        if (mono_before(clock_mono(), end)) continue;
        return err_set(e, -ETIMEDOUT, "the agent of %s runs, but the leader does not hear it: the host must reach the "
                                      "managers' port; see journalctl -u regent-agent there", h->name);
    }
    printf("\n%s is ready, and its agent reports. ", h->name);
    if (a->is_declared) {
        printf("If its server has no data yet, and `regent agent list` shows no rebuild of it:\n\n"
               "    regent server rebuild %s %s\n", cluster, h->name);
    } else {
        printf("To make it a replica%s:\n\n", has_zones(a) ? ", add its --zone to this" : "");
        printf(strchr(h->address, ':') != NULL ? "    regent server add %s %s '[%s]:%u'\n"
                                               : "    regent server add %s %s %s:%u\n",
               cluster, h->name, h->address, a->port);
    }
    return 0;
}

/* The agents need some seconds to find a new leader. */
static int await_model(struct addition *a, struct err *e)
{
    struct mono end = mono_add_ms(clock_mono(), MODEL_MS);
    int rv;
    while ((rv = take_servers(a, e)) == -ENOENT && mono_before(clock_mono(), end)) {
        struct client_answer answer;
        (void)usleep(POLL_US);
        json_t *status = ask_about(&a->asker, CLIENT_STATUS, field(a->cluster, "name"), &answer);
        if (status == NULL) continue;
        json_decref(a->status);
        a->status = status;
        a->cluster = json_array_get(field_array(status, "clusters"), 0);
    }
    return rv;
}

static enum client_code add(struct addition *a, const struct cli *cli)
{
    struct err e = {0};
    int rv = choose_cluster(a, &e);
    if (rv == 0) rv = await_model(a, &e);
    if (rv == 0) rv = run_script(a, cli, &e);
    if (rv > 0) return rv == CLIENT_REFUSED || rv == CLIENT_USAGE ? (enum client_code)rv : CLIENT_FAILED;
    if (rv == 0 && !cli->dry_run) rv = await_agent(a, &e);
    return exit_code_of(rv, &e);
}

enum client_code run_host_add(const struct cli *cli)
{
    static struct addition a;
    char cluster[FSM_NAME_SIZE];
    struct err e = {0};
    struct client_answer answer;
    if (cli->json) (void)err_set(&e, -EINVAL, "`host add` does not take --json");
    if (cli->json || take_new_host(&a, cli->args[0], &e) != 0) return refuse(CLIENT_USAGE, "%s", e.text);
    if (!take_name(cluster, cli->cluster != NULL ? cli->cluster : "") || !start_asker(cli, &a.asker)) {
        return CLIENT_USAGE;
    }
    a.status = ask_about(&a.asker, CLIENT_STATUS, cluster, &answer);
    a.members = a.status != NULL ? ask_about(&a.asker, CLIENT_MEMBER_LIST, "", &answer) : NULL;
    enum client_code code = a.members != NULL ? add(&a, cli) : print_failure(&answer);
    json_decref(a.status);
    json_decref(a.members);
    asker_fini(&a.asker);
    return code;
}

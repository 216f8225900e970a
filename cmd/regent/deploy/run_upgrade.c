/* regent upgrade: takes managers and agents to a new package, one host after the other (docs/operate/upgrade.md).
 *
 * It keeps no state of its own: the hosts say what they have, so a repeated command continues. Failure modes: a check
 * before the first change fails (exit code 5); a doubt after it (exit code 1, and no further host is touched). */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/regent/deploy/upgrade_group.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/file.h"

enum { PACKAGE_SIZE_MAX = 256 << 20, LIST_SIZE = 512 };
/* A manager that has just died looks well for a second, and systemd starts it again after two. */
enum { CHECK_LIMIT_MS = 8000, CHECK_STEADY_MS = 1200, BACK_LIMIT_MS = 60000, BACK_STEADY_MS = 3000 };

#define DEB_BEGINNING "!<arch>\ndebian-binary"
#define RPM_BEGINNING "\xed\xab\xee\xdb"

struct upgrade {
    struct upgrade_package package;
    struct upgrade_group group;
};

static bool has_failed(struct upgrade *u, int rv, const struct err *e)
{
    if (rv != 0) (void)TEXT_COPY(u->group.why, e->text);
    return rv != 0;
}

/* The rest is for the hosts to judge: this machine may have neither dpkg nor rpm. */
static int read_package(struct upgrade_package *package, const struct cli *cli, struct err *e)
{
    MUST(cli->args_n <= UPGRADE_FILES_MAX);
    for (unsigned i = 0; i < cli->args_n; i++) {
        struct upgrade_file *file = &package->files[package->files_n++];
        if (file_read(cli->args[i], PACKAGE_SIZE_MAX, &file->data, &file->size, e) != 0) return e->code;
        if (strncmp(file->data, DEB_BEGINNING, strlen(DEB_BEGINNING)) == 0) continue;
        if (strncmp(file->data, RPM_BEGINNING, strlen(RPM_BEGINNING)) == 0) continue;
        return err_set(e, -EINVAL, "%s is no Debian package and no RPM: name Regent's .deb or .rpm", cli->args[i]);
    }
    return 0;
}

/* ---- what is printed ---- */

static void print_addresses(FILE *out, const char *first, const struct upgrade_host *from,
                            const struct upgrade_host *end)
{
    char list[LIST_SIZE];
    struct text t = TEXT_ON(list);
    for (; from < end; from++) text_addf(&t, "%s%s", t.len > 0 ? ", " : "", from->address);
    fputs(first, out);
    put_safe(out, t.len > 0 ? list : "none");
    if (t.cut) fputs(" ...", out);
}

static void print_host(const char *first, const struct upgrade_host *host, const struct upgrade_look *look)
{
    char line[LIST_SIZE];
    struct text t = TEXT_ON(line);
    upgrade_describe_host(host, &t);
    if (host->is_done) text_addf(&t, ": has %s", host->offered);
    else text_addf(&t, ": %s to %s", host->installed, host->offered);
    if (!host->has_package && text_equal(host->installed, host->offered)) text_add(&t, ", another build");
    if (text_equal(host->manager, field(look->members, "leader"))) text_add(&t, "; the leader");
    if (upgrade_mastered_by(look, host) != NULL) text_add(&t, "; a master");
    if (host->is_unfinished) text_add(&t, "; an earlier upgrade has stopped here");
    put_safe_line(stdout, first, line);
}

static void print_clusters_not_ok(const struct upgrade_look *look)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(field_array(look->status, "clusters"), i, cluster)
    {
        char line[UPGRADE_WHY_SIZE];
        TEXT_FORMAT(line, "%s is %s: %s", field(cluster, "name"), field(cluster, "state"), field(cluster, "text"));
        if (!text_equal(field(cluster, "state"), "ok")) put_safe_line(stdout, "Note: cluster ", line);
    }
}

static void print_lifted_leases(struct upgrade_group *g)
{
    json_t *cluster;
    size_t i;
    (void)upgrade_read(g); /* Else the last look has to do. */
    json_array_foreach(field_array(g->now.status, "clusters"), i, cluster)
    {
        if (!upgrade_is_lifted(cluster)) continue;
        fprintf(stderr, "%s has no lease and no automatic failover for up to %d minutes. When the agent of its master "
                "runs steadily, end that: regent maintenance off %s %s\n", field(cluster, "name"),
                UPGRADE_WINDOW_S / 60, field(cluster, "name"), field(cluster, "master"));
    }
}

/* 'at': the first host that is not done; it may be the end of the list. */
static enum client_code stop(struct upgrade *u, const struct upgrade_host *at)
{
    struct upgrade_group *g = &u->group;
    const struct upgrade_host *end = g->hosts.list + g->hosts.n;
    bool is_in_doubt = at < end && at->is_unfinished;
    put_safe_line(stderr, "regent: the upgrade has stopped: ", g->why);
    print_addresses(stderr, "  upgraded:    ", g->hosts.list, at);
    print_addresses(stderr, "\n  in doubt:    ", at, at + is_in_doubt);
    print_addresses(stderr, "\n  not touched: ", at + is_in_doubt, end);
    fputs("\nRepair that, then repeat the command, with this package or a corrected one: it continues. The way back is "
          "in docs/operate/upgrade.md.\n", stderr);
    if (is_in_doubt && at->manager[0] != '\0') {
        fprintf(stderr, "Until `regent member list` shows %s without lag, stop no other manager: the group may need "
                "all of them.\n", at->manager);
        if (at->is_here) fputs("While the manager of this host is down, name another one with --connect.\n", stderr);
    }
    print_lifted_leases(g);
    return CLIENT_FAILED;
}

static enum client_code refuse_upgrade(const struct upgrade *u)
{
    put_safe_line(stderr, "regent: ", u->group.why);
    fputs("Nothing was changed.\n", stderr);
    return u->group.code == CLIENT_NO_LEADER ? CLIENT_NO_LEADER : CLIENT_REFUSED;
}

/* ---- the steps ---- */

static struct upgrade_host *next_host(struct upgrade_group *g)
{
    struct upgrade_host *host = g->hosts.list;
    upgrade_sort_hosts(&g->hosts, &g->now); /* Each time: the leader may have changed. */
    while (host < g->hosts.list + g->hosts.n && host->is_done) host++;
    return host;
}

static bool await_ready(struct upgrade_group *g, const struct upgrade_host *next, int64_t limit_ms)
{
    bool is_excused = next < g->hosts.list + g->hosts.n && next->is_unfinished;
    return upgrade_await(g, (struct upgrade_wait){.limit_ms = limit_ms, .steady_ms = CHECK_STEADY_MS,
                                                  .excused = is_excused ? next : NULL});
}

static bool check_all(struct upgrade *u)
{
    struct upgrade_group *g = &u->group;
    struct err e = {0};
    if (!upgrade_read(g) || has_failed(u, upgrade_find_hosts(&g->hosts, &g->now, &e), &e)) return false;
    for (struct upgrade_host *host = g->hosts.list; host < g->hosts.list + g->hosts.n; host++) {
        put_safe_line(stdout, "Checking ", host->address);
        if (has_failed(u, upgrade_inspect(&u->package, host, &e), &e)) return false;
    }
    if (has_failed(u, upgrade_match_hosts(&g->hosts, &e), &e)) return false;
    return await_ready(g, next_host(g), CHECK_LIMIT_MS);
}

static bool upgrade_host(struct upgrade *u, struct upgrade_host *host)
{
    struct upgrade_group *g = &u->group;
    struct upgrade_wait back = {.limit_ms = BACK_LIMIT_MS, .steady_ms = BACK_STEADY_MS};
    char pids[UPGRADE_WORD_SIZE];
    struct err e = {0};
    back.has_new_judge = text_equal(host->manager, field(g->now.members, "leader"));
    if (back.has_new_judge && !(upgrade_hand_over(g, host) && upgrade_await(g, back))) return false;
    if (!upgrade_lift_leases(g, host)) return false;
    puts("  installing");
    host->is_unfinished = true;
    if (has_failed(u, upgrade_install(&u->package, host, pids, &e), &e)) return false;
    puts("  waiting until the group and the clusters are as before");
    back.has_new_judge = text_equal(host->manager, field(g->now.members, "leader")); /* The only voter. */
    back.is_lifted = true;
    if (!upgrade_await(g, back) || !upgrade_restore_leases(g)) return false;
    back.is_lifted = false;
    back.steady_ms = CHECK_STEADY_MS;
    if (!upgrade_await(g, back) || has_failed(u, upgrade_finish(&u->package, host, pids, &e), &e)) return false;
    host->is_unfinished = false;
    host->is_done = true;
    return true;
}

/* A leader knows only the agents that have reported to it, so one may have turned up since. */
static bool has_missed_an_agent(struct upgrade_group *g)
{
    struct upgrade_hosts *found = calloc(1, sizeof *found);
    struct err e = {0};
    int missed_n = 0;
    MUST(found != NULL);
    if (upgrade_find_hosts(found, &g->now, &e) != 0) found->n = 0;
    for (unsigned i = 0; i < found->n; i++) missed_n += found->list[i].server[0] != '\0';
    for (unsigned i = 0; i < g->hosts.n; i++) missed_n -= g->hosts.list[i].server[0] != '\0';
    free(found);
    if (missed_n > 0) (void)TEXT_COPY(g->why, "an agent reports that did not at the start, and may be an old one");
    return missed_n > 0;
}

static enum client_code upgrade_all(struct upgrade *u)
{
    struct upgrade_group *g = &u->group;
    struct upgrade_host *host, *end = g->hosts.list + g->hosts.n;
    struct err e = {0};
    long long version;
    for (host = g->hosts.list; host < end && host->is_done; host++) { /* Perhaps by hand: then it lacks the copy. */
        if (has_failed(u, upgrade_finish(&u->package, host, "", &e), &e)) return stop(u, next_host(g));
    }
    while ((host = next_host(g)) < end) {
        print_addresses(stdout, "\nDone: ", g->hosts.list, host);
        print_addresses(stdout, ". Left: ", host + 1, end);
        print_host(".\nRunning: ", host, &g->now);
        if (!upgrade_host(u, host)) return stop(u, host);
    }
    if (!upgrade_await_version(g, &version) || has_missed_an_agent(g)) return stop(u, end);
    print_addresses(stdout, "\nDone: ", g->hosts.list, end);
    put_safe_line(stdout, ".\nAll managers and agents run regent ", g->hosts.list[0].offered);
    printf("The group runs at version %lld.\n", version);
    print_clusters_not_ok(&g->now);
    return CLIENT_OK;
}

static enum client_code check_and_upgrade(struct upgrade *u, bool is_dry_run)
{
    struct upgrade_group *g = &u->group;
    if (!check_all(u)) return refuse_upgrade(u);
    (void)next_host(g);
    puts("The hosts, in the order of the upgrade:");
    for (unsigned i = 0; i < g->hosts.n; i++) print_host("  ", &g->hosts.list[i], &g->now);
    print_clusters_not_ok(&g->now);
    if (!is_dry_run) return upgrade_all(u);
    puts("All checks have passed. Nothing was changed.");
    return CLIENT_OK;
}

enum client_code run_upgrade(const struct cli *cli)
{
    struct upgrade *u = calloc(1, sizeof *u);
    enum client_code code = CLIENT_USAGE;
    struct err e = {0};
    MUST(u != NULL);
    u->package.login = cli->ssh;
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* Progress also into a pipe, and in order with the errors. */
    if (cli->json) {
        complain("`upgrade` prints no JSON: use its exit code, and `regent --json version` after it");
    } else if (ssh_check(cli->ssh, &e) != 0) {
        put_safe_line(stderr, "regent: ", e.text);
    } else if (read_package(&u->package, cli, &e) != 0) {
        put_safe_line(stderr, "regent: ", e.text);
        code = CLIENT_FAILED;
    } else if (start_asker(cli, &u->group.asker)) {
        code = check_and_upgrade(u, cli->dry_run);
        upgrade_group_fini(&u->group);
    }
    for (unsigned i = 0; i < u->package.files_n; i++) free(u->package.files[i].data);
    free(u);
    return code;
}

/* `regent init`: all files of a new group, ready to be copied to the hosts of its managers.
 *
 * Happy path: a CA, and for each manager a folder with what belongs into /etc/regent of its host, are made beside the
 * directory that was asked for, which gets its name when all is written. When every address is of this machine, the
 * managers run from these folders, and their data directories are initialised, too. Failure modes: the directory
 * exists, and is left alone; what an interrupted command left in DIR.new is named. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/regent/program.h"
#include "cmd/regent/run.h"
#include "config/config.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/net/address.h"
#include "lib/tls/pki.h"

enum { PORT_DEFAULT = 7401, FILE_MAX = 1 << 20, ANSWER_SIZE = 2048 };

struct group {
    struct config config; /* Of the manager that is written at the moment; 'group' is the same for all. */
    char hosts[CONFIG_GROUP_MAX][FSM_ADDRESS_SIZE];
    bool is_here;             /* All run on this machine, from the directory itself. */
    char dir[FSM_PATH_SIZE];  /* Absolute, as it will be called. */
    char work[FSM_PATH_SIZE]; /* Where it is written first: DIR.new */
};

/* --- the managers --- */

static bool is_loopback(const char *host)
{
    return text_equal(host, "localhost") || text_equal(host, "::1") || strncmp(host, "127.", 4) == 0;
}

static int count_host(const struct group *g, const char *host)
{
    int n = 0;
    for (unsigned i = 0; i < g->config.group_n; i++) {
        n += text_equal(g->hosts[i], host) || (is_loopback(g->hosts[i]) && is_loopback(host));
    }
    return n;
}

/* "m1=db1:7401": name and port may be missing. Several managers of one host get ports of their own. */
static int add_manager(struct group *g, const char *word, struct err *e)
{
    const char *equals = strchr(word, '='), *place = equals != NULL ? equals + 1 : word;
    unsigned n = g->config.group_n;
    uint16_t port = 0;
    if (n == CONFIG_GROUP_MAX) return err_set(e, -EINVAL, "a group begins with at most %d managers", (int)n);
    struct config_member *m = &g->config.group[n];
    struct text name = TEXT_ON(m->name), address = TEXT_ON(m->address);
    if (equals != NULL) text_addf(&name, "%.*s", (int)(equals - word), word);
    else text_addf(&name, "m%u", n + 1);
    bool has_port = address_split(place, g->hosts[n], sizeof g->hosts[n], &port) == 0;
    if (!has_port && (!TEXT_COPY(g->hosts[n], place) || !pki_host_is_valid(place))) {
        return err_set(e, -EINVAL, "\"%s\" is no address of a manager: HOST or HOST:PORT, perhaps with NAME= before it",
                       word);
    }
    bool is_v6 = strchr(g->hosts[n], ':') != NULL;
    if (!has_port) port = (uint16_t)(PORT_DEFAULT + count_host(g, g->hosts[n]));
    text_addf(&address, is_v6 ? "[%s]:%u" : "%s:%u", g->hosts[n], port);
    if (name.cut || address.cut) return err_set(e, -EINVAL, "\"%s\" is too long", word);
    g->config.group_n++;
    return 0;
}

/* Managers on loopback addresses are reached from this machine alone. */
static int check_places(struct group *g, struct err *e)
{
    unsigned here_n = 0, n = g->config.group_n;
    for (unsigned i = 0; i < n; i++) here_n += is_loopback(g->hosts[i]);
    g->is_here = here_n == n;
    for (unsigned i = 0; i < n; i++) {
        for (unsigned j = 0; j < i; j++) {
            const struct config_member *a = &g->config.group[i], *b = &g->config.group[j];
            const char *same = text_equal(a->name, b->name) ? a->name : text_equal(a->address, b->address) ? a->address
                                                                                                        : NULL;
            if (same != NULL) return err_set(e, -EINVAL, "two managers have the name or address %s", same);
        }
    }
    if (n % 2 == 0) return err_set(e, -EINVAL, "a group begins with 1, 3, 5 or 7 managers, not %u", n);
    if (here_n == 0 || g->is_here) return 0;
    return err_set(e, -EINVAL, "some of the addresses lead to the machine itself (127.0.0.1, localhost), others do "
                               "not: managers on several hosts need addresses at which all reach each other");
}

/* From the command line, or asked for. */
static int take_managers(struct group *g, const struct cli *cli, struct err *e)
{
    char answer[ANSWER_SIZE] = "";
    int rv = 0;
    for (unsigned i = 0; i < cli->args_n && rv == 0; i++) rv = add_manager(g, cli->args[i], e);
    if (cli->args_n == 0 && !isatty(STDIN_FILENO)) {
        return err_set(e, -EINVAL, "`init` wants the hosts of the managers: regent init db1 db2 db3");
    }
    if (cli->args_n == 0) {
        fputs("Hosts of the managers, 1, 3, 5 or 7 (HOST or HOST:PORT), with spaces between: ", stderr);
        if (fgets(answer, sizeof answer, stdin) == NULL) answer[0] = '\0';
    }
    char *rest = answer;
    for (char *word; rv == 0 && (word = strtok_r(rest, " ,\t\r\n", &rest)) != NULL;) rv = add_manager(g, word, e);
    return rv != 0 ? rv : check_places(g, e);
}

/* --- files --- */

/* From the CA's directory to the manager's. */
static int copy_file(const struct group *g, const char *node, const char *name, mode_t mode, struct err *e)
{
    char source[PATH_MAX], target[PATH_MAX], *data = NULL;
    size_t size = 0;
    TEXT_FORMAT(source, "%s/pki/%s", g->work, name);
    TEXT_FORMAT(target, "%s/%s/tls/%s", g->work, node, name);
    int rv = file_read(source, FILE_MAX, &data, &size, e);
    if (rv == 0) rv = file_write_atomic(target, data, size, mode, e);
    if (data != NULL) explicit_bzero(data, size);
    free(data);
    return rv;
}

static int copy_pair(const struct group *g, const char *node, const char *owner, struct err *e)
{
    char cert[FSM_NAME_SIZE + 8], key[FSM_NAME_SIZE + 8];
    struct text k = TEXT_ON(key);
    TEXT_FORMAT(cert, "%s.crt", owner);
    text_addf(&k, "%s.key", owner);
    int rv = copy_file(g, node, cert, 0644, e);
    return rv != 0 ? rv : copy_file(g, node, key, 0600, e);
}

static void set_path(char to[TLS_PATH_SIZE], const char *dir, const char *name, const char *end)
{
    struct text t = text_on(to, TLS_PATH_SIZE);
    text_addf(&t, "%s/%s%s", dir, name, end);
}

/* What the packaged service uses; on one machine each manager has a folder of its own instead. */
static void fill_config(struct group *g, unsigned i)
{
    struct config *c = &g->config;
    const char *node = c->group[i].name;
    char tls[FSM_PATH_SIZE];
    struct text data = TEXT_ON(c->data_dir), socket = TEXT_ON(c->socket), t = TEXT_ON(tls);
    (void)TEXT_COPY(c->node, node);
    (void)TEXT_COPY(c->listen, c->group[i].address);
    if (g->is_here) {
        text_addf(&t, "%s/%s/tls", g->dir, node);
        text_addf(&data, "%s/%s/data", g->dir, node);
        text_addf(&socket, "%s/%s/regentd.sock", g->dir, node);
    } else {
        text_add(&t, "/etc/regent/tls");
        text_add(&data, "/var/lib/regent");
        text_add(&socket, "/run/regent/regentd.sock");
    }
    set_path(c->tls.ca, tls, "ca", ".crt");
    set_path(c->tls.cert, tls, node, ".crt");
    set_path(c->tls.key, tls, node, ".key");
    set_path(c->tls.crl, tls, "crl", ".pem");
    (void)TEXT_COPY(c->log_level, "info");
    c->heartbeat_ms = 100;
    c->election_ms = 500;
    c->alarm_after_ms = 10000;
    c->alarm_lag_ms = 300000;
}

/* What regentd would refuse is refused here. */
static int write_config(struct group *g, unsigned i, struct err *e)
{
    static struct config read_back;
    char path[PATH_MAX];
    fill_config(g, i);
    TEXT_FORMAT(path, "%s/%s/regentd.yaml", g->work, g->config.node);
    FILE *out = fopen(path, "wxe");
    if (out == NULL) return err_errno(e, -errno, "%s", path);
    config_print(&g->config, out);
    /* Whatever the umask: it has no secret, root owns its copy, and the user regent reads that. */
    if (fclose(out) != 0 || chmod(path, 0644) != 0) return err_errno(e, -errno, "%s", path);
    return config_read(&read_back, path, e);
}

static int write_manager(struct group *g, unsigned i, struct err *e)
{
    const char *node = g->config.group[i].name;
    char dir[PATH_MAX];
    TEXT_FORMAT(dir, "%s/%s/tls", g->work, node);
    int rv = file_make_dirs(dir, 0755, e);
    if (rv == 0) rv = write_config(g, i, e);
    if (rv == 0) rv = copy_file(g, node, "ca.crt", 0644, e);
    if (rv == 0) rv = copy_file(g, node, "crl.pem", 0644, e);
    if (rv == 0) rv = copy_pair(g, node, node, e);
    return rv != 0 ? rv : copy_pair(g, node, "operator", e); /* For the command regent on that host. */
}

/* Keys are needed where they are used, not beside the CA. */
static void remove_key(const struct group *g, const char *owner)
{
    char path[PATH_MAX];
    TEXT_FORMAT(path, "%s/pki/%s.key", g->work, owner);
    (void)unlink(path);
}

static int write_certificates(const struct group *g, const char *pki, int64_t now_s, const struct cli *cli,
                              struct err *e)
{
    int64_t days = cli->days != 0 ? (int64_t)cli->days : PKI_DAYS;
    struct pki_subject s = {.role = TLS_OPERATOR, .not_before_s = now_s - PKI_BACKDATE_S,
                            .not_after_s = now_s + days * PKI_DAY_S};
    struct pki_entry entry;
    struct pki *p = pki_open(pki, true, e);
    if (p == NULL) return e->code;
    (void)TEXT_COPY(s.name, "operator");
    int rv = pki_issue(p, &s, &entry, e);
    s.role = TLS_MANAGER;
    for (unsigned i = 0; i < g->config.group_n && rv == 0; i++) {
        s.id = i + 1;
        (void)TEXT_COPY(s.name, g->config.group[i].name);
        (void)TEXT_COPY(s.hosts, g->hosts[i]);
        rv = pki_issue(p, &s, &entry, e);
    }
    pki_close(p);
    return rv;
}

static int write_all(struct group *g, const struct cli *cli, struct err *e)
{
    int64_t now_s = clock_wall().us / 1000000;
    char pki[PATH_MAX];
    TEXT_FORMAT(pki, "%s/pki", g->work);
    int rv = pki_init(pki, "regent", now_s + PKI_CA_DAYS * PKI_DAY_S, e);
    if (rv == 0) rv = write_certificates(g, pki, now_s, cli, e);
    for (unsigned i = 0; i < g->config.group_n && rv == 0; i++) rv = write_manager(g, i, e);
    for (unsigned i = 0; i < g->config.group_n; i++) remove_key(g, g->config.group[i].name);
    remove_key(g, "operator");
    if (rv == 0 && rename(g->work, g->dir) != 0) rv = err_errno(e, -errno, "rename %s", g->work);
    if (rv != 0) file_remove_tree(g->work);
    return rv;
}

/* --- the directory --- */

static int take_directory(struct group *g, const struct cli *cli, struct err *e)
{
    const char *dir = cli->dir != NULL ? cli->dir : "regent-group";
    char here[PATH_MAX];
    struct text t = TEXT_ON(g->dir), w = TEXT_ON(g->work);
    if (dir[0] != '/' && getcwd(here, sizeof here) == NULL) return err_errno(e, -errno, "current directory");
    text_addf(&t, "%s%s%s", dir[0] != '/' ? here : "", dir[0] != '/' ? "/" : "", dir);
    while (t.len > 1 && g->dir[t.len - 1] == '/') g->dir[--t.len] = '\0';
    text_addf(&w, "%s.new", g->dir);
    if (t.cut || w.cut) return err_set(e, -EINVAL, "%s: the path is too long", dir);
    if (access(g->dir, F_OK) == 0) {
        return err_set(e, -EEXIST, "%s exists, and may hold the key of a CA: choose another directory with --dir", dir);
    }
    if (mkdir(g->work, 0700) == 0) return 0;
    if (errno != EEXIST) return err_errno(e, -errno, "%s", g->work);
    return err_set(e, -EEXIST, "%s is left from a command that was interrupted, or still runs: remove it", g->work);
}

/* --- on this machine --- */

static int bootstrap(const char *regentd, const char *config, struct err *e)
{
    const char *argv[] = {regentd, "--config", config, "--bootstrap", NULL};
    int code = subprocess_run(&(struct subprocess_options){.argv = argv, .out = SUBPROCESS_DISCARD}, e);
    if (code <= 0) return code;
    return err_set(e, -EIO, "%s --config %s --bootstrap failed", regentd, config);
}

static int start_here(const struct group *g, bool is_quiet, struct err *e)
{
    char regentd[PATH_MAX], config[PATH_MAX];
    int rv = 0;
    program_find("regentd", regentd);
    if (!is_quiet) puts("\nAll managers are of this machine. Start each in a terminal or service of its own:\n");
    for (unsigned i = 0; i < g->config.group_n && rv == 0; i++) {
        TEXT_FORMAT(config, "%s/%s/regentd.yaml", g->dir, g->config.group[i].name);
        rv = bootstrap(regentd, config, e);
        if (rv == 0 && !is_quiet) printf("    %s --config %s\n", regentd, config);
    }
    if (rv != 0 || is_quiet) return rv;
    printf("\nThen, in the terminal for your commands:\n\n    export REGENT_CONNECT=");
    for (unsigned i = 0; i < g->config.group_n; i++) printf("%s%s", i > 0 ? "," : "", g->config.group[i].address);
    printf("\n    export REGENT_TLS_DIR=%s/%s/tls\n    regent member list\n", g->dir, g->config.group[0].name);
    return 0;
}

/* --- telling --- */

static void tell_copies(const struct group *g)
{
    puts("\n1. Copy each manager's files to its host:\n");
    for (unsigned i = 0; i < g->config.group_n; i++) {
        bool is_v6 = strchr(g->hosts[i], ':') != NULL;
        printf("    scp -r %s/%s/* root@%s%s%s:/etc/regent/\n", g->dir, g->config.group[i].name, is_v6 ? "[" : "",
               g->hosts[i], is_v6 ? "]" : "");
    }
    puts("\n2. On each of these hosts, as root:\n\n"
         "    chown -R regent: /etc/regent/tls\n"
         "    runuser -u regent -- regentd --config /etc/regent/regentd.yaml --bootstrap\n"
         "    systemctl start regentd\n\n"
         "3. On one of them: regent member list");
}

static void print_group_json(const struct group *g)
{
    json_t *managers = json_array(), *json = json_pack("{s:s, s:o}", "dir", g->dir, "managers", managers);
    for (unsigned i = 0; i < g->config.group_n; i++) {
        const struct config_member *m = &g->config.group[i];
        MUST(json_array_append_new(managers, json_pack("{s:s, s:s}", "name", m->name, "address", m->address)) == 0);
    }
    print_json(json);
    json_decref(json);
}

enum client_code run_init(const struct cli *cli)
{
    static struct group g;
    struct err e = {0};
    int rv = take_managers(&g, cli, &e);
    if (rv == 0) rv = take_directory(&g, cli, &e);
    if (rv == 0) rv = write_all(&g, cli, &e);
    if (rv == 0 && cli->json) print_group_json(&g);
    if (rv == 0 && !cli->json) {
        printf("%s has the files of %u manager%s, and the CA of the group in pki/.\nAnyone with pki/ca.key can act as "
               "a manager: keep that folder secret, best on no host of the group.\n", g.dir, g.config.group_n,
               g.config.group_n == 1 ? "" : "s");
    }
    if (rv == 0 && g.is_here) rv = start_here(&g, cli->json, &e);
    else if (rv == 0 && !cli->json) tell_copies(&g);
    return exit_code_of(rv, &e);
}

/* See share.h. Each manager gets the passwords over a connection of its own: mutual TLS, or plaintext within this
 * machine (proto/client/connect.h). No manager passes them on. */
#include "cmd/regent/cluster/share.h"

#include <errno.h>
#include <glob.h>
#include <string.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "config/config.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "manager/credentials.h"
#include "mysql/conn/db.h"

static int read_group(const struct fsm_cluster_spec *spec, const char *suffix, struct client_account *to, struct err *e)
{
    struct db_endpoint known = {0};
    TEXT_FORMAT(to->group, "%s%s", spec->group, suffix);
    int rv = db_endpoint_read(&known, spec->defaults_file, to->group, e);
    if (rv == 0 && (known.tls_ca[0] != '\0' || known.tls_cert[0] != '\0')) { /* A copy would log in without TLS. */
        rv = err_set(e, -EINVAL, "[%s] names certificates, which are not sent: copy them and the file", to->group);
    }
    (void)TEXT_COPY(to->file, spec->defaults_file);
    (void)TEXT_COPY(to->user, known.user);
    (void)TEXT_COPY(to->password, known.password);
    explicit_bzero(&known, sizeof known);
    return rv;
}

static int send_group(struct link *link, const struct fsm_cluster_spec *spec, const char *suffix, struct err *e)
{
    struct client_request r = {.op = CLIENT_ACCOUNT_STORE};
    struct client_answer a = {0};
    struct mono deadline = mono_add_ms(clock_mono(), ASK_PATIENCE_MS);
    int rv = read_group(spec, suffix, &r.account, e);
    if (rv == 0) rv = link_send(link, &r, deadline, e);
    explicit_bzero(&r.account, sizeof r.account);
    if (rv == 0) rv = link_receive(link, &a, deadline, e);
    if (rv == 0 && a.code != CLIENT_OK) rv = err_set(e, a.code == CLIENT_REFUSED ? -EEXIST : -EIO, "%s", a.text);
    client_answer_fini(&a);
    return rv;
}

static bool has_read_server(json_t *status)
{
    json_t *server;
    size_t i;
    json_array_foreach(field_array(status, "servers"), i, server)
    {
        if (text_equal(field(server, "health"), "ok")) return true;
    }
    return false;
}

enum use { USE_NONE, USE_POSSIBLE, USE_SEEN };

static enum use ask_use(struct asker *k, json_t *cluster, const struct fsm_cluster_spec *spec)
{
    struct client_answer a;
    struct fsm_cluster_spec its = {0};
    json_t *declaration = ask_about(k, CLIENT_CLUSTER_SHOW, field(cluster, "name"), &a);
    bool is_read = declaration != NULL && declaration_read(declaration, &its);
    json_decref(declaration);
    if (!is_read) return USE_POSSIBLE;
    if (!text_equal(its.defaults_file, spec->defaults_file) || !text_equal(its.group, spec->group)) return USE_NONE;
    return has_read_server(cluster) ? USE_SEEN : USE_POSSIBLE; /* Its accounts may be those that are created now. */
}

/* -EEXIST unless the manager of this configuration is known to have no copy that the new file would hide. */
static int check_copy(const char *config_path, const struct fsm_cluster_spec *spec, struct err *e)
{
    static struct config config; /* credentials_init() keeps a pointer into it. */
    struct db_endpoint known = {0};
    struct err cause = {0};
    char copy[PATH_MAX];
    int rv = config_read(&config, config_path, &cause);
    if (rv == 0) {
        credentials_init(config.data_dir);
        if (!credentials_find_copy(spec->defaults_file, copy)) return 0;
        rv = db_endpoint_read(&known, copy, spec->group, &cause);
        explicit_bzero(&known, sizeof known);
    }
    if (rv == -ENOENT) return 0;
    if (rv == -EACCES) return 0; /* Nor can the manager read this user's new file, so it stays with its copy. */
    if (rv != 0) {
        return err_set(e, -EEXIST, "nothing was changed, since a new %s may hide passwords of this host's manager. "
                       "First correct this: %s", spec->defaults_file, cause.text);
    }
    return err_set(e, -EEXIST, "nothing was changed, since a new %s would hide the passwords that this host's manager "
                   "has for [%s], and a cluster may need them: run this command on the host that has that file, or "
                   "choose another `credentials.group`", spec->defaults_file, spec->group);
}

static int check_local_copies(const struct cli *cli, const struct fsm_cluster_spec *spec, struct err *e)
{
    glob_t files = {0};
    int rv = 0;
    (void)glob(cli->config != NULL ? cli->config : "/etc/regent/regentd.yaml", 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc && rv == 0; i++) rv = check_copy(files.gl_pathv[i], spec, e);
    globfree(&files);
    return rv;
}

int share_check_unused(const struct cli *cli, const struct fsm_cluster_spec *spec, struct err *e)
{
    struct client_answer a;
    struct asker k;
    size_t i;
    int rv = 0;
    if (!start_asker(cli, &k)) return err_set(e, -EINVAL, "the managers cannot be asked");
    json_t *status = ask_about(&k, CLIENT_STATUS, "", &a), *cluster;
    bool is_in_doubt = status == NULL;
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        const char *name = field(cluster, "name");
        enum use use = ask_use(&k, cluster, spec);
        is_in_doubt |= use == USE_POSSIBLE;
        if (use != USE_SEEN) continue;
        rv = err_set(e, -EEXIST, "the managers log in to %s with [%s] of %s, which this host lacks: run this command "
                     "on the host that has that file, or choose another `credentials.group`", name, spec->group,
                     spec->defaults_file);
        break;
    }
    json_decref(status);
    asker_fini(&k);
    return rv == 0 && is_in_doubt ? check_local_copies(cli, spec, e) : rv;
}

enum client_code share_accounts(const struct cli *cli, const struct fsm_cluster_spec *spec, const char *const *suffixes,
                                unsigned suffixes_n)
{
    struct client_answer a;
    struct asker k;
    enum client_code code = CLIENT_OK;
    bool has_others = false;
    size_t i;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *list = ask_about(&k, CLIENT_MEMBER_LIST, "", &a), *member;
    if (list == NULL) printf("No manager got the passwords: %s\n", a.text);
    json_array_foreach(json_object_get(list, "members"), i, member)
    {
        struct err e = {0};
        link_close(&k.link);
        int rv = link_open(&k.link, field(member, "address"), mono_add_ms(clock_mono(), ASK_PATIENCE_MS), &e);
        for (unsigned s = 0; s < suffixes_n && rv == 0; s++) rv = send_group(&k.link, spec, suffixes[s], &e);
        if (rv == 0) printf("manager %s has the passwords\n", field(member, "name"));
        else printf("manager %s did not get the passwords: %s\n", field(member, "name"), e.text);
        if (rv != 0) code = CLIENT_FAILED;
        has_others |= rv == -EEXIST;
    }
    if (has_others) {
        printf("Do not copy %s over a manager's file: other clusters may need its passwords. If this command has just\n"
               "written it, delete it, since it hides this host's copy, and DROP USER the accounts that were created.\n"
               "Then run the command on the host that has the managers' file, or with another `credentials.group`.\n",
               spec->defaults_file);
    } else if (list == NULL || code != CLIENT_OK) {
        printf("A manager cannot watch the servers without them. Run this command again when that is corrected, or\n"
               "copy %s to its host (mode 0600, owned by the user of regentd).\n", spec->defaults_file);
    }
    json_decref(list);
    asker_fini(&k);
    return code;
}

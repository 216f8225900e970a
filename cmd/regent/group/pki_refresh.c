/* `regent pki refresh`: renews the certificates that end soon, and brings them to their owners (lib/tls/renewal.h).
 *
 * Happy path: first the operator's own, without which no manager would answer. Then each manager with the operator's
 * certificate beside it, and through the leader each agent of a declared server; the next one follows when the last
 * uses its new certificate. Failure modes: an owner is away, or refuses: it is named, and the others are done. What is
 * due follows from the certificate that an owner uses, so the next run needs no memory of this one. */
#include <errno.h>
#include <unistd.h>

#include "cmd/regent/group/pki.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/clock.h"
#include "lib/tls/renewal.h"
#include "manager/ops/report.h"

enum { WITHIN_DAYS = 120, PATIENCE_MS = 15000, POLL_US = 200000 };

struct refresh {
    const struct cli *cli;
    struct pki *pki;
    struct asker asker;
    int64_t due_s, until_s; /* A certificate that ends before the first is to last to the second. */
    json_t *results;
    unsigned failed_n;
};

/* Where a certificate is in use. */
struct owner {
    char title[3 * FSM_NAME_SIZE];
    enum tls_role role;
    const char *manager; /* The address to ask. NULL: the leader for an agent, this machine for an operator. */
    const char *cluster, *server; /* Of an agent. */
};

static void report(struct refresh *r, const struct owner *o, const char *state, const char *text)
{
    char head[sizeof o->title + 16];

    json_t *result = json_pack("{s:s, s:s, s:o}", "owner", o->title, "state", state, "text", report_string(text));
    MUST(json_array_append_new(r->results, result) == 0);
    if (r->cli->json) return;
    TEXT_FORMAT(head, "%s: %s, ", o->title, state);
    put_safe_line(stdout, head, text);
    (void)fflush(stdout);
}

static int visit_here(const struct refresh *r, const char *renewal, struct tls_identity *used, struct err *e)
{
    struct tls_files files;

    tls_files_of_operator(r->cli->tls_dir, &files);
    int rv = renewal[0] != '\0' ? renewal_install(&files, renewal, e) : 0;
    return rv != 0 ? rv : renewal_read_owner(&files, used, e);
}

/* Hands over 'renewal', unless it is empty, and learns the certificate in use. It has no name if there is none. */
static int visit(struct refresh *r, const struct owner *o, const char *renewal, struct tls_identity *used,
                 struct err *e)
{
    struct client_request request = {.op = o->role == TLS_MANAGER ? CLIENT_MANAGER_CERT : CLIENT_OPERATOR_CERT};
    struct client_answer a;

    if (o->role == TLS_OPERATOR && o->manager == NULL) return visit_here(r, renewal, used, e);
    (void)TEXT_COPY(request.renewal, renewal);
    if (o->role == TLS_AGENT) {
        request.op = CLIENT_AGENT_CERT;
        (void)TEXT_COPY(request.cluster, o->cluster);
        (void)TEXT_COPY(request.server, o->server);
        (void)asker_ask(&r->asker, &request, false, &a);
    } else {
        ask_manager(&r->asker, o->manager, &request, &a);
    }
    json_t *json = a.json != NULL ? json_loads(a.json, 0, NULL) : NULL;
    *used = (struct tls_identity){.not_after_s = (int64_t)number_at(json, "not_after_s")};
    (void)TEXT_COPY(used->name, text_at(json, "name"));
    (void)TEXT_COPY(used->serial, text_at(json, "serial"));
    int rv = a.code == CLIENT_OK ? 0 : err_set(e, -EIO, "%s", a.text);
    json_decref(json);
    client_answer_fini(&a);
    return rv;
}

/* Repeats the visit until the owner answers, since a manager may be restarting, and an agent may be looking for a new
 * leader. 'used->serial': the one to wait for, or empty. */
static int await(struct refresh *r, const struct owner *o, const char *renewal, struct tls_identity *used,
                 struct err *e)
{
    const struct tls_identity wanted = *used;
    struct mono deadline = mono_add_ms(clock_mono(), PATIENCE_MS);
    int rv;

    do {
        rv = visit(r, o, renewal, used, e);
        if (rv == 0 && (wanted.serial[0] == '\0' || text_equal(used->serial, wanted.serial))) return 0;
        (void)usleep(POLL_US);
    } while (mono_before(clock_mono(), deadline));
    return rv != 0 ? rv : err_set(e, -ETIMEDOUT, "it keeps its old certificate: see its log");
}

static int renew(struct refresh *r, const struct owner *o, struct tls_identity *used, struct err *e)
{
    char renewal[RENEWAL_SIZE];
    struct text pem = TEXT_ON(renewal);
    struct pki_entry issued;

    int rv = pki_extend(r->pki, &(struct pki_extension){used->name, r->due_s, r->until_s}, &issued, &pem, e);
    if (rv != 0) return rv;
    (void)TEXT_COPY(used->serial, issued.serial);
    return await(r, o, renewal, used, e);
}

static void refresh_owner(struct refresh *r, const struct owner *o)
{
    struct tls_identity used = {0};
    struct err e = {0};
    char date[32], text[64];

    int rv = await(r, o, "", &used, &e);
    if (rv == 0 && used.name[0] == '\0') return;
    /* Near the end of the CA there is nothing to gain. */
    bool is_due = rv == 0 && used.not_after_s < r->due_s && used.not_after_s + PKI_DAY_S < r->until_s;
    /* Also when it is not due: a CA that was restored from an old backup cannot revoke it either. */
    if (rv == 0) rv = pki_check_renewable(r->pki, &used, &e);
    if (is_due && rv == 0 && !r->cli->dry_run) rv = renew(r, o, &used, &e);
    if (rv != 0) {
        r->failed_n++;
        report(r, o, "failed", e.text);
        return;
    }
    tls_time_print(used.not_after_s, date);
    TEXT_FORMAT(text, "valid until %.10s", date);
    report(r, o, !is_due ? "unchanged" : r->cli->dry_run ? "due" : "renewed", text);
}

static void refresh_manager(struct refresh *r, json_t *member)
{
    struct owner o = {.role = TLS_MANAGER, .manager = text_at(member, "address")};
    unsigned failed_n = r->failed_n;

    TEXT_FORMAT(o.title, "manager %s", text_at(member, "name"));
    refresh_owner(r, &o);
    if (r->failed_n > failed_n) return;
    o.role = TLS_OPERATOR;
    TEXT_FORMAT(o.title, "operator on %s", text_at(member, "name"));
    refresh_owner(r, &o);
}

static void refresh_agent(struct refresh *r, json_t *host)
{
    struct owner o = {.role = TLS_AGENT, .cluster = text_at(host, "cluster"), .server = text_at(host, "server")};
    char name[2 * FSM_NAME_SIZE];

    TEXT_FORMAT(name, "%s.%s", o.cluster, o.server);
    TEXT_FORMAT(o.title, "agent %s", name);
    /* A new leader does not know the agents that are away, but the CA does. */
    const struct pki_entry *issued = pki_current(r->pki, name);
    if (issued == NULL) issued = pki_current(r->pki, o.server);
    bool has_agent = json_is_object(json_object_get(host, "agent")) || (issued != NULL && issued->role == TLS_AGENT);
    if (has_agent && flag_at(host, "declared")) refresh_owner(r, &o);
}

static enum client_code refresh_group(struct refresh *r)
{
    struct client_answer a;
    json_t *item;
    size_t i;

    if (!start_asker(r->cli, &r->asker)) return CLIENT_USAGE;
    json_t *members = ask_about(&r->asker, CLIENT_MEMBER_LIST, "", &a);
    json_array_foreach(field_array(members, "members"), i, item) refresh_manager(r, item);
    json_t *agents = members != NULL ? ask_about(&r->asker, CLIENT_AGENT_LIST, "", &a) : NULL;
    json_array_foreach(field_array(agents, "servers"), i, item) refresh_agent(r, item);
    json_decref(agents);
    json_decref(members);
    asker_fini(&r->asker);
    return print_failure(&a);
}

enum client_code run_pki_refresh(const struct cli *cli)
{
    int64_t now_s = clock_wall().us / 1000000;
    struct refresh r = {.cli = cli};
    struct pki_about ca;
    struct err e = {0};

    if (cli->tls_dir[0] == '\0')
        return refuse(CLIENT_USAGE, "name the directory of an operator's certificate with --tls-dir");
    r.pki = pki_open(pki_dir_of(cli), !cli->dry_run, &e);
    if (r.pki == NULL) return exit_code_of(-EIO, &e);
    pki_describe(r.pki, &ca);
    r.due_s = now_s + (cli->within_days != 0 ? (int64_t)cli->within_days : WITHIN_DAYS) * PKI_DAY_S;
    r.until_s = now_s + (cli->days != 0 ? (int64_t)cli->days : PKI_DAYS) * PKI_DAY_S;
    if (r.until_s > ca.not_after_s) r.until_s = ca.not_after_s;
    r.results = json_array();

    refresh_owner(&r, &(struct owner){.title = "operator on this machine", .role = TLS_OPERATOR});
    enum client_code code = refresh_group(&r);
    json_t *json = json_pack("{s:b, s:o}", "dry_run", cli->dry_run, "certificates", r.results);
    if (cli->json) print_json(json);
    json_decref(json);
    pki_warn(r.pki, pki_dir_of(cli), now_s);
    pki_close(r.pki);
    if (code != CLIENT_OK) return code;
    if (ca.not_after_s < r.due_s) return refuse(CLIENT_FAILED, "no certificate can outlast the CA, which ends soon");
    if (r.failed_n == 0) return CLIENT_OK;
    return refuse(CLIENT_FAILED, "those that have failed keep their certificates; the next run tries them again. "
                                 "One that has expired needs regent pki renew NAME");
}

/* The rules of a lease: guard.h. */
#include "agent/guard.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "agent/nft.h"
#include "agent/ports.h"
#include "lib/base/text.h"
#include "lib/file.h"

enum { SCRIPT_SIZE = 4096, LISTING_SIZE = 8192, RESET_S = 10 };

#define TABLE_PREFIX "regent_lease_"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* Each script begins with them, because a reload of the firewall may have removed all. */
static void add_parts(const struct guard *g, struct text *t)
{
    text_addf(t, "add table inet %s\n", g->table);
    for (unsigned i = 0; i < 2; i++)
        text_addf(t, "add set inet %s timer%u { type nf_proto; flags timeout; }\n", g->table, i);
}

static uint64_t number_after(const char *text, const char *word)
{
    const char *at = strstr(text, word);
    return at != NULL ? strtoull(at + strlen(word), NULL, 10) : 0;
}

static int read_kernel(struct guard *g, bool *is_open, struct err *e)
{
    char script[SCRIPT_SIZE], said[LISTING_SIZE];
    struct text t = TEXT_ON(script);
    add_parts(g, &t);
    int rv = nft_run(script, e);
    if (rv == 0) rv = nft_read(PATH("list table inet %s", g->table), said, sizeof said, e);
    if (rv != 0) return rv;
    if (number_after(said, "\"token ") == 0) return 0;
    g->token = number_after(said, "\"token ");
    g->process = (struct mysqld){(pid_t)number_after(said, " pid "), number_after(said, " started ")};
    g->timer = number_after(said, "@timer") != 0;
    const char *ports = strstr(said, "dport ");
    if (ports != NULL) {
        ports += strspn(ports, "dport {");
        snprintf(g->ports, sizeof g->ports, "%.*s", (int)strspn(ports, "0123456789-, "), ports);
    }
    const char *set = strstr(said, PATH("set timer%u {", g->timer));
    const char *element = set != NULL ? strstr(set, "expires") : NULL;
    *is_open = element != NULL && element < strchr(set, '}');
    return 0;
}

static int find_table(struct guard *g, const char *table, bool *is_open, struct err *e)
{
    memset(g, 0, sizeof(*g));
    *is_open = false;
    (void)TEXT_COPY(g->table, table);
    int rv = read_kernel(g, is_open, e);
    return rv != 0 || g->token != 0 ? rv : guard_remove(g, e);
}

/* The name becomes part of a script, and a table without the rules of a lease is deleted. */
static bool is_table_of_lease(const char *name)
{
    return strncmp(name, TABLE_PREFIX, strlen(TABLE_PREFIX)) == 0 && name[strspn(name, NAME_CHARACTERS)] == '\0';
}

/* A file names the table in use: after a rename of the server, the rules of the old one would block it for ever. */
int guard_find(struct guard *g, const struct agent_config *config, bool *is_open, struct err *e)
{
    const char *table = PATH(TABLE_PREFIX "%s_%s", config->cluster, config->server);
    const char *path = PATH("%s/lease-table", config->state_dir);
    char *last;
    size_t size;
    if (file_read(path, sizeof g->table, &last, &size, NULL) == 0) {
        bool is_same = text_equal(last, table);
        int rv = is_table_of_lease(last) ? find_table(g, last, is_open, e) : -EINVAL;
        free(last);
        if (is_same || (rv == 0 && g->token != 0)) return rv;
    }
    (void)!file_write_atomic(path, table, strlen(table), 0600, NULL); /* A full disk must not cost the lease. */
    return find_table(g, table, is_open, e);
}

int guard_read_open(const struct guard *g, bool *is_open, struct err *e)
{
    struct guard read = *g;
    *is_open = true; /* So it stays if a reload of the firewall has removed the rules. */
    return read_kernel(&read, is_open, e);
}

int guard_start_timer(struct guard *g, uint32_t length_ms, struct err *e)
{
    char script[SCRIPT_SIZE];
    struct text t = TEXT_ON(script);
    bool is_open;
    /* To start the timer that is in use would prolong the lease. */
    if (g->is_unsure && read_kernel(g, &is_open, e) != 0) return e->code;
    g->is_unsure = false;
    add_parts(g, &t);
    text_addf(&t, "flush set inet %s timer%u\n", g->table, !g->timer);
    text_addf(&t, "add element inet %s timer%u { ipv4 timeout %ums, ipv6 timeout %ums }", g->table, !g->timer,
              length_ms, length_ms);
    return nft_run(script, e);
}

/* The comment lets the next agent continue. Resets get out, or clients would hang and not be refused. */
static void add_rules(const struct guard *g, uint64_t token, struct text *t)
{
    static const char *const hooks[] = {"input", "output"};
    for (unsigned i = 0; i < ARRAY_LEN(hooks); i++) {
        text_addf(t, "add chain inet %s %s { type filter hook %s priority -10; }\n", g->table, hooks[i], hooks[i]);
        text_addf(t, "flush chain inet %s %s\n", g->table, hooks[i]);
    }
    text_addf(t, "add rule inet %s input tcp dport { %s } meta nfproto != @timer%u reject with tcp reset "
                 "comment \"token %llu pid %d started %llu\"\n", g->table, g->ports, !g->timer,
              (unsigned long long)token, (int)g->process.pid, (unsigned long long)g->process.started);
    text_addf(t, "add rule inet %s output tcp sport { %s } tcp flags & rst == 0 meta nfproto != @timer%u drop",
              g->table, g->ports, !g->timer);
}

int guard_switch(struct guard *g, uint64_t token, struct err *e)
{
    char script[SCRIPT_SIZE];
    struct text t = TEXT_ON(script);
    if ((token != g->token || g->ports[0] == '\0') && ports_read(g->process.pid, g->ports, sizeof g->ports, e) != 0)
        return e->code;
    add_rules(g, token, &t);
    MUST(!t.cut);
    int rv = nft_run(script, e);
    g->is_unsure = rv != 0;
    if (rv != 0) return rv;
    g->token = token;
    g->timer = !g->timer;
    return 0;
}

int guard_reset_connections(const struct guard *g, struct err *e)
{
    char filter[8 * GUARD_PORTS_SIZE];
    struct text t = TEXT_ON(filter);
    for (char *at = (char *)g->ports; *at >= '0' && *at <= '9'; at += strspn(at, ", ")) {
        unsigned long first = strtoul(at, &at, 10), last = *at == '-' ? strtoul(at + 1, &at, 10) : first;
        text_addf(&t, "%s( sport >= :%lu and sport <= :%lu )", t.len > 0 ? " or " : "", first, last);
    }
    if (t.len == 0 || t.cut) return err_set(e, -EINVAL, "its ports are not known");
    return tool_run(TOOL("ss", "--kill", "--tcp", "--numeric", filter), RESET_S, e);
}

int guard_remove(struct guard *g, struct err *e)
{
    int rv = nft_run(PATH("add table inet %s\ndelete table inet %s", g->table, g->table), e);
    if (rv != 0) return rv;
    g->token = 0;
    g->timer = 0;
    g->ports[0] = '\0';
    return 0;
}

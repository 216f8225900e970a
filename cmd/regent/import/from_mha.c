/* MHA's file names the servers and their rules. Only the servers know their flavour, and which one is master. */
#include <errno.h>
#include <string.h>

#include "cmd/regent/import/import.h"
#include "config/types.h"

static const char *take_text(struct import *im, const char *section, const char *name, const char *otherwise)
{
    json_t *value = import_take(im, section, name);
    return value != NULL ? json_string_value(value) : otherwise;
}

static bool take_flag(struct import *im, const char *section, const char *name)
{
    uint64_t n = 0;
    return text_to_u64(take_text(im, section, name, "0"), &n) && n > 0;
}

/* All servers are named in one way, so that none gets the name of another's host. */
static bool are_hosts_names(const struct foreign *f)
{
    for (unsigned i = 0; i < f->servers_n; i++) {
        const char *host = foreign_text(f, f->servers[i], "hostname", "");
        if (!config_type_name.check(host) || host[strspn(host, "0123456789.")] == '\0') return false;
        for (unsigned k = 0; k < i; k++)
            if (text_equal(host, foreign_text(f, f->servers[k], "hostname", ""))) return false;
    }
    return true;
}

static int add_server(struct import *im, const char *section, struct err *e)
{
    struct fsm_server_spec *s = &im->spec.servers[im->spec.servers_n];
    const char *name = take_text(im, section, "hostname", ""), *host = take_text(im, section, "ip", name);
    struct text address = TEXT_ON(s->address);
    text_addf(&address, strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host, take_text(im, section, "port", "3306"));
    if (address.cut || !config_address_is_right(s->address))
        return err_set(e, -EINVAL, "%s: [%s] has no valid host; its port goes into the key port", im->path, section);
    for (uint8_t i = 0; i < im->spec.servers_n; i++) {
        if (!config_address_equal(im->spec.servers[i].address, s->address)) continue;
        return err_set(e, -EINVAL, "%s: [%s] and [%s] are both %s", im->path, im->file.servers[i], section, s->address);
    }
    (void)TEXT_COPY(s->name, are_hosts_names(&im->file) ? name : section);
    for (char *p = s->name; (p = strchr(p, ':')) != NULL;) *p = '-';
    s->role = im->spec.servers_n++ == 0 ? ROLE_MASTER : ROLE_REPLICA;
    if (take_flag(im, section, "candidate_master")) s->promote = PROMOTION_PREFER;
    if (take_flag(im, section, "no_master")) s->promote = PROMOTION_NEVER;
    return 0;
}

static void take_scripts(struct import *im, const char *section)
{
    static const char *const arguments[] = {"user", "password", "ssh_user", "ssh_host", "ssh_port", "ssh_options",
                                            "ssh_connection_timeout", "init_conf_load_script", "master_pid_file"};
    for (const char *const *name = foreign_script_keys(FOREIGN_MHA); *name != NULL; name++)
        im->has_scripts |= import_take(im, section, *name) != NULL;
    for (unsigned i = 0; im->has_scripts && i < ARRAY_LEN(arguments); i++) (void)import_take(im, section, arguments[i]);
}

static void warn_of_others(struct import *im, const struct looked *around, const struct looked *named)
{
    for (uint8_t i = 0; i < looked_cluster(around)->servers_n; i++) {
        const struct view_facts *found = &looked_server(around, i)->facts;
        bool is_named = false;
        for (uint8_t k = 0; k < im->spec.servers_n; k++)
            is_named |= looked_server(named, k)->facts.server_id == found->server_id;
        if (is_named) continue;
        import_warn(im, "%s is part of the replication, but not of MHA's file: add it, or it follows no new master.",
                    looked_cluster(around)->servers[i].address);
    }
}

static int ask_servers(struct import *im, struct err *e)
{
    struct fsm_cluster_spec found = im->spec;
    struct looked *around = NULL;
    uint8_t master, backup;
    found.servers_n = 0;
    for (uint8_t i = 0; around == NULL && i < im->spec.servers_n; i++)
        around = look_around(&found, im->spec.servers[i].address, im->reader, e);
    if (around == NULL) return err_wrap(e, e->code, "no server of %s answers", im->path);
    im->spec.flavour = found.flavour;
    struct looked *named = look_at_cluster(&im->spec, im->reader, false);
    check_find_roles(looked_cluster(named), named->view, &master, &backup);
    for (uint8_t i = 0; i < im->spec.servers_n; i++)
        im->spec.servers[i].role = i == master ? ROLE_MASTER : i == backup ? ROLE_BACKUP : ROLE_REPLICA;
    import_note_unread(im, named);
    warn_of_others(im, around, named);
    looked_free(named);
    looked_free(around);
    return 0;
}

int import_mha(struct import *im, struct err *e)
{
    if (im->file.servers_n > FSM_SERVERS_MAX) {
        return err_set(e, -E2BIG, "%s has %u servers, and a cluster at most %d", im->path, im->file.servers_n,
                       FSM_SERVERS_MAX);
    }
    for (unsigned i = 0; i < im->file.servers_n; i++) {
        int rv = add_server(im, im->file.servers[i], e);
        if (rv != 0) return rv;
        take_scripts(im, im->file.servers[i]);
    }
    im->spec.flavour = FLAVOUR_MYSQL;
    if (im->reader != NULL) return ask_servers(im, e);
    import_warn(im, "No server was asked, so the flavour and the roles are guesses: add --credentials FILE.");
    return 0;
}

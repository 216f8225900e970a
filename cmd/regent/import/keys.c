/* Which keys an import has taken, and why not the others: import.h. Values are never shown. */
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>

#include "cmd/regent/import/import.h"
#include "manager/ops/report.h"

/* The first match counts. */
static const struct {
    const char *names, *why;
} reasons[] = {
    {"*Processes", "they are not run: Regent has no such event"},
    {"Recover*Filters", "Regent fails over every managed cluster: keep one watched, or pause it, to prevent that"},
    {"@(candidate_master|no_master|hostname|ip)", "MHA too reads these only in the section of a server"},
    {"@(Consul*|KV*|Zk*)", "Regent writes no keys to Consul or ZooKeeper: their readers need a hook"},
    {"@(MySQLOrchestrator*|Backend*|SQLite*|Raft*)", "the managers keep their own state"},
    {"@(MySQLTopology*|user|password|repl_*|ReplicationCredentialsQuery)",
     "Regent has its own accounts: regent cluster accounts"},
    {"@(ping_*|secondary_check_script|InstancePollSeconds)",
     "all managers and the replicas judge the master: see detect in the cluster file"},
    {"*PeriodBlock*", "Regent has its own brakes (docs/operate/maintenance.md)"},
    {"*SemiSync*", "Regent sets semi-sync itself: see durability in the cluster file"},
    {"@(*PseudoGTID*|master_binlog_dir|use_gtid_auto_pos)", "Regent needs GTID: regent cluster check has the steps"},
    {"@(*Region*|*DataCenter*|*PhysicalEnvironment*)", "Regent has one level of zones (docs/operate/zones.md)"},
    {"@(Listen*|HTTP*|Auth*|PowerAuth*|SSL*|UseSSL|UseMutualTLS|Status*|URLPrefix|Graphite*)",
     "Regent has its own API and metrics: see http in regentd.yaml"},
};

static bool is_empty(json_t *value)
{
    size_t size = json_string_length(value) + json_array_size(value) + json_object_size(value);
    return size == 0 && !json_is_number(value) && !json_is_boolean(value);
}

json_t *import_take(struct import *im, const char *section, const char *name)
{
    const struct foreign_key *key = foreign_find(&im->file, section, name);
    if (key == NULL || is_empty(key->value)) return NULL;
    im->is_taken[key - im->file.keys] = true;
    return key->value;
}

void import_leave(struct import *im, const char *name, const char *format, ...)
{
    const struct foreign_key *key = foreign_find(&im->file, "", name);
    va_list args;
    if (key == NULL || im->why_not[key - im->file.keys][0] != '\0') return;
    va_start(args, format);
    (void)vsnprintf(im->why_not[key - im->file.keys], sizeof im->why_not[0], format, args);
    va_end(args);
}

void import_warn(struct import *im, const char *format, ...)
{
    char text[ERR_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    MUST(json_array_append_new(im->warnings, report_string(text)) == 0);
}

void import_note_unread(struct import *im, const struct looked *looked)
{
    for (uint8_t i = 0; i < im->spec.servers_n; i++) {
        const struct view_observation *o = looked_server(looked, i);
        if (o->outcome == VIEW_OK && im->spec.servers[i].role == ROLE_MASTER && looked->surveys[i].replicas_n == 0) {
            import_warn(im, "The master lists no replicas to this account, so some may be missing: use one with %s.",
                        im->spec.flavour == FLAVOUR_MARIADB ? "REPLICATION MASTER ADMIN" : "REPLICATION SLAVE");
        }
        if (o->outcome == VIEW_OK) continue;
        im->unread |= FSM_BIT(i);
        import_warn(im, "%s cannot be read (%s): check its entry.", im->spec.servers[i].address, o->error);
    }
}

/* NULL: it was taken. */
static const char *reason_of(const struct import *im, unsigned i)
{
    const struct foreign_key *key = &im->file.keys[i];
    if (im->why_not[i][0] != '\0') return im->why_not[i];
    if (im->is_taken[i]) return NULL;
    if (is_empty(key->value)) return "empty";
    if (key->is_global && !text_equal(key->section, MHA_DEFAULTS)) return "MHA too reads only defaults in that file";
    if (foreign_find(&im->file, key->section, key->name) != key) return "set again later";
    if (fnmatch("binlog*", key->section, 0) == 0) return "Regent uses semi-sync replicas, and no binlog servers";
    for (unsigned r = 0; r < ARRAY_LEN(reasons); r++)
        if (fnmatch(reasons[r].names, key->name, FNM_EXTMATCH | FNM_CASEFOLD) == 0) return reasons[r].why;
    return "Regent has no such settings";
}

void import_list_keys(const struct import *im, json_t *report)
{
    json_t *taken = json_array(), *left = json_array();
    for (unsigned i = 0; i < im->file.keys_n; i++) {
        const struct foreign_key *key = &im->file.keys[i];
        const char *why = reason_of(im, i);
        bool has_section = key->section[0] != '\0' && !text_equal(key->section, MHA_DEFAULTS);
        json_t *name = json_sprintf("%s%s%s%s", key->is_global ? "global." : "", has_section ? key->section : "",
                                    has_section ? "." : "", key->name);
        if (why == NULL) MUST(json_array_append_new(taken, name) == 0);
        else MUST(json_array_append_new(left, json_pack("{s:o, s:o}", "key", name, "why", report_string(why))) == 0);
    }
    set_at(report, "taken", taken);
    set_at(report, "not_taken", left);
}

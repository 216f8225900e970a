/* The schemas of the answers, for OpenAPI. tests/integ/checked_api.py holds the real answers to them.
 *
 * A key is a string, unless a colon and a type of JSON, or another schema, follow it. "?" allows null, and "[]" makes a
 * list of that. Keys after "|" may be missing, and "..." stands for keys that are not listed. */
#include <string.h>

#include "cmd/regent/commands.h"

static const struct schema {
    const char *name, *keys;
} schemas[] = {
    {"failure", "error code | ..."},
    {"user", "user role manager"},
    {"receipt", "result index:integer repeated:boolean | token:integer warning cluster server? "
                "maintenance:maintenance not_done:difference[]"},
    {"difference", "difference command"},
    {"dry_run", "dry_run:boolean result steps[] | epoch:integer candidates:candidate[] findings:finding[] "
                "sql:statements[] step_details:step_detail[]"},
    {"step_detail", "code? label text"},
    {"candidate", "server rank:integer? reason"},
    {"finding", "level point cluster server why sql option"},
    {"statements", "server statements[] | cluster"},

    {"status", "leader? term:integer index:integer group_version:integer stale:boolean from clusters:cluster[] | "
               "quorum:boolean managers:manager_answer[] problems:problem[]"},
    {"manager_answer", "name answers:boolean"},
    {"problem", "code severity server? what doing next? command? action:problem_action runbook"},
    {"problem_action?", "operation server?"},
    {"cluster", "name state text epoch:integer master? backup? flavour durability lossless:boolean caveats[] "
                "paused:boolean maintenance:maintenance brakes:brake[] ackers[] acks:integer possible_loss:loss "
                "failover:failover verification:verification plan:running_plan verdict? servers:server[] writers[] "
                "advice[] | nodes:node[] lease:lease problems:problem[] privileged[] site:site_role "
                "restore:restore restart:restart options_change:options_change backups:store watch:watch"},
    {"watch", "candidate? outlook incidents:integer"},
    {"opinions", "cluster watch_only:boolean incidents:opinion[]"},
    {"opinion", "began? master verdict decided? choice candidate? opinion why ended? successor? outcome"},
    {"options_change", "id:integer state text"},
    {"restart", "id:integer state program text servers:restart_step[] | warning"},
    {"restart_step", "name step"},
    {"restore", "job:integer state text"},
    {"site_role", "role primary epoch:integer lag_ms:integer? behind:integer?"},
    {"server", "name address role state identity health reason maintenance:maintenance differs:boolean doubt:doubt "
               "durable:boolean? lag_ms:integer? gtid? read_only:boolean? version? source? receiver? applier? "
               "other_channels:other_channel[] acker:boolean semi_sync:boolean? | uuid delay_s:integer job:job "
               "agent:agent zone promote codes[] fields:object"},
    {"transactions", "transactions:transaction[] archived_from? archived_to? next:integer? end:integer"},
    {"transaction", "time gtid changes:table_change[] more_changes:boolean"},
    {"table_change", "kind ddl:boolean database? table? rows:integer?"},
    {"server_facts", "cluster server answers:boolean age_ms:integer? facts:fact[]"},
    {"fact", "group key label text ..."}, /* "value" is a text, a number or a boolean. */
    {"node", "name role id:integer address | zone health reason"},
    {"other_channel", "name source receiver applier"},
    {"brake", "name text"},
    {"lease", "state length_ms:integer confirmers[] assume_no_pause:boolean"},
    {"maintenance?", "phase in_place:boolean temporary_tables:integer until? reason? text"},
    {"doubt?", "cause state text"},
    {"loss?", "server? transactions:integer? age_ms:integer?"},
    {"failover?", "possible:boolean to? reason forecast:forecast"},
    {"forecast?", "outage_ms:integer? least_ms:integer? most_ms:integer? budget_ms:integer over_budget:boolean server "
                  "transactions:integer text"},
    {"verification?", "id:integer state text table? scheduled:boolean began? ended?"},
    {"running_plan?", "token:integer kind state step"},

    {"explanation", "cluster state text master? verdict means acts:boolean evidence[] change next brakes:brake[] "
                    "plan:running_plan servers:health[] advice[] | problems:problem[] failover:failover watch:watch"},
    {"health", "name role health reason"},
    {"whatif", "clusters:whatif_cluster[] next:integer?"},
    {"whatif_cluster", "cluster master? standby:boolean voters:integer notes[] cases:whatif_case[]"},
    {"whatif_case", "kind name servers[] managers[] voters_left:integer majority:boolean master? ackers[] writes "
                    "may_lose:boolean text"},
    {"actions", "cluster epoch:integer actions:action[]"},
    {"action", "command server? possible:boolean reason | needs"},
    {"events", "events:event[] next:integer more:boolean stale:boolean"},
    {"event", "index:integer time? cluster? epoch:integer kind text evidence | by? severity summary codes[] "
              "fields:object"},
    {"alarms", "alarms:alarm[] waiting:integer | stale:boolean"},
    {"alarm", "id severity cause cluster? server? channel? manager? time text | problem? title runbook"},
    {"history", "cluster server start step_s:integer lag_ms:integer?[] commits:integer?[] connections:integer?[] "
                "free_mb:integer?[]"},
    {"plans", "plans:plan[]"},
    {"plan", "token:integer cluster kind state step from? to? epoch:integer verdict started? ended? took_ms:integer? "
             "reason | acker? ackers[] holder? fence? accept_loss:boolean by_operator:boolean revoked[] target "
             "last_seen found:position[] steps:step[] undone:boolean details[] warning codes[] fields:object "
             "cause server? by? data_loss? site"},
    {"position", "server received executed"},
    {"step", "step at? took_ms:integer? | text"},
    {"salvages", "salvages:salvage[]"},
    {"salvage", "id:integer cluster server time? state transactions:integer bytes:integer after until obstacle? "
                "doubt?"},
    /* The others are those of a cluster file. */
    {"declaration", "cluster flavour epoch:integer master? version:integer servers:object[] ..."},

    {"agents", "servers:agent_host[] | stores:store[]"},
    {"agent_host", "cluster server declared:boolean enrolled:boolean | job:job agent:agent"},
    {"agent", "unit option_file connected:boolean age_ms:integer version mysqld_version mysqld_runs:boolean "
              "has_data:boolean free_bytes:integer disk_bytes:integer data_bytes:integer sync_us:integer "
              "clock_ms:integer problems[] backups:backup[] positions:log_positions holds_vip:boolean? | "
              "beside_socket"},
    {"backup", "name time? bytes:integer | proven:boolean proof_failed:boolean"},
    {"store", "cluster store archiver? known:boolean recoverable_from? recoverable_to? archived_to? lag_ms:integer? "
              "last_backup? last_proven? restore_ms:integer? backups:backup[]"},
    {"log_positions?", "log log_pos:integer source_log received_pos:integer executed_pos:integer | age_ms:integer"},
    {"job", "id:integer working:boolean kind step state retries:boolean peer backup text changed? done_bytes:integer "
            "total_bytes:integer left_s:integer | server warning socket restores_cluster:boolean"},
    {"sites", "sets:site_set[] stale:boolean"},
    {"site_set", "primary epoch:integer plan:site_plan sites:site[]"},
    {"site_plan?", "token:integer cluster kind state step | ..."},
    {"site", "name role stage? master? writable:boolean? channel? lag_ms:integer? behind:integer? "
             "primary_seen_ms:integer? unfenced[] problem"},
    {"ring", "clusters:ring_cluster[] channels:channel[] stale:boolean"},
    {"ring_cluster", "name master state problem | server_ids:integer[]"},
    {"channel", "name from to position source sink cluster_timeout_ms:integer on_cluster_lost on_cluster_back "
                "verify:object verification:verification difference? epoch:integer state "
                "source_cluster source_server sink_server lag_ms:integer? behind:integer? problem"},

    {"members", "leader? term:integer index:integer group_version:integer stale:boolean from group "
                "election_ms:integer members:member[] tokens:token[]"},
    {"member", "id:integer name address leader:boolean self:boolean role want match_index:integer? lag:integer? "
               "contact_ms:integer? round_trip_ms:number? version? certificate_expires? | answers:boolean zone"},
    {"token", "id:integer name address expires"},
    {"member_change", "name want index:integer"},
    {"transfer", "leader"},
    {"limits", "limits:limit[]"},
    {"limit", "name value:integer default:boolean used:integer lowest:integer ceiling:integer"},
    {"package", "name files:file[] archive"},
    {"file", "name text"},
    {"host", "possible:boolean reason run:host_run"},
    {"host_run?", "id user cluster host dry_run:boolean state exit_code:integer? output cut:boolean "
                  "steps_done:integer steps_total:integer"},
};

static int name_len(const char *word)
{
    return (int)strcspn(word, ":?[ ");
}

static const char *next_word(const char *word)
{
    word += strcspn(word, " ");
    return word + strspn(word, " ");
}

static bool is_schema(const char *type)
{
    for (const struct schema *s = schemas; s < schemas + ARRAY_LEN(schemas); s++)
        if (name_len(s->name) == name_len(type) && strncmp(s->name, type, (size_t)name_len(type)) == 0) return true;
    return false;
}

static void print_key(FILE *out, const char *key)
{
    const char *type = key[name_len(key)] == ':' ? key + name_len(key) + 1 : "string";
    bool may_be_null = key[strcspn(key, "? ")] == '?', is_list = key[strcspn(key, "[ ")] == '[';
    fprintf(out, "        %.*s: %s", name_len(key), key, is_list ? "{type: array, items: " : "");
    if (is_schema(type)) fprintf(out, "{$ref: \"#/components/schemas/%.*s\"}", name_len(type), type);
    else fprintf(out, "{type: %.*s%s}", name_len(type), type, may_be_null ? ", nullable: true" : "");
    fputs(is_list ? "}\n" : "\n", out);
}

void print_schemas(FILE *out)
{
    for (const struct schema *s = schemas; s < schemas + ARRAY_LEN(schemas); s++) {
        fprintf(out, "    %.*s:\n      type: object\n", name_len(s->name), s->name);
        if (strchr(s->name, '?') != NULL) fputs("      nullable: true\n", out);
        if (strchr(s->keys, '.') != NULL) fputs("      additionalProperties: true\n", out);
        for (const char *key = s->keys; *key != '\0' && *key != '|' && *key != '.'; key = next_word(key))
            fprintf(out, "%s%.*s", key == s->keys ? "      required: [" : ", ", name_len(key), key);
        fputs("]\n      properties:\n", out);
        for (const char *key = s->keys; *key != '\0'; key = next_word(key))
            if (*key != '|' && *key != '.') print_key(out, key);
    }
}

/* Agents, their jobs and their backups, for people: render.h. */
#include "cmd/regent/render/render.h"
#include "fsm/words.h"

static long long number(json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static void add_size(struct text *t, long long bytes)
{
    if (bytes < 10000000000LL) text_addf(t, "%lld MB", (bytes + 500000) / 1000000);
    else text_addf(t, "%lld GB", bytes / 1000000000);
}

static void add_progress(json_t *job, struct text *t)
{
    long long left_s = number(job, "left_s");
    if (number(job, "done_bytes") < 1000000) return; /* Sizes are shown in whole MB. */
    text_add(t, ", ");
    add_size(t, number(job, "done_bytes"));
    text_add(t, " of about ");
    add_size(t, number(job, "total_bytes"));
    if (left_s > 120) text_addf(t, ", %lld min left", left_s / 60);
    else if (left_s > 0) text_addf(t, ", %lld s left", left_s);
}

void describe_job(json_t *job, const char *name, struct text *t)
{
    const char *state = field(job, "state"), *step = field(job, "step"), *kind = field(job, "kind");
    text_add(t, name);
    if (!text_equal(state, "running")) {
        text_addf(t, " %s", text_equal(state, "finished") ? "done" : text_equal(state, "failed") ? state : "cancelled");
        if (flag_at(job, "retries")) text_add(t, " (it is tried again)");
        if (field(job, "text")[0] != '\0') text_addf(t, ": %s", field(job, "text"));
        return;
    }
    if (text_equal(kind, "donate")) text_addf(t, " to %s", field(job, "peer"));
    if (!text_equal(step, "run")) text_addf(t, ": %s", words_job_step(step));
    const char *source = field(job, field(job, "peer")[0] != '\0' ? "peer" : "backup");
    if (text_equal(step, "copy")) text_addf(t, " from %s", source[0] != '\0' ? source : "the store");
    add_progress(job, t);
}

void render_job_line(const struct style *s, json_t *server, const char *name)
{
    json_t *job = json_object_get(server, "job");
    char line[1024];
    struct text t = TEXT_ON(line);
    bool is_healthy = text_equal(field(server, "health"), "ok");
    if (text_equal(field(job, "state"), "running") || (text_equal(field(job, "state"), "failed") && !is_healthy)) {
        describe_job(job, field(job, "kind"), &t);
        fprintf(s->out, "  %s: job ", name);
        put_safe_line(s->out, "", line);
    }
}

void render_agent_lines(const struct style *s, json_t *server, const char *name)
{
    json_t *problem;
    size_t i;
    const char *socket = json_string_value(json_object_get(json_object_get(server, "agent"), "beside_socket"));
    render_job_line(s, server, name);
    if (socket != NULL) {
        fputs("  ", s->out);
        put_safe(s->out, name);
        put_safe_line(s->out, ": its host has a restore beside it, at ", socket);
    }
    json_array_foreach(field_array(json_object_get(server, "agent"), "problems"), i, problem)
    {
        fputs("  ", s->out);
        put_safe(s->out, name);
        put_safe_line(s->out, ": agent: ", json_is_string(problem) ? json_string_value(problem) : "");
    }
}

static void add_agent(struct libscols_table *table, json_t *entry)
{
    json_t *agent = json_object_get(entry, "agent"), *job = json_object_get(entry, "job");
    char data[32], room[32], sync[32], last[64];
    struct text t = TEXT_ON(last);
    if (job != NULL) text_addf(&t, "%s %s", field(job, "kind"), field(job, "state"));
    else text_add(&t, flag_at(entry, "declared") ? "-" : "not declared");
    if (!flag_at(agent, "connected")) {
        (void)table_line(table, NULL, (const char *const[]){field(entry, "cluster"), field(entry, "server"),
                                                            agent != NULL ? "away" : "none", "-", "-", "-", "-", "-",
                                                            "-", last, NULL});
        return;
    }
    t = TEXT_ON(data);
    add_size(&t, number(agent, "data_bytes"));
    t = TEXT_ON(room);
    add_size(&t, number(agent, "free_bytes"));
    snprintf(sync, sizeof sync, "%.1f", (double)number(agent, "sync_us") / 1000);
    (void)table_line(table, NULL, (const char *const[]){field(entry, "cluster"), field(entry, "server"),
                                                        field(agent, "version"), field(agent, "mysqld_version"),
                                                        flag_at(agent, "mysqld_runs") ? "yes" : "no", data, room,
                                                        sync, field(agent, "clock_ms"), last, NULL});
}

void render_agents(const struct style *s, json_t *agents)
{
    static const char *const columns[] = {"CLUSTER", "SERVER",   "AGENT",     "MYSQLD", "RUNS", ">DATA",
                                          ">FREE",   ">SYNC ms", ">CLOCK ms", "JOB",    NULL};
    struct libscols_table *table = table_new(s, columns);
    json_t *entry;
    size_t i;
    json_array_foreach(field_array(agents, "servers"), i, entry) add_agent(table, entry);
    table_print(s, table, 0);
    json_array_foreach(field_array(agents, "servers"), i, entry) render_agent_lines(s, entry, field(entry, "server"));
}

void render_store_lines(const struct style *s, json_t *store)
{
    const char *from = field(store, "recoverable_from"), *proven = field(store, "last_proven");
    if (store == NULL) return;
    if (!flag_at(store, "known")) {
        fputs("  backups: not known, since no agent has read the store\n", s->out);
        return;
    }
    if (from[0] == '\0') {
        fputs("  backups: the present data is not recoverable until a backup is complete\n", s->out);
        return;
    }
    /* With milliseconds: the whole second before 'from' is out of reach. */
    fprintf(s->out, "  backups: recoverable from %s to %s, archive %.1f s behind\n", short_time(from),
            short_time(field(store, "recoverable_to")), (double)number(store, "lag_ms") / 1000);
    fprintf(s->out, "    last backup %s; ", time_to_second(field(store, "last_backup")));
    if (flag_at(json_array_get(field_array(store, "backups"), 0), "proof_failed")) {
        fputs("its proof has failed\n", s->out);
        return;
    }
    if (proven[0] == '\0') {
        fputs("not proven yet\n", s->out);
        return;
    }
    fprintf(s->out, "last proven %s, restored in %lld s\n", time_to_second(proven),
            (number(store, "restore_ms") + 999) / 1000);
}

/* Appends them to 'rows' too. */
static void add_backups(struct libscols_table *table, const char *cluster, const char *place, json_t *owner,
                        json_t *rows)
{
    json_t *backup;
    size_t i;
    json_array_foreach(field_array(owner, "backups"), i, backup)
    {
        char size[32];
        struct text t = TEXT_ON(size);
        add_size(&t, number(backup, "bytes"));
        (void)table_line(table, NULL, (const char *const[]){cluster, place, field(backup, "name"),
                                                            short_time(field(backup, "time")), size, NULL});
        const char *proven = flag_at(backup, "proven") ? "yes" : NULL;
        if (flag_at(backup, "proof_failed")) proven = "failed";
        MUST(json_array_append_new(rows, json_pack("{s:s*}", "proven", proven)) == 0);
    }
}

void render_backups(const struct style *s, json_t *agents)
{
    static const char *const columns[] = {"CLUSTER", "SERVER", "BACKUP", "TAKEN", ">SIZE", NULL};
    struct libscols_table *table = table_new(s, columns);
    json_t *stores = field_array(agents, "stores"), *rows = json_array(), *entry;
    size_t i;
    json_array_foreach(stores, i, entry) add_backups(table, field(entry, "cluster"), "(store)", entry, rows);
    json_array_foreach(field_array(agents, "servers"), i, entry)
    {
        add_backups(table, field(entry, "cluster"), field(entry, "server"), json_object_get(entry, "agent"), rows);
    }
    table_add_optional(table, "PROVEN", rows, "proven");
    table_print(s, table, 0);
    if (json_array_size(rows) == 0) {
        /* A store may have backups, and only be unreadable now. The lines below say so. */
        const char *next = json_array_size(stores) == 0 ? ": `regent backup take CLUSTER`" : "";
        fprintf(s->out, "No agent reports a backup%s.\n", next);
    }
    json_decref(rows);
    json_array_foreach(stores, i, entry)
    {
        fprintf(s->out, "\nstore of %s", field(entry, "cluster"));
        put_safe_line(s->out, ": ", field(entry, "store"));
        render_store_lines(s, entry);
    }
}

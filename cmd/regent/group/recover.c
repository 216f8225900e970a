/* `regent recover`: a new group out of one survivor, offline. See raft_node_recover(), fsm/recover.c,
 * docs/operate/managers.md.
 *
 * First describes the effect and the members concerned; continues when the operator types the id of the old group.
 * Failure modes: the manager runs, the directory is another user's, the log is damaged, another id was typed: nothing
 * is changed. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/regent/commands.h"
#include "cmd/regent/group/log.h"
#include "cmd/regent/run.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "manager/group/replay.h"
#include "raft/node.h"

static struct log_configuration newest_configuration(const struct log_image *image)
{
    const struct log_snapshot *snapshot = log_newest(image);
    struct log_configuration newest = snapshot != NULL ? snapshot->configuration : (struct log_configuration){0}, c;
    for (size_t i = 0; i < image->entries_n; i++) {
        const struct log_entry *entry = &image->entries[i];
        if (entry->kind == LOG_ENTRY_CHANGE && log_configuration_decode(entry->data, entry->size, &c)) newest = c;
    }
    return newest;
}

static void print_plan(FILE *out, const struct log_dir *d)
{
    const struct log_configuration c = newest_configuration(d->image);
    fprintf(out, "The group of managers\n    id      %016" PRIx64 "\n    members", d->identity.group_id);
    for (unsigned i = 0; i < c.n; i++)
        fprintf(out, " %" PRIu64 " at %s%s", c.members[i].id, c.members[i].address, i + 1 < c.n ? "," : "\n");
    fprintf(out, "\nThe survivor\n    id      %" PRIu64 " at %s\n", d->identity.id, d->identity.address);
    fprintf(out, "    log     up to entry %" PRIu64 " of term %" PRIu64 "\n\n", log_last_index(d->image),
            log_term_at(d->image, log_last_index(d->image)));
    fputs("Do this only when a majority of these managers is lost for ever. With any of them that can come back, "
          "start\nthat instead. Of several survivors take the one with the highest term, then the longest log (run "
          "this on\neach and answer nothing to see them).\n\nThe last commits of lost managers may be missing in this "
          "log. So all clusters come up paused: compare each\nwith its servers, then resume it. Other managers that "
          "ever come back are refused by the new\ngroup; empty their data directories and let them join it as new "
          "managers.\n\n", out);
}

/* True when the operator typed the id of the old group. */
static bool is_confirmed(FILE *out, const struct log_dir *d)
{
    char line[64] = "", id[24];
    (void)snprintf(id, sizeof id, "%016" PRIx64, d->identity.group_id);
    fputs("Type the id of the group to make a new group from this survivor: ", out);
    (void)fflush(out);
    if (fgets(line, sizeof line, stdin) == NULL) line[0] = '\0';
    line[strcspn(line, "\r\n")] = '\0';
    fputc('\n', out);
    return text_equal(line, id);
}

/* From the state: the file 'node' of a manager that has joined after a recovery knows nothing of that. */
static uint64_t read_next_generation(const struct log_dir *d, struct fsm_state *state)
{
    const struct log_snapshot *snapshot = log_newest(d->image);
    unsigned source = snapshot != NULL ? (unsigned)(snapshot - d->image->snapshots) : REPLAY_EMPTY;
    uint64_t last = log_last_index(d->image);
    struct err e = {.text = "entries of its log are missing"};
    bool is_read = replay_can(d->image, source, last) && replay_to(d->image, source, last, state, &e) == 0;
    if (is_read && fsm_member_find(state, d->identity.id) != NULL) return state->generation + 1;
    complain("%s is no survivor: %s; nothing was changed", d->path,
             is_read ? "its log ends before it became a member, or after it was removed" : e.text);
    return 0;
}

/* The state is not static: the leak checker would read its many megabytes at the end of every command. */
static uint64_t find_next_generation(const struct log_dir *d)
{
    struct fsm_state *state = calloc(1, sizeof *state);
    MUST(state != NULL);
    uint64_t generation = read_next_generation(d, state);
    free(state);
    return generation;
}

static enum client_code recover(const char *dir, uint64_t generation)
{
    struct raft_node_identity now;
    struct err e = {0};
    char backup[STORAGE_PATH_MAX] = "";
    uint64_t group_id = clock_random() | 1;
    int rc = raft_node_recover(dir, group_id, generation, backup, &e);
    if (rc == 0) rc = raft_node_identity(dir, &now, &e);
    if (rc != 0) return refuse(CLIENT_FAILED, "%s", e.text);
    printf("The new group has the id %016" PRIx64 " and one manager. The old data is saved in %s\n"
           "Next: start regentd here; `regent status`; compare, and `regent cluster resume` each cluster; then let new "
           "managers join (`regent member add`).\n", now.group_id, backup);
    return CLIENT_OK;
}

enum client_code run_recover(const struct cli *cli)
{
    struct log_dir d;
    struct err e = {0};
    if (cli->data_dir == NULL || !cli->survivor) {
        return refuse(CLIENT_USAGE, "recover wants --data-dir DIR and --survivor: to bring back a lost manager's "
                      "host or disk is better where that is possible; see docs/operate/managers.md");
    }
    if (file_check_owner(cli->data_dir, &e) != 0) return refuse(CLIENT_FAILED, "%s", e.text);
    if (!log_dir_open(&d, cli->data_dir)) return CLIENT_FAILED;
    bool is_good = d.identity.id != 0 && d.image->problem[0] == '\0';
    FILE *out = cli->json ? stderr : stdout;
    if (is_good) print_plan(out, &d);
    else complain("%s is no survivor: %s; nothing was changed", d.path,
                  d.identity.id == 0 ? "its file 'node' can not be read" : d.image->problem);
    uint64_t generation = is_good ? find_next_generation(&d) : 0;
    is_good = generation != 0;
    bool is_wanted = is_good && is_confirmed(out, &d);
    log_dir_close(&d);
    if (is_wanted) return recover(cli->data_dir, generation);
    if (is_good) complain("that is not the id of the group: nothing was changed");
    return CLIENT_FAILED;
}

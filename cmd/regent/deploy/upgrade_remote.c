/* Runs the steps of deploy/script/upgrade.sh on a host: upgrade.h. */
#include <errno.h>
#include <stdio.h>

#include "cmd/regent/deploy/upgrade.h"
#include "deploy/configure/script.h"

enum { REFUSED = 3, OTHER_FILE = 4, INSPECT_LIMIT_S = 180, NUMBER_SIZE = 24 };

struct step {
    const char *name, *argument;
    uint32_t limit_s;
};

static int run(const struct upgrade_package *package, const struct upgrade_host *host, struct step step,
               struct ssh_result *result, struct err *e)
{
    const struct upgrade_file *file = &package->files[host->file];
    char size[NUMBER_SIZE];
    (void)snprintf(size, sizeof size, "%zu", file->size);
    struct ssh_command command = {.login = package->login, .host = host->address, .limit_s = step.limit_s,
                                  .words = {"sh", "-c", upgrade_sh, "upgrade.sh", step.name, size, step.argument},
                                  .input = file->data, .input_size = file->size};
    int rv = ssh_run(&command, result, e);
    if (rv != -EIO || result->out[0] == '\0') return rv;
    if (result->exit_code != REFUSED && result->exit_code != OTHER_FILE) return rv;
    return err_set(e, result->exit_code == OTHER_FILE ? -ENOPKG : rv, "%s: %s", command.host, result->out);
}

int upgrade_inspect(const struct upgrade_package *package, struct upgrade_host *host, struct err *e)
{
    struct ssh_result result;
    char same, unfinished;
    int rv = -ENOPKG;
    for (unsigned i = 0; rv == -ENOPKG && i < package->files_n; i++) {
        host->file = i;
        rv = run(package, host, (struct step){"inspect", "", INSPECT_LIMIT_S}, &result, e);
    }
    if (rv != 0) return rv;
    static_assert(UPGRADE_WORD_SIZE == 160, "the widths below");
    if (sscanf(result.out, "%159s %159s %159s %159s %159s %c %c", host->machine, host->installed, host->offered,
               host->manager_unit, host->agent_unit, &same, &unfinished) != 7) {
        return err_set(e, -EPROTO, "%s: its answer can not be read: %.200s", host->address, result.out);
    }
    host->is_here = ssh_is_this_machine(host->address);
    host->has_package = same == '1';
    host->is_unfinished = unfinished == '1';
    return 0;
}

int upgrade_install(const struct upgrade_package *package, const struct upgrade_host *host,
                    char pids[UPGRADE_WORD_SIZE], struct err *e)
{
    struct ssh_result result;
    const char *units = host->server[0] == '\0' ? "regentd" : "regentd regent-agent";
    if (host->manager[0] == '\0') units = "regent-agent";
    int rv = run(package, host, (struct step){"install", units, UPGRADE_INSTALL_LIMIT_S}, &result, e);
    (void)text_copy(pids, UPGRADE_WORD_SIZE, result.out);
    return rv;
}

int upgrade_finish(const struct upgrade_package *package, const struct upgrade_host *host, const char *pids,
                   struct err *e)
{
    struct ssh_result result;
    return run(package, host, (struct step){"finish", .argument = pids}, &result, e);
}

/* `regent-notify orchestrator` and `regent-notify mha`: hooks that run the scripts which the configuration of such a
 * program names, as it would call them (docs/start/migrate.md). */
#ifndef REGENT_CMD_NOTIFY_ADAPTER_H
#define REGENT_CMD_NOTIFY_ADAPTER_H

#include "cmd/regent-notify/notify.h"
#include "config/foreign/file.h"

enum { ADAPTER_COMMAND_SIZE = 64 << 10, ADAPTER_OUTPUT_SIZE = 8 << 10 };

struct adapter {
    struct foreign file;
    const char *path, *domain;
    json_t *message;
    bool is_before, is_switchover, is_done, has_other_master;
    bool is_veto;
    unsigned started_n;
    const char *spared; /* Why shutdown_script was left out, or NULL. */
    char output[ADAPTER_OUTPUT_SIZE]; /* The end of what the last command has printed. */
    struct err failure;               /* The first one. */
};

struct adapter_command {
    const char *label; /* For messages: the text may hold a password. */
    const char *shell, *text;
    json_t *arguments; /* An array, or NULL. */
    bool is_secret;    /* Only its stdout is kept, and no message shows it. */
};

/* adapter.c */
enum notify_exit notify_adapt(enum foreign_tool tool, const struct notify_options *o, json_t *message);
/* True when a list with commas has that item. */
bool adapter_is_listed(const char *list, const char *name);

/* adapter_shell.c. Returns the exit code, or negative errno. All but 0 is noted as a failure. */
int adapter_run(struct adapter *a, const struct adapter_command *command);
/* Starts a command that outlives this hook. Its end is ignored. */
void adapter_detach(struct adapter *a, const struct adapter_command *command);
/* Where a failure is noted; NULL after the first one. */
struct err *adapter_failure(struct adapter *a);

/* adapter_orchestrator.c, adapter_mha.c */
void adapt_orchestrator(struct adapter *a);
void adapt_mha(struct adapter *a);

#endif

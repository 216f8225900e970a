/* What `mysqld --help` says: built_in.h. */
#include "agent/built_in.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/text.h"

enum { HELP_SIZE = 1 << 20, NOBODY = 65534 };

static bool copy_after(const char *help, const char *mark, char *to, size_t size)
{
    const char *at = help != NULL ? strstr(help, mark) : NULL;
    if (at == NULL) return false;
    at += strlen(mark);
    at += strspn(at, " ");
    text_format(to, size, "%.*s", (int)strcspn(at, "\n"), at);
    return true;
}

static bool ask(struct built_in *b, const char *program, const struct owner *owner, struct err *why)
{
    /* The last two keep it from the tables and logs of a server that runs. */
    struct tool *t = TOOL(program, "--no-defaults", "--help", "--verbose", "--skip-grant-tables", "--skip-log-bin");
    char *help = malloc(HELP_SIZE);
    MUST(help != NULL);
    t->owner = owner;
    if (tool_read(t, help, HELP_SIZE, why) == 0) (void)err_set(why, -EPROTO, "its --help lacks them");
    const char *table = strstr(help, "\n-----"); /* It counts also when mysqld dislikes the data directory. */
    bool is_whole = copy_after(help, "in the given order:\n", b->option_files, sizeof b->option_files) &&
                    copy_after(table, "\ndatadir ", b->datadir, sizeof b->datadir) &&
                    copy_after(table, "\nsocket ", b->socket, sizeof b->socket);
    free(help);
    return is_whole;
}

int built_in_read(struct built_in *b, const char *program, const char *version, struct err *e)
{
    /* If that user may run it: as root it would try a file in the data directory, for the case of names. */
    static const struct owner nobody = {NOBODY, NOBODY};
    struct built_in found = {0};
    struct err why = {0};
    TEXT_FORMAT(found.asked, "%s %s", program, version);
    if (text_equal(found.asked, b->asked)) return 0;
    if (!(geteuid() == 0 && ask(&found, program, &nobody, &why)) && !ask(&found, program, NULL, &why)) {
        return err_set(e, -EPROTO, "%s does not name its paths (%.200s): set mysqld.option_file, and put datadir and "
                                   "socket into an option file", program, why.text);
    }
    *b = found;
    return 0;
}

/* Not written yet. */
#include "cmd/regent/run.h"

enum client_code run_upgrade(const struct cli *cli)
{
    fprintf(stderr, "regent: `%s` is not written yet\n", cli->command->words);
    return CLIENT_FAILED;
}

/* The next step for a quarantined server: see the header. */
#include "tests/sim/next_step.h"

#include <string.h>

#include "manager/ops/problems/private.h"

bool next_step_is_told(const struct report_cluster *c, uint8_t server)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text detail = TEXT_ON(buffer);
    struct problem p;
    problem_clear(&p, c->cluster->servers[server].name);
    (void)problem_of_quarantine(c, server, &p, &detail);
    static const char *const steps[] = {"rebuild", "Start mysqld", "Bring", "Correct", "Upgrade", "Leave", "SIGKILL",
                                        "end its maintenance"};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        if (strstr(p.next, steps[i]) != NULL) return true;
    }
    return p.command[0] != '\0' || strstr(p.doing, "makes it a replica") != NULL;
}

/* One round of the modules that watch servers and change them: round.h. */
#include "manager/round.h"

void round_run(const struct round *round, bool has_applied)
{
    if (has_applied) driver_note_applied(round->driver);
    observe_run(round->observe);
    driver_run(round->driver);
    execute_run(round->execute);
    hand_over_run(round->hand_over);
}

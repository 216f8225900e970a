/* How long a report was under way. See report_delay.h. PURE. */
#include "manager/group/report_delay.h"

void report_delay_begin(struct report_delay *delay, struct mono begun)
{
    *delay = (struct report_delay){.begun = begun};
}

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

int64_t report_delay_late_ms(struct report_delay *delay, struct mono sent, struct mono now)
{
    struct report_delay *t = delay;
    int64_t us = now.us - sent.us;
    if (!mono_is_set(sent)) return 0;
    if (!mono_is_set(t->since)) {
        t->since = now;
        t->least_us[0] = t->least_us[1] = least(us, t->begun.us - sent.us);
    } else if (mono_since_ms(now, t->since) >= REPORT_DELAY_WINDOW_MS) {
        t->since = now;
        t->least_us[1] = t->least_us[0];
        t->least_us[0] = us;
    }
    t->least_us[0] = least(us, t->least_us[0]);
    return (us - least(t->least_us[0], t->least_us[1]) + 999) / 1000;
}

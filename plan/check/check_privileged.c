/* The finding of `regent cluster check` about MariaDB's accounts that read_only does not stop. PURE. */
#include "plan/check/findings.h"
#include "plan/privileged.h"

/* It has no REVOKE among its statements: only the operator knows which accounts are those of administrators. */
void recommend_privileged(const struct checked *c)
{
    const struct view_privileged *p = &c->surveys[c->master].privileged;
    struct check_finding f = {.server = c->master, .level = p->is_used ? CHECK_YOU : CHECK_OK,
                              .point = "accounts that read_only does not stop", .should = "no application",
                              .why = "after a switchover they still get OK on the old master, and those rows are "
                                     "lost. Revoke READ_ONLY ADMIN, which ALL ON *.* includes, from applications "
                                     "and their roles, and let them connect again"};
    if (p->is_known) {
        (void)TEXT_COPY(f.is, p->names[0] != '\0' ? p->names : "only local administrators");
    } else if (p->denied_to[0] != '\0') {
        struct text sql = TEXT_ON(f.sql);
        f.level = CHECK_UNKNOWN;
        (void)TEXT_COPY(f.is, "the control account may not read them");
        f.why = "the control account may not read the privileges of others";
        privileged_add_grant(p->denied_to, &sql);
    } else {
        return;
    }
    c->each(c->arg, &f);
}

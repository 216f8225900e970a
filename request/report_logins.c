/* Logins in status and explain: managers that a server refuses, and servers that query a name server at
 * each login. PURE but for the JSON. */
#include "request/report.h"

bool report_refused_manager(const struct report_cluster *c, uint8_t server, struct text *text)
{
    for (uint8_t m = 0; c->view != NULL && m < c->view->managers_n && m < VIEW_MANAGERS_MAX; m++) {
        const struct view_manager *manager = &c->view->managers[m];
        const struct view_observation *o = &manager->servers[server];
        if ((!manager->heard && m != c->view->self) || o->outcome != VIEW_LOGIN_REFUSED) continue;
        text_addf(text, "refuses the login of manager %s (%s); the other managers watch it meanwhile", manager->name,
                  o->error);
        return true;
    }
    return false;
}

json_t *report_advice(const struct report_cluster *c)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        const struct view_facts *facts = report_facts(c->view, i);
        if (facts == NULL || !facts->resolves_names) continue;
        text_addf(&text, "%s%s", text.len > 0 ? ", " : "", c->cluster->servers[i].name);
    }
    if (text.len > 0) {
        text_add(&text, ": skip_name_resolve is off, so each login there waits for a name server, 10 s and more when "
                        "that does not answer, and so does a failover. If no account is limited to a host name "
                        "(root@localhost is, for logins by TCP), put skip_name_resolve=1 into the option file; it "
                        "takes effect at the next restart");
    }
    return report_lines(buffer);
}

/* Verifications in reports: report.h. */
#include "fsm/verify.h"
#include "manager/ops/report.h"
#include "plan/verify.h"

json_t *report_verification(const struct fsm_verify *v, bool whole)
{
    if (v->id == 0) return json_null();
    json_t *out = json_pack("{s:I, s:s, s:o, s:o, s:b, s:o, s:o}", "id", (json_int_t)v->id, "state",
                            fsm_verify_state_name(v->state), "text", report_string(PHRASE_SHOWN(v->text)), "table",
                            v->table[0] != '\0' ? report_string(v->table) : json_null(), "scheduled", v->is_scheduled,
                            "began", report_time(v->began), "ended", report_time(v->ended));
    MUST(out != NULL);
    if (!whole) return out;
    json_t *report = json_loads(v->report, 0, NULL);
    if (report == NULL) report = json_pack("{s:[], s:[], s:[]}", "servers", "differences", "left_out");
    (void)json_object_update_missing_new(out, report);
    return out;
}

bool report_difference(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct fsm_cluster *cluster = c->cluster;
    const struct fsm_difference *d = &cluster->servers[server].difference;
    if (!d->is_found || cluster->servers[server].doubt.state == DOUBT_DIFFERS) return false; /* That says more. */
    if (text->len > 0) text_add(text, "; ");
    if (server == cluster->master) {
        text_addf(text, "it was promoted although its data differed, in %s, so the replicas may have the right rows: "
                        "regent verify %s names them; correct them here, or take this server's with --repair",
                  fsm_difference_place(d), cluster->name);
        return true;
    }
    /* Only the last result is kept. */
    bool is_listed = cluster->verify.state == VERIFY_DIFFERS && cluster->verify.table[0] == '\0';
    text_addf(text, "its data differs from the master's, in %s: regent %s %s names the rows; ",
              fsm_difference_place(d), is_listed ? "verification show" : "verify", cluster->name);
    if (verify_wants_rebuild(cluster, server)) text_add(text, "the policy asks its agent for a rebuild");
    else text_addf(text, "if the master is right: regent verify %s --repair, or rebuild it", cluster->name);
    return true;
}

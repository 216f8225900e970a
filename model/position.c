/* Positions as text, whatever the flavour. PURE. */
#include "model/position.h"

#include <string.h>

#include "lib/base/text.h"

/* MySQL and NDB have sets of intervals; MariaDB has one sequence a domain. */
static bool has_sets(enum fsm_flavour flavour)
{
    return flavour != FLAVOUR_MARIADB;
}

static bool set_contains(const char *a, const char *b)
{
    struct gtid_set sa, sb;
    return gtid_set_parse(&sa, a) == 0 && gtid_set_parse(&sb, b) == 0 && gtid_set_contains(&sa, &sb);
}

static bool pos_contains(const char *a, const char *b)
{
    struct gtid_pos pa, pb;
    return gtid_pos_parse(&pa, a) == 0 && gtid_pos_parse(&pb, b) == 0 && gtid_pos_contains(&pa, &pb);
}

bool position_contains(enum fsm_flavour flavour, const char *a, const char *b)
{
    return has_sets(flavour) ? set_contains(a, b) : pos_contains(a, b);
}

bool position_conflicts(enum fsm_flavour flavour, const char *a, const char *b)
{
    struct gtid_pos pa, pb;
    if (has_sets(flavour) || gtid_pos_parse(&pa, a) != 0 || gtid_pos_parse(&pb, b) != 0) return false;
    for (unsigned i = 0; i < pa.n; i++) {
        const struct gtid_domain *last = gtid_pos_last(&pb, pa.d[i].domain);
        if (last != NULL && last->seq == pa.d[i].seq && last->server != pa.d[i].server) return true;
    }
    return false;
}

bool position_lacks_domain(enum fsm_flavour flavour, const char *a, const char *b)
{
    struct gtid_pos pa, pb;
    if (has_sets(flavour) || gtid_pos_parse(&pa, a) != 0 || gtid_pos_parse(&pb, b) != 0) return false;
    for (unsigned i = 0; i < pb.n; i++) {
        if (gtid_pos_last(&pa, pb.d[i].domain) == NULL) return true;
    }
    return false;
}

static bool is_author(const struct position_authors *authors, uint32_t server_id)
{
    for (unsigned i = 0; i < authors->n; i++) {
        if (authors->id[i] == server_id) return true;
    }
    return false;
}

static bool is_foreign_behind(const struct gtid_domain *last, const struct gtid_domain *since,
                              const struct position_authors *authors)
{
    bool is_handed_over = authors->predecessor != 0 && since->server == authors->predecessor;
    if (!is_handed_over && !is_author(authors, since->server)) return false;
    return last->seq > since->seq && !is_author(authors, last->server);
}

bool position_is_foreign(enum fsm_flavour flavour, const char *a, const char *since,
                         const struct position_authors *authors)
{
    struct gtid_pos pa, pb;
    if (has_sets(flavour) || gtid_pos_parse(&pa, a) != 0 || gtid_pos_parse(&pb, since) != 0) return false;
    for (unsigned i = 0; i < pa.n; i++) {
        const struct gtid_domain *before = gtid_pos_last(&pb, pa.d[i].domain);
        if (before != NULL && is_foreign_behind(&pa.d[i], before, authors)) return true;
    }
    return false;
}

bool position_is_own(enum fsm_flavour flavour, const char *a, const char *b, uint32_t id)
{
    struct gtid_pos pa, pb;
    if (has_sets(flavour)) return !set_contains(b, a);
    if (gtid_pos_parse(&pa, a) != 0 || gtid_pos_parse(&pb, b) != 0) return false;
    return gtid_pos_has_own(&pa, &pb, id);
}

bool position_has_own(enum fsm_flavour flavour, const char *a, const char *b, const struct view_facts *author)
{
    struct gtid_set sa, sb;
    if (!has_sets(flavour)) return position_is_own(flavour, a, b, author->server_id);
    if (gtid_set_parse(&sa, a) != 0 || gtid_set_parse(&sb, b) != 0 || gtid_set_subtract(&sa, &sb) != 0) return false;
    return gtid_set_has_uuid(&sa, author->mysql.uuid);
}

bool position_has_others(const char *a, const char *b, const struct view_facts *author)
{
    struct gtid_set sa, sb;
    if (gtid_set_parse(&sa, a) != 0 || gtid_set_parse(&sb, b) != 0 || gtid_set_subtract(&sa, &sb) != 0) return true;
    gtid_set_first_of(&sb, author->mysql.uuid);
    gtid_set_drop_uuids(&sa, &sb);
    return sa.sids_n > 0;
}

bool position_is_ahead(enum fsm_flavour flavour, const char *a, const char *b, uint32_t id)
{
    struct gtid_pos pa, pb;
    if (has_sets(flavour) || text_equal(a, b)) return false;
    if (gtid_pos_parse(&pa, a) != 0 || gtid_pos_parse(&pb, b) != 0) return false;
    for (unsigned i = 0; i < pa.n; i++) {
        const struct gtid_domain *last = gtid_pos_last(&pb, pa.d[i].domain);
        if (pa.d[i].server == id && last != NULL && last->seq < pa.d[i].seq) return true;
    }
    return false;
}

bool position_is_ahead_of(enum fsm_flavour flavour, const char *a, const struct view_facts *author)
{
    if (text_equal(a, author->binlog)) return false;
    if (has_sets(flavour)) return position_has_own(flavour, a, author->binlog, author);
    return position_is_ahead(flavour, a, author->binlog, author->server_id);
}

/* Finds the next GTID in a text of any language, and returns the rest; NULL: there is none. */
static const char *find_gtid(const char *text, struct gtid_pos *gtid)
{
    for (size_t n; *text != '\0'; text += n > 0 ? n : 1) {
        char word[FSM_NAME_SIZE];
        n = strspn(text, "0123456789-");
        if (n == 0 || n >= sizeof(word)) continue;
        (void)text_copy(word, n + 1, text);
        if (gtid_pos_parse(gtid, word) == 0) return text + n;
    }
    return NULL;
}

/* Only the error names the refused GTID, and then the one that was in its way. */
static bool read_refusal(const struct view_channel *channel, struct gtid_domain *refused, struct gtid_domain *obstacle)
{
    struct gtid_pos pos;
    const char *rest = channel->sql_errno == POSITION_OUT_OF_ORDER ? find_gtid(channel->error, &pos) : NULL;
    if (rest == NULL) return false;
    *refused = pos.d[0];
    if (find_gtid(rest, &pos) == NULL) return false;
    *obstacle = pos.d[0];
    return true;
}

static bool has_hole_in(const struct view_facts *facts, const struct view_channel *channel)
{
    struct gtid_pos pos;
    struct gtid_domain refused, obstacle;
    /* The error of a later worker may hide the refusal. */
    if (channel->sql_errno == POSITION_PRIOR_FAILED) return channel->gtid && facts->has_passed_own;
    if (!read_refusal(channel, &refused, &obstacle)) return false;
    /* The error may name a later transaction as the obstacle. But without GTID mode it also refuses those that it has
     * executed before. */
    if (obstacle.server == refused.server && !channel->gtid) return false;
    if (gtid_pos_parse(&pos, facts->executed) != 0) return false;
    const struct gtid_domain *last = gtid_pos_last(&pos, refused.domain);
    return last != NULL && last->server == refused.server && last->seq > refused.seq;
}

bool position_has_hole(const struct view_facts *facts)
{
    return facts->channels_n > 0 && has_hole_in(facts, &facts->channels[0]);
}

bool position_may_have_hole(const struct view_facts *facts)
{
    return facts->channels_n > 0 && position_may_have_hole_in(facts, &facts->channels[0]);
}

bool position_may_have_hole_in(const struct view_facts *facts, const struct view_channel *channel)
{
    if (has_hole_in(facts, channel)) return true;
    if (!channel->gtid || channel->sql_errno != POSITION_PRIOR_FAILED) return false;
    return position_is_own(FLAVOUR_MARIADB, facts->binlog, facts->executed, facts->server_id);
}

uint64_t position_window_n(const struct view_facts *facts)
{
    enum { GROUPS_MAX = 4, MANY_WORKERS_N = 64 };
    /* Operators often answer the error of a worker by switching the workers off. */
    return (uint64_t)GROUPS_MAX * (facts->workers_n > 0 ? facts->workers_n : MANY_WORKERS_N);
}

bool position_is_in_order_again(const struct view_facts *facts)
{
    struct gtid_pos pos;
    struct gtid_domain refused, obstacle;
    if (facts->channels_n == 0 || !read_refusal(&facts->channels[0], &refused, &obstacle)) return false;
    if (obstacle.server == refused.server || position_has_hole(facts)) return false;
    if (gtid_pos_parse(&pos, facts->binlog) != 0) return false;
    const struct gtid_domain *last = gtid_pos_last(&pos, refused.domain);
    return last == NULL || last->seq < refused.seq;
}

bool position_is_logged_twice(const struct view_channel *channel)
{
    struct gtid_domain refused, obstacle;
    if (!read_refusal(channel, &refused, &obstacle)) return false;
    return refused.server == obstacle.server && refused.seq == obstacle.seq;
}

static bool add_set(char out[FSM_GTID_SIZE], const char *a, const char *b)
{
    struct gtid_set sa, sb;
    return gtid_set_parse(&sa, a) == 0 && gtid_set_parse(&sb, b) == 0 && gtid_set_union(&sa, &sb) == 0 &&
           gtid_set_set(&sa, out, FSM_GTID_SIZE);
}

static bool add_pos(char out[FSM_GTID_SIZE], const char *a, const char *b)
{
    struct gtid_pos pa, pb;
    return gtid_pos_parse(&pa, a) == 0 && gtid_pos_parse(&pb, b) == 0 && gtid_pos_union(&pa, &pb) == 0 &&
           gtid_pos_set(&pa, out, FSM_GTID_SIZE);
}

bool position_add(enum fsm_flavour flavour, char into[FSM_GTID_SIZE], const char *add)
{
    char out[FSM_GTID_SIZE];
    bool is_done = has_sets(flavour) ? add_set(out, into, add) : add_pos(out, into, add);
    if (is_done) (void)text_copy(into, FSM_GTID_SIZE, out);
    return is_done;
}

void position_of_binlog(enum fsm_flavour flavour, const struct view_facts *facts, char out[FSM_GTID_SIZE])
{
    struct gtid_pos logged, idle;
    char text[FSM_GTID_SIZE];
    uint16_t n = 0;
    (void)text_copy(out, FSM_GTID_SIZE, facts->binlog);
    if (has_sets(flavour) || facts->binlog[0] == '\0') return;
    if (gtid_pos_parse(&logged, facts->binlog) != 0 || gtid_pos_parse(&idle, facts->executed) != 0) return;
    for (uint16_t i = 0; i < idle.n; i++) {
        if (gtid_pos_last(&logged, idle.d[i].domain) == NULL) idle.d[n++] = idle.d[i];
    }
    idle.n = n;
    if (n > 0 && gtid_pos_set(&idle, text, sizeof(text))) (void)position_add(flavour, out, text);
}

static bool intersect_set(char out[FSM_GTID_SIZE], const char *a, const char *b)
{
    struct gtid_set sa, beyond;
    if (gtid_set_parse(&beyond, a) != 0 || gtid_set_parse(&sa, b) != 0 || gtid_set_subtract(&beyond, &sa) != 0)
        return false;
    return gtid_set_parse(&sa, a) == 0 && gtid_set_subtract(&sa, &beyond) == 0 && gtid_set_set(&sa, out, FSM_GTID_SIZE);
}

static bool intersect_pos(char out[FSM_GTID_SIZE], const char *a, const char *b)
{
    struct gtid_pos pa, pb;
    if (gtid_pos_parse(&pa, a) != 0 || gtid_pos_parse(&pb, b) != 0) return false;
    gtid_pos_intersect(&pa, &pb);
    return gtid_pos_set(&pa, out, FSM_GTID_SIZE);
}

bool position_intersect(enum fsm_flavour flavour, char into[FSM_GTID_SIZE], const char *with)
{
    char out[FSM_GTID_SIZE];
    bool is_done = has_sets(flavour) ? intersect_set(out, into, with) : intersect_pos(out, into, with);
    if (is_done) (void)text_copy(into, FSM_GTID_SIZE, out);
    return is_done;
}

uint64_t position_lacks(enum fsm_flavour flavour, const char *a, const char *b)
{
    struct gtid_pos pa, pb;
    struct gtid_set sa, sb;
    uint64_t n = 0;
    if (has_sets(flavour)) {
        bool is_read = gtid_set_parse(&sa, a) == 0 && gtid_set_parse(&sb, b) == 0 && gtid_set_subtract(&sb, &sa) == 0;
        return is_read ? gtid_set_count(&sb) : UINT64_MAX;
    }
    if (gtid_pos_parse(&pa, a) != 0 || gtid_pos_parse(&pb, b) != 0) return UINT64_MAX;
    for (uint16_t i = 0; i < pb.n; i++) {
        const struct gtid_domain *last = gtid_pos_last(&pa, pb.d[i].domain);
        uint64_t seq = last != NULL ? last->seq : 0;
        if (pb.d[i].seq > seq) n += pb.d[i].seq - seq;
    }
    return n;
}

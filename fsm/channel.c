/* CMD_CHANNELS, and the removal of a channel. See channel.h. PURE. */
#include "fsm/channel.h"

#include <string.h>

#include "fsm/kinds/kind_parts.h"
#include "fsm/site.h"
#include "fsm/verify.h"
#include "fsm/version.h"
#include "lib/base/mark.h"

bool fsm_channel_name_is_valid(const char *name)
{
    size_t n = 0;

    for (; name[n] != '\0'; n++) {
        if (name[n] >= 'A' && name[n] <= 'Z') return false;
    }
    return n <= FSM_CHANNEL_NAME_MAX && fsm_name_is_valid(name);
}

const struct fsm_channel *fsm_channel_find(const struct fsm_state *state, const char *name,
                                           const struct fsm_cluster **to)
{
    for (const struct fsm_cluster *c = state->clusters; c < state->clusters + fsm_places_end(state); c++) {
        for (uint8_t i = 0; i < c->channels_n; i++) {
            if (!text_equal(c->channels[i].spec.name, name)) continue;
            if (to != NULL) *to = c;
            return &c->channels[i];
        }
    }
    return NULL;
}

const struct fsm_channel *fsm_channel_of(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    if (cluster->channels_n > 0) return &cluster->channels[0];
    RING_EACH(place, state->graph.readers[fsm_cluster_index(state, cluster)]) {
        const struct fsm_cluster *c = &state->clusters[place];

        for (const struct fsm_channel *ch = c->channels; ch < c->channels + c->channels_n; ch++) {
            if (text_equal(ch->spec.from, cluster->name) || text_equal(ch->source.cluster, cluster->name)) return ch;
        }
    }
    return NULL;
}

bool fsm_cluster_is_linked(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    return fsm_channel_of(state, cluster) != NULL;
}

uint8_t fsm_server_with_id(const struct fsm_cluster *cluster, uint32_t server_id)
{
    for (uint8_t i = 0; server_id != 0 && i < cluster->servers_n; i++) {
        if (cluster->servers[i].server_id == server_id) return i;
    }
    return FSM_SERVER_NONE;
}

/* --- the declaration --- */

#define REFUSE(why, code, ...) (text_addf((why), __VA_ARGS__), (enum fsm_code)(code))

static enum fsm_code check_end(const struct fsm_state *state, const char *name, struct text *why)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(state, name);

    if (cluster == NULL)
        return REFUSE(why, FSM_NOT_FOUND, "there is no cluster \"%s\": regent cluster add first", name);
    if (cluster >= state->clusters + FSM_BLOCK_PLACES && state->version < FSM_VERSION_ANY_PLACE) {
        return REFUSE(why, FSM_FULL, "only the first %d clusters of a group can have channels, and %s is a later one: "
                      "upgrade all managers first", FSM_BLOCK_PLACES, name);
    }
    if (fsm_cluster_is_managed(cluster)) return FSM_OK;
    return REFUSE(why, FSM_INVALID, "%s is not registered yet: see regent status", name);
}

static enum fsm_code check_servers(const struct fsm_cluster *from, const struct fsm_cluster *to,
                                   const struct fsm_channel_spec *s, struct text *why)
{
    bool is_ndb = from->flavour == FLAVOUR_NDB;
    bool is_role = is_ndb ? text_equal(s->source, FSM_END_ANY)
                          : text_equal(s->source, FSM_SOURCE_ACKER) || text_equal(s->source, FSM_SOURCE_MASTER);

    if (s->position != (is_ndb ? POSITIONING_EPOCH : POSITIONING_GTID)) {
        return REFUSE(why, FSM_INVALID, "clusters of flavour %s need position: %s", fsm_flavour_name(from->flavour),
                      is_ndb ? "epoch" : "gtid");
    }
    if (!is_role && fsm_server_find(from, s->source) == FSM_SERVER_NONE) {
        return REFUSE(why, FSM_NOT_FOUND, "its source \"%s\" is neither %s nor a server of %s", s->source,
                      is_ndb ? "any" : "acker, master,", s->from);
    }
    if (is_ndb ? text_equal(s->sink, FSM_END_ANY) || fsm_server_find(to, s->sink) != FSM_SERVER_NONE
               : s->sink[0] == '\0') {
        return FSM_OK;
    }
    return REFUSE(why, FSM_NOT_FOUND, "its sink \"%s\" is neither any nor an SQL node of %s", s->sink, s->to);
}

static enum fsm_code check_spec(const struct fsm_state *state, const struct fsm_channel_spec *s, struct text *why)
{
    enum fsm_code code = check_end(state, s->from, why);

    if (code == FSM_OK) code = check_end(state, s->to, why);
    if (code != FSM_OK) return code;
    const struct fsm_cluster *from = fsm_cluster_find(state, s->from), *to = fsm_cluster_find(state, s->to);
    if (!fsm_channel_name_is_valid(s->name)) return REFUSE(why, FSM_INVALID, "that is no name for a channel");
    if (from == to) return REFUSE(why, FSM_INVALID, "it leads from %s to itself", s->from);
    const struct fsm_channel *own = fsm_site_channel(to);
    if (fsm_site_is_in_set(to) && (own == NULL || !text_equal(own->spec.name, s->name))) {
        return REFUSE(why, FSM_UNSAFE, "%s is a primary or standby site, whose channels Regent sets up itself", s->to);
    }
    if (from->flavour != to->flavour) {
        return REFUSE(why, FSM_INVALID, "%s is %s and %s is %s: their GTIDs do not fit together", s->from,
                      fsm_flavour_name(from->flavour), s->to, fsm_flavour_name(to->flavour));
    }
    if (s->merges && from->flavour == FLAVOUR_NDB)
        return REFUSE(why, FSM_INVALID, "an NDB cluster returns only on command: leave on_cluster_back out");
    if (s->verify_every_ms != 0 && from->flavour == FLAVOUR_NDB) return REFUSE(why, FSM_INVALID, FSM_VERIFY_NO_NDB);
    code = check_servers(from, to, s, why);
    if (code != FSM_OK) return code;
    if (s->timeout_ms >= FSM_LOST_MIN_MS && s->timeout_ms <= FSM_LOST_MAX_MS) return FSM_OK;
    return REFUSE(why, FSM_INVALID, "cluster_timeout is out of its range");
}

static enum fsm_code check_known(const struct fsm_channel *known, const struct fsm_channel_spec *s, bool create,
                                 struct text *why)
{
    if (known->is_leaving) return REFUSE(why, FSM_BUSY, "it is being removed: wait until it is gone");
    if (create) return REFUSE(why, FSM_EXISTS, "it exists: regent channel apply changes it");
    if (text_equal(known->spec.from, s->from) && text_equal(known->spec.to, s->to)) return FSM_OK;
    return REFUSE(why, FSM_INVALID, "it leads from %s to %s, and keeps its ends: regent channel remove first",
                  known->spec.from, known->spec.to);
}

/* A server refuses a second connection to the same source, or the two end each other again and again. */
static enum fsm_code check_new(const struct fsm_state *state, const struct fsm_cmd_channels *c, uint8_t at,
                               struct text *why)
{
    const struct fsm_channel_spec *s = &c->specs[at], *twin = NULL;
    const struct fsm_cluster *to = fsm_cluster_find(state, s->to), *from = fsm_cluster_find(state, s->from);
    unsigned n = to->channels_n;

    for (uint8_t i = 0; i < to->channels_n; i++) {
        if (text_equal(to->channels[i].spec.from, s->from)) twin = &to->channels[i].spec;
    }
    for (uint8_t i = 0; i < at; i++) {
        if (!text_equal(c->specs[i].to, s->to) || fsm_channel_find(state, c->specs[i].name, NULL) != NULL) continue;
        n++;
        if (text_equal(c->specs[i].from, s->from)) twin = &c->specs[i];
    }
    if (twin != NULL) return REFUSE(why, FSM_EXISTS, "channel %s leads from %s to %s too", twin->name, s->from, s->to);
    if (n >= FSM_CHANNELS_MAX)
        return REFUSE(why, FSM_FULL, "%s reads %u channels already: that is the limit", s->to, n);
    /* A lost cluster may need a new channel to fetch what others wrote meanwhile (R4). GTIDs say where it begins. */
    if (s->position == POSITIONING_GTID && state->version >= FSM_VERSION_RING_NOTES) return FSM_OK;
    if (from->ring.absence == fsm_absence_none && to->ring.absence == fsm_absence_none) return FSM_OK;
    return REFUSE(why, FSM_UNSAFE, "%s is out of its ring: regent channel return first",
                  from->ring.absence != fsm_absence_none ? s->from : s->to);
}

static enum fsm_code check_one(const struct fsm_state *state, const struct fsm_cmd_channels *c, uint8_t at,
                               struct text *why)
{
    const struct fsm_channel_spec *s = &c->specs[at];
    const struct fsm_channel *known = fsm_channel_find(state, s->name, NULL);
    enum fsm_code code = check_spec(state, s, why);

    if (code != FSM_OK) return code;
    for (uint8_t i = 0; i < at; i++) {
        if (text_equal(c->specs[i].name, s->name)) return REFUSE(why, FSM_INVALID, "it is declared twice");
    }
    return known != NULL ? check_known(known, s, c->create, why) : check_new(state, c, at, why);
}

enum fsm_code fsm_channels_check(const struct fsm_state *state, const struct fsm_cmd_channels *c, struct text *why)
{
    for (uint8_t i = 0; i < c->specs_n; i++) {
        char buffer[FSM_TEXT_SIZE];
        struct text text = TEXT_ON(buffer);
        enum fsm_code code = check_one(state, c, i, &text);

        if (code != FSM_OK) return REFUSE(why, code, "channel %s: %s", c->specs[i].name, buffer);
    }
    return FSM_OK;
}

static struct fsm_channel *find_writable(struct fsm_state *state, const char *name, struct fsm_cluster **to)
{
    const struct fsm_cluster *cluster = NULL;
    const struct fsm_channel *channel = fsm_channel_find(state, name, &cluster);

    if (channel == NULL) return NULL;
    *to = &state->clusters[fsm_cluster_index(state, cluster)];
    return &(*to)->channels[channel - cluster->channels];
}

/* Returns whether anything is new. */
static bool declare(struct fsm_apply *a, const struct fsm_channel_spec *s)
{
    struct fsm_cluster *to = fsm_apply_cluster(a, s->to);
    struct fsm_channel *channel = find_writable(a->state, s->name, &to);
    bool is_new = channel == NULL;

    if (is_new) channel = &to->channels[to->channels_n++];
    struct fsm_channel_spec *kept = &channel->spec;
    bool has_same_ends = text_equal(kept->source, s->source) && text_equal(kept->sink, s->sink);
    bool has_same_rules = kept->timeout_ms == s->timeout_ms && kept->asks == s->asks && kept->merges == s->merges;
    if (has_same_ends && has_same_rules && kept->verify_every_ms == s->verify_every_ms) return false;
    if (!has_same_ends) channel->route.ids_mark = 0; /* A channel of NDB moves only when it is set up again. */
    FSM_TEXT_SET(kept->sink, s->sink);
    FSM_TEXT_SET(kept->name, s->name);
    FSM_TEXT_SET(kept->from, s->from);
    FSM_TEXT_SET(kept->to, s->to);
    FSM_TEXT_SET(kept->source, s->source);
    kept->verify_every_ms = s->verify_every_ms;
    kept->position = s->position;
    kept->timeout_ms = s->timeout_ms;
    kept->asks = s->asks;
    kept->merges = s->merges;
    if (is_new) FSM_RECORD(a, to, channel_added, s->name, s->from, s->source, s->to);
    else FSM_RECORD(a, to, channel_changed, s->name, s->from, s->source, s->to);
    return true;
}

enum fsm_code fsm_apply_channels(struct fsm_apply *a)
{
    const struct fsm_cmd_channels *c = &a->command->u.channels;
    struct text why = TEXT_ON(a->result->text);
    enum fsm_code code = fsm_channels_check(a->state, c, &why);

    for (uint8_t i = 0; code == FSM_OK && i < c->specs_n; i++) a->result->value += declare(a, &c->specs[i]);
    return code;
}

/* --- removal --- */

/* A plan LINK drops its link and deletes it. A lost cluster runs no such plan: its links go when it is read again. */
enum fsm_code fsm_channel_remove(struct fsm_apply *a, const char *name)
{
    struct fsm_cluster *to = NULL;
    struct fsm_channel *channel = find_writable(a->state, name, &to);

    if (channel == NULL) return FSM_REFUSE(a, FSM_NOT_FOUND, "there is no channel \"%s\": regent channel list", name);
    if (fsm_site_is_in_set(to)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "channel %s feeds a standby site, and goes with it: regent cluster remove %s",
                          name, to->name);
    }
    if (fsm_cluster_reads(to)) channel->is_leaving = true;
    else if (to->plan == 0) fsm_channel_delete(a, to, channel);
    else return FSM_REFUSE(a, FSM_BUSY, "plan %llu runs on %s", (unsigned long long)to->plan, to->name);
    return FSM_OK;
}

void fsm_channel_delete(struct fsm_apply *a, struct fsm_cluster *to, struct fsm_channel *channel)
{
    struct fsm_channel *last = &to->channels[--to->channels_n];

    FSM_RECORD(a, to, channel_removed, channel->spec.name);
    memmove(channel, channel + 1, (size_t)(last - channel) * sizeof(*channel));
    memset(last, 0, sizeof(*last));
}

/* Closing a master ends the threads of its links. If it continues, that must not look like a stop by hand. */
void fsm_channel_note_finished(const struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    if (a->state->version < FSM_VERSION_RELINK || plan->kind != PLAN_FAILOVER || plan->to != plan->from) return;
    for (uint8_t i = 0; i < cluster->channels_n; i++) {
        MARK(channel_of_continuing_master);
        cluster->channels[i].linked_s = 0;
    }
}

void fsm_channel_cut(struct fsm_channel *channel)
{
    struct fsm_route *route = &channel->route;

    memset(&channel->source, 0, sizeof(channel->source));
    memset(channel->at_most, 0, sizeof(channel->at_most));
    channel->linked_s = 0;
    route->sink_id = route->ids_mark = 0;
    route->carries = route->fetches = RING_EMPTY;
    route->due = route->until = 0;
}

enum fsm_code fsm_channels_check_removal(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_channel *channel = fsm_channel_of(a->state, cluster);

    if (channel == NULL) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "%s has channel %s: regent channel remove first", cluster->name,
                      channel->spec.name);
}

const char *fsm_channels_invariant(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    bool is_plain = cluster->channels_n == 0 && cluster->ring.absence == fsm_absence_none;
    ring_set carried = RING_EMPTY;

    HOLDS(is_plain || (state->version >= 2 && fsm_cluster_is_managed(cluster)),
          "only an enrolled cluster is part of a ring");
    for (const struct fsm_channel *ch = cluster->channels; ch < cluster->channels + cluster->channels_n; ch++) {
        const struct fsm_cluster *from = fsm_cluster_find(state, ch->spec.from);
        const struct fsm_cluster *source = fsm_cluster_find(state, ch->source.cluster);

        HOLDS(text_equal(ch->spec.to, cluster->name), "a channel is kept in the cluster that it leads to");
        HOLDS(from != cluster && fsm_cluster_is_managed(from), "a channel comes from another enrolled cluster");
        HOLDS(ch->source.server_id == 0 ? ch->source.cluster[0] == '\0' : fsm_cluster_is_managed(source),
              "the source of a channel is none, or of an enrolled cluster");
        HOLDS(!ring_overlap(ch->route.carries, carried), "the updates of a cluster arrive on one channel (N1)");
        carried = ring_union(carried, ch->route.carries);
    }
    return NULL;
}

/* The settings of clusters and servers and those of their file, member by member: equal states have equal padding.
 * PURE. */
#include <string.h>

#include "fsm/internal.h"

struct setting {
    size_t in_state, in_spec;
    size_t size; /* 0 ends a list. */
    bool is_text;
};

#define MEMBER(owner, member) (((struct owner *)0)->member)
#define ROW(owner, spec, member)                                                                                      \
    {offsetof(struct owner, member), offsetof(struct spec, member), sizeof(MEMBER(owner, member)),                    \
     _Generic(MEMBER(owner, member), char *: true, default: false)}

static const struct setting of_cluster[] = {
#define SETTING(type, member, ...) SETTING_PART(member, __VA_ARGS__)
#define SETTING_PART(member, ...) ROW(fsm_cluster, fsm_cluster_spec, member),
#include "fsm/settings.h"
    {0},
};

static const struct setting of_server[] = {
    ROW(fsm_server, fsm_server_spec, name),
    ROW(fsm_server, fsm_server_spec, address),
#define SETTING(type, member, ...) ROW(fsm_server, fsm_server_spec, member),
#include "fsm/server_settings.h"
    {0},
};

static void set(const struct setting *s, void *state, const void *spec)
{
    for (; s->size != 0; s++) {
        if (s->is_text) fsm_text_set((char *)state + s->in_state, s->size, (const char *)spec + s->in_spec);
        else memcpy((char *)state + s->in_state, (const char *)spec + s->in_spec, s->size);
    }
}

static void get(const struct setting *s, const void *state, void *spec)
{
    for (; s->size != 0; s++) memcpy((char *)spec + s->in_spec, (const char *)state + s->in_state, s->size);
}

static bool are_equal(const struct setting *s, const void *state, const void *spec)
{
    for (; s->size != 0; s++) {
        const char *a = (const char *)state + s->in_state, *b = (const char *)spec + s->in_spec;

        if (s->is_text ? !text_equal(a, b) : memcmp(a, b, s->size) != 0) return false;
    }
    return true;
}

void fsm_settings_set(struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    set(of_cluster, cluster, spec);
}

void fsm_settings_get(const struct fsm_cluster *cluster, struct fsm_cluster_spec *spec)
{
    get(of_cluster, cluster, spec);
}

bool fsm_settings_equal(const struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    return are_equal(of_cluster, cluster, spec);
}

void fsm_server_settings_set(struct fsm_server *server, const struct fsm_server_spec *spec)
{
    set(of_server, server, spec);
    server->declared = spec->role;
}

void fsm_server_settings_get(const struct fsm_server *server, struct fsm_server_spec *spec)
{
    get(of_server, server, spec);
    spec->role = server->declared;
}

bool fsm_server_settings_equal(const struct fsm_server *server, const struct fsm_server_spec *spec)
{
    return are_equal(of_server, server, spec);
}

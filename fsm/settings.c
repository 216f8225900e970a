/* The settings of a cluster and those of its file, member by member: equal states have equal padding. PURE. */
#include <string.h>

#include "fsm/internal.h"

#define MEMBER(member) (((struct fsm_cluster *)0)->member)

static const struct setting {
    size_t in_cluster, in_spec, size;
    bool is_text;
} settings[] = {
#define SETTING(type, member, ...) SETTING_PART(member, __VA_ARGS__)
#define SETTING_PART(member, ...)                                                                                     \
    {offsetof(struct fsm_cluster, member), offsetof(struct fsm_cluster_spec, member), sizeof(MEMBER(member)),         \
     _Generic(MEMBER(member), char *: true, default: false)},
#include "fsm/settings.h"
};

void fsm_settings_set(struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    for (const struct setting *s = settings; s < settings + ARRAY_LEN(settings); s++) {
        if (s->is_text) fsm_text_set((char *)cluster + s->in_cluster, s->size, (const char *)spec + s->in_spec);
        else memcpy((char *)cluster + s->in_cluster, (const char *)spec + s->in_spec, s->size);
    }
}

void fsm_settings_get(const struct fsm_cluster *cluster, struct fsm_cluster_spec *spec)
{
    for (const struct setting *s = settings; s < settings + ARRAY_LEN(settings); s++) {
        memcpy((char *)spec + s->in_spec, (const char *)cluster + s->in_cluster, s->size);
    }
}

bool fsm_settings_equal(const struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    for (const struct setting *s = settings; s < settings + ARRAY_LEN(settings); s++) {
        const char *a = (const char *)cluster + s->in_cluster, *b = (const char *)spec + s->in_spec;

        if (s->is_text ? !text_equal(a, b) : memcmp(a, b, s->size) != 0) return false;
    }
    return true;
}

/* Which settings of a released server are restored, on any flavour. See release.h. PURE. */
#include "mysql/release.h"

#include <string.h>

const enum word release_words[RELEASE_SETTINGS_MAX] = {
    WORD_SOURCE_ENABLED,  WORD_SOURCE_TIMEOUT, WORD_WAIT_POINT, WORD_WAIT_NO_REPLICA,
    WORD_REPLICA_ENABLED, WORD_NET_TIMEOUT,    WORD_WAIT_COUNT, WORD_READ_ONLY,
};

struct found {
    const char *name, *value;
};

/* The value is "" when it is missing. It becomes part of a statement, so it must be one word or number. */
static struct found find_by_name(const struct db_result *result, const char *column, const char *name)
{
    struct db_reader in = db_reader_of(result, column);

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        const char *value = db_text(&in, r, column);
        size_t n = strspn(value, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
        if (n == 0 || n >= FSM_NAME_SIZE || value[n] != '\0') continue;
        if (db_is_name(db_text(&in, r, "name"), name)) return (struct found){name, value};
    }
    return (struct found){name, ""};
}

/* By either name: the server may have been upgraded since a value was saved. MariaDB has the older ones. */
static struct found find(const struct db_result *result, const char *column, enum word word)
{
    struct found newer = find_by_name(result, column, words_of_mysql(word, true));

    return newer.value[0] != '\0' ? newer : find_by_name(result, column, words_of_mysql(word, false));
}

bool release_keeps_acker(const struct release *release)
{
    return !release->is_master && release->master->awaits_acks;
}

static const char *why_kept(const struct release *release, enum word word, const char *was, bool awaits_acks)
{
    bool waits_more = (word == WORD_SOURCE_ENABLED && text_equal(was, "ON")) ||
                      (word == WORD_WAIT_COUNT && awaits_acks && !text_equal(was, "1"));
    bool is_needed = word == WORD_REPLICA_ENABLED && release_keeps_acker(release);
    /* OFF may be from its time as master, or have come with a copy of another server. */
    bool lets_admins_write = word == WORD_READ_ONLY && text_equal(was, "OFF");

    if (lets_admins_write) return "it is a replica, and administrators could write there";
    if (waits_more) return "that could block commits when no semi-sync replica is attached";
    return is_needed && text_equal(was, "OFF") ? "the master still waits for its acknowledgements" : NULL;
}

/* Lists the setting if it differs from its former value. Returns it as it will be. */
static struct found compare(const struct db_result *result, enum word word, bool awaits_acks, struct release *release)
{
    struct found now = find(result, "is_now", word);
    const char *was = find(result, "was", word).value;

    if (now.value[0] == '\0' || was[0] == '\0' || text_equal(was, now.value)) return now;
    if (word == WORD_READ_ONLY && release->is_master) return now; /* It was a replica then. */
    struct release_setting *s = &release->settings[release->settings_n++];
    *s = (struct release_setting){.name = now.name, .kept = why_kept(release, word, was, awaits_acks)};
    (void)TEXT_COPY(s->was, was);
    if (s->kept == NULL) now.value = was;
    return now;
}

bool release_read(const struct db_result *result, struct release *release)
{
    struct db_reader in = db_reader_of(result, "binlog_pos");
    bool awaits_acks = false;

    release->settings_n = 0;
    release->is_saved = find(result, "was", WORD_SOURCE_ENABLED).value[0] != '\0';
    for (unsigned i = 0; i < RELEASE_SETTINGS_MAX; i++) {
        enum word word = release_words[i];
        struct found after = compare(result, word, awaits_acks, release);
        if ((i < RELEASE_SHARED_N && after.value[0] == '\0') || result->cut) return false;
        if (word == WORD_SOURCE_ENABLED) awaits_acks = release->is_master && text_equal(after.value, "ON");
        if (word == WORD_READ_ONLY) release->bars_admins = text_equal(after.value, "ON");
        bool is_endless = word == WORD_SOURCE_TIMEOUT && text_equal(after.value, "4294967295");
        if (is_endless && awaits_acks) release->endless = after.name;
    }
    if (!release->is_master) return true;
    release->master->awaits_acks = awaits_acks;
    return TEXT_COPY(release->master->position, db_text(&in, 0, "binlog_pos"));
}

void release_add_is_ours(const struct release *release, struct text *sql)
{
    text_addf(sql, "EXISTS (SELECT 1 FROM regent.fence WHERE id = 1 AND token <= %llu AND identity = ",
              (unsigned long long)release->token);
    text_add_sql(sql, release->identity);
    text_add(sql, ")");
}

void release_add_settings(const struct release *release, release_guard_fn *add_guard, struct text *sql)
{
    for (unsigned i = 0; i < release->settings_n; i++) {
        if (release->settings[i].kept != NULL) continue;
        add_guard(release, sql);
        text_addf(sql, "SET GLOBAL %s = %s;\n", release->settings[i].name, release->settings[i].was);
    }
    add_guard(release, sql);
}

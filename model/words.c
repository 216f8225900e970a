/* Chooses the word of a server. See words.h. PURE. */
#include "model/words.h"

enum plugin { PLUGIN_NONE, PLUGIN_SOURCE, PLUGIN_REPLICA };

static const struct row {
    const char *mariadb, *older, *newer;
    unsigned since;
    enum plugin plugin;
} rows[WORDS_N] = {
#define X(id, mariadb, older, newer, since, plugin) {mariadb, older, newer, since, PLUGIN_##plugin},
    WORDS(X)
#undef X
};

unsigned words_version(const char *version)
{
    unsigned all = 0;
    for (int part = 0; part < 3; part++) {
        unsigned n = 0, digits_n = 0;
        for (; *version >= '0' && *version <= '9'; version++) {
            if (++digits_n > 2) return 0;
            n = n * 10 + (unsigned)(*version - '0');
        }
        if (digits_n == 0 || (part < 2 && *version++ != '.')) return 0;
        all = all * 100 + n;
    }
    return all;
}

const char *words_for_channel(const struct view_facts *facts)
{
    return words_is_mysql(facts->version) ? " FOR CHANNEL" : "";
}

bool words_is_mysql(const char *version)
{
    return words_version(version) != 0 && strstr(version, "MariaDB") == NULL;
}

const char *words_choose(const struct view_facts *facts, enum word word, const char *mariadb, const char *older,
                         const char *newer)
{
    const struct row *row = &rows[word];
    if (facts == NULL || !words_is_mysql(facts->version)) return mariadb;
    if (row->plugin == PLUGIN_SOURCE && facts->mysql.has_master_plugin) return older;
    if (row->plugin == PLUGIN_REPLICA && facts->mysql.has_slave_plugin) return older;
    return words_version(facts->version) < row->since ? older : newer;
}

const char *words_for(const struct view_facts *facts, enum word word)
{
    return words_choose(facts, word, rows[word].mariadb, rows[word].older, rows[word].newer);
}

const char *words_of_mysql(enum word word, bool is_newer)
{
    return is_newer ? rows[word].newer : rows[word].older;
}

/* WORDS_N: all servers have this name. */
static enum word find_word(const char *name)
{
    for (unsigned i = 0; i < WORDS_N && name[0] != '\0'; i++) {
        if (i != WORD_READ_ONLY && strcmp(rows[i].mariadb, name) == 0) return (enum word)i;
    }
    return WORDS_N;
}

const char *words_rename(const struct view_facts *facts, const char *name)
{
    enum word word = find_word(name);
    return word < WORDS_N ? words_for(facts, word) : name;
}

const char *words_rename_for_mysql(const char *name, bool is_newer)
{
    enum word word = find_word(name);
    return word < WORDS_N ? words_of_mysql(word, is_newer) : name;
}

const struct view_facts *words_speaker(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    static const struct view_facts current = {.version = "8.4.0"};
    if (cluster->flavour == FLAVOUR_MARIADB) return NULL;
    for (unsigned i = 0; view != NULL && i < cluster->servers_n; i++) {
        const struct view_facts *facts = &view->managers[view->self].servers[(server + i) % cluster->servers_n].facts;
        if (words_is_mysql(facts->version)) return facts;
    }
    return &current;
}

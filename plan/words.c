/* Chooses the word of a server. See words.h. PURE. */
#include "plan/words.h"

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

bool words_is_mysql(const char *version)
{
    return words_version(version) != 0 && strstr(version, "MariaDB") == NULL;
}

const char *words_for(const struct view_facts *facts, enum word word)
{
    const struct row *row = &rows[word];
    if (facts == NULL || !words_is_mysql(facts->version)) return row->mariadb;
    if (row->plugin == PLUGIN_SOURCE && facts->mysql.has_master_plugin) return row->older;
    if (row->plugin == PLUGIN_REPLICA && facts->mysql.has_slave_plugin) return row->older;
    return words_version(facts->version) < row->since ? row->older : row->newer;
}

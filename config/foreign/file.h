/* The configuration of orchestrator or MHA as a list of keys, by the rules of these programs.
 *
 * Any value may hold a password, so no error quotes one. */
#ifndef REGENT_CONFIG_FOREIGN_FILE_H
#define REGENT_CONFIG_FOREIGN_FILE_H

#include "lib/base/err.h"
#include "lib/json.h"

#define MHA_DEFAULTS "server default"

enum { FOREIGN_KEYS_MAX = 1024, FOREIGN_SECTIONS_MAX = 64, FOREIGN_NAME_SIZE = 64 };

enum foreign_tool { FOREIGN_ORCHESTRATOR, FOREIGN_MHA };

struct foreign_key {
    char section[FOREIGN_NAME_SIZE]; /* orchestrator has none. */
    char name[FOREIGN_NAME_SIZE];
    bool is_global; /* From MHA's global file. */
    json_t *value;  /* Of MHA always a string, in any encoding. */
};

struct foreign {
    enum foreign_tool tool;
    const char *global; /* The path of MHA's global file, if one was read. */
    unsigned keys_n, servers_n;
    struct foreign_key keys[FOREIGN_KEYS_MAX];
    char servers[FOREIGN_SECTIONS_MAX][FOREIGN_NAME_SIZE]; /* MHA's sections of servers, in its order. */
};

/* The content tells whose file it is. Borrows 'global'; NULL: MHA's usual one, if it exists. Also after an error '*f'
 * ends with foreign_free(). */
int foreign_read(struct foreign *f, const char *path, const char *global, struct err *e) MUST_CHECK;
/* Adds the output of MHA's init_conf_load_script to the defaults. Overwrites 'text'. */
int foreign_add_defaults(struct foreign *f, char *text, struct err *e) MUST_CHECK;
void foreign_free(struct foreign *f);

/* "orchestrator" or "mha". */
const char *foreign_tool_name(enum foreign_tool tool);

/* The key that is in effect for a section, which may be a default; or NULL. */
const struct foreign_key *foreign_find(const struct foreign *f, const char *section, const char *name);
/* Its text, or 'otherwise' if it has none. */
const char *foreign_text(const struct foreign *f, const char *section, const char *name, const char *otherwise);

/* The keys with commands that regent-notify runs, up to a NULL. */
const char *const *foreign_script_keys(enum foreign_tool tool);

#endif

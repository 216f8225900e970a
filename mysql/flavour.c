/* The modules of flavours. PURE. */
#include "mysql/flavour.h"

#include "mysql/mariadb/mariadb.h"
#include "mysql/mysql/module.h"
#include "mysql/ndb/module.h"

const struct flavour *flavour_find(enum fsm_flavour flavour)
{
    if (flavour == FLAVOUR_MYSQL) return &flavour_mysql;
    if (flavour == FLAVOUR_NDB) return &flavour_ndb;
    return flavour == FLAVOUR_MARIADB ? &flavour_mariadb : NULL;
}

bool flavour_supports(enum fsm_flavour flavour, const char *version, struct text *error)
{
    const struct flavour *module = flavour_find(flavour);

    if (module != NULL) return module->supports(version, error);
    text_addf(error, "flavour %s is not supported by this version of Regent; the server says %s",
              fsm_flavour_name(flavour), version);
    return false;
}

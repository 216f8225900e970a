/* The modules of flavours. PURE. */
#include "mysql/flavour.h"

#include "mysql/mariadb/mariadb.h"
#include "mysql/mysql/module.h"
#include "mysql/ndb/module.h"

const struct flavour *flavour_find(enum fsm_flavour flavour)
{
    if (flavour == FLAVOUR_MYSQL) return &flavour_mysql;
    if (flavour == FLAVOUR_NDB) return &flavour_ndb;
    MUST(flavour == FLAVOUR_MARIADB);
    return &flavour_mariadb;
}

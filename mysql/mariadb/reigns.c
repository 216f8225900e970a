/* The probe's part about reign rows: reigns.h. PURE. */
#include "mysql/mariadb/reigns.h"

#include "mysql/probe.h"

/* A missing table has no rows: a replica may have skipped its creation too. Error 1142: the account lacks SELECT. */
const char reigns_probe[] =
    "BEGIN NOT ATOMIC DECLARE o TEXT DEFAULT ''; DECLARE CONTINUE HANDLER FOR 1049, 1146 BEGIN END;"
    " DECLARE CONTINUE HANDLER FOR 1142 SET o = NULL;"
    " SELECT IFNULL(GROUP_CONCAT(DISTINCT epoch ORDER BY epoch DESC LIMIT 16), '') INTO o FROM regent.reign"
    PROBE_OWN_REIGNS "; SELECT o AS reign_epochs; END;\n";

/* The probe's part about reign rows: reigns.h. PURE. */
#include "mysql/mariadb/reigns.h"

#include "mysql/probe.h"

const char reigns_probe[] =
    "BEGIN NOT ATOMIC DECLARE o TEXT DEFAULT ''; DECLARE CONTINUE HANDLER FOR 1049, 1142, 1146 BEGIN END;"
    " SELECT IFNULL(GROUP_CONCAT(DISTINCT epoch ORDER BY epoch DESC LIMIT 16), '') INTO o FROM regent.reign"
    PROBE_OWN_REIGNS "; SELECT o AS reign_epochs; END;\n";

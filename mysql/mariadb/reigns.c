/* The probe's part about reign rows: reigns.h. PURE. */
#include "mysql/mariadb/reigns.h"

const char reigns_probe[] =
    "BEGIN NOT ATOMIC DECLARE o TEXT DEFAULT ''; DECLARE CONTINUE HANDLER FOR 1049, 1142, 1146 BEGIN END;"
    " SELECT IFNULL(GROUP_CONCAT(DISTINCT epoch ORDER BY epoch DESC LIMIT 16), '') INTO o FROM regent.reign;"
    " SELECT o AS reign_epochs; END;\n";

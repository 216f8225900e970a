/* The last epoch in regent.reign, on a server whose regent.fence was dropped. PURE.
 *
 * That missing table ends the probe before its procedure, which reads the epochs otherwise. */
#ifndef REGENT_MYSQL_MYSQL_REIGNS_H
#define REGENT_MYSQL_MYSQL_REIGNS_H

#include "mysql/probe.h"

#define MY_REIGNS_QUESTION                                                                                            \
    "SET @regent = IF((SELECT GROUP_CONCAT(TABLE_NAME) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'regent'"  \
    " AND TABLE_NAME IN ('fence', 'reign')) = 'reign', 'SELECT IFNULL(MAX(epoch), 0) AS reign_epochs FROM"            \
    " regent.reign" PROBE_OWN_REIGNS "', 'DO 0');\n"                                                                  \
    "PREPARE reigns FROM @regent;\nEXECUTE reigns;\nDEALLOCATE PREPARE reigns;\n"

#endif

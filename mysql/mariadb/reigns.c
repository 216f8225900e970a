/* The probe's part about reign rows: reigns.h. PURE. */
#include "mysql/mariadb/reigns.h"

#include "lib/base/text.h"

const char reigns_probe[] =
    "BEGIN NOT ATOMIC DECLARE o TEXT DEFAULT ''; DECLARE CONTINUE HANDLER FOR 1049, 1142, 1146 BEGIN END;"
    " SELECT IFNULL(GROUP_CONCAT(DISTINCT epoch ORDER BY epoch DESC LIMIT 16), '') INTO o FROM regent.reign;"
    " SELECT o AS reign_epochs; END;\n";

void reigns_read(const struct db_result *result, char epochs[VIEW_REIGNS_SIZE])
{
    struct db_reader in = db_reader_of(result, "reign_epochs");
    const char *listed = in.set != NULL ? db_read(&in, 0, "reign_epochs") : NULL;

    if (listed == NULL || !text_copy(epochs, VIEW_REIGNS_SIZE, listed)) epochs[0] = '\0';
}

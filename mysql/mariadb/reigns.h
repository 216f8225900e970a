/* The part of the probe that reads under which epochs the server's data was written (regent.reign). PURE.
 *
 * A replica skips transactions with its own server_id. So a former master that is restored from an older copy never
 * receives what it wrote itself, and no position shows the gap. The missing row of its reign does. */
#ifndef REGENT_MYSQL_REIGNS_H
#define REGENT_MYSQL_REIGNS_H

#include "model/view.h"
#include "mysql/result.h"

extern const char reigns_probe[]; /* One statement, with ';'. */

#endif

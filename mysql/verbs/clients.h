/* The questions about client sessions that the probes of SETTLE and EVICT include. PURE. */
#ifndef REGENT_MYSQL_VERBS_CLIENTS_H
#define REGENT_MYSQL_VERBS_CLIENTS_H

#include "model/verb.h"

/* One statement with its ';' for both flavours, or "". */
const char *clients_question(enum verb_kind kind);

#endif

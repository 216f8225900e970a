/* Runs the program nft, which needs root. */
#ifndef REGENT_AGENT_NFT_H
#define REGENT_AGENT_NFT_H

#include <stddef.h>

#include "lib/base/err.h"

/* Commands, one a line, as one transaction: all take effect, or none. At most 4 kB. */
int nft_run(const char *script, struct err *e) MUST_CHECK;
/* The same; the first 'size' - 1 bytes of the output go to 'to'. */
int nft_read(const char *script, char *to, size_t size, struct err *e) MUST_CHECK;

#endif

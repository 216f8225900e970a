/* Runs the program nft: nft.h. */
#include "agent/nft.h"

#include <errno.h>
#include <unistd.h>

#include "agent/tool.h"

int nft_read(const char *script, char *to, size_t size, struct err *e)
{
    /* Users other than root often have no sbin in their PATH. */
    const char *nft = access("/usr/sbin/nft", X_OK) == 0 ? "/usr/sbin/nft" : "nft";
    int rv = tool_read(TOOL(nft, script), to, size, e);
    return rv == -ENOEXEC ? err_set(e, rv, "there is no program nft: install the package nftables") : rv;
}

int nft_run(const char *script, struct err *e)
{
    char said[256];
    return nft_read(script, said, sizeof said, e);
}

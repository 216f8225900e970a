/* Runs the program nft: nft.h. */
#include "agent/nft.h"

#include <errno.h>
#include <unistd.h>

#include "agent/tool.h"

int nft_read(const char *script, char *to, size_t size, struct err *e)
{
    struct tool t = {0};
    /* Users other than root often have no sbin in their PATH. */
    tool_add(&t, "%s", access("/usr/sbin/nft", X_OK) == 0 ? "/usr/sbin/nft" : "nft");
    tool_add(&t, "%s", script);
    int rv = tool_read(&t, to, size, e);
    return rv == -ENOEXEC ? err_set(e, rv, "there is no program nft: install the package nftables") : rv;
}

int nft_run(const char *script, struct err *e)
{
    char said[256];
    return nft_read(script, said, sizeof said, e);
}

/* The request to add a host: host_request.h. */
#include "manager/http/host_request.h"

#include <errno.h>
#include <string.h>

#include "config/http.h"
#include "lib/base/text.h"

int host_request_take(struct host_request *r, const char *cluster, const char *host, struct err *e)
{
    struct answers_host taken;
    if (!config_is_name(cluster) || !TEXT_COPY(r->cluster, cluster))
        return err_set(e, -EINVAL, "\"%.70s\" is no name of a cluster", cluster);
    if (answers_is_ip(host)) return err_set(e, -EINVAL, "the host needs a name, too, like db5");
    if (answers_take_host(&taken, host, "", e) != 0) return -EINVAL;
    return TEXT_COPY(r->host, host) ? 0 : err_set(e, -EINVAL, "the host is too long");
}

void host_request_print(const struct host_request *r, char line[HOST_LINE_SIZE])
{
    struct text t = text_on(line, HOST_LINE_SIZE);
    text_addf(&t, "%s %s %s\n", r->is_dry ? "check" : "add", r->cluster, r->host);
    MUST(!t.cut);
}

int host_request_parse(struct host_request *r, char *line, struct err *e)
{
    const char *verb = strsep(&line, " "), *cluster = strsep(&line, " "), *host = strsep(&line, "\n");
    r->is_dry = text_equal(verb, "check");
    if (line == NULL || line[0] != '\0' || (!r->is_dry && !text_equal(verb, "add")))
        return err_set(e, -EINVAL, "expected one line: check or add, the cluster, the host");
    return host_request_take(r, cluster, host, e);
}

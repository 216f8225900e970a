/* The ports of a process: ports.h. */
#include "agent/ports.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/tree.h"
#include "lib/base/text.h"

enum { LISTENERS_MAX = 4096, STATE_LISTEN = 10, PORTS_SIZE = 512 };
enum { COLUMN_ADDRESS = 1, COLUMN_STATE = 3, COLUMN_INODE = 9 };

struct listeners {
    unsigned n;
    struct {
        unsigned long port;
        unsigned long long inode;
    } all[LISTENERS_MAX];
};

/* The kernel lists listeners first, so the many connections behind them are not read. */
static void read_listeners(const char *path, struct listeners *found)
{
    char line[256];
    FILE *f = fopen(path, "re");
    if (f == NULL) return;
    while (found->n < LISTENERS_MAX && fgets(line, sizeof line, f) != NULL) {
        char *columns[COLUMN_INODE + 1], *rest = NULL;
        for (unsigned i = 0; i <= COLUMN_INODE; i++) columns[i] = strtok_r(i == 0 ? line : NULL, " ", &rest);
        const char *colon = columns[COLUMN_INODE] != NULL ? strchr(columns[COLUMN_ADDRESS], ':') : NULL;
        if (colon == NULL) continue; /* The heading. */
        if (strtoul(columns[COLUMN_STATE], NULL, 16) != STATE_LISTEN) break;
        found->all[found->n].port = strtoul(colon + 1, NULL, 16);
        found->all[found->n++].inode = strtoull(columns[COLUMN_INODE], NULL, 10);
    }
    (void)fclose(f);
}

static unsigned long port_of(const struct listeners *listeners, DIR *descriptors, const char *name)
{
    static const char start[] = "socket:[";
    char link[64] = "";
    if (readlinkat(dirfd(descriptors), name, link, sizeof link - 1) < 0 || strncmp(link, start, strlen(start)) != 0)
        return 0;
    unsigned long long inode = strtoull(link + strlen(start), NULL, 10);
    for (unsigned i = 0; i < listeners->n; i++)
        if (listeners->all[i].inode == inode) return listeners->all[i].port;
    return 0;
}

static bool shares_network(pid_t pid)
{
    struct stat its, ours;
    return stat(PATH("/proc/%d/ns/net", (int)pid), &its) == 0 && stat("/proc/self/ns/net", &ours) == 0 &&
           its.st_ino == ours.st_ino;
}

int ports_read(pid_t pid, char *to, size_t size, struct err *e)
{
    static struct listeners listeners;
    char list[PORTS_SIZE] = "";
    struct text t = TEXT_ON(list);
    if (!shares_network(pid)) return err_set(e, -EXDEV, "mysqld is not in the network namespace of its agent");
    listeners.n = 0;
    read_listeners("/proc/self/net/tcp", &listeners);
    read_listeners("/proc/self/net/tcp6", &listeners);
    DIR *descriptors = opendir(PATH("/proc/%d/fd", (int)pid));
    if (descriptors == NULL) return err_errno(e, -errno, "cannot read the sockets of mysqld");
    for (const struct dirent *d; (d = readdir(descriptors)) != NULL;) {
        unsigned long port = port_of(&listeners, descriptors, d->d_name);
        bool is_listed = strstr(PATH(" %s,", list), PATH(" %lu,", port)) != NULL; /* For IPv4 and for IPv6. */
        if (port != 0 && !is_listed) text_addf(&t, "%s%lu", t.len > 0 ? ", " : "", port);
    }
    (void)closedir(descriptors);
    if (t.len == 0) return err_set(e, -ENOENT, "mysqld listens on no TCP port");
    if (t.cut || t.len >= size) return err_set(e, -E2BIG, "mysqld listens on too many ports");
    (void)text_copy(to, size, list);
    return 0;
}

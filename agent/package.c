/* The server's package: package.h.
 *
 * dpkg records a state before it runs a script. Its lock would not do: that is held for any package, and is free after
 * an upgrade that was interrupted. rpm records no such state, so there the lock has to do. */
#include "agent/package.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/mysqld.h"
#include "lib/base/text.h"
#include "lib/file.h"
#include "lib/log.h"

enum { LISTING_SIZE = 8192, POLL_US = 500000, TRIES_MAX = 3 };

#define LEFT_ALONE "so its agent neither starts nor rebuilds it"
#define RPM_IS_BUSY "rpm is busy on its host, " LEFT_ALONE ": wait until dnf has ended"

struct packages {
    char unfinished[64]; /* The name of one that dpkg has begun to change. */
    bool has_installed, has_removed; /* Of those with the unit: the program is in a "-core", which may stay. */
    bool is_unsure;
};

static void take_line(struct packages *p, const char *line)
{
    char state[32], name[sizeof p->unfinished];
    if (sscanf(line, "%31s %63s", state, name) != 2 || text_equal(state, "not-installed")) return;
    bool is_removed = text_equal(state, "config-files");
    if (text_equal(state, "half-installed") || text_equal(state, "unpacked") || text_equal(state, "half-configured")) {
        (void)TEXT_COPY(p->unfinished, name);
    } else if (strstr(name, "-core") == NULL) {
        p->has_removed |= is_removed;
        p->has_installed |= !is_removed;
    }
}

static struct file_look look_at_dpkg(const char *name)
{
    const char *dir = getenv("DPKG_ADMINDIR");
    return file_look_at(PATH("%s/%s", dir != NULL ? dir : "/var/lib/dpkg", name));
}

/* dpkg-query takes no lock. It reads the status file and then the journal, and when dpkg merges the two in between, it
 * reports the states from before that run of dpkg, without an error. */
static struct packages read_packages(void)
{
    struct packages p = {0};
    char listing[LISTING_SIZE], *rest = listing;
    for (unsigned i = 0; i < TRIES_MAX; i++) {
        struct tool *t = TOOL("dpkg-query", "--show", "--showformat=${db:Status-Status} ${Package}\n",
                              "mariadb-server*", "mysql-server*", "mysql-*-server*", "percona-*-server*");
        const struct file_look before = look_at_dpkg("status");
        int64_t journal_ns = package_changed_at_ns();
        (void)!tool_read(t, listing, sizeof listing, NULL); /* It fails when any of the patterns matches nothing. */
        const struct file_look after = look_at_dpkg("status");
        p.is_unsure = before.inode != after.inode || before.changed_ns != after.changed_ns;
        if (!p.is_unsure && package_changed_at_ns() == journal_ns) break;
    }
    while (rest != NULL) take_line(&p, strsep(&rest, "\n"));
    return p;
}

/* It only looks: a lock of ours would let rpm fail. */
bool package_is_locked(void)
{
    static char path[PATH_SIZE];
    static bool is_asked;
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    if (!is_asked) is_asked = tool_read(TOOL("rpm", "-E", "%{_rpmlock_path}"), path, sizeof path, NULL) != -ETIMEDOUT;
    path[strcspn(path, "\n")] = '\0';
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false;
    bool is_locked = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    close(fd);
    return is_locked;
}

/* Between `apt remove` of one series and `apt install` of the next. The script in /etc/init.d stays, and systemd makes
 * a unit of it. */
static bool is_removed(const struct site *site, const struct packages *p)
{
    const struct agent_config *c = site->config;
    bool is_packaged = !c->runs_mysqld && c->unit[0] == '\0' && c->program[0] == '\0';
    return access(site_find_program(site), X_OK) != 0 || (is_packaged && p->has_removed && !p->has_installed);
}

bool package_has_problem(const struct site *site, bool runs, char why[FSM_TEXT_SIZE])
{
    const struct packages p = read_packages();
    bool is_locked = package_is_locked();
    why[0] = '\0';
    if (p.unfinished[0] != '\0') {
        snprintf(why, FSM_TEXT_SIZE, "its package %s is being changed, " LEFT_ALONE ": if apt has ended, run "
                                     "apt --fix-broken install on its host", p.unfinished);
    } else if (p.is_unsure) {
        snprintf(why, FSM_TEXT_SIZE, "dpkg is busy on its host, " LEFT_ALONE ": wait until apt has ended");
    } else if (!runs && is_locked) { /* Beside a server that runs, each update would raise an alarm. */
        snprintf(why, FSM_TEXT_SIZE, RPM_IS_BUSY);
    } else if (!runs && is_removed(site, &p)) {
        snprintf(why, FSM_TEXT_SIZE, "its mysqld is not installed, " LEFT_ALONE ": install the server's package");
    } else if (!runs && mysqld_is_masked(site)) {
        snprintf(why, FSM_TEXT_SIZE, "its unit is masked, " LEFT_ALONE ": systemctl unmask %s", site->unit);
    }
    return why[0] != '\0';
}

/* dpkg writes each state as a new file into its journal. */
int64_t package_changed_at_ns(void)
{
    return look_at_dpkg("updates").changed_ns;
}

void package_await(const struct site *site, bool is_start)
{
    char why[FSM_TEXT_SIZE];
    for (bool is_first = true;; is_first = false) {
        bool runs = mysqld_find(site).pid != 0;
        if ((is_start && runs) || (!package_has_problem(site, runs, why) && !package_is_locked())) return;
        if (is_first) log_info("agent.package", "text=\"the job waits: %s\"", why[0] != '\0' ? why : RPM_IS_BUSY);
        (void)usleep(POLL_US);
    }
}

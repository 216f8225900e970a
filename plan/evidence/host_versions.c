/* Which version of a server can start on a backup: host_versions.h. PURE. */
#include "plan/host_versions.h"

#include "plan/host.h"

/* A clone needs the recovery of its redo log, which a server does only in its own format. Until this release, patch
 * levels changed that format. */
enum { SAME_REDO_SINCE = 80030 };

/* Only the last series of a major version leads to the next. Nothing is assumed of those after 9. */
static bool is_upgrade_path(unsigned from, unsigned to)
{
    unsigned major = to / 10000;
    if (from > to || major > 9) return false;
    return from / 10000 == major || from / 100 == 804;
}

bool host_can_restore(bool is_clone, unsigned backup_release, unsigned release)
{
    if (host_files_fit(!is_clone, backup_release, release)) return true;
    return is_clone && backup_release >= SAME_REDO_SINCE && is_upgrade_path(backup_release, release);
}

bool host_backup_is_outdated(bool is_clone, unsigned backup_release, unsigned release)
{
    return backup_release < release && !host_can_restore(is_clone, backup_release, release);
}

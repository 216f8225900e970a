/* Which version of a server can start on a backup. Releases are those of host_release(). PURE. */
#ifndef REGENT_PLAN_HOST_VERSIONS_H
#define REGENT_PLAN_HOST_VERSIONS_H

/* Wider than host_files_fit(), which is about two running servers: MySQL upgrades the data when it starts. */
bool host_can_restore(bool is_clone, unsigned backup_release, unsigned release);
/* True when an upgrade to 'release' has made the backup useless. A backup of a newer release is not outdated: it
 * comes from a host that was upgraded first. */
bool host_backup_is_outdated(bool is_clone, unsigned backup_release, unsigned release);

#endif

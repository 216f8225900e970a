/* The one place that includes libraft. Refuses versions that lose data and hides what differs between the others.
 *
 * libraft below 0.17.1 commits entries of old terms by counting replicas (Raft section 5.4.2, figure 8): two managers
 * can apply different commands at the same index (tests/unit/test_raft_safety.c). 0.22.0 frees received entries
 * twice, and its public structures differ. */
#ifndef REGENT_RAFT_COMPAT_H
#define REGENT_RAFT_COMPAT_H

#include <raft.h>
#include <raft/uv.h>

#if !defined(RAFT_VERSION_NUMBER) || RAFT_VERSION_NUMBER < 2201
#error "libraft is too old and unsafe. Install libraft-dev >= 0.22.1 (cowsql). \
On Debian 12: apt-get install -t bookworm-backports libraft-dev; Debian 13 has it"
#endif

/* Names for additions of the installed library to the common v0 interface. */
#define RAFT_COMPAT_STEP_CB(r) ((r)->legacy.step_cb)
#define RAFT_COMPAT_SNAPSHOT_BUSY(r) ((r)->legacy.snapshot_taking || (r)->snapshot.installing)
#define RAFT_COMPAT_SNAPSHOT(r) ((r)->trail.snapshot)
#define RAFT_COMPAT_CHANGE(r) ((r)->legacy.change)
#define RAFT_COMPAT_NOTED_STATE(r) ((r)->legacy.prev_state)
#define RAFT_COMPAT_TERM(r) ((uint64_t)raft_current_term(r))

#endif

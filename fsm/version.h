/* Versions of what is replicated: commands and snapshots have one number, the version of the format. PURE.
 *
 * The group has one *active* version (fsm_state.version), each program a range that it speaks. The rules, by which old
 * and new programs always come to the same bytes (S4):
 * - Each command says which version it needs. When that is above the active one, every program refuses it as UNKNOWN
 *   without reading its body. The same holds for a kind or a field that the stated version does not have. So a program
 *   that speaks the active version never has to guess.
 * - A snapshot is written in the active version.
 * - CMD_VERSION raises the active version, when all managers have announced that they speak the new one
 *   (manager/group/upgrade.h). A program that does not speak it stops there, and does not start on a directory that is
 *   past it (fsm_command_is_beyond(), raft_node_hooks.stored, proto_snapshot_decode()). The version can not be lowered.
 * - A field that is added to a known command is absent while it is zero, and has the tag @since (proto/README.md). A
 *   new value of an old field is listed in fsm/version.c. New state is at its initial value until a command of the new
 *   version changes it.
 * - The codes and fields of events and reasons are state; their wording is not (fsm/phrase.h).
 *
 * Versions 1 and 2 are released and never change; fsm_command_needs() knows the additions of each later version.
 * tests/compat replays what both releases have stored, and upgrades their groups. */
#ifndef REGENT_FSM_VERSION_H
#define REGENT_FSM_VERSION_H

enum {
    FSM_VERSION_FIRST = 1,      /* Of a new group, and of commands that state none. */
    FSM_VERSION_MIN = 1,        /* This program speaks versions from */
    FSM_VERSION_MAX = 3,        /* to. */
    FSM_VERSION_LONG_TEXTS = 2, /* Positions that are too long for their field (fsm/positions.h). */
    FSM_VERSION_CODES = 3,      /* fsm/phrase.h */
    FSM_VERSION_DOUBTS = 3,     /* fsm/doubt.h */
    FSM_VERSION_STOPPED = 3,    /* fsm/stopped.c */
    FSM_VERSION_RING_NOTES = 3, /* The acts of CMD_RING from BOUND on, and fsm_ring.before. */
    FSM_VERSION_SPARE_ACKER = 3, /* The old master replaces the next acker (fsm/kinds/kind_switchover.c). */
    FSM_VERSION_ANY_PLACE = 3,  /* Channels and NDB beyond the first block of clusters. */
    FSM_VERSION_IMPORT = 3,     /* fsm_cluster_spec.former_generations_n */
    FSM_VERSION_FIRST_ROW = 3,  /* fsm_difference.first */
    FSM_VERSION_FIRST_COPY = 3, /* The first data of a new replica does not count as a rebuild (fsm/job.c). */
    FSM_VERSION_SAME_FILE = 3,  /* A declaration without news keeps its version (fsm/apply_cluster.c). */
    FSM_VERSION_NEUTRALISE = 3, /* fsm/kinds/kind_neutralise.c */
    FSM_VERSION_SQL_NODES = 3,  /* Maintenance and removal in NDB clusters. */
    FSM_VERSION_RELINK = 3,     /* plan/relink.h */
    FSM_VERSION_HOLD = 3,       /* The step HOLD of a switchover. */
    FSM_VERSION_PROCEDURES = 3, /* The leader runs operations of several steps. */
    FSM_VERSION_WATCH = 3,      /* fsm/watch.c */
    FSM_VERSION_BY = 3,         /* fsm_command.by */
    FSM_VERSION_COORDINATES = 3, /* fsm_plan.coordinates */
    FSM_VERSION_EARLY = 3,      /* fsm_plan.is_early */
    FSM_VERSION_BACKUPS = 3,    /* The store, its jobs, and a backup on a semi-sync replica. */
    FSM_VERSION_VIP = 3,        /* fsm_cluster.has_vip */
    FSM_VERSION_AGENTS = 3,     /* fsm_server.agent */
    FSM_VERSION_ADMIT_ACKER = 3, /* A new server that acknowledges joins A (fsm/kinds/kind_admit.c). */
    FSM_VERSION_FLAGGED = 3,     /* fsm_reign.flagged */
    FSM_VERSION_OUTDATED_COPY = 3, /* fsm_fork_outdate_copies() */
    FSM_VERSION_REJOIN_SOURCE = 3, /* A former master may rejoin through a replica (fsm/kinds/kind_rejoin.c). */
    FSM_VERSION_KEPT_PLANS = 3, /* fsm/keep.c */
    FSM_VERSION_ENROL_AGAIN = 3, /* The master of a failed enrolment is forgotten (fsm/kinds/kind_enrol.c). */
    FSM_VERSION_HANDED_OVER = 3, /* A site switchover sets fsm_site.brought of the old primary. */
    FSM_VERSION_RECOVERY = 3,   /* A recovery sets epoch_undone and stray_ackers, and asks for the lease again. */
    FSM_VERSION_LINK_POSITION = 3, /* The target of a plan LINK is what its channel had received. */
};

#endif

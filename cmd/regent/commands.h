/* The command line of `regent`: a table of commands and one of options.
 *
 * --help, usage errors, the man page and the completion of shells are made from these tables. */
#ifndef REGENT_CMD_COMMANDS_H
#define REGENT_CMD_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "proto/client.h"

#define CONNECT_DEFAULT "/run/regent/regentd.sock"
#define TLS_DIR_DEFAULT "/etc/regent/tls"

/* X(id, option, argument or NULL, what it does) */
#define OPTIONS(X)                                                                                                    \
    X(FOLLOW, "follow", NULL, "keep printing events as they happen, until Ctrl-C")                                    \
    X(LAST, "last", "N", "only the last N events")                                                                    \
    X(TO, "to", "SERVER", "promote this server instead of the one that the plan would choose")                        \
    X(DRY_RUN, "dry-run", NULL, "show what would be done, change nothing")                                            \
    X(KILL_AFTER, "kill-after", "TIME", "wait so long for long transactions, DDL and locks, then end their sessions") \
    X(ACCEPT_LOSS, "accept-loss", NULL,                                                                               \
      "continue without a proof that no acknowledged write is lost; the possible loss is reported")                   \
    X(DISCARD, "discard", NULL,                                                                                       \
      "rejoin: undo its saved transactions although a client may have received OK for them; for a copy: delete the "  \
      "old data first, where both do not fit")                                                                        \
    X(REBUILD, "rebuild", NULL, "print the steps of a rebuild, and quarantine the server until they are done")        \
    X(POLICY, "policy", "NAME", "for transactions that a cluster had not sent: hold (the default), merge or discard") \
    X(YES, "yes", NULL, "do not ask for confirmation")                                                                \
    X(DIR, "dir", "DIR",                                                                                               \
      "a new directory for init (regent-group), configure, demo; that of the CA (/etc/regent/pki), of NDB's backups") \
    X(KEEP, "keep", NULL, "leave the demo running, to try commands on it")                                            \
    X(FLAVOUR, "flavour", "NAME", "the servers of the demo: mariadb (the default), mysql, or for the ring ndb")      \
    X(HOST, "host", "HOST",                                                                                           \
      "host name or address for the certificate; repeat it, or separate several with commas; -h of the old scripts")  \
    X(ID, "id", "N", "Raft id of the manager; by default the next one that this CA has not used")                     \
    X(DAYS, "days", "N", "how long it is valid; default 397 days, for a CA 3650")                                     \
    X(TTL, "ttl", "TIME", "how long the token can be used: 90s, 30m, 1h (the default) to 30d")                         \
    X(DATA_DIR, "data-dir", "DIR", "data directory of a manager that does not run")                                   \
    X(SURVIVOR, "survivor", NULL, "make a new group from this manager; the rest of the old group is lost for ever")   \
    X(CREDENTIALS, "credentials", "FILE",                                                                             \
      "option file with user and password for the servers, in [regent] or [client]")                                  \
    X(UNTESTED, "untested-version", NULL, "take MariaDB 10.6, 11.4 or 12.x, with which Regent was never run")         \
    X(DROP_SCHEMA, "drop-schema", NULL, "also drop the schema regent on each server")                                 \
    X(ANYWAY, "anyway", NULL, "continue although Regent advises against it; its refusal says what that means")        \
    X(GONE, "gone", NULL, "you state that the server does not run, and will never run again as it is")                \
    X(FOR, "for", "TIME", "how long the maintenance lasts: 90s, 30m, 1h (the default) to 30d")                         \
    X(REASON, "reason", "TEXT", "why; other operators see it in the status and the events")                            \
    X(IN_PLACE, "in-place", NULL, "a master stays master, and is not replaced while it restarts")                      \
    X(SQL, "sql", NULL, "print the statements, run nothing")                                                          \
    X(ONE_SERIES, "one-series", NULL, "all MySQL servers are of one series, such as 8.4: grant no SUPER")             \
    X(APPLY, "apply", NULL, "run the statements on the master, as an administrator whose login is asked for")         \
    X(WRITE, "write", "FILE", "write the cluster file there, unless it exists")                                        \
    X(FROM, "from", "NAME", "the donor of the copy, instead of the leader's choice; for seed: the source cluster")    \
    X(BACKUP, "backup", "N", "restore this backup of NDB, and take no new one")                                       \
    X(CREATE_INDEX, "create-index", NULL, "NDB: create the index on ndb_binlog_index, and show what it saves")        \
    X(DUMP, "dump", NULL, "copy by a dump, although the files would fit")                                             \
    X(NAME, "name", "NAME", "of the backup; by default the time in UTC")                                              \
    X(TABLE, "table", "TABLE", "only this table: DATABASE.TABLE, or TABLE for that of each database")                 \
    X(REPAIR, "repair", NULL, "give the replicas the master's rows where theirs differ, whatever the policy")         \
    X(ALL, "all", NULL, "-a of the old scripts; for status: ping each host, and list the servers as up or down")      \
    X(MASTER, "master", "HOST", "-m of the old scripts: the master or the backup")                                    \
    X(SLAVE, "slave", "HOST", "-s of the old scripts: the server that replicates from it")                            \
    X(CLUSTER, "cluster", "NAME", "the cluster of a new host; for old scripts, where two have a server of one name")  \
    X(MAIL, "mail", "ADDRESS", "also send the package there, as an attachment; several with commas")                  \
    X(MAIL_FROM, "mail-from", "ADDRESS", "the sender of that mail; by default its first receiver")                    \
    X(MAIL_SERVER, "mail-server", "URL", "smtp://HOST[:PORT] or smtps://HOST[:PORT]; by default smtp://localhost")    \
    X(DEB, "deb", "FILE", "the Debian package of Regent to install on the hosts")                                     \
    X(SSH, "ssh", "COMMAND", "how to log in to a host, like 'ssh -l admin -i KEY'; a user other than root needs sudo")\
    X(CONNECT, "connect", "ADDR",                                                                                     \
      "manager to talk to: HOST:PORT, or the path of its socket; several with commas; any member finds the leader")   \
    X(TLS_DIR, "tls-dir", "DIR",                                                                                      \
      "certificates to connect with (ca.crt, operator.crt, operator.key); '' for none: plaintext, this machine only") \
    X(JSON, "json", NULL, "print JSON, whose shape is stable, instead of text")                                       \
    X(HELP, "help", NULL, "print help, of one command when one is named")                                             \
    X(MAN, "man", NULL, "print the manual page (roff) and exit")                                                      \
    X(OPENAPI, "openapi", NULL, "print the description of the HTTP API (OpenAPI, as YAML) and exit")                  \
    X(COMPLETION, "completion", "SHELL", "print the completion script of bash or zsh and exit")

enum option {
#define X(id, name, argument, text) OPTION_##id,
    OPTIONS(X)
#undef X
    OPTIONS_N
};

#define OPTION_SET(option) (UINT64_C(1) << (option))
#define OPTION_BIT(id) OPTION_SET(OPTION_##id)
#define OPTIONS_GLOBAL                                                                                                \
    (OPTION_BIT(CONNECT) | OPTION_BIT(TLS_DIR) | OPTION_BIT(JSON) | OPTION_BIT(HELP) | OPTION_BIT(MAN) |              \
     OPTION_BIT(OPENAPI) | OPTION_BIT(COMPLETION))

#define OPTS_EVENTS (OPTION_BIT(FOLLOW) | OPTION_BIT(LAST))
#define OPTS_ISSUE (OPTION_BIT(DIR) | OPTION_BIT(HOST) | OPTION_BIT(ID) | OPTION_BIT(DAYS))
#define OPTS_ASK (OPTION_BIT(DRY_RUN) | OPTION_BIT(YES))
#define OPTS_LEAVE (OPTION_BIT(GONE) | OPTION_BIT(ANYWAY) | OPTS_ASK)
#define OPTS_STOP (OPTS_STEP_DOWN | OPTS_ASK)
#define OPTS_WINDOW (OPTION_BIT(REASON) | OPTION_BIT(DRY_RUN))
#define OPTS_STEP_DOWN (OPTION_BIT(KILL_AFTER) | OPTION_BIT(ANYWAY))
#define OPTS_MAINTENANCE (OPTS_WINDOW | OPTION_BIT(FOR) | OPTION_BIT(IN_PLACE) | OPTS_STEP_DOWN)
#define OPTS_RENEW (OPTION_BIT(DIR) | OPTION_BIT(DAYS))
#define OPTS_RECOVER (OPTION_BIT(DATA_DIR) | OPTION_BIT(SURVIVOR))
#define OPTS_CHECK (OPTION_BIT(CREDENTIALS) | OPTION_BIT(WRITE) | OPTION_BIT(UNTESTED))
#define OPTS_ADD (OPTION_BIT(ANYWAY) | OPTION_BIT(UNTESTED))
#define OPTS_REMOVE (OPTION_BIT(DROP_SCHEMA) | OPTION_BIT(CREDENTIALS) | OPTS_ASK)
#define OPTS_ACCOUNTS (OPTION_BIT(SQL) | OPTION_BIT(APPLY) | OPTION_BIT(ONE_SERIES) | OPTION_BIT(CREDENTIALS))
#define OPTS_ADOPT (OPTION_BIT(DRY_RUN) | OPTION_BIT(ACCEPT_LOSS) | OPTION_BIT(YES))
#define OPTS_CHANNELS (OPTION_BIT(DRY_RUN) | OPTION_BIT(ANYWAY))
#define OPTS_INDEX (OPTION_BIT(CREATE_INDEX) | OPTION_BIT(CREDENTIALS))
#define OPTS_SEED (OPTION_BIT(FROM) | OPTION_BIT(DIR) | OPTION_BIT(CREDENTIALS) | OPTION_BIT(BACKUP))
#define OPTS_HEAL (OPTION_BIT(DRY_RUN) | OPTION_BIT(ACCEPT_LOSS) | OPTION_BIT(ANYWAY))
#define OPTS_RESTORE (OPTION_BIT(DISCARD) | OPTION_BIT(ANYWAY) | OPTS_ASK)
#define OPTS_RETURN (OPTION_BIT(DRY_RUN) | OPTION_BIT(POLICY))
#define OPTS_REJOIN (OPTION_BIT(DISCARD) | OPTION_BIT(REBUILD) | OPTION_BIT(DRY_RUN))
#define OPTS_COPY (OPTION_BIT(FROM) | OPTION_BIT(DUMP) | OPTION_BIT(DISCARD) | OPTION_BIT(ANYWAY))
#define OPTS_FILL (OPTS_COPY | OPTION_BIT(DRY_RUN))
#define OPTS_HOST (OPTION_BIT(HOST) | OPTION_BIT(CLUSTER))
#define OPTS_HALT (OPTS_HOST | OPTION_BIT(ANYWAY))
#define OPTS_PAIR (OPTION_BIT(MASTER) | OPTION_BIT(SLAVE) | OPTION_BIT(CLUSTER))
#define OPTS_ALL (OPTION_BIT(ALL) | OPTION_BIT(CLUSTER))
#define OPTS_FAILOVER (OPTION_BIT(TO) | OPTION_BIT(DRY_RUN) | OPTION_BIT(ACCEPT_LOSS) | OPTION_BIT(YES))
#define OPTS_CONFIGURE (OPTION_BIT(DIR) | OPTION_BIT(MAIL) | OPTION_BIT(MAIL_FROM) | OPTION_BIT(MAIL_SERVER))
#define OPTS_REMOTE (OPTION_BIT(SSH) | OPTION_BIT(DRY_RUN))
#define OPTS_DEPLOY (OPTS_REMOTE | OPTION_BIT(DEB))
#define OPTS_HOST_ADD (OPTS_DEPLOY | OPTION_BIT(CLUSTER) | OPTION_BIT(DIR))
#define OPTS_SWITCHOVER (OPTION_BIT(TO) | OPTS_STEP_DOWN | OPTION_BIT(DRY_RUN) | OPTION_BIT(YES))

/* X(function, words, arguments, least and most of them, options, summary, more for the man page) */
#define COMMANDS(X)                                                                                                   \
    X(run_status, "status", "[CLUSTER]", 0, 1, OPTION_BIT(ALL),                                                       \
      "show every cluster: state, master, servers, problems",                                                         \
      "The state of a cluster is ok, degraded (it works, something is missing), stalled (commits wait for an "        \
      "acker), failing_over, no_master, paused or quarantined (an operator is needed). Without a leader the answer "  \
      "is what one manager remembers: it is marked as stale and the exit code is 3.")                                 \
    X(run_topology, "topology", "[CLUSTER]", 0, 1, 0, "show which server replicates from which, as a tree",           \
      "A server marked 'acks' is the one whose acknowledgement a commit waits for.")                                  \
    X(run_events, "events", "[CLUSTER]", 0, 1, OPTS_EVENTS, "show what happened, with the evidence",                  \
      "With --json one object a line.")                                                                               \
    X(run_explain, "explain", "CLUSTER", 1, 1, 0, "show the verdict on the master, why, and what would change it",    \
      "")                                                                                                             \
    X(run_actions, "actions", "CLUSTER", 1, 1, 0, "list what can be done now, and why not the rest",                  \
      "Judged like the commands themselves, by the last readings. Hooks are not asked.")                              \
    X(run_alarm_list, "alarm list", "", 0, 0, 0, "list the open alarms",                                              \
      "An alarm is raised when its cause has lasted for 10 s, and is resolved when that is over. See docs/hooks.md.") \
    X(run_history, "history", "CLUSTER SERVER", 2, 2, 0, "show 24 hours of lag, commits, connections, free space",    \
      "By the hour; with --json by the minute. Free space needs an agent.")                                           \
    X(run_switchover, "switchover", "CLUSTER", 1, 1, OPTS_SWITCHOVER, "hand over from a working master to a replica", \
      "Writes wait for some milliseconds, and the old master becomes a replica. Long transactions, DDL and locks "    \
      "are listed and refused. Exit code 5 when the old master stays, open as before. Without a terminal it needs "   \
      "--yes.")                                                                                                       \
    X(run_failover, "failover", "CLUSTER", 1, 1, OPTS_FAILOVER, "replace the master now",                             \
      "Shows the plan, asks for confirmation, begins the plan and follows it to its end. Without a terminal it needs " \
      "--yes. A refusal by a safety rule ends with exit code 5 and changes nothing.")                                 \
    X(run_adopt, "adopt", "CLUSTER [SERVER]", 1, 2, OPTS_ADOPT, "take a server that you promoted by hand as master",  \
      "For the state promoted_by_hand. Its writes are not interrupted; the other servers follow it afterwards. "      \
      "Refused (exit code 5) without --accept-loss when it may lack acknowledged writes, or the old master cannot "   \
      "be fenced.")                                                                                                   \
    X(run_plan_list, "plan list", "[CLUSTER]", 0, 1, 0, "list the plans, youngest first", "")                         \
    X(run_plan_show, "plan show", "TOKEN", 1, 1, 0, "show one plan: its steps, times, findings, fence", "")           \
    X(run_plan_abort, "plan abort", "TOKEN", 1, 1, 0, "end a running plan before the new master is established",      \
      "Refused (exit code 5) from the step 'establish' on: then the plan continues to its end.")                      \
    X(run_maintenance_on, "maintenance on", "[CLUSTER] NAME", 1, 2, OPTS_MAINTENANCE,                                  \
      "take a server, or a whole cluster, to work on it",                                                              \
      "Needs --reason. NAME is a cluster or a server. An acker is replaced first, a master is switched over. With "    \
      "exit code 0 the server may be stopped. Repeat the command to prolong the time. See docs/maintenance.md.")       \
    X(run_maintenance_off, "maintenance off", "[CLUSTER] NAME", 1, 2, OPTS_WINDOW,                                     \
      "give a server, or a whole cluster, back to Regent",                                                             \
      "Waits until it works again; after 30 s the exit code is 4, and the command can be repeated.")                   \
    X(run_ack, "ack", "CLUSTER", 1, 1, 0, "release the brake after three failovers in 30 minutes",                     \
      "Until then only an operator replaces the master. If it is lost already, its failover begins at once.")          \
    X(run_note, "note", "[CLUSTER] TEXT", 1, 2, 0, "write a note into the events of a cluster or the group",           \
      "For readers of the events: what was done, and by which operator.")                                             \
    X(run_limits_show, "limits show", "", 0, 0, 0, "show the limits of the group, and how much of each is used",      \
      "LOWEST and CEILING are the values between which each can be set now. See docs/limits.md.")                     \
    X(run_limits_set, "limits set", "NAME=VALUE...", 1, 4, 0, "change limits of the group, on all managers at once",  \
      "NAME is clusters, servers (of each cluster), events or plans (the youngest that are kept); VALUE is a number " \
      "or default. A lower limit of events or plans drops the oldest at once. If one value is refused, none is set.") \
    X(run_member_list, "member list", "", 0, 0, 0, "list the managers of the group",                                  \
      "Which managers vote and which are standbys, how far each is behind the leader and when it was last heard. "    \
      "Match index, lag, last contact and round trip are known to the leader alone.")                                 \
    X(run_token_create, "token create", "NAME", 1, 1, OPTION_BIT(TTL),                                                \
      "reserve an id for a new manager, and print its token once",                                                    \
      "The token goes into a file that only regentd of that host can read: regentd --join ADDR --token-file FILE. "   \
      "It works once, for that name, until it expires. With TLS the certificate of the manager must have the "        \
      "reserved id: regent pki issue manager NAME --id N.")                                                           \
    X(run_token_list, "token list", "", 0, 0, 0, "list the tokens that were not used yet",                            \
      "With --json as member list, which has them as tokens[]. A token's secret is known only to its creator.")       \
    X(run_token_revoke, "token revoke", "NAME", 1, 1, 0, "void the unused token of NAME",                             \
      "Its id is not used again. A token that was used is a member: member remove removes it from the group.")        \
    X(run_member_add, "member add", "NAME ADDRESS", 2, 2, OPTION_BIT(TTL),                                            \
      "as token create, for a manager that will listen at ADDRESS; also print the steps for its host", "")            \
    X(run_member_promote, "member promote", "NAME", 1, 1, 0, "make a standby a voter",                                \
      "It becomes one when it answers and has caught up.")                                                            \
    X(run_member_demote, "member demote", "NAME", 1, 1, 0, "make a voter a standby: it keeps the log, without a vote", \
      "Refused (exit code 5) when the remaining voters that answer would be no majority. A leader hands over first.") \
    X(run_member_remove, "member remove", "NAME", 1, 1, 0, "remove a manager from the group for good",                \
      "Refused (exit code 5) when the remaining voters that answer would be no majority. A leader hands over first. " \
      "Its id is never used again, and its data directory is useless.")                                               \
    X(run_member_replace, "member replace", "OLD NEW ADDRESS", 3, 3, OPTION_BIT(TTL),                                 \
      "remove a manager that is dead, then do as member add for its successor",                                       \
      "Refused (exit code 5) while OLD answers: then add the new one first, and remove the old one after that.")      \
    X(run_member_set_address, "member set-address", "NAME ADDRESS", 2, 2, 0,                                          \
      "record the new address of a manager",                                                                          \
      "Change `listen` in its configuration and restart it, too; the order does not matter.")                         \
    X(run_member_transfer, "member transfer", "[NAME]", 0, 1, 0, "hand the leadership over, to NAME or to any voter", \
      "Also during a plan: the next leader continues it.")                                                            \
    X(run_cluster_check, "cluster check", "FILE|ADDRESS", 1, 1, OPTS_CHECK,                                           \
      "check a cluster file and its servers: list what hinders a failover, and what to do",                           \
      "Needs no manager and changes nothing. FILE is a cluster file; it is printed with all defaults, and the list "  \
      "as comments. ADDRESS (HOST:PORT) is any server of a cluster: the others are found from it. Each point is ok, " \
      "set by Regent, or needs you: then the list has the statement for that server, or the line for its option "     \
      "file. Exit code 5 when a point hinders a failover. Where the credentials are not on this host, the file alone " \
      "is checked.")                                                                                                  \
    X(run_cluster_add, "cluster add", "FILE", 1, 1, OPTS_ADD, "declare a new cluster by its cluster file",            \
      "Does what `cluster check` does first, if this host can read the servers. While a point hinders a failover, "   \
      "nothing is declared (exit code 5). With --anyway, or without a terminal, it is, and a server that is not "      \
      "ready becomes a member once it is; nothing is written to it before.")                                          \
    X(run_cluster_accounts, "cluster accounts", "FILE", 1, 1, OPTS_ACCOUNTS,                                          \
      "create the accounts that Regent needs on the servers",                                                         \
      "With new passwords, or those of the credentials file if it is on this host. --sql prints the statements; "     \
      "--apply runs them on the master, writes that file, and sends its accounts to each manager. The "               \
      "administrator's login is kept nowhere.")                                                                       \
    X(run_cluster_apply, "cluster apply", "FILE", 1, 1, OPTION_BIT(UNTESTED),                                         \
      "change a declared cluster to what the file says",                                                              \
      "It moves no master and removes no server: each such difference is listed, with the command that does it.")      \
    X(run_cluster_confirm, "cluster confirm", "CLUSTER", 1, 1, 0, "vouch for the option files of its servers",        \
      "You vouch that every server has read_only = 1 and skip_slave_start = 1 in its option file. No restart is "     \
      "needed. Until then a cluster whose master would start writable fails over on command only. On MySQL you "      \
      "also vouch that the unit of each server has KillSignal=SIGKILL and Restart=no; until then a master that is "   \
      "lost is not replaced. Repeat it after a server was added or moved.")                                           \
    X(run_cluster_show, "cluster show", "CLUSTER", 1, 1, 0, "print the declaration as a cluster file", "")            \
    X(run_init, "init", "[[NAME=]HOST[:PORT] ...]", 0, 7, OPTS_RENEW, "make the files of a new group of managers", \
      "Certificates and a regentd.yaml for each manager, in a new directory, with the commands that bring them to "    \
      "the hosts and start the group. Without hosts it asks for them. When all are addresses of this machine "         \
      "(127.0.0.1), the managers are set up to run from that directory.")                                             \
    X(run_cluster_remove, "cluster remove", "CLUSTER", 1, 1, OPTS_REMOVE, "stop managing a cluster",                  \
      "Then restores semi-sync and slave_net_timeout on its servers, from this host, with the control account or "    \
      "that of --credentials. A server on which that fails is named, with the statements to run there.")              \
    X(run_pki_init, "pki init", "[NAME]", 0, 1, OPTS_RENEW, "make a CA for the certificates of a group",              \
      "The pki commands need no manager. The directory gets ca.crt, ca.key, an empty crl.pem and an index; what is "  \
      "issued lies beside them as NAME.crt and NAME.key. Moving the CA's key offline, rotation, revocation and the "  \
      "use of another CA are described in docs/tls.md.")                                                              \
    X(run_pki_issue, "pki issue", "ROLE NAME", 2, 2, OPTS_ISSUE, "issue a key and a certificate",                     \
      "ROLE is manager, agent or operator. Refused (exit code 5) when the name or the id has a current certificate.") \
    X(run_pki_renew, "pki renew", "NAME", 1, 1, OPTS_RENEW, "issue a new key and certificate to a known name",        \
      "Role, name, id and hosts stay. The old certificate is valid until its end, so nothing is interrupted; "        \
      "revoke it by its serial number if its key may be known to others.")                                            \
    X(run_pki_revoke, "pki revoke", "NAME", 1, 1, OPTION_BIT(DIR), "revoke what was issued to a name",                \
      "With a serial number instead of a name, only that certificate. Then crl.pem has to reach the managers, "       \
      "which close the connections of revoked certificates within seconds, without a restart.")                       \
    X(run_pki_show, "pki show", "", 0, 0, OPTION_BIT(DIR), "list what was issued, with the days left",                \
      "Warns of certificates that end within 30 days.")                                                               \
    X(run_api_token, "api token", "NAME ROLE", 2, 2, 0, "make a token for a user of the HTTP API",                    \
      "ROLE is viewer, operator or admin. Prints the token, and the line for the file of users. See docs/api.md.")    \
    X(run_log_dump, "log dump", "DIR", 1, 1, 0, "print the log of a stopped manager, one line an entry",               \
      "DIR is its data_dir; no manager may run on it. The snapshot that its state begins with comes first, the node "  \
      "last. With --json one object a line. Damage is reported, with exit code 1, after all that can be read.")       \
    X(run_log_check, "log check", "DIR [DIR ...]", 1, 7, 0, "check that the logs of stopped managers agree",           \
      "Compares the entries that the directories share, and the states that follow from them. The last line is "      \
      "'logs agree: N entries, digest X' (exit code 0) or 'differ at index N' (exit code 1) after what differs. See " \
      "docs/log.md.")                                                                                                  \
    X(run_cluster_pause, "cluster pause", "CLUSTER", 1, 1, 0, "begin no plan automatically until it is resumed", "")  \
    X(run_cluster_resume, "cluster resume", "CLUSTER", 1, 1, 0, "begin plans automatically again", "")                \
    X(run_server_enrol, "server enrol", "CLUSTER SERVER [ADDR]", 2, 3, 0, "take a new or a rebuilt server",           \
      "A new server needs its address, and becomes a member as soon as it is ready; status says what is missing. "    \
      "Without an address: examines a waiting server now, takes a rebuilt one, or cancels a removal.")                \
    X(run_server_remove, "server remove", "CLUSTER SERVER", 2, 2, OPTS_LEAVE, "take a server out of its cluster",     \
      "An acker is replaced and made unable to acknowledge first. Refused (exit code 5) for the master, and when no " \
      "acker would be left. Waits for the end; after 30 s the exit code is 4, and the removal continues.")            \
    X(run_server_rename, "server rename", "CLUSTER SERVER NAME", 3, 3, 0, "give a server another name",               \
      "Rename the group of its own replication account in the credentials file too, and the checks of proxies.")      \
    X(run_server_move, "server move", "CLUSTER SERVER ADDR", 3, 3, 0, "give a server another address",                \
      "It keeps its identity, and its replicas are repointed. For the master, pause the cluster first.")              \
    X(run_server_trust, "server trust", "CLUSTER SERVER", 2, 2, 0, "end the quarantine of a server, or a doubt",      \
      "You vouch that it has every row of its master and keeps all that comes: it may acknowledge again, and be "     \
      "promoted. Rebuild it first. Refused (exit code 5) while a problem is visible.")                                \
    X(run_server_rejoin, "server rejoin", "CLUSTER SERVER", 2, 2, OPTS_REJOIN, "make a former master a replica",      \
      "For one that does not return by itself; status says which option it needs. Transactions that only it has are " \
      "saved before they are undone. Refused (exit code 5) when they must stay.")                                     \
    X(run_server_add, "server add", "CLUSTER SERVER ADDR", 3, 3, OPTS_FILL, "make a replica of a host with an agent", \
      "The host needs only the agent and the server's package. It gets a copy of a donor, and follows the master. "   \
      "Refused (exit code 5) without --anyway when it has databases. See docs/agent.md.")                             \
    X(run_server_rebuild, "server rebuild", "CLUSTER SERVER", 2, 2, OPTS_COPY | OPTS_ASK,                             \
      "give a replica new data, by its agent",                                                                        \
      "The old data is moved aside until the copy replicates, and stays if it may have transactions of its own. The " \
      "managers continue when the command is interrupted.")                                                           \
    X(run_server_stop, "server stop", "CLUSTER SERVER", 2, 2, OPTS_STOP, "stop mysqld, by its agent",                 \
      "The server goes into maintenance for 30 days: an acker is replaced first, a master is switched over.")         \
    X(run_server_start, "server start", "CLUSTER SERVER", 2, 2, 0, "start mysqld, by its agent",                      \
      "Ends the maintenance that server stop has begun, and waits until the server follows the master.")              \
    X(run_server_restart, "server restart", "CLUSTER SERVER", 2, 2, OPTS_STOP,                                        \
      "stop mysqld, and start it", "")                                                                                \
    X(run_server_cancel, "server cancel", "CLUSTER SERVER", 2, 2, 0, "end the running job of a server's agent",       \
      "Refused (exit code 5) while the agent replaces the data. After a cancelled rebuild none begins by itself for " \
      "24 hours.")                                                                                                    \
    X(run_agent_list, "agent list", "[CLUSTER]", 0, 1, 0, "list the agents: mysqld, disk, clock, job, problems", "")  \
    X(run_backup_take, "backup take", "CLUSTER [SERVER]", 1, 2, OPTION_BIT(NAME), "back up a replica that is no acker",\
      "The backup stays on that host, in its agent's backup_dir.")                                                    \
    X(run_backup_list, "backup list", "[CLUSTER]", 0, 1, 0, "list the backups that the agents have",                  \
      "The newest 32 of each. With --json as agent list.")                                                            \
    X(run_backup_restore, "backup restore", "CLUSTER SERVER NAME", 3, 3, OPTS_RESTORE,                                \
      "rebuild a replica from a backup on its host",                                                                  \
      "As server rebuild. A backup from which the replica could not catch up with the master is refused.")            \
    X(run_repl_status, "repl-status", "", 0, 0, OPTS_ALL, "old script: each replica with files, offsets and lag",     \
      "This and the next commands also run under their names with .sh. See docs/scripts.md.")                         \
    X(run_start_repl, "start-repl", "", 0, 0, OPTS_PAIR, "old script: let -s HOST replicate from -m HOST again", "")  \
    X(run_stop_repl, "stop-repl", "", 0, 0, OPTS_PAIR, "old script: stop the replication from -m HOST to -s HOST", "")\
    X(run_failover_repl, "failover-repl", "", 0, 0, OPTS_ALL | OPTION_BIT(MASTER) | OPTION_BIT(ANYWAY),               \
      "old script: make -m HOST the master of all", "")                                                               \
    X(run_start_mysqld, "start-mysqld", "", 0, 0, OPTS_HOST, "old script: as server start, for -h HOST", "")          \
    X(run_stop_mysqld, "stop-mysqld", "", 0, 0, OPTS_HALT, "old script: as server stop, for -h HOST", "")             \
    X(run_start_slave, "start-slave", "", 0, 0, OPTS_HOST, "old script: as start-mysqld, but not for the master", "") \
    X(run_stop_slave, "stop-slave", "", 0, 0, OPTS_HALT, "old script: as stop-mysqld, but not for the master", "")    \
    X(run_ring_status, "ring status", "", 0, 0, 0, "draw the channels between clusters, with the lag of each",        \
      "With --json as channel list. See docs/channels.md.")                                                           \
    X(run_channel_check, "channel check", "[FILE]", 0, 1, OPTS_INDEX,                                                 \
      "check the servers for a channel file, or all channels",                                                        \
      "Changes nothing, unless --create-index is given. Each point comes with the statement or the option that "      \
      "repairs it. Exit code 5 when one refuses a new channel.")                                                      \
    X(run_channel_seed, "channel seed", "CLUSTER", 1, 1, OPTS_SEED, "fill an empty NDB cluster from another one",     \
      "Takes a backup of the cluster --from, finds its files below --dir, and restores them with ndb_restore; a "     \
      "channel then continues there. --credentials names an administrator of both. See docs/ndb.md.")                 \
    X(run_channel_add, "channel add", "FILE", 1, 1, OPTS_CHANNELS, "declare channels between clusters by their file", \
      "Does what `channel check` does first, and waits until the channels run. --anyway links clusters that share no " \
      "transaction: each executes the whole binary log of its source.")                                               \
    X(run_channel_apply, "channel apply", "FILE", 1, 1, OPTS_CHANNELS, "add or change channels as the file says",     \
      "It removes no channel, and a channel keeps its two clusters.")                                                 \
    X(run_channel_list, "channel list", "", 0, 0, 0, "list the channels between clusters: state, servers, lag", "")   \
    X(run_channel_show, "channel show", "NAME", 1, 1, 0, "print a channel as a channel file, with its state", "")     \
    X(run_channel_remove, "channel remove", "NAME", 1, 1, OPTION_BIT(DRY_RUN), "end a channel, and drop its link",    \
      "What it has not executed yet is dropped with it.")                                                             \
    X(run_channel_heal, "channel heal", "CLUSTER", 1, 1, OPTS_HEAL, "declare a cluster lost, and close its ring",     \
      "For on_cluster_lost: ask. Refused (exit code 5) while one of its servers answers or sends. --accept-loss and " \
      "--anyway are for a channel that is blocked; `ring status` says which.")                                        \
    X(run_channel_return, "channel return", "CLUSTER", 1, 1, OPTS_RETURN, "take a lost cluster back into its ring",   \
      "It catches up, its readers return to it, and it opens last. Transactions that it had not sent hold it back "   \
      "(exit code 5), unless --policy merges or discards them; discarded ones are saved as a salvage.")               \
    X(run_verify, "verify", "CLUSTER", 1, 1, OPTION_BIT(TABLE) | OPTION_BIT(REPAIR),                                  \
      "compare the data of the replicas with the master's",                                                           \
      "Names the rows that differ, while the cluster works. Exit code 1 when differences remain, 4 when none was "    \
      "found but something was left out. The leader continues when the command is interrupted. See docs/verify.md.")  \
    X(run_verification_show, "verification show", "CLUSTER", 1, 1, 0, "show the running or the last verification", "")\
    X(run_verification_cancel, "verification cancel", "CLUSTER", 1, 1, 0, "end the running verification", "")         \
    X(run_salvage_list, "salvage list", "[CLUSTER]", 0, 1, 0, "list the saved transactions of former masters",        \
      "The managers keep the youngest 32 salvages: 1 MiB each at most, and 4 MiB together.")                          \
    X(run_salvage_show, "salvage show", "ID", 1, 1, 0, "print saved transactions as SQL, with the changed rows", "")  \
    X(run_salvage_export, "salvage export", "ID FILE", 2, 2, 0, "write saved transactions as a binary log file",      \
      "FILE must not exist. mariadb-binlog or mysqlbinlog reads it.")                                                 \
    X(run_state_export, "state export", "", 0, 0, 0, "print the declarations of all clusters, for a backup",          \
      "One JSON object. It holds the declarations and the list of managers, no secrets and no history.")              \
    X(run_state_import, "state import", "FILE", 1, 1, 0, "declare the clusters of an export that are not declared",   \
      "Each is examined and enrolled as with cluster add. Existing ones are left alone and reported.")                \
    X(run_recover, "recover", "", 0, 0, OPTS_RECOVER, "make a new group when the majority is lost for ever",          \
      "On the host of the one manager that is left, while it does not run: regent recover --data-dir DIR --survivor. "\
      "It asks for the id of the old group, keeps a copy of the directory, and gives the group a new id; the old "    \
      "managers and the new group refuse each other. All clusters come up paused. Read docs/recover.md first.")       \
    X(run_configure, "configure", "[ANSWERS]", 0, 1, OPTS_CONFIGURE, "write the deployment package of a new cluster", \
      "Asks for the hosts, the size of the database, memory, workload, flavour and version, or reads them from the "  \
      "file ANSWERS. The package is a new directory, CLUSTER-deployment, without secrets. See docs/deploy.md.")       \
    X(run_deploy, "deploy", "PACKAGE", 1, 1, OPTS_DEPLOY, "make a verified cluster of bare hosts, over SSH",          \
      "PACKAGE is the directory that configure wrote. Repeat the command after any interruption: it continues, and "  \
      "never initialises a host that has data (exit code 5). --dry-run only checks the hosts.")                       \
    X(run_verify_deployment, "verify-deployment", "CLUSTER", 1, 1, 0, "test that a cluster is set up properly",       \
      "Roles, replication, a written row, semi-sync, refused writes on replicas, ids, versions, and the dry run of a "\
      "failover. Run it as root on the host of a manager. Exit code 1 when a test fails.")                            \
    X(run_host_add, "host add", "[NAME=]HOST", 1, 1, OPTS_HOST_ADD, "install the server and the agent on a new host", \
      "Over SSH, like on the hosts that the cluster has. server add then makes a replica of it. See docs/deploy.md.") \
    X(run_upgrade, "upgrade", "FILE", 1, 1, OPTS_REMOTE, "take all managers and agents to a new package, over SSH",   \
      "One host after the other, the leader last of the managers. It checks the group and the clusters after each, "  \
      "and stops at the first doubt; repeat the command to continue. See docs/upgrade.md.")                           \
    X(run_demo, "demo", "[FAULT | stop DIR]", 0, 2, OPTION_BIT(KEEP) | OPTION_BIT(DIR) | OPTION_BIT(FLAVOUR),         \
      "show a failover, live",                                                                                        \
      "Starts three managers, four database servers and a writer in a new directory, lets the master fail and "       \
      "return, switches back to it, and counts the lost rows. FAULT is kill (the default), freeze or leader+kill; "   \
      "with ring, a ring of three clusters loses one and takes it back; with haproxy, the writer is behind HAProxy. " \
      "It needs no root, touches no other server, and leaves nothing behind; after --keep, demo stop DIR ends it. "   \
      "Where --flavour mysql finds no MySQL, it unpacks Debian's into ~/.cache/regent-tests, and that stays.")        \
    X(run_version, "version", "", 0, 0, 0, "show the version of this program and of the manager it reaches", "")

struct command;

/* The parsed command line. Points into argv. */
struct cli {
    const struct command *command;
    const char *args[7];
    unsigned args_n;
    const char *connect; /* --connect, else REGENT_CONNECT, else CONNECT_DEFAULT */
    const char *tls_dir; /* --tls-dir, else REGENT_TLS_DIR, else TLS_DIR_DEFAULT if it is there, else "" */
    const char *completion; /* A shell; NULL: not asked for. */
    const char *to;
    uint64_t kill_after_s; /* 0: not given. */
    bool keep;
    const char *flavour;
    bool gone;
    bool in_place;
    bool is_nested;     /* Run as a part of another command, which prints the JSON. */
    const char *reason; /* NULL: not given. */
    uint64_t for_s;     /* 0: not given. */
    uint64_t last; /* 0: all */
    const char *dir;       /* NULL: not given, as with the next ones. */
    const char *data_dir;
    const char *credentials, *write;
    const char *hosts[16]; /* Each perhaps several, with commas. */
    unsigned hosts_n;
    uint64_t id, days, backup;
    uint64_t ttl_s; /* 0: not given. */
    bool discard, rebuild;
    const char *from, *name, *master, *slave, *cluster;
    bool dump, all, create_index;
    const char *table;
    bool repair;
    const char *mail, *mail_from, *mail_server, *deb, *ssh;
    enum fsm_policy policy;
    bool json, follow, dry_run, accept_loss, yes, survivor, anyway, sql, apply, one_series, untested, drop_schema;
};

typedef enum client_code command_fn(const struct cli *cli);

struct command {
    command_fn *run;
    const char *words; /* One or two, with one space. */
    const char *args;
    unsigned args_min, args_max;
    uint64_t options; /* OPTION_BIT, beside the global ones. */
    const char *summary, *detail;
};

struct option_text {
    const char *name, *argument, *text;
};

extern const struct command commands[];
extern const unsigned commands_n;
extern const struct option_text option_texts[OPTIONS_N];

#define X(function, ...) command_fn function;
COMMANDS(X)
#undef X
command_fn run_host_status; /* status --all */

/* Parses argv into '*cli'. Returns CLIENT_OK; or CLIENT_USAGE after writing the error, and a suggestion, to stderr.
 * '*done' true: help or the man page was printed, exit 0. */
enum client_code parse_command_line(struct cli *cli, int argc, char **argv, bool *done);

/* help.c */
void print_help(FILE *out);
/* Lists the commands that begin with 'word'. False when there are none. */
bool print_family_help(FILE *out, const char *word);
void print_command_help(FILE *out, const struct command *command);
void print_man(FILE *out);
/* openapi.c */
void print_openapi(FILE *out);
/* completion.c: false when 'shell' is not supported. */
bool print_completion(FILE *out, const char *shell);
/* The word of commands or options that is most similar to 'word', if it is similar enough; else NULL. */
const char *nearest_command(const char *word);
const char *nearest_option(const char *word);

#endif

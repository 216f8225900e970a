/* The table of operations: what the managers can be asked, and the commands that ask for it. The protocol, the leader's
 * dispatch, the command line with its help and completion, the routes and their OpenAPI are all made from it: a file
 * defines the kinds of row that it needs, and includes this one.
 *
 * READ(id, number, traits, answer)           is answered at once
 * BEGIN(id, number, traits, answer)          the transport continues it: a stream, or a hand-over
 * CHANGE(id, number, traits, judge, answer)  'judge' makes its entry for the log, 'answer' reports the applied one
 * TRIAL(id, number, traits, judge, answer, steps)  a change whose dry run is made on a copy of the state
 *     The number is sent, so it never changes; a new operation takes the next one. proto/client.h has the traits.
 *
 * COMMAND(client, words, arguments, summary, detail, more of struct command in manager/ops/commands.h)
 *     'client' is what `regent` does. PLAIN follows a change to its end, SHOW(f) sends a read and renders the
 *     answer with f, RUN(f) leaves all to f. The help lists the commands in this order.
 * RENAMED(old words, f, words, ...)  a COMMAND with RUN(f) that a release had under another name. Both names work.
 * GROUP(name, first words of its commands, summary)  a part of the help */
#ifndef OPERATION /* Stands for all four kinds. */
#define OPERATION(...)
#endif
#ifndef CHANGE
#define READ(id, number, traits, answer) OPERATION(id, number, traits)
#define BEGIN(id, number, traits, answer) OPERATION(id, number, traits)
#define CHANGE(id, number, traits, judge, answer) OPERATION(id, number, (traits) | OP_CHANGES)
#define TRIAL(id, number, traits, judge, answer, steps) OPERATION(id, number, (traits) | OP_CHANGES | OP_DRY_RUN)
#endif
#ifndef COMMAND
#define COMMAND(...)
#endif
#ifndef GROUP
#define GROUP(...)
#endif
#define RENAMED(old, function, words, ...)                                                                            \
    COMMAND(RUN(function), words, __VA_ARGS__) COMMAND(RUN(function), old, __VA_ARGS__, .new_words = words)

/* Texts of options that mean the same to several commands. */
#define CA_DIR_TEXT                                                                                                   \
    "the directory of the CA; by default /etc/regent/pki, where deploy puts it on the first manager. "                \
    "regent init puts it in regent-group/pki"
#define WRITERS_TEXT "switch over although clients that read_only does not stop could write to the old master"
#define HOLDS_TEXT "continue despite open temporary tables, or clients of a master that read_only does not stop"
#define DATABASES_TEXT "continue although a new host has databases: they are moved aside, and kept"
#define UNRELATED_TEXT "link clusters that share no transaction: each executes the whole binary log of its source"

GROUP("watch", "status topology events explain whatif actions alarm history plan note",
      "state, alarms, history, plans and notes")
GROUP("master", "switchover failover accept-promotion site maintenance brake",
      "switchover, failover, sites, maintenance, release of the brake")
GROUP("clusters", "cluster verify verification ring channel",
      "add, pause, restart; compare data; channels between them")
GROUP("servers", "server agent backup restore binlog salvage",
      "add, remove, start, stop, rebuild, rejoin; agents and backups")
GROUP("managers", "member token limits pki api log state recover",
      "the group, its certificates, API users, limits and recovery")
GROUP("setup", "init configure deploy verify-deployment host upgrade demo version help",
      "demo, deployment of new hosts, upgrade")
GROUP("scripts", "repl-status start-repl stop-repl failover-repl start-mysqld stop-mysqld start-slave stop-slave",
      "the old replication scripts, such as repl-status.sh")

READ(STATUS, 1, OP_ANY_CLUSTER, answer_status)
COMMAND(RUN(run_status), "status", "[CLUSTER]", "show state, servers, and what to do",
        "The state of a cluster is ok, degraded (it works, something is missing), paused, stalled (commits wait for a "
        "semi-sync replica), unusable (the master cannot commit), failing_over, no_master, promoted_by_hand, "
        "quarantined, not_following (a standby site) or down (NDB). Without a quorum the answer is what one manager "
        "remembers, and the exit code is 3. See docs/reference/status.md.",
        .op = CLIENT_STATUS, .role = USER_VIEWER, .takes = {P_CLUSTER, P_CHECK, P_ALL_HOSTS}, .schema = "status",
        .is_everyday = true, .example = "shop",
        .texts = {{P_ALL_HOSTS, "as the old status.sh: ping each host, and list the servers as up or down"}})

COMMAND(SHOW(render_topology), "topology", "[CLUSTER]", "draw the replication tree",
        "A server marked 'acks' is the one whose acknowledgement a commit waits for.",
        .op = CLIENT_STATUS, .takes = {P_CLUSTER}, .is_everyday = true, .example = "shop")

BEGIN(EVENTS, 2, OP_ANY_CLUSTER, answer_events)
COMMAND(RUN(run_events), "events", "[CLUSTER]", "show what happened, and who acted",
        "With --json one object a line.",
        .op = CLIENT_EVENTS, .role = USER_VIEWER, .takes = {P_CLUSTER, P_SINCE, P_STREAM, P_FOLLOW, P_LAST, P_VERBOSE},
        .sets = {SET(follow, true)}, .schema = "events", .is_stream = true, .is_everyday = true,
        .example = "shop --last 20")

READ(EXPLAIN, 3, OP_CLUSTER | OP_NEEDS_MASTER, answer_explain)
COMMAND(SHOW(render_explain), "explain", "CLUSTER", "show why Regent acts, or does not",
        "The diagnosis of the master, its evidence, and what would change it.",
        .op = CLIENT_EXPLAIN, .role = USER_VIEWER, .needs = {P_CLUSTER}, .schema = "explanation", .is_everyday = true,
        .example = "shop")

READ(WHATIF, 54, OP_ANY_CLUSTER | OP_FRESH, answer_whatif)
COMMAND(RUN(run_whatif), "whatif", "[CLUSTER|FILE]", "show what the loss of each host and each zone would do",
        "The next master, what could be lost, what would stall, and whether the managers keep their majority. "
        "FILE is a changed or a new cluster file. Changes nothing. See docs/operate/zones.md.",
        .op = CLIENT_WHATIF, .role = USER_VIEWER, .takes = {P_CLUSTER, P_PAGE}, .schema = "whatif", .example = "shop")

READ(WHATIF_FILE, 55, OP_FRESH, answer_whatif_file)
COMMAND(PLAIN, "whatif file", NULL, "as whatif, for a changed or a new cluster file", "Changes nothing.",
        .op = CLIENT_WHATIF_FILE, .role = USER_OPERATOR, .needs = {P_CLUSTER_FILE}, .schema = "whatif")

READ(ACTIONS, 43, OP_FRESH, answer_actions)
COMMAND(SHOW(render_actions), "actions", "CLUSTER", "list what can be done now, and why not the rest",
        "Judged like the commands themselves, by the last readings. Hooks are not asked.",
        .op = CLIENT_ACTIONS, .role = USER_VIEWER, .needs = {P_CLUSTER}, .schema = "actions", .example = "shop")

READ(ALARM_LIST, 41, 0, answer_alarms)
COMMAND(SHOW(render_alarms), "alarm list", "", "list the current alarms",
        "An alarm is raised when its cause has lasted for 10 s, and is resolved when that is over. See "
        "docs/operate/hooks.md.",
        .op = CLIENT_ALARM_LIST, .role = USER_VIEWER, .schema = "alarms", .is_everyday = true)

READ(HISTORY, 42, OP_SERVER, answer_history)
COMMAND(SHOW(render_history), "history", "CLUSTER SERVER", "show 24 hours of lag, commits, connections, free space",
        "By the hour; with --json by the minute. Free space needs an agent.",
        .op = CLIENT_HISTORY, .role = USER_VIEWER, .needs = {P_CLUSTER, P_SERVER}, .schema = "history",
        .example = "shop db3")

CHANGE(SWITCHOVER, 29, OP_CLUSTER | OP_NEEDS_MASTER | OP_DRY_RUN, answer_failover, say_switchover)
COMMAND(RUN(run_move), "switchover", "CLUSTER", "move the master to a replica, as planned",
        "Writes wait for some milliseconds, and the old master becomes a replica. Long transactions, DDL and locks "
        "are listed and refused. Exit code 5 when the old master stays, writable as before. Without a terminal it "
        "needs --yes.",
        .op = CLIENT_SWITCHOVER, .role = USER_OPERATOR, .needs = {P_CLUSTER},
        .takes = {P_EPOCH, P_WAIT, P_TO, P_DRY_RUN, P_KILL_AFTER, P_YES, P_ANYWAY}, .end = END_OF_PLAN,
        .schema = "plan", .is_everyday = true, .example = "shop --to db2", .texts = {{P_ANYWAY, WRITERS_TEXT}})

CHANGE(FAILOVER, 4, OP_CLUSTER | OP_NEEDS_MASTER | OP_DRY_RUN, answer_failover, say_failover)
COMMAND(RUN(run_move), "failover", "CLUSTER", "replace a master that has failed",
        "For a planned move use switchover. Shows the plan, asks for confirmation, and follows the plan to its end. "
        "Without a terminal it needs --yes. A refusal by a safety rule ends with exit code 5 and changes nothing.",
        .op = CLIENT_FAILOVER, .role = USER_OPERATOR, .needs = {P_CLUSTER},
        .takes = {P_EPOCH, P_WAIT, P_TO, P_DRY_RUN, P_ACCEPT_LOSS, P_YES}, .end = END_OF_PLAN, .schema = "plan",
        .is_everyday = true, .example = "shop --dry-run")

CHANGE(ADOPT, 33, OP_CLUSTER | OP_NEEDS_MASTER | OP_DRY_RUN, answer_failover, say_adoption)
RENAMED("adopt", run_move, "accept-promotion", "CLUSTER [SERVER]", "take a server that you promoted by hand as master",
        "For the state promoted_by_hand. Its writes are not interrupted; the other servers follow it afterwards. "
        "Refused (exit code 5) without --accept-loss when it may lack acknowledged writes, or the old master cannot "
        "be fenced.",
        .op = CLIENT_ADOPT, .role = USER_OPERATOR, .needs = {P_CLUSTER},
        .takes = {P_SERVER, P_EPOCH, P_WAIT, P_DRY_RUN, P_ACCEPT_LOSS, P_YES}, .end = END_OF_PLAN, .schema = "plan",
        .example = "shop db3")

READ(SITE_STATUS, 51, OP_ANY_CLUSTER, answer_site_status)
COMMAND(SHOW(render_sites), "site status", "[CLUSTER]", "show the primary site, and the lag of its standbys",
        "See docs/operate/sites.md.",
        .op = CLIENT_SITE_STATUS, .role = USER_VIEWER, .takes = {P_CLUSTER}, .schema = "sites", .example = "east")

CHANGE(SITE_SWITCHOVER, 52, OP_CLUSTER | OP_NEEDS_MASTER | OP_DRY_RUN, answer_site_move, say_site_move)
COMMAND(RUN(run_move), "site switchover", "", "make a standby site the primary, as planned",
        "Nothing is lost, and the old primary site becomes a standby. Exit code 5 when it stays, writable as before. "
        "Without a terminal it needs --yes.",
        .op = CLIENT_SITE_SWITCHOVER, .role = USER_OPERATOR, .needs = {P_TO_SITE},
        .takes = {P_EPOCH, P_WAIT, P_DRY_RUN, P_KILL_AFTER, P_YES, P_ANYWAY}, .end = END_OF_PLAN, .schema = "plan",
        .example = "--to west", .texts = {{P_ANYWAY, WRITERS_TEXT}})

CHANGE(SITE_FAILOVER, 53, OP_CLUSTER | OP_NEEDS_MASTER | OP_DRY_RUN, answer_site_move, say_site_move)
COMMAND(RUN(run_move), "site failover", "", "replace a primary site that is lost",
        "Writes that reached no standby site are lost. Says first how far the standby is behind, and whether the old "
        "primary site can be fenced; if not, the exit code is 5. Without a terminal it needs --yes.",
        .op = CLIENT_SITE_FAILOVER, .role = USER_OPERATOR, .needs = {P_TO_SITE},
        .takes = {P_EPOCH, P_WAIT, P_DRY_RUN, P_IS_DOWN, P_ACCEPT_LOSS, P_YES}, .end = END_OF_PLAN, .schema = "plan",
        .example = "--to west --dry-run",
        .texts = {{P_ACCEPT_LOSS, "for a site that is primary already: give up the transactions that it waits for"}})

READ(PLAN_LIST, 5, OP_ANY_CLUSTER, answer_plans)
COMMAND(SHOW(render_plans), "plan list", "[CLUSTER]", "list failovers, switchovers and repairs, newest first", "",
        .op = CLIENT_PLAN_LIST, .role = USER_VIEWER, .takes = {P_CLUSTER}, .schema = "plans", .example = "shop")

READ(PLAN_SHOW, 6, 0, answer_plan)
COMMAND(SHOW(render_plan), "plan show", "NUMBER", "show one plan: its steps, times, findings, fence", "",
        .op = CLIENT_PLAN_SHOW, .role = USER_VIEWER, .needs = {P_TOKEN}, .schema = "plan", .example = "34")

CHANGE(PLAN_ABORT, 7, OP_PLAIN | OP_LEADS_OUT, answer_abort, say_aborted)
COMMAND(PLAIN, "plan abort", "NUMBER", "end a running plan",
        "Refused (exit code 5) once the new master is being set up: then the plan continues to its end.",
        .op = CLIENT_PLAN_ABORT, .role = USER_OPERATOR, .needs = {P_TOKEN}, .example = "34")

TRIAL(MAINTENANCE_ON, 30, OP_ONE_NAME | OP_NEEDS_READING,
      answer_maintenance, answer_maintenance_applied, describe_maintenance_on)
COMMAND(RUN(run_maintenance_on), "maintenance on", "[CLUSTER] NAME", "take a server or a cluster to work on it",
        "Needs --reason. NAME is a cluster or a server. A semi-sync replica is replaced first, a master is switched "
        "over. With exit code 0 the server may be stopped. Repeat the command to prolong the time. See "
        "docs/operate/maintenance.md.",
        .op = CLIENT_MAINTENANCE_ON, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_REASON},
        .takes = {P_SERVER, P_DRY_RUN, P_KILL_AFTER, P_ANYWAY, P_FOR, P_IN_PLACE}, .sets = {SET(for_s, 3600)},
        .end = END_OF_PREPARATION, .is_everyday = true, .example = "shop db3 --reason 'kernel update' --for 2h",
        .texts = {{P_ANYWAY, HOLDS_TEXT}})

TRIAL(MAINTENANCE_OFF, 31, OP_ONE_NAME | OP_NEEDS_READING,
      answer_maintenance, answer_maintenance_applied, describe_maintenance_off)
COMMAND(PLAIN, "maintenance off", "[CLUSTER] NAME", "give a server or a cluster back to Regent",
        "Waits until it works again; after 30 s the exit code is 4, and the command can be repeated.",
        .op = CLIENT_MAINTENANCE_OFF, .role = USER_OPERATOR, .needs = {P_CLUSTER},
        .takes = {P_SERVER, P_DRY_RUN, P_REASON}, .end = END_OF_RETURN, .is_everyday = true, .example = "shop db3",
        .texts = {{P_REASON, "what was done, for the events"}})

CHANGE(ACK, 32, 0, answer_maintenance, answer_maintenance_applied)
RENAMED("ack", run_change, "brake release", "CLUSTER", "release the brake after three failovers in 30 minutes",
        "Until then only an operator replaces the master. If it is lost already, its failover begins at once.",
        .op = CLIENT_ACK, .role = USER_OPERATOR, .needs = {P_CLUSTER}, .example = "shop")

CHANGE(NOTE, 12, OP_ANY_CLUSTER | OP_PLAIN | OP_LEADS_OUT | OP_WHILE_WATCHED, answer_note, say_noted)
COMMAND(PLAIN, "note", "[CLUSTER] TEXT", "write a note into the events of a cluster or the group",
        "For readers of the events: what was done, and by which operator.",
        .op = CLIENT_NOTE, .role = USER_OPERATOR, .needs = {P_TEXT}, .takes = {P_CLUSTER},
        .example = "shop 'replaced the disk of db3'")

READ(LIMITS, 48, 0, answer_limits)
COMMAND(SHOW(render_limits), "limits show", "", "show the limits of the group, and how much of each is used",
        "LOWEST and CEILING are the values between which each can be set now. See docs/reference/limits.md.",
        .op = CLIENT_LIMITS, .role = USER_VIEWER, .schema = "limits")

CHANGE(LIMITS_SET, 49, 0, answer_limits_set, answer_limits_applied)
COMMAND(RUN(run_limits_set), "limits set", "NAME=VALUE...", "change limits of the group, on all managers at once",
        "NAME is clusters, servers (of each cluster), events or plans (the youngest that are kept); VALUE is a number "
        "or default. A lower limit of events or plans drops the oldest at once. If one value is refused, none is set.",
        .op = CLIENT_LIMITS_SET, .role = USER_ADMIN, .takes = {P_CLUSTERS, P_SERVERS, P_EVENTS, P_PLANS}, .args_max = 4,
        .schema = "limits", .example = "events=8192")

READ(MEMBER_LIST, 8, 0, answer_members)
COMMAND(SHOW(render_members), "member list", "", "list the managers of the group",
        "Which managers vote and which do not, how far each is behind the leader and when it was last heard. Match "
        "index, lag, last contact and round trip are known to the leader alone.",
        .op = CLIENT_MEMBER_LIST, .role = USER_VIEWER, .schema = "members")

CHANGE(TOKEN_CREATE, 13, OP_SECRET, answer_token_create, say_token_created)
CHANGE(MEMBER_JOIN, 16, OP_SECRET, answer_member_join, say_joined)
COMMAND(RUN(run_token_create), "token create", "NAME", "print a join token for a new manager, and reserve its id",
        "The join token goes into a file that only regentd of that host can read: regentd --join ADDR --token-file "
        "FILE. It works once, for that name, until it expires. With TLS the certificate of the manager must have the "
        "reserved id: regent pki issue manager NAME --id N.",
        .op = CLIENT_TOKEN_CREATE, .needs = {P_MEMBER}, .takes = {P_TTL}, .example = "m4")
COMMAND(SHOW(show_tokens), "token list", "", "list the join tokens that were not used yet",
        "With --json as member list, which has them as tokens[]. Their secrets are not kept.",
        .op = CLIENT_MEMBER_LIST)

CHANGE(TOKEN_REVOKE, 19, 0, answer_token_revoke, say_token_revoked)
COMMAND(PLAIN, "token revoke", "NAME", "make the unused join token of NAME invalid",
        "Its id is not used again. A manager that has joined is removed by member remove.",
        .op = CLIENT_TOKEN_REVOKE, .needs = {P_MEMBER}, .example = "m4")

COMMAND(RUN(run_token_create), "member add", "NAME ADDRESS", "print a join token and the steps for a new manager",
        "As token create, for a manager that will listen at ADDRESS.",
        .takes = {P_TTL}, .example = "m4 10.0.0.4:7401")

CHANGE(MEMBER_SET, 14, 0, answer_member_set, say_member_set)
COMMAND(PLAIN, "member promote", "NAME", "make a non-voter a voter",
        "It becomes one when it answers and has caught up.",
        .op = CLIENT_MEMBER_SET, .role = USER_ADMIN, .needs = {P_MEMBER}, .sets = {SET(member.role, MEMBER_VOTER)},
        .end = END_OF_ROLE, .schema = "member_change", .example = "m4")
COMMAND(PLAIN, "member demote", "NAME", "make a voter a non-voter, which keeps the log",
        "Refused (exit code 5) when the remaining voters that answer would be no majority. A leader hands over first.",
        .op = CLIENT_MEMBER_SET, .role = USER_ADMIN, .needs = {P_MEMBER}, .sets = {SET(member.role, MEMBER_STANDBY)},
        .end = END_OF_ROLE, .schema = "member_change", .example = "m4")
COMMAND(PLAIN, "member remove", "NAME", "remove a manager from the group for good",
        "Refused (exit code 5) when the remaining voters that answer would be no majority. A leader hands over first. "
        "Its id is never used again, and its data directory is useless.",
        .op = CLIENT_MEMBER_SET, .role = USER_ADMIN, .needs = {P_MEMBER}, .sets = {SET(member.role, MEMBER_GONE)},
        .end = END_OF_ROLE, .schema = "member_change", .example = "m4")
COMMAND(RUN(run_member_replace), "member replace", "OLD NEW ADDRESS", "remove a dead manager, and add its successor",
        "Refused (exit code 5) while OLD answers: then add the new one first, and remove the old one after that.",
        .takes = {P_TTL}, .example = "m3 m4 10.0.0.4:7401")
COMMAND(RUN(run_member_set_address), "member set-address", "NAME ADDRESS", "record the new address of a manager",
        "Change `listen` in its configuration and restart it, too; the order does not matter.",
        .example = "m3 10.0.1.3:7401")

BEGIN(MEMBER_TRANSFER, 15, OP_FOR_LEADER, answer_member_transfer)
/* It has no id in the log, so only a named target makes it safe to repeat through the API. */
COMMAND(PLAIN, "member transfer", "[NAME]", "hand the leadership over, to NAME or to any voter",
        "Also during a plan: the next leader continues it.",
        .op = CLIENT_MEMBER_TRANSFER, .role = USER_ADMIN, .needs = {P_MEMBER}, .schema = "transfer", .example = "m2")

COMMAND(SHOW(render_cluster_list), "cluster list", "", "list the clusters, one a line", "With --json as status.",
        .op = CLIENT_STATUS)

COMMAND(RUN(run_cluster_import), "cluster import", "FILE [ADDRESS]", "make a cluster file from orchestrator's or MHA's",
        "Needs no manager and changes nothing. FILE is MHA's file of an application; or orchestrator's JSON, with the "
        "ADDRESS of any server of the cluster. Also prints the hooks that run their scripts, and each key that was "
        "not taken. See docs/start/migrate.md.",
        .takes = {P_CREDENTIALS, P_WRITE, P_GLOBAL, P_IN_CLUSTER},
        .example = "app1.cnf --credentials admin.cnf --write shop.yaml",
        .texts = {{P_IN_CLUSTER, "the name of the cluster; by default orchestrator's alias, else that of the file"}})
COMMAND(RUN(run_cluster_check), "cluster check", "FILE|ADDRESS", "list what blocks a failover, and what to do",
        "Needs no manager and changes nothing. FILE is a cluster file. ADDRESS (HOST:PORT) is any server of a "
        "cluster: the others are found from it. A point that needs you comes with its statement, or the line for the "
        "option file. Exit code 5 when a point blocks a failover. Where the credentials are not on this host, the "
        "file alone is checked.",
        .takes = {P_CREDENTIALS, P_UNTESTED, P_WRITE},
        .example = "10.0.0.11:3306 --credentials admin.cnf --write shop.yaml")

CHANGE(CLUSTER_SET, 9, OP_WHILE_WATCHED, answer_declare, say_declared)
COMMAND(RUN(run_cluster_add), "cluster add", "FILE", "declare a new cluster by its cluster file",
        "Does what `cluster check` does first, if this host can read the servers. While a point blocks a failover, "
        "nothing is declared (exit code 5). With --anyway, or without a terminal, it is, and a server that is not "
        "ready is managed once it is; nothing is written to it before.",
        .op = CLIENT_CLUSTER_SET, .role = USER_ADMIN, .needs = {P_CLUSTER_FILE},
        .takes = {P_UNTESTED, P_UNCHECKED, P_WATCH_ONLY}, .sets = {SET(create, true)}, .example = "shop.yaml")

READ(CLUSTER_OPINIONS, 66, OP_CLUSTER, answer_opinions)
COMMAND(SHOW(render_opinions), "cluster opinions", "CLUSTER", "show what Regent would have done while it watched",
        "For a cluster that was added with --watch-only: its last incidents, the newest first, each beside what "
        "really happened. See docs/start/watch.md.",
        .op = CLIENT_CLUSTER_OPINIONS, .role = USER_VIEWER, .needs = {P_CLUSTER}, .schema = "opinions",
        .example = "shop")

CHANGE(CLUSTER_MANAGE, 67, OP_CLUSTER | OP_NEEDS_READING | OP_WHILE_WATCHED, answer_manage, say_managed)
COMMAND(RUN(run_cluster_manage), "cluster manage", "CLUSTER", "let Regent manage a cluster that it only watches",
        "Stop the other failover tool first. The servers are checked in their present roles; while a point blocks a "
        "failover, the cluster stays watched (exit code 5). See docs/start/watch.md.",
        .op = CLIENT_CLUSTER_MANAGE, .role = USER_ADMIN, .needs = {P_CLUSTER},
        .takes = {P_CREDENTIALS, P_CONFIRM, P_CHECK_ONLY, P_UNCHECKED}, .example = "shop --credentials admin.cnf",
        .texts = {{P_CREDENTIALS, "option file with the login of an administrator, to create Regent's other accounts"},
                  {P_UNCHECKED, "continue although replicas are not ready: each is managed once it is"}})

READ(ACCOUNT_STORE, 23, OP_LOCAL | OP_SECRET, answer_account)
READ(ACCOUNT_RELOAD, 60, OP_LOCAL | OP_CLUSTER, answer_reload)
CHANGE(SERVER_RELINK, 61, OP_SERVER | OP_NEEDS_MASTER, answer_relink, say_relink)
CHANGE(CHANNEL_RELINK, 62, OP_CLUSTER | OP_NEEDS_MASTER, answer_relink, say_relink)
COMMAND(RUN(run_cluster_accounts), "cluster accounts", "FILE|CLUSTER", "create Regent's accounts, or change passwords",
        "With new passwords, or those of the credentials file if it is on this host. --apply also writes that file, "
        "and sends its accounts to each manager. The administrator's login is kept nowhere. --rotate takes the name "
        "of a cluster, and needs SSH to the managers' hosts: see docs/operate/passwords.md.",
        .takes = {P_CREDENTIALS, P_SQL, P_ONE_SERIES, P_APPLY, P_WATCH_ONLY, P_ROTATE, P_DRY_RUN, P_FOR, P_SSH,
                  P_CONFIG},
        .example = "shop.yaml --apply",
        .texts = {{P_CREDENTIALS, "option file with the login of an administrator, which is then not asked for"},
                  {P_WATCH_ONLY, "only the account of the probes, which can change nothing"},
                  {P_FOR, "how long a rotation waits for a host that is down or lags; by default 1m"}})
COMMAND(PLAIN, "cluster apply", "FILE", "change a declared cluster to what the file says",
        "It moves no master and removes no server: each such difference is listed, with the command that does it.",
        .op = CLIENT_CLUSTER_SET, .role = USER_ADMIN, .needs = {P_CLUSTER_FILE}, .takes = {P_UNTESTED},
        .example = "shop.yaml")

CHANGE(CLUSTER_OPTIONS, 65, OP_CLUSTER | OP_NEEDS_MASTER | OP_NEEDS_READING | OP_DRY_RUN,
       answer_options, say_options_begun)
COMMAND(RUN(run_cluster_set), "cluster set", "CLUSTER [NAME=VALUE...]", "change options of mysqld on all servers",
        "At run time where the server can, else by a rolling restart. NAME=default takes one away; without any, the "
        "declared ones are set again. A change that fails is taken back. See docs/operate/settings.md.",
        .op = CLIENT_CLUSTER_OPTIONS, .role = USER_ADMIN, .needs = {P_CLUSTER},
        .takes = {P_OPTIONS, P_BACK, P_DRY_RUN, P_KILL_AFTER, P_YES, P_ANYWAY}, .args_max = 33, .end = END_OF_OPTIONS,
        .example = "shop max_connections=500", .texts = {{P_ANYWAY, HOLDS_TEXT}})

CHANGE(CLUSTER_CONFIRM, 22, OP_CLUSTER | OP_NEEDS_MASTER, answer_confirm, say_confirmed)
COMMAND(PLAIN, "cluster confirm", "CLUSTER", "vouch for the option files of its servers",
        "You vouch that every server has read_only = 1 and skip_slave_start = 1 in its option file. No restart is "
        "needed. Until then a cluster whose master would start writable fails over on command only. On MySQL you also "
        "vouch that the unit of each server has KillSignal=SIGKILL and Restart=no; until then a master that is lost "
        "is not replaced. Repeat it after a server was added, moved or registered.",
        .op = CLIENT_CLUSTER_CONFIRM, .role = USER_ADMIN, .needs = {P_CLUSTER}, .example = "shop")

READ(CLUSTER_SHOW, 10, OP_CLUSTER, answer_declaration)
COMMAND(SHOW(show_declaration), "cluster show", "CLUSTER", "print the declaration as a cluster file", "",
        .op = CLIENT_CLUSTER_SHOW, .role = USER_VIEWER, .needs = {P_CLUSTER}, .schema = "declaration",
        .example = "shop")

COMMAND(RUN(run_init), "init", "[[NAME=]HOST[:PORT] ...]", "make the files of a new group of managers",
        "Certificates and a regentd.yaml for each manager, in a new directory, with the commands that bring them to "
        "the hosts and start the group. Without hosts it asks for them. When all are addresses of this machine "
        "(127.0.0.1), the managers are set up to run from that directory.",
        .takes = {P_DIR, P_DAYS}, .args_max = 7, .example = "m1=10.0.0.1 m2=10.0.0.2 m3=10.0.0.3",
        .texts = {{P_DIR, "the new directory; by default regent-group"}})

TRIAL(CLUSTER_REMOVE, 21, OP_CLUSTER | OP_LEADS_OUT | OP_WHILE_WATCHED,
      answer_remove, say_removed, describe_cluster_remove)
COMMAND(RUN(run_cluster_remove), "cluster remove", "CLUSTER", "stop managing a cluster",
        "Then restores semi-sync and slave_net_timeout on its servers, from this host, with the control account or "
        "that of --credentials. A server on which that fails is named, with the statements to run there.",
        .op = CLIENT_CLUSTER_REMOVE, .needs = {P_CLUSTER}, .takes = {P_DRY_RUN, P_YES, P_CREDENTIALS, P_DROP_SCHEMA},
        .example = "shop --dry-run")

COMMAND(RUN(run_pki_init), "pki init", "[NAME]", "make a CA for the certificates of a group",
        "It needs no manager. The directory gets ca.crt, ca.key, an empty crl.pem and an index; what is "
        "issued lies beside them as NAME.crt and NAME.key. Moving the CA's key offline, rotation, revocation and the "
        "use of another CA are described in docs/operate/tls.md.",
        .takes = {P_DIR, P_DAYS}, .example = "--dir pki",
        .texts = {{P_DIR, CA_DIR_TEXT}, {P_DAYS, "how long the CA is valid; by default 3650 days"}})
COMMAND(RUN(run_pki_issue), "pki issue", "ROLE NAME", "issue a key and a certificate",
        "ROLE is manager, agent or operator. Refused (exit code 5) when the name or the id has a current certificate.",
        .takes = {P_DIR, P_HOST, P_ID, P_DAYS}, .example = "manager m4 --id 4 --host 10.0.0.4",
        .texts = {{P_DIR, CA_DIR_TEXT}, {P_HOST, "name or address for the certificate; repeat it, or use commas"}})
COMMAND(RUN(run_pki_renew), "pki renew", "NAME", "issue a new key and certificate to a known name",
        "Role, name, id and hosts stay. The old certificate is valid until its end, so nothing is interrupted; revoke "
        "it by its serial number if its key may be known to others.",
        .takes = {P_DIR, P_DAYS}, .example = "m1", .texts = {{P_DIR, CA_DIR_TEXT}})
READ(MANAGER_CERT, 57, OP_LOCAL, answer_certificate)
READ(OPERATOR_CERT, 58, OP_LOCAL, answer_certificate)
READ(AGENT_CERT, 59, OP_SERVER | OP_FOR_LEADER, answer_certificate)
COMMAND(RUN(run_pki_refresh), "pki refresh", "", "renew the certificates that end soon, on all hosts",
        "For the CA's host, where regent-pki-refresh.timer runs it daily. Managers and agents get their certificates "
        "over Regent's own connections, and keep their keys. See docs/operate/certificates.md.",
        .takes = {P_DIR, P_WITHIN, P_DAYS, P_DRY_RUN}, .example = "--dry-run", .texts = {{P_DIR, CA_DIR_TEXT}})
COMMAND(RUN(run_pki_revoke), "pki revoke", "NAME", "revoke what was issued to a name",
        "With a serial number instead of a name, only that certificate. Then crl.pem has to reach the managers, which "
        "close the connections of revoked certificates within seconds, without a restart.",
        .takes = {P_DIR}, .example = "anna", .texts = {{P_DIR, CA_DIR_TEXT}})
COMMAND(RUN(run_pki_show), "pki show", "", "list what was issued, with the days left",
        "Warns of certificates that end within 30 days.",
        .takes = {P_DIR}, .texts = {{P_DIR, CA_DIR_TEXT}})

COMMAND(PLAIN, "whoami", NULL, "show the user, its role, and the manager that answers", "",
        .role = USER_VIEWER, .schema = "user")
COMMAND(RUN(run_api_token), "api token", "NAME ROLE", "make an API token for a user of the dashboard or the API",
        "ROLE is viewer, operator or admin. Prints the API token, and the line for the file of users. See "
        "docs/reference/api.md.",
        .example = "anna operator")

COMMAND(RUN(run_log_dump), "log dump", "DIR", "print the log of a stopped manager, one line an entry",
        "DIR is its data_dir; no manager may run on it. The snapshot that its state begins with comes first, the node "
        "last. With --json one object a line. Damage is reported, with exit code 1, after all that can be read.",
        .is_stream = true, .example = "/var/lib/regent")
COMMAND(RUN(run_log_check), "log check", "DIR [DIR ...]", "check that the logs of stopped managers agree",
        "Compares the entries that the directories share, and the states that follow from them. The last line is "
        "'logs agree: N entries, digest X' (exit code 0) or 'differ at index N' (exit code 1) after what differs. See "
        "docs/internals/log.md.",
        .args_max = 7, .example = "copy-of-m1 copy-of-m2")

CHANGE(CLUSTER_PAUSE, 17, OP_CLUSTER | OP_PLAIN | OP_LEADS_OUT, answer_pause, say_paused)
COMMAND(PLAIN, "cluster pause", "CLUSTER", "switch automatic failovers and repairs off",
        "Until cluster resume. For a limited time use maintenance on.",
        .op = CLIENT_CLUSTER_PAUSE, .role = USER_OPERATOR, .needs = {P_CLUSTER}, .end = END_OF_LEASE, .example = "shop")

CHANGE(CLUSTER_RESUME, 18, OP_CLUSTER | OP_PLAIN | OP_LEADS_OUT, answer_pause, say_resumed)
COMMAND(PLAIN, "cluster resume", "CLUSTER", "switch automatic failovers and repairs on again", "",
        .op = CLIENT_CLUSTER_RESUME, .role = USER_OPERATOR, .needs = {P_CLUSTER}, .example = "shop")

TRIAL(CLUSTER_RESTART, 63, OP_CLUSTER | OP_NEEDS_MASTER | OP_NEEDS_READING, answer_roll, say_rolling, describe_roll)
COMMAND(RUN(run_cluster_restart), "cluster restart", "CLUSTER", "restart or upgrade all servers, one at a time",
        "Replicas, the backup master, a switchover, the old master. The managers continue when the command is "
        "interrupted. Exit code 1: it has halted; repeat the command to resume it. See docs/operate/restart.md.",
        .op = CLIENT_CLUSTER_RESTART, .role = USER_OPERATOR, .needs = {P_CLUSTER},
        .takes = {P_RUN, P_BACK, P_DRY_RUN, P_KILL_AFTER, P_YES, P_ANYWAY}, .end = END_OF_ROLL,
        .example = "shop --run update --back",
        .texts = {{P_ANYWAY, HOLDS_TEXT ", an older cluster that replicates from this one, or a manager that is away"}})

CHANGE(CLUSTER_CANCEL, 64, OP_CLUSTER | OP_NEEDS_MASTER | OP_LEADS_OUT, answer_roll_cancel, say_roll_cancelled)
COMMAND(PLAIN, "cluster cancel", "CLUSTER", "halt a rolling restart, or give up a halted one",
        "A running restart first starts the server that is down.",
        .op = CLIENT_CLUSTER_CANCEL, .role = USER_OPERATOR, .needs = {P_CLUSTER}, .example = "shop")

COMMAND(SHOW(render_server_list), "server list", "[CLUSTER]", "list the servers, one a line", "With --json as status.",
        .op = CLIENT_STATUS, .takes = {P_CLUSTER}, .example = "shop")

TRIAL(SERVER_CHANGE, 24, OP_CLUSTER | OP_NEEDS_READING, answer_server, say_server_changed, describe_server_remove)
RENAMED("server enrol", run_change, "server register", "CLUSTER SERVER [ADDR]",
        "manage a replica that you have set up or rebuilt",
        "It copies no data; server add does. A new server needs its address, and is managed as soon as it is ready; "
        "status says what is missing. Without an address: examines a waiting server now, takes a rebuilt one, or "
        "cancels a removal.",
        .op = CLIENT_SERVER_CHANGE, .role = USER_ADMIN, .needs = {P_CLUSTER, P_SERVER},
        .takes = {P_ADDRESS, P_ZONE, P_PROMOTE},
        .sets = {SET(act, SERVER_ACT_ENROL)}, .example = "shop db5 10.0.0.15:3306")
COMMAND(RUN(run_server_remove), "server remove", "CLUSTER SERVER", "take a server out of its cluster",
        "A semi-sync replica is replaced and made unable to acknowledge first. Refused (exit code 5) for the master, "
        "and when no semi-sync replica would be left. Waits for the end; after 30 s the exit code is 4, and the "
        "removal continues.",
        .op = CLIENT_SERVER_CHANGE, .role = USER_ADMIN, .needs = {P_CLUSTER, P_SERVER},
        .takes = {P_DRY_RUN, P_YES, P_GONE, P_LEAVE_ANYWAY},
        .sets = {SET(act, SERVER_ACT_LEAVE), SET(leaving, FSM_LEAVE_ASKED)}, .end = END_OF_REMOVAL,
        .example = "shop db4")
COMMAND(PLAIN, "server rename", "CLUSTER SERVER NAME", "give a server another name",
        "Rename the group of its own replication account in the credentials file too, and the checks of proxies.",
        .op = CLIENT_SERVER_CHANGE, .role = USER_ADMIN, .needs = {P_CLUSTER, P_SERVER, P_NEW_NAME},
        .sets = {SET(act, SERVER_ACT_RENAME)}, .example = "shop db4 reports")
COMMAND(PLAIN, "server move", "CLUSTER SERVER ADDR", "give a server another address",
        "It keeps its identity, and its replicas are repointed. For the master, pause the cluster first.",
        .op = CLIENT_SERVER_CHANGE, .role = USER_ADMIN, .needs = {P_CLUSTER, P_SERVER, P_ADDRESS},
        .sets = {SET(act, SERVER_ACT_MOVE)}, .example = "shop db4 10.0.1.14:3306")

READ(SERVER_SHOW, 50, OP_SERVER, answer_server_show)
COMMAND(SHOW(render_server), "server show", "CLUSTER SERVER", "show positions, threads, errors, settings",
        "Of a server that is down, as it was last read. Disk and binary log need an agent.",
        .op = CLIENT_SERVER_SHOW, .role = USER_VIEWER, .needs = {P_CLUSTER, P_SERVER}, .schema = "server_facts",
        .is_everyday = true, .example = "shop db3")

CHANGE(SERVER_TRUST, 20, OP_SERVER | OP_NEEDS_MASTER | OP_NEEDS_READING, answer_trust, say_trusted)
COMMAND(PLAIN, "server trust", "CLUSTER SERVER", "end the quarantine of a server, or a doubt",
        "You vouch that it has every row of its master and keeps all that comes: it may acknowledge again, and be "
        "promoted. It repairs nothing: use it after you have undone its errant transactions or found its data equal "
        "(docs/operate/replicas.md). If you are not sure, rebuild it instead. Refused (exit code 5) while a problem is "
        "visible.",
        .op = CLIENT_SERVER_TRUST, .role = USER_ADMIN, .needs = {P_CLUSTER, P_SERVER}, .takes = {P_YES},
        .example = "shop db3", .texts = {{P_YES, "has no effect: this command does not ask"}})

TRIAL(SERVER_REJOIN, 25, OP_SERVER | OP_NEEDS_MASTER, answer_rejoin, say_rejoin, describe_rejoin)
TRIAL(SERVER_REBUILD, 26, OP_SERVER | OP_NEEDS_MASTER, answer_rejoin, say_rebuild, describe_rebuild_by_hand)
COMMAND(RUN(run_server_rejoin), "server rejoin", "CLUSTER SERVER", "make a former master a replica",
        "For one that does not return by itself; status says which option it needs. Transactions that only it has are "
        "saved before they are undone. Refused (exit code 5) when they must stay.",
        .op = CLIENT_SERVER_REJOIN, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER},
        .takes = {P_WAIT, P_DRY_RUN, P_DISCARD, P_REBUILD}, .end = END_OF_PLAN, .schema = "plan",
        .example = "shop db1 --dry-run")

TRIAL(SERVER_ADD, 44, OP_CLUSTER | OP_NEEDS_MASTER | OP_NEEDS_READING, answer_add, say_server_changed, describe_add)
COMMAND(PLAIN, "server add", "CLUSTER SERVER ADDR", "make a new replica by a copy, on a host with an agent",
        "The host needs only the agent and the server's package, which host add installs. For a replica that has its "
        "data use server register. See docs/operate/agent.md.",
        .op = CLIENT_SERVER_ADD, .role = USER_ADMIN, .needs = {P_CLUSTER, P_SERVER, P_ADDRESS},
        .takes = {P_WAIT, P_DRY_RUN, P_ANYWAY, P_FROM, P_ZONE, P_PROMOTE, P_DUMP, P_DISCARD_DATA},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_REBUILD)}, .end = END_OF_ADDITION, .schema = "job",
        .example = "shop db5 10.0.0.15:3306", .texts = {{P_ANYWAY, DATABASES_TEXT}})

TRIAL(JOB, 40, OP_CLUSTER | OP_NEEDS_MASTER | OP_NEEDS_READING, answer_named_job, say_job, describe_rebuild)
COMMAND(RUN(run_server_rebuild), "server rebuild", "CLUSTER SERVER", "give a replica new data, by its agent",
        "The old data is moved aside until the copy replicates, and stays if it may have transactions of its own. The "
        "managers continue when the command is interrupted.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER},
        .takes = {P_WAIT, P_DRY_RUN, P_YES, P_ANYWAY, P_FROM, P_DUMP, P_DISCARD_DATA},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_REBUILD)}, .end = END_OF_JOB, .schema = "job",
        .example = "shop db3 --from db4", .texts = {{P_ANYWAY, DATABASES_TEXT}})
COMMAND(RUN(run_server_stop), "server stop", "CLUSTER SERVER", "stop mysqld, by its agent",
        "The server goes into maintenance for 30 days: a semi-sync replica is replaced first, a master is switched "
        "over.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER},
        .takes = {P_DRY_RUN, P_KILL_AFTER, P_YES, P_ANYWAY},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_STOP)}, .end = END_OF_STOP, .schema = "job",
        .example = "shop db3", .texts = {{P_ANYWAY, HOLDS_TEXT}})
COMMAND(PLAIN, "server start", "CLUSTER SERVER", "start mysqld, by its agent",
        "Ends the maintenance that server stop has begun, and waits until the server follows the master.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_START)}, .end = END_OF_START, .schema = "job",
        .example = "shop db3")
COMMAND(RUN(run_server_stop), "server restart", "CLUSTER SERVER", "stop mysqld, and start it", "",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER},
        .takes = {P_DRY_RUN, P_KILL_AFTER, P_YES, P_ANYWAY},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_STOP)}, .end = END_OF_RESTART, .schema = "job",
        .example = "shop db3",
        .texts = {{P_ANYWAY, HOLDS_TEXT}})
COMMAND(PLAIN, "server cancel", "CLUSTER SERVER", "end the running job of a server's agent",
        "Refused (exit code 5) while the agent replaces the data. After a cancelled rebuild none begins by itself for "
        "24 hours.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER}, .sets = {SET(job.act, JOB_ACT_END)},
        .example = "shop db3")

READ(AGENT_LIST, 39, OP_ANY_CLUSTER | OP_FRESH, answer_agent_list)
COMMAND(SHOW(render_agents), "agent list", "[CLUSTER]", "list the agents: mysqld, disk, clock, job, problems", "",
        .op = CLIENT_AGENT_LIST, .role = USER_VIEWER, .takes = {P_CLUSTER}, .schema = "agents", .example = "shop")
COMMAND(PLAIN, "agent forget", "CLUSTER SERVER", "stop warning of an agent that you have removed",
        "Refused (exit code 5) while that agent is connected, has a job, or is to hold the virtual IP.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER},
        .sets = {SET(job.act, JOB_ACT_FORGET)}, .example = "shop db3")

COMMAND(RUN(run_backup_take), "backup take", "CLUSTER [SERVER]", "back up a replica, or else the backup master",
        "The backup goes to the cluster's store. Without one it stays on that host, in its agent's backup_dir.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_NEW_BACKUP}, .takes = {P_SERVER, P_WAIT},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_BACKUP)}, .end = END_OF_JOB, .schema = "job",
        .example = "shop --name monday")
COMMAND(PLAIN, "backup prove", "CLUSTER [SERVER]", "restore the newest backup, and compare it",
        "Restores it beside a replica, rolls it forward through the archive, compares all tables with the master, and "
        "removes it. No server is changed. See docs/operate/backups.md.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER}, .takes = {P_SERVER, P_WAIT},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_PROVE)}, .end = END_OF_JOB, .schema = "job",
        .example = "shop")
COMMAND(SHOW(render_backups), "backup list", "[CLUSTER]", "list the backups in the stores and on the hosts",
        "The newest 32 of each. With --json as agent list.",
        .op = CLIENT_AGENT_LIST, .takes = {P_CLUSTER}, .example = "shop")
COMMAND(RUN(run_backup_restore), "backup restore", "CLUSTER SERVER NAME", "rebuild a replica from a backup",
        "As server rebuild, from a backup on its host, or else in the store. A backup from which the replica could "
        "not catch up with the master is refused.",
        .op = CLIENT_JOB, .role = USER_OPERATOR, .needs = {P_CLUSTER, P_SERVER, P_BACKUP},
        .takes = {P_WAIT, P_DRY_RUN, P_YES, P_ANYWAY, P_DISCARD_DATA, P_WHOLE_CLUSTER},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_REBUILD)}, .end = END_OF_JOB, .schema = "job",
        .example = "shop db3 monday",
        .texts = {{P_ANYWAY, "when no server has data any more, let the cluster continue from this backup; also "
                             DATABASES_TEXT}})
COMMAND(RUN(run_restore), "restore", "CLUSTER", "take a cluster back in time, or restore beside it",
        "From the cluster's store; without a target, up to the end of the archive. Without --beside all servers get "
        "that data, in a new epoch, and their old data is kept. That asks first, and without a terminal needs --yes. "
        "A target that cannot be reached changes nothing. See docs/operate/backups.md.",
        .op = CLIENT_JOB, .role = USER_ADMIN, .needs = {P_CLUSTER},
        .takes = {P_WAIT, P_DRY_RUN, P_YES, P_ANYWAY, P_TO_TIME, P_BEFORE_GTID, P_BESIDE, P_REMOVE},
        .sets = {SET(job.act, JOB_ACT_BEGIN), SET(job.kind, JOB_REBUILD),
                 SET(job.flags, JOB_FROM_STORE | JOB_RESTORES_CLUSTER)},
        .end = END_OF_JOB, .schema = "job", .example = "shop --to-time 2026-03-01T14:05:00Z --dry-run",
        .texts = {{P_ANYWAY, "you state that the servers which do not answer take no writes, and will take none"}})

READ(BINLOG_FIND, 56, OP_CLUSTER | OP_NEEDS_MASTER | OP_NEEDS_READING | OP_FRESH, answer_binlog_find)
COMMAND(RUN(run_binlog_find), "binlog find", "CLUSTER", "list archived transactions, to find a mistake",
        "Shows time, GTID, kind of statement, table and number of rows, but no values. It needs --since, and a store "
        "for backups. Give the GTID to `regent restore --before-gtid`. With --json one object a line.",
        .op = CLIENT_BINLOG_FIND, .role = USER_VIEWER, .needs = {P_CLUSTER, P_SINCE_TIME},
        .takes = {P_UNTIL, P_CHANGED_TABLE, P_DDL, P_SEARCH_PAGE}, .schema = "transactions", .is_stream = true,
        .example = "shop --since 1h --table shop.orders --ddl")

COMMAND(RUN(run_repl_status), "repl-status", "", "show each replica with files, offsets and lag",
        "Each old script also runs under its name with .sh. See docs/reference/scripts.md.",
        .takes = {P_ALL_HOSTS, P_IN_CLUSTER}, .example = "-a",
        .texts = {{P_ALL_HOSTS, "or -a: all replicas, as without it"}})
COMMAND(RUN(run_start_repl), "start-repl", "", "let -s HOST replicate from -m HOST again", "",
        .takes = {P_MASTER, P_SLAVE, P_IN_CLUSTER}, .example = "-m db1 -s db3")
COMMAND(RUN(run_stop_repl), "stop-repl", "", "stop the replication from -m HOST to -s HOST", "",
        .takes = {P_MASTER, P_SLAVE, P_IN_CLUSTER}, .example = "-m db1 -s db3")
COMMAND(RUN(run_failover_repl), "failover-repl", "", "make -m HOST the master of all", "",
        .takes = {P_ANYWAY, P_ALL_HOSTS, P_MASTER, P_IN_CLUSTER}, .example = "-m db2 -a",
        .texts = {{P_ANYWAY, WRITERS_TEXT},
                  {P_ALL_HOSTS, "or -a: for all replicas, as without it"},
                  {P_MASTER, "or -m: the master, or the backup master to promote"}})
COMMAND(RUN(run_start_mysqld), "start-mysqld", "", "as server start, for -h HOST", "",
        .takes = {P_HOST, P_IN_CLUSTER}, .example = "-h db3")
COMMAND(RUN(run_stop_mysqld), "stop-mysqld", "", "as server stop, for -h HOST", "",
        .takes = {P_HOST, P_ANYWAY, P_IN_CLUSTER}, .example = "-h db3", .texts = {{P_ANYWAY, HOLDS_TEXT}})
COMMAND(RUN(run_start_slave), "start-slave", "", "as start-mysqld, but not for the master", "",
        .takes = {P_HOST, P_IN_CLUSTER}, .example = "-h db3")
COMMAND(RUN(run_stop_slave), "stop-slave", "", "as stop-mysqld, but not for the master", "",
        .takes = {P_HOST, P_ANYWAY, P_IN_CLUSTER}, .example = "-h db3",
        .texts = {{P_ANYWAY, "continue although it has open temporary tables"}})

READ(CHANNEL_LIST, 34, 0, answer_channel_list)
COMMAND(SHOW(render_ring), "ring status", "", "draw the channels between clusters, with the lag of each",
        "With --json as channel list. See docs/operate/channels.md.",
        .op = CLIENT_CHANNEL_LIST)

CHANGE(CHANNEL_SET, 35, OP_NEEDS_READING | OP_DRY_RUN, answer_channel, say_channels_set)
COMMAND(RUN(run_channel_check), "channel check", "[FILE]", "check the servers for a channel file, or all channels",
        "Changes nothing, unless --create-index is given. Each point comes with the statement or the option that "
        "repairs it. Exit code 5 when one refuses a new channel.",
        .op = CLIENT_CHANNEL_SET, .takes = {P_CHANNEL_FILE, P_CREDENTIALS, P_CREATE_INDEX}, .example = "channels.yaml",
        .texts = {{P_CREDENTIALS, "option file with the login of an administrator, for --create-index"}})
COMMAND(RUN(run_channel_seed), "channel seed", "CLUSTER", "fill an empty NDB cluster from another one",
        "Takes a backup of the cluster --from, finds its files below --dir, and restores them with ndb_restore; a "
        "channel then continues there. --credentials names an administrator of both. See docs/operate/ndb.md.",
        .takes = {P_DIR, P_CREDENTIALS, P_FROM, P_NDB_BACKUP},
        .example = "west --from east --dir /backups --credentials admin.cnf",
        .texts = {{P_DIR, "where the backup files of the source's data nodes are"},
                  {P_FROM, "the source cluster"},
                  {P_CREDENTIALS, "option file with the login of an administrator of both clusters"}})
COMMAND(RUN(run_channel_replace), "channel replace", "CLUSTER", "give a lost NDB cluster the data of another one",
        "Counts the row changes that only it has, and saves its data in a backup. Then drops its tables, does what "
        "`channel seed` does, and takes it back into its ring. --credentials names an administrator of all its "
        "clusters. See docs/operate/ndb.md.",
        .takes = {P_DRY_RUN, P_YES, P_ACCEPT_LOSS, P_DIR, P_CREDENTIALS, P_FROM, P_NDB_BACKUP},
        .example = "east --from west --dir /srv --credentials admin.cnf",
        .texts = {{P_DIR, "where the backup files of the source's data nodes are"},
                  {P_FROM, "a cluster that it reads"},
                  {P_ACCEPT_LOSS, "continue although it has row changes that the source lacks"}})
COMMAND(RUN(run_channel_change), "channel add", "FILE", "declare channels between clusters by their file",
        "Does what `channel check` does first, and waits until the channels run.",
        .op = CLIENT_CHANNEL_SET, .role = USER_ADMIN, .needs = {P_CHANNEL_FILE}, .takes = {P_DRY_RUN, P_ANYWAY},
        .sets = {SET(channels.create, true)}, .end = END_OF_RING, .example = "channels.yaml",
        .texts = {{P_ANYWAY, UNRELATED_TEXT}})
COMMAND(RUN(run_channel_change), "channel apply", "FILE", "add or change channels as the file says",
        "It removes no channel, and a channel keeps its two clusters.",
        .op = CLIENT_CHANNEL_SET, .role = USER_ADMIN, .needs = {P_CHANNEL_FILE}, .takes = {P_DRY_RUN, P_ANYWAY},
        .end = END_OF_RING, .example = "channels.yaml --dry-run", .texts = {{P_ANYWAY, UNRELATED_TEXT}})
COMMAND(SHOW(render_channels), "channel list", "", "list the channels between clusters: state, servers, lag", "",
        .op = CLIENT_CHANNEL_LIST, .role = USER_VIEWER, .schema = "ring")
COMMAND(RUN(run_channel_show), "channel show", "NAME", "print a channel as a channel file, with its state", "",
        .op = CLIENT_CHANNEL_LIST, .example = "east-west")

CHANGE(CHANNEL_REMOVE, 36, OP_NEEDS_READING | OP_DRY_RUN | OP_LEADS_OUT, answer_channel, say_channel_removed)
COMMAND(RUN(run_channel_change), "channel remove", "NAME", "end a channel, and drop its link",
        "What it has not executed yet is dropped with it.",
        .op = CLIENT_CHANNEL_REMOVE, .role = USER_ADMIN, .needs = {P_CHANNEL}, .takes = {P_DRY_RUN},
        .end = END_OF_RING, .example = "east-west")

CHANGE(CHANNEL_HEAL, 37, OP_CLUSTER | OP_NEEDS_READING | OP_DRY_RUN | OP_LEADS_OUT, answer_channel, say_healed)
COMMAND(RUN(run_channel_change), "channel heal", "CLUSTER", "declare a cluster lost, and close its ring",
        "For on_cluster_lost: ask. Refused (exit code 5) while one of its servers answers or sends. --accept-loss and "
        "--anyway are for a channel that is blocked; `ring status` says which. Each holds for all channels of the "
        "survivors until the cluster returns.",
        .op = CLIENT_CHANNEL_HEAL, .role = USER_OPERATOR, .needs = {P_CLUSTER},
        .takes = {P_DRY_RUN, P_ACCEPT_LOSS, P_ANYWAY}, .end = END_OF_RING, .example = "east --dry-run",
        .texts = {{P_ANYWAY, "let every survivor take all of the lost cluster's transactions"},
                  {P_ACCEPT_LOSS, "let every survivor give up a relay log with the lost cluster's transactions"}})

CHANGE(CHANNEL_RETURN, 38, OP_CLUSTER | OP_NEEDS_READING | OP_DRY_RUN, answer_channel, say_returning)
COMMAND(RUN(run_channel_change), "channel return", "CLUSTER", "take a lost cluster back into its ring",
        "It catches up, its readers return to it, and it becomes writable last. Transactions that it had not sent "
        "hold it back (exit code 5), unless --policy merges or discards them; discarded ones are kept: see salvage "
        "list.",
        .op = CLIENT_CHANNEL_RETURN, .role = USER_OPERATOR, .needs = {P_CLUSTER},
        .takes = {P_DRY_RUN, P_POLICY, P_ANYWAY}, .end = END_OF_RING, .example = "east --policy merge",
        .texts = {{P_ANYWAY, "make it writable without all that other clusters wrote meanwhile"}})

CHANGE(VERIFY, 45, OP_ANY_CLUSTER | OP_NEEDS_MASTER, answer_verify, say_verifying)
COMMAND(PLAIN, "verify", "[CLUSTER]", "compare the data of the replicas, or of two clusters",
        "Names the rows that differ, while the cluster works. Exit code 1 when differences remain, 4 when none was "
        "found but something was left out. The leader continues when the command is interrupted. See "
        "docs/operate/verify.md.",
        .op = CLIENT_VERIFY, .role = USER_OPERATOR, .needs = {P_CLUSTER}, .takes = {P_OF_CHANNEL, P_TABLE, P_REPAIR},
        .end = END_OF_VERIFICATION, .example = "shop --table shop.orders")

READ(VERIFY_SHOW, 46, OP_ANY_CLUSTER | OP_FRESH, answer_verification)
COMMAND(SHOW(render_verification), "verification show", "[CLUSTER]", "show the running or the last verification", "",
        .op = CLIENT_VERIFY_SHOW, .takes = {P_CLUSTER, P_OF_CHANNEL}, .example = "shop")

CHANGE(VERIFY_CANCEL, 47, OP_ANY_CLUSTER | OP_LEADS_OUT, answer_verify, say_verify_cancelled)
COMMAND(PLAIN, "verification cancel", "[CLUSTER]", "end the running verification", "",
        .op = CLIENT_VERIFY_CANCEL, .role = USER_OPERATOR, .needs = {P_CLUSTER}, .takes = {P_OF_CHANNEL},
        .example = "shop")

READ(SALVAGE_LIST, 27, 0, answer_salvages)
COMMAND(SHOW(render_salvages), "salvage list", "[CLUSTER]", "list the saved unreplicated transactions of old masters",
        "The managers keep the newest 32 sets: 1 MiB each at most, and 4 MiB together.",
        .op = CLIENT_SALVAGE_LIST, .role = USER_VIEWER, .takes = {P_CLUSTER}, .schema = "salvages", .example = "shop")

READ(SALVAGE_SHOW, 28, 0, answer_salvage)
COMMAND(RUN(run_salvage_show), "salvage show", "ID", "print saved transactions as SQL, with the changed rows", "",
        .op = CLIENT_SALVAGE_SHOW, .example = "41")
COMMAND(RUN(run_salvage_export), "salvage export", "ID FILE", "write saved transactions as a binary log file",
        "FILE must not exist. mariadb-binlog or mysqlbinlog reads it.",
        .example = "41 db1.binlog")

COMMAND(RUN(run_state_export), "state export", "", "print all that was declared, for a backup",
        "One JSON object. It holds clusters, channels, limits and managers, no secrets and no history.")
COMMAND(RUN(run_state_import), "state import", "FILE", "declare what an export has and this group lacks",
        "Each cluster is examined and registered as with cluster add, and no longer obeys its old managers. What "
        "exists is left alone and reported.",
        .example = "regent-state.json")

COMMAND(RUN(run_recover), "recover", "", "make a new group when the majority is lost for ever",
        "On the host of the one manager that is left, while it does not run: regent recover --data-dir DIR "
        "--survivor. It asks for the id of the old group, keeps a copy of the directory, and gives the group a new "
        "id; the old managers and the new group refuse each other. All clusters come up paused. Read "
        "docs/operate/managers.md "
        "first.",
        .takes = {P_DATA_DIR, P_SURVIVOR}, .example = "--data-dir /var/lib/regent --survivor")

/* It changes nothing, but is not for viewers: packing takes milliseconds of the manager's loop. */
COMMAND(RUN(run_configure), "configure", "[ANSWERS]", "write the deployment package of a new cluster",
        "Asks for the hosts, the size of the database, memory, workload, flavour and version, or reads them from the "
        "file ANSWERS. The package is a new directory, CLUSTER-deployment, without secrets. See docs/start/deploy.md.",
        .role = USER_OPERATOR, .needs = {P_ANSWERS}, .takes = {P_DIR, P_MAIL, P_MAIL_FROM, P_MAIL_SERVER},
        .schema = "package", .example = "answers.yaml",
        .texts = {{P_DIR, "the new directory; by default CLUSTER-deployment"}})

COMMAND(RUN(run_deploy), "deploy", "PACKAGE", "make a verified cluster of bare hosts, over SSH",
        "PACKAGE is the directory that configure wrote. Repeat the command after any interruption: it continues, and "
        "never initialises a host that has data (exit code 5). --dry-run only checks the hosts.",
        .takes = {P_DRY_RUN, P_PACKAGE, P_DEB, P_SSH}, .example = "shop-deployment --package regent.deb")
COMMAND(RUN(run_verify_deployment), "verify-deployment", "CLUSTER", "test that a cluster is set up properly",
        "Roles, replication, a written row, semi-sync, refused writes on replicas, ids, versions, and the dry run of "
        "a failover. Run it as root on the host of a manager. Exit code 1 when a test fails.",
        .example = "shop")

COMMAND(RUN(run_host_add), "host add", "[NAME=]HOST", "install the server and the agent on a new host",
        "Over SSH, like on the hosts that the cluster has. server add then makes a replica of it. See "
        "docs/start/deploy.md.",
        .role = USER_ADMIN, .needs = {P_CLUSTER, P_NEW_HOST},
        .takes = {P_DRY_RUN, P_DIR, P_IN_CLUSTER, P_PACKAGE, P_DEB, P_SSH},
        .end = END_OF_ADDITION, .schema = "host", .example = "db5=10.0.0.15 --cluster shop --package regent.deb",
        .texts = {{P_DIR, "the directory of the CA, if it is on no manager's host"},
                  {P_IN_CLUSTER, "the cluster that the host is for"}})
COMMAND(PLAIN, "host progress", NULL, "show what the last `host add` of this manager has printed", "",
        .role = USER_ADMIN, .is_get = true, .schema = "host")

COMMAND(RUN(run_upgrade), "upgrade", "FILE...", "take all managers and agents to a new package, over SSH",
        "One host after the other, the leader last of the managers. It checks the group and the clusters after each, "
        "and stops at the first doubt; repeat the command to continue. Each host takes the FILE of the package that "
        "it has: regent or regent-agent, .deb or .rpm. See docs/operate/upgrade.md.",
        .takes = {P_DRY_RUN, P_SSH}, .args_max = 8, .example = "regent.deb --dry-run")

COMMAND(RUN(run_demo), "demo", "[FAULT | stop DIR]", "show a failover, live",
        "Starts three managers, four database servers and a writer in a new directory, lets the master fail and "
        "return, switches back to it, and counts the lost rows. FAULT is kill (the default), freeze or leader+kill; "
        "with ring, a ring of three clusters loses one and takes it back; with sites, a standby site takes over; "
        "with haproxy, the writer is behind HAProxy; with restore, a dropped table and then all data come back. "
        "It needs no root, touches no other server, and leaves nothing behind; after --keep, demo stop DIR ends it. "
        "Where --flavour mysql finds no MySQL, it downloads one into ~/.cache/regent-tests, and that stays.",
        .takes = {P_DIR, P_KEEP, P_FLAVOUR}, .example = "freeze --keep",
        .texts = {{P_DIR, "a new directory for its files; by default a temporary one"}})

READ(VERSION, 11, OP_LOCAL, answer_version)
COMMAND(RUN(run_version), "version", "", "show the version of this program and of the manager it reaches", "",
        .op = CLIENT_VERSION)

COMMAND(RUN(run_help), "help", "[COMMAND... | GROUP | all]", "explain a command, or list commands",
        "`help markdown` prints the page docs/reference/commands.md.", .args_max = 2,
        .example = "server rebuild")

#undef GROUP
#undef RENAMED
#undef OPERATION
#undef READ
#undef BEGIN
#undef CHANGE
#undef TRIAL
#undef COMMAND
#undef PLAIN
#undef SHOW
#undef RUN

/* The parameters of the commands in operations.h. A file defines the kinds of row that it needs, and includes this one.
 *
 * PARAMETER(id, type, key in the API, text, more of struct parameter)
 * OPTION(id, type, field of struct cli, name, its value in the help, text, more of struct parameter)
 *
 * INTO() names the field of the request. The order is that of the arguments on a command line, and of the help. A file
 * overwrites its whole struct, so it comes before the options. A command to which an option means something else has
 * its own text for it; where the text here is NULL, each has. */
#ifndef PARAMETER
#define PARAMETER(...)
#endif

/* Arguments on the command line. */
PARAMETER(CLUSTER, NAME, "cluster", "the name of the cluster", INTO(cluster), .is_argument = true)
PARAMETER(SERVER, NAME, "server", "the name of the server", INTO(server), .is_argument = true)
PARAMETER(MEMBER, NAME, "member", "the name of the manager", INTO(server), .is_argument = true)
PARAMETER(CHANNEL, NAME, "channel", "the name of the channel", INTO(server), .is_argument = true)
PARAMETER(BACKUP, NAME, "backup", "the name of the backup", INTO(job.backup), .is_argument = true)
PARAMETER(NEW_NAME, NAME, "name", "the new name", INTO(text), .is_argument = true)
PARAMETER(ADDRESS, TEXT, "address", "HOST:PORT", INTO(text), .is_argument = true)
PARAMETER(NEW_HOST, TEXT, "host", "NAME=ADDRESS of the new host, or its name in DNS", .is_argument = true)
PARAMETER(TOKEN, NUMBER, "token", "the number of the plan", INTO(number), .is_argument = true)
PARAMETER(TEXT, TEXT, "text", "the note", INTO(text), .is_argument = true)
PARAMETER(CLUSTER_FILE, CLUSTER_FILE, "file", "the content of the file", INTO(spec), .is_argument = true)
PARAMETER(CHANNEL_FILE, CHANNEL_FILE, "file", "the content of the file", INTO(channels), .is_argument = true)
PARAMETER(ANSWERS, TEXT, "file", "the content of the file", .is_argument = true)

/* Only in the API. */
PARAMETER(EPOCH, NUMBER, "epoch", "refuse unless the cluster still has this epoch, which the dry run has named",
          INTO(number))
PARAMETER(SINCE, NUMBER, "since", "begin with the events of this index", INTO(number))
PARAMETER(PAGE, NUMBER, "page", "continue an answer: the value of its `next`", INTO(number))
PARAMETER(SEARCH_PAGE, NUMBER, "page", "continue an answer: its `next`, until that reaches the first answer's `end`",
          INTO(search.page))
PARAMETER(STREAM, FLAG, "follow", "true (the default): a stream of server-sent events; false: one page of events",
          INTO(follow))
PARAMETER(WAIT, FLAG, "wait", "false: answer with 202 once the change has begun")
PARAMETER(OPTIONS, TEXT, "options", "a line NAME=VALUE for each option", INTO(options))
PARAMETER(CLUSTERS, LIMIT, "clusters", "the most clusters of the group", INTO(limits.values[LIMIT_CLUSTERS]))
PARAMETER(SERVERS, LIMIT, "servers", "the most servers of each cluster", INTO(limits.values[LIMIT_SERVERS]))
PARAMETER(EVENTS, LIMIT, "events", "how many events are kept", INTO(limits.values[LIMIT_EVENTS]))
PARAMETER(PLANS, LIMIT, "plans", "how many plans are kept for each 64 clusters", INTO(limits.values[LIMIT_PLANS]))

/* Options. The API has those with a key. */
OPTION(CHECK, FLAG, check, "check", NULL,
       "as a monitoring plugin: one line, and exit code 0 (OK), 1 (WARNING), 2 (CRITICAL) or 3 (UNKNOWN)")
OPTION(FOLLOW, FLAG, follow, "follow", NULL, "keep printing events as they happen, until Ctrl-C")
OPTION(VERBOSE, FLAG, verbose, "verbose", NULL, "also show the evidence of routine events")
OPTION(LAST, NUMBER, last, "last", "N", "only the last N events", .most = UINT64_MAX)
OPTION(TO, NAME, to, "to", "NAME", "promote this server instead of the one that the plan would choose",
       .key = "to", INTO(server))
OPTION(DRY_RUN, FLAG, dry_run, "dry-run", NULL, "show what would be done, change nothing",
       .key = "dry_run", INTO(dry_run))
OPTION(KILL_AFTER, TIME, kill_after_s, "kill-after", "TIME",
       "wait so long for long transactions, DDL and locks, then end their sessions",
       .key = "kill_after", INTO(kill_after_s))
OPTION(ACCEPT_LOSS, FLAG, accept_loss, "accept-loss", NULL,
       "continue although acknowledged writes may be lost; the possible loss is reported",
       .key = "accept_loss", INTO(accept_loss))
OPTION(IS_DOWN, FLAG, is_down, "primary-is-down", NULL,
       "you state that its servers which do not answer take no writes, and will take none",
       .key = "primary_is_down", INTO(is_down))
OPTION(DISCARD, FLAG, discard, "discard", NULL,
       "undo its unreplicated transactions although a client may have received OK for them",
       .key = "discard", INTO(accept_loss))
OPTION(REBUILD, FLAG, rebuild, "rebuild", NULL,
       "without an agent: print the steps of a rebuild, and quarantine the server until they are done")
OPTION(POLICY, POLICY, policy, "policy", "NAME",
       "for transactions that a cluster had not sent: hold (the default), merge or discard",
       .key = "policy", INTO(policy))
OPTION(YES, FLAG, yes, "yes", NULL, "do not ask for confirmation")
OPTION(DIR, TEXT, dir, "dir", "DIR", NULL)
OPTION(KEEP, FLAG, keep, "keep", NULL, "leave the demo running, to try commands on it")
OPTION(FLAVOUR, TEXT, flavour, "flavour", "NAME",
       "the servers of the demo: mariadb (the default), mysql, or for the ring ndb")
OPTION(HOST, HOSTS, hosts, "host", "HOST", "or -h: the server, by its name or its host")
OPTION(ID, NUMBER, id, "id", "N", "Raft id of the manager; by default the next one that this CA has not used",
       .most = INT64_MAX)
OPTION(DAYS, NUMBER, days, "days", "N", "how long a certificate is valid; by default 397 days", .most = 36500)
OPTION(WITHIN, NUMBER, within_days, "within", "DAYS", "renew what ends within so many days; by default 120",
       .most = 36500)
OPTION(TTL, TIME, ttl_s, "ttl", "TIME", "how long the join token can be used: 90s, 30m, 1h (the default) to 30d")
OPTION(DATA_DIR, TEXT, data_dir, "data-dir", "DIR", "data directory of a manager that does not run")
OPTION(SURVIVOR, FLAG, survivor, "survivor", NULL,
       "make a new group from this manager; the rest of the old group is lost for ever")
OPTION(CREDENTIALS, TEXT, credentials, "credentials", "FILE",
       "option file with user and password for the servers, in [regent] or [client]")
OPTION(UNTESTED, FLAG, untested, "untested-version", NULL,
       "take MariaDB 10.6, 11.4 or 12.x, with which Regent was never run",
       .key = "untested_version", INTO(spec.untested_version))
OPTION(WATCH_ONLY, FLAG, watch_only, "watch-only", NULL,
       "change nothing on the servers, and record what Regent would have done",
       .key = "watch_only", INTO(spec.watch_only))
OPTION(CONFIRM, FLAG, confirms, "confirm", NULL, "also vouch for the option files and units, as `cluster confirm` does")
OPTION(DROP_SCHEMA, FLAG, drop_schema, "drop-schema", NULL, "also drop the schema regent on each server")
OPTION(ANYWAY, FLAG, anyway, "anyway", NULL,
       "continue although Regent advises against it; its refusal says what that means", .key = "anyway", INTO(anyway))
OPTION(GONE, FLAG, gone, "gone", NULL, "you state that the server does not run, and will never run again as it is",
       .key = "gone", INTO(leaving), .bit = FSM_LEAVE_GONE)
OPTION(FOR, TIME, for_s, "for", "TIME", "how long the maintenance lasts: 90s, 30m, 1h (the default) to 30d",
       .key = "for", INTO(for_s))
OPTION(REASON, TEXT, reason, "reason", "TEXT", "why; other operators see it in the status and the events",
       .key = "reason", INTO(text), .most = FSM_REASON_SIZE - 1)
OPTION(IN_PLACE, FLAG, in_place, "in-place", NULL, "a master stays master, and is not replaced while it restarts",
       .key = "in_place", INTO(in_place))
OPTION(RUN, NAME, program, "run", "PROGRAM", "each agent runs this file of its programs.dir while its mysqld is down",
       .key = "run", INTO(program))
OPTION(BACK, FLAG, returns, "back", NULL, "switch back to the first master at the end", .key = "back", INTO(returns))
OPTION(SQL, FLAG, sql, "sql", NULL, "print the statements, run nothing")
OPTION(ONE_SERIES, FLAG, one_series, "one-series", NULL,
       "all MySQL servers are of one series, such as 8.4: grant no SUPER")
OPTION(ROTATE, FLAG, rotate, "rotate", NULL, "give the accounts of a declared cluster new passwords")
OPTION(CONFIG, TEXT, config, "config", "PATTERN",
       "the managers' configuration on their hosts, a path or a quoted glob; by default /etc/regent/regentd.yaml")
OPTION(APPLY, FLAG, apply, "apply", NULL,
       "run the statements on the master, as an administrator whose login is asked for")
OPTION(WRITE, TEXT, write, "write", "FILE", "write the cluster file there, unless it exists")
OPTION(GLOBAL, TEXT, global, "global", "FILE", "the global file of MHA; by default /etc/masterha_default.cnf")
OPTION(FROM, NAME, from, "from", "NAME", "the server to copy from, instead of Regent's choice",
       .key = "from", INTO(job.peer))
OPTION(ZONE, NAME, zone, "zone", "NAME", "the zone of the new server", .key = "zone", INTO(zone))
OPTION(PROMOTE, NAME, promote, "promote", "RANK", "its rank as a candidate: prefer, neutral, last or never",
       .key = "promote", INTO(promote))
OPTION(NDB_BACKUP, NUMBER, backup, "backup", "N", "restore this backup of NDB, and take no new one", .most = UINT32_MAX)
OPTION(CREATE_INDEX, FLAG, create_index, "create-index", NULL,
       "NDB: create the index on ndb_binlog_index, and show what it saves")
OPTION(DUMP, FLAG, dump, "dump", NULL, "copy by a dump, although the files would fit",
       .key = "dump", INTO(job.flags), .bit = JOB_BY_DUMP)
OPTION(NAME, TEXT, name, "name", "NAME", "the name of the backup; by default the time in UTC")
OPTION(TO_TIME, MOMENT, to_time, "to-time", "WHEN",
       "the state at that time: '2026-03-01 14:05:00' is UTC, unless a zone like +01:00 follows; 10m is so long ago",
       .key = "to_time", INTO(job.restore_to.time))
OPTION(BEFORE_GTID, TEXT, before_gtid, "before-gtid", "GTID", "the state just before this transaction",
       .key = "before_gtid", INTO(job.restore_to.before_gtid))
OPTION(BESIDE, NAME, beside, "beside", "SERVER",
       "into a separate, read-only mysqld on the host of this server; the cluster is not touched",
       .key = "beside", INTO(server))
OPTION(REMOVE, FLAG, remove, "remove", NULL, "with --beside: stop that mysqld, and delete its data",
       .key = "remove", INTO(job.flags), .bit = JOB_REMOVES)
OPTION(OF_CHANNEL, NAME, channel, "channel", "NAME", "the channel whose two clusters are compared",
       .key = "channel", INTO(server))
OPTION(TABLE, TEXT, table, "table", "TABLE", "only this table: DATABASE.TABLE, or TABLE for that of each database",
       .key = "table", INTO(text))
OPTION(SINCE_TIME, MOMENT, since, "since", "TIME",
       "from this time on: '2026-03-01 14:05:00' (UTC), or 10m for so long ago",
       .key = "since", INTO(search.since))
OPTION(UNTIL, MOMENT, until, "until", "TIME", "up to this time", .key = "until", INTO(search.until))
OPTION(DDL, FLAG, ddl, "ddl", NULL, "only statements like CREATE, ALTER, DROP, TRUNCATE and GRANT",
       .key = "ddl", INTO(search.is_ddl))
OPTION(REPAIR, FLAG, repair, "repair", NULL,
       "give the replicas the master's rows where theirs differ, whatever the policy", .key = "repair", INTO(repairs))
OPTION(ALL_HOSTS, FLAG, all, "all", NULL, NULL)
OPTION(MASTER, TEXT, master, "master", "HOST", "or -m: the master or the backup master")
OPTION(SLAVE, TEXT, slave, "slave", "HOST", "or -s: the server that replicates from it")
OPTION(IN_CLUSTER, TEXT, cluster, "cluster", "NAME", "the cluster, where two have a server of one name")
OPTION(MAIL, TEXT, mail, "mail", "ADDRESS", "also send the package there, as an attachment; several with commas")
OPTION(MAIL_FROM, TEXT, mail_from, "mail-from", "ADDRESS", "the sender of that mail; by default its first receiver")
OPTION(MAIL_SERVER, TEXT, mail_server, "mail-server", "URL",
       "smtp://HOST[:PORT] or smtps://HOST[:PORT]; by default smtp://localhost")
OPTION(PACKAGE, TEXT, package, "package", "FILE", "the .deb or .rpm of Regent to install on the hosts")
OPTION(DEB, TEXT, package, "deb", "FILE", "the same as --package")
OPTION(SSH, TEXT, ssh, "ssh", "COMMAND",
       "how to log in to a host, like 'ssh -l admin -i KEY'; a user other than root needs sudo")
OPTION(CONNECT, TEXT, connect, "connect", "ADDR",
       "manager to talk to: HOST:PORT, or the path of its socket; several with commas; each finds the leader",
       .is_global = true)
OPTION(TLS_DIR, TEXT, tls_dir, "tls-dir", "DIR",
       "certificates to connect with (ca.crt, operator.crt, operator.key); '' for none: plaintext, this machine only",
       .is_global = true)
OPTION(JSON, FLAG, json, "json", NULL, "print JSON, whose shape is stable, instead of text", .is_global = true)
OPTION(HELP, FLAG, help, "help", NULL, "print help, of one command when one is named", .is_global = true)
OPTION(VERSION, FLAG, version, "version", NULL, "print the version of this program and exit", .is_global = true)
OPTION(MAN, FLAG, man, "man", NULL, "print the manual page (roff) and exit", .is_global = true)
OPTION(OPENAPI, FLAG, openapi, "openapi", NULL, "print the description of the HTTP API (OpenAPI, as YAML) and exit",
       .is_global = true)
OPTION(COMPLETION, TEXT, completion, "completion", "SHELL", "print the completion script of bash or zsh and exit",
       .is_global = true)

/* What some commands make of one of those options. */
PARAMETER(TO_SITE, NAME, "to", "the standby site that takes over", INTO(cluster), .option = P_TO)
PARAMETER(NEW_BACKUP, NAME, "backup", "the name of the backup", INTO(job.backup), .option = P_NAME)
PARAMETER(DISCARD_DATA, FLAG, "discard", "delete the old data first, where both do not fit",
          INTO(job.flags), .bit = JOB_DISCARDS, .option = P_DISCARD)
PARAMETER(WHOLE_CLUSTER, FLAG, NULL, "take the whole cluster back to this backup, although servers may have newer data",
          INTO(job.flags), .bit = JOB_RESTORES_CLUSTER, .option = P_ACCEPT_LOSS)
PARAMETER(CHANGED_TABLE, TEXT, "table", "only transactions that change this table: DATABASE.TABLE, or TABLE",
          INTO(search.table), .option = P_TABLE)
PARAMETER(LEAVE_ANYWAY, FLAG, "anyway", "remove it although no semi-sync replica would be left",
          INTO(leaving), .bit = FSM_LEAVE_ANYWAY, .option = P_ANYWAY)
PARAMETER(UNCHECKED, FLAG, NULL, "declare a cluster without a check of its servers", .option = P_ANYWAY)
PARAMETER(CHECK_ONLY, FLAG, NULL, "only list what is to be done first, with advice", .option = P_DRY_RUN)

#undef PARAMETER
#undef OPTION

-- ProxySQL in front of the cluster shop. NOT RUN: Debian has no ProxySQL, so this follows its manual.
--
--   mysql -h 127.0.0.1 -P 6032 -u admin -p < shop.sql
--
-- ProxySQL finds the master by read_only, and a new master is writable only after the old one is fenced. A master that
-- was frozen is writable for a moment when it wakes up; a lossless cluster lets it acknowledge nothing.
-- The account `monitor` needs REPLICATION CLIENT (MariaDB: REPLICA MONITOR) on the servers.

INSERT INTO mysql_replication_hostgroups (writer_hostgroup, reader_hostgroup, check_type, comment)
VALUES (10, 20, 'read_only', 'shop');

-- All begin as readers; the monitor moves the master.
INSERT INTO mysql_servers (hostgroup_id, hostname, port, max_replication_lag)
VALUES (20, 'db1.example', 3306, 10), (20, 'db2.example', 3306, 10), (20, 'db3.example', 3306, 10);

INSERT INTO mysql_users (username, password, default_hostgroup) VALUES ('shop', 'CHANGE-ME', 10);

SET mysql-monitor_username = 'monitor';
SET mysql-monitor_password = 'CHANGE-ME';
SET mysql-monitor_read_only_interval = 100;
SET mysql-monitor_writer_is_also_reader = 'true';

-- After a lost connection ProxySQL would repeat a statement, also a write that the next master has already.
SET mysql-query_retries_on_failure = 0;

LOAD MYSQL VARIABLES TO RUNTIME;
LOAD MYSQL SERVERS TO RUNTIME;
LOAD MYSQL USERS TO RUNTIME;
SAVE MYSQL VARIABLES TO DISK;
SAVE MYSQL SERVERS TO DISK;
SAVE MYSQL USERS TO DISK;

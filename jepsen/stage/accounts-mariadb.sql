CREATE USER 'regent'@'%' IDENTIFIED BY '...' PASSWORD EXPIRE NEVER;
GRANT SLAVE MONITOR, BINLOG MONITOR, PROCESS ON *.* TO 'regent'@'%';
GRANT SELECT ON regent.* TO 'regent'@'%';
GRANT SELECT ON mysql.event TO 'regent'@'%';

CREATE USER 'regent-control'@'%' IDENTIFIED BY '...' PASSWORD EXPIRE NEVER;
GRANT RELOAD, PROCESS, CONNECTION ADMIN, READ_ONLY ADMIN, BINLOG ADMIN, REPLICATION MASTER ADMIN,
  REPLICATION SLAVE ADMIN, SLAVE MONITOR ON *.* TO 'regent-control'@'%';
GRANT CREATE, DROP, SELECT, INSERT, UPDATE ON regent.* TO 'regent-control'@'%';
GRANT CREATE USER ON *.* TO 'regent-control'@'%';
GRANT EVENT, SET USER ON *.* TO 'regent-control'@'%';
GRANT BINLOG REPLAY ON *.* TO 'regent-control'@'%';
GRANT SELECT ON mysql.event TO 'regent-control'@'%';
GRANT SELECT ON mysql.global_priv TO 'regent-control'@'%';
GRANT SELECT ON mysql.roles_mapping TO 'regent-control'@'%';

CREATE USER 'regent-replication'@'%' IDENTIFIED BY '...' PASSWORD EXPIRE NEVER;
GRANT REPLICATION SLAVE ON *.* TO 'regent-replication'@'%';

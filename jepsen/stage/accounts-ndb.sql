CREATE USER 'regent'@'%' IDENTIFIED WITH caching_sha2_password BY '...' PASSWORD EXPIRE NEVER;
GRANT REPLICATION CLIENT, PROCESS ON *.* TO 'regent'@'%';
GRANT SELECT ON regent.* TO 'regent'@'%';
GRANT SELECT ON ndbinfo.* TO 'regent'@'%';
GRANT SELECT ON mysql.ndb_apply_status TO 'regent'@'%';
GRANT SELECT ON mysql.ndb_binlog_index TO 'regent'@'%';
GRANT SELECT ON performance_schema.replication_applier_status_by_worker TO 'regent'@'%';

CREATE USER 'regent-control'@'%' IDENTIFIED WITH caching_sha2_password BY '...' PASSWORD EXPIRE NEVER;
GRANT RELOAD, PROCESS, REPLICATION CLIENT, CONNECTION_ADMIN, SYSTEM_USER, SYSTEM_VARIABLES_ADMIN,
  REPLICATION_SLAVE_ADMIN, REPLICATION SLAVE ON *.* TO 'regent-control'@'%';
GRANT CREATE, DROP, SELECT, INSERT, UPDATE, CREATE ROUTINE, ALTER ROUTINE, EXECUTE ON regent.*
  TO 'regent-control'@'%';
GRANT SELECT ON performance_schema.* TO 'regent-control'@'%';
GRANT SELECT, INSERT, UPDATE ON mysql.ndb_apply_status TO 'regent-control'@'%';
GRANT SELECT, INDEX ON mysql.ndb_binlog_index TO 'regent-control'@'%';

CREATE USER 'regent-replication'@'%' IDENTIFIED WITH caching_sha2_password BY '...' PASSWORD EXPIRE NEVER;
GRANT REPLICATION SLAVE ON *.* TO 'regent-replication'@'%';

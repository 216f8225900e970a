CREATE USER 'regent'@'%' IDENTIFIED WITH caching_sha2_password BY '...' PASSWORD EXPIRE NEVER;
GRANT REPLICATION CLIENT, PROCESS ON *.* TO 'regent'@'%';
GRANT SELECT, EXECUTE ON regent.* TO 'regent'@'%';
GRANT SELECT ON performance_schema.replication_connection_status TO 'regent'@'%';
GRANT SELECT ON performance_schema.replication_connection_configuration TO 'regent'@'%';

CREATE USER 'regent-control'@'%' IDENTIFIED WITH caching_sha2_password BY '...' PASSWORD EXPIRE NEVER;
GRANT RELOAD, PROCESS, REPLICATION CLIENT, CONNECTION_ADMIN, SYSTEM_USER, SYSTEM_VARIABLES_ADMIN,
  REPLICATION_SLAVE_ADMIN, EVENT ON *.* TO 'regent-control'@'%';
GRANT CREATE, SELECT, INSERT, UPDATE, CREATE ROUTINE, ALTER ROUTINE, EXECUTE ON regent.* TO 'regent-control'@'%';
GRANT SELECT ON performance_schema.* TO 'regent-control'@'%';
GRANT DROP ON regent.* TO 'regent-control'@'%';
GRANT CREATE USER, BINLOG_ADMIN /*!80300 , TRANSACTION_GTID_TAG */ ON *.* TO 'regent-control'@'%';
SET @sql = CONCAT('GRANT ', COALESCE(/*!80200 'SET_ANY_DEFINER', */ 'SET_USER_ID'), ' ON *.* TO ',
  QUOTE('regent-control'));
PREPARE by_version FROM @sql;
EXECUTE by_version;

CREATE USER 'regent-replication'@'%' IDENTIFIED WITH caching_sha2_password BY '...' PASSWORD EXPIRE NEVER;
GRANT REPLICATION SLAVE ON *.* TO 'regent-replication'@'%';
GRANT BACKUP_ADMIN ON *.* TO 'regent-replication'@'%';

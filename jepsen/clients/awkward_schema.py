"""The tables of the workload awkward: what a copy, an undo or a comparison can easily get wrong."""

STATES = ("new", "/* held", "sent */", "it's")  # A parser of definitions may take the second for a comment.
FLAGS_N = 64  # The last member is the sign bit.
CLIENTS_N = 10


def quoted(text: str) -> str:
    return "'" + text.replace("\\", "\\\\").replace("'", "''") + "'"


def _things(is_mariadb: bool) -> str:
    columns = [
        "id BIGINT PRIMARY KEY", "ratio FLOAT", "weight DOUBLE", "price DECIMAL(40, 20)",
        f"state ENUM({', '.join(map(quoted, STATES))})",
        f"flags SET({', '.join(quoted(f'f{n}') for n in range(FLAGS_N))})",
        "code BINARY(8)", "body BLOB", "document JSON", "name VARCHAR(40) CHARACTER SET utf8mb4",
        "seen TIMESTAMP(6) NULL", "changes INT NOT NULL DEFAULT 0",
        *(["uid UUID", "address INET6", "notes TEXT COMPRESSED", "ticket BIGINT"] if is_mariadb else []),
        "half DECIMAL(41, 21) AS (price * 0.5) STORED",
        # It depends on the time zone of the session that writes. A replica of MariaDB 11.8.9 computes it again in its
        # own zone, so plain replication would differ there.
        "seen_hour INT AS (HOUR(seen) /*M!110809 * 0 */) STORED",
        "KEY (seen_hour)"]
    return f"CREATE TABLE things ({', '.join(columns)}) ENGINE=InnoDB"


def statements(is_mariadb: bool) -> list[str]:
    common = [
        "CREATE TABLE entries (k BIGINT, n INT, PRIMARY KEY (k, n)) ENGINE=InnoDB",
        _things(is_mariadb),
        "CREATE TABLE parts (id BIGINT PRIMARY KEY, thing BIGINT NOT NULL, FOREIGN KEY (thing) REFERENCES things (id)"
        " ON DELETE CASCADE ON UPDATE CASCADE) ENGINE=InnoDB",
        # It has equal rows. Without the index each DELETE would lock all of them.
        "CREATE TABLE audit (thing BIGINT NOT NULL, ratio FLOAT, KEY (thing)) ENGINE=InnoDB",
        # Without a key, a row that is applied twice stops no applier.
        "CREATE TABLE hits (thing BIGINT NOT NULL, seen DATETIME) ENGINE=MyISAM",
        "CREATE TRIGGER count_change BEFORE UPDATE ON things FOR EACH ROW SET NEW.changes = OLD.changes + 1",
        "CREATE TRIGGER note_change AFTER UPDATE ON things FOR EACH ROW INSERT INTO audit VALUES (NEW.id, OLD.ratio)"]
    if not is_mariadb:  # With GTIDs, MySQL refuses a statement that writes to InnoDB and to MyISAM.
        return common
    return [*common,
            "CREATE TRIGGER note_part AFTER INSERT ON parts FOR EACH ROW INSERT INTO hits VALUES (NEW.thing, NULL)",
            "CREATE SEQUENCE tickets CACHE 5 ENGINE=InnoDB",
            "CREATE TABLE prices (client INT PRIMARY KEY, price DOUBLE) ENGINE=InnoDB WITH SYSTEM VERSIONING",
            "INSERT INTO prices VALUES " + ", ".join(f"({client}, 0)" for client in range(CLIENTS_N))]

"""Statements for tests that both flavours understand."""
import pymysql
from pymysql.constants import ER


def numbers(n):
    """A table whose column seq counts from 1 to n."""
    return f"JSON_TABLE(CONCAT('[0', REPEAT(',0', {n - 1}), ']'), '$[*]' COLUMNS (seq FOR ORDINALITY)) AS numbers"


def end_sessions(session, condition):
    """Those of the process list that meet the condition."""
    with session.cursor() as cursor:
        cursor.execute(f"SELECT id AS id FROM information_schema.PROCESSLIST WHERE {condition}")
        for row in cursor.fetchall():
            try:
                cursor.execute(f"KILL {row['id']}")
            except pymysql.MySQLError as e:
                if e.args[0] != ER.NO_SUCH_THREAD:
                    raise

CREATE TABLE IF NOT EXISTS logdb (log_index BIGINT UNSIGNED PRIMARY KEY, term INTEGER, sqlcmd MEDIUMTEXT, timestamp INTEGER,
    fed_index BIGINT UNSIGNED, applied BOOLEAN);
CREATE INDEX fed_index_idx on logdb (fed_index);
CREATE INDEX applied_idx on logdb (applied);

-- The latest heartbeat of each processor. It holds no events or user ids, so erasures don't touch this table.
-- It is unlogged because the rows are rewritten every few seconds. That also keeps them out of backups.
CREATE UNLOGGED TABLE instances (
    -- A new id for each start of a process.
    id        uuid PRIMARY KEY,
    seen_at   timestamptz NOT NULL,
    heartbeat json NOT NULL
);

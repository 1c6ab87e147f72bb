-- Batches and the background work wait here, before they hold any other lock. No event is read or rewritten.
LOCK TABLE offsets IN EXCLUSIVE MODE;

DROP TABLE named_events, named_events_gap;

-- See src/Sinks/EventBlocks/README.md.
CREATE TABLE event_blocks (
    id             uuid PRIMARY KEY,
    week           timestamptz NOT NULL,
    first_at       timestamptz NOT NULL,
    last_at        timestamptz NOT NULL,
    events         int NOT NULL,
    weight         int NOT NULL,
    event_type     smallint NOT NULL,
    has_cut_fields boolean NOT NULL,
    tenant         text COLLATE "C" NOT NULL,
    name           text COLLATE "C" NOT NULL,
    minutes        int[] NOT NULL,
    times          bytea NOT NULL,
    places         bytea NOT NULL,
    rare           json NOT NULL
);
CREATE INDEX event_blocks_name ON event_blocks (tenant, event_type, name, last_at);
CREATE INDEX event_blocks_small ON event_blocks (week, tenant, event_type, name) WHERE weight < 16000;

CREATE TABLE event_columns (
    block_id      uuid NOT NULL REFERENCES event_blocks ON DELETE CASCADE,
    number_count  int NOT NULL,
    text_count    int NOT NULL,
    boolean_count int NOT NULL,
    key           text COLLATE "C" NOT NULL,
    numbers       float8[],
    codes         smallint[],
    texts         text[],
    PRIMARY KEY (block_id, key)
);

-- No plan uses statistics of these columns, which would be slow to collect and hold copies of personal data.
ALTER TABLE event_blocks ALTER minutes SET STATISTICS 0, ALTER times SET STATISTICS 0,
    ALTER places SET STATISTICS 0, ALTER rare SET STATISTICS 0;
ALTER TABLE event_columns ALTER numbers SET STATISTICS 0, ALTER codes SET STATISTICS 0, ALTER texts SET STATISTICS 0;
DO $$
BEGIN
    ALTER TABLE event_blocks ALTER minutes SET COMPRESSION lz4, ALTER times SET COMPRESSION lz4,
        ALTER places SET COMPRESSION lz4, ALTER rare SET COMPRESSION lz4;
    ALTER TABLE event_columns ALTER numbers SET COMPRESSION lz4, ALTER codes SET COMPRESSION lz4, ALTER texts SET COMPRESSION lz4;
EXCEPTION WHEN feature_not_supported THEN
    -- A server that was built without lz4 uses pglz, which is slower.
END $$;

-- A partition's events below end_offset are in no block yet. None of them was logged after logged_until.
CREATE TABLE unbuilt_events (
    end_offset   bigint NOT NULL,
    logged_until timestamptz NOT NULL,
    log_id       int PRIMARY KEY
);
INSERT INTO unbuilt_events
SELECT e."offset" + 1, greatest(e.logged_at, clock_timestamp()), o.log_id FROM offsets o,
    LATERAL (SELECT "offset", logged_at FROM events WHERE log_id = o.log_id ORDER BY "offset" DESC LIMIT 1) AS e;

-- Processors of earlier releases would store events without blocks. Their batches fail instead, because the fence has
-- a new name.
ALTER FUNCTION advance_batch(int, bigint, bigint, bigint) RENAME TO advance_round;

-- Batches and the task follower wait here, before they hold any other lock. No event is read or rewritten.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- One row per custom event, and per user_interaction that isn't a heartbeat. See "Named events" in docs/storage.md.
CREATE TABLE named_events (
    bucket      timestamptz NOT NULL,
    occurred_at timestamptz NOT NULL,
    received_at timestamptz NOT NULL,
    logged_at   timestamptz NOT NULL,
    "offset"    bigint NOT NULL,
    shape       bigint NOT NULL,
    log_id      int NOT NULL,
    event_type  smallint NOT NULL,
    numbers     jsonb NOT NULL,
    texts       jsonb NOT NULL,
    tenant      text COLLATE "C" NOT NULL,
    name        text COLLATE "C" NOT NULL,
    user_id     text COLLATE "C" NOT NULL,
    project_id  text COLLATE "C" NOT NULL,
    tool        text COLLATE "C",
    PRIMARY KEY (logged_at, "offset", log_id, event_type)
) PARTITION BY LIST (event_type);
CREATE TABLE named_events_interaction PARTITION OF named_events FOR VALUES IN (4);
CREATE TABLE named_events_custom PARTITION OF named_events FOR VALUES IN (9);
CREATE INDEX named_events_name ON named_events (tenant, name, bucket);
-- No plan uses statistics of these columns, which would be slow to collect and hold copies of personal data.
ALTER TABLE named_events ALTER numbers SET STATISTICS 0, ALTER texts SET STATISTICS 0;

-- Interactions that were stored before this time are missing from named_events. A new revision has no row.
CREATE TABLE named_events_gap (ends_at timestamptz PRIMARY KEY);
INSERT INTO named_events_gap SELECT clock_timestamp() WHERE EXISTS (SELECT FROM activity WHERE event_type = 4);

-- Adds the names of event types 8 and 9.
CREATE OR REPLACE VIEW unpacked_events AS
SELECT "offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id, project_id, tool, header,
    coalesce(value, convert_to(format(packed,
        '{"event_id":"'::text,
        event_id::text,
        '","event_type":"' || (ARRAY['annotation', 'task_status', 'tool_efficiency', 'user_interaction', 'performance',
            'error', 'backend_computation', 'label', 'custom'])[event_type] || '","timestamp":"',
        to_char(occurred_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS'),
        'Z","user_id":"' || user_id || '","project_id":"' || project_id,
        '","task_id":"' || coalesce(task_id, ''),
        '","session_id":"'::text,
        '","tool":"' || coalesce(tool, '') || '","data":{"',
        '","annotationType":"'::text,
        '","duration":'::text,
        ',"success":true'::text,
        ',"objectId":"'::text), 'UTF8')) AS value,
    attempt_sent_at_ms, grown_us, begun_at, is_change, task_id, value IS NULL AS is_packed
FROM events;

-- Processors of earlier releases would make dead letters of custom events, and leave interactions out of named_events.
-- Their batches fail instead, because the fence has a new name.
ALTER FUNCTION advance_partition(int, bigint, bigint, bigint) RENAME TO advance_position;

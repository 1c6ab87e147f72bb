-- Packed events: a row no longer repeats in its JSON what its columns say. No table is read or rewritten.
-- Batches and the task follower wait here, before they hold any other lock.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- A row has either value or packed. The other new columns are set only in packed rows that name an annotation task,
-- so that the task follower need not parse them. begun_at is null if the event takes no time.
ALTER TABLE events ALTER COLUMN value DROP NOT NULL, ADD COLUMN begun_at timestamptz, ADD COLUMN is_change boolean,
    ADD COLUMN task_id text COLLATE "C", ADD COLUMN packed text COLLATE "C";

-- Every event with its original bytes. packed is a format string, and EventPacker.cs has the same arguments.
CREATE VIEW unpacked_events AS
SELECT "offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id, project_id, tool, header,
    coalesce(value, convert_to(format(packed,
        '{"event_id":"'::text,
        event_id::text,
        '","event_type":"' || (ARRAY['annotation', 'task_status', 'tool_efficiency', 'user_interaction', 'performance',
            'error', 'backend_computation'])[event_type] || '","timestamp":"',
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

-- Processors of earlier releases can't read packed rows. Their batches fail because the fence has a new name, and their
-- task follower fails at this check.
ALTER FUNCTION advance_fenced(int, bigint, bigint, bigint) RENAME TO advance_partition;
UPDATE followed_logs SET rules = 3;
ALTER TABLE followed_logs ADD CONSTRAINT followed_logs_rules CHECK (rules >= 3);

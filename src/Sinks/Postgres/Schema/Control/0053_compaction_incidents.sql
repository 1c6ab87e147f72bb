-- 'compaction': a compacted event topic had offsets without a record between from_offset and to_offset, so Kafka may
-- have deleted events before they were read. Such an incident starts no generation, and grows until it is acknowledged.
ALTER TABLE incidents
    ADD COLUMN kind text NOT NULL DEFAULT 'truncation' CHECK (kind IN ('truncation', 'compaction')),
    ALTER COLUMN generation DROP NOT NULL;

CREATE UNIQUE INDEX incidents_open_compaction ON incidents (topic_id, partition)
    WHERE kind = 'compaction' AND acknowledged_at IS NULL;

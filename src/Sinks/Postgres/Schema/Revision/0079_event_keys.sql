-- Batches and the task follower wait here, before they hold any other lock. No event is read or rewritten.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- has_all_fields is false if the event has too many nested fields. It is null in the rows that release 0.4.0 writes,
-- which lack all nested fields and the other three columns.
ALTER TABLE named_events
    ADD COLUMN has_all_fields boolean,
    ADD COLUMN version        text COLLATE "C",
    ADD COLUMN task_id        text COLLATE "C",
    ADD COLUMN session_id     text COLLATE "C";
ALTER TABLE named_events ALTER task_id SET STATISTICS 0, ALTER session_id SET STATISTICS 0;

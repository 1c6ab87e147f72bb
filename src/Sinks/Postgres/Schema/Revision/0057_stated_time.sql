-- Batches wait here before they hold any other lock, as they do for an erasure.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- time_kind is part of a row's key: null for measured events, 1 for events of table rows that state their duration, and
-- 2 for events of rows that have only a date. stated_times lists their intervals (see StatedInterval.cs). stated_us is
-- their sum, including overlaps.
ALTER TABLE activity ADD COLUMN time_kind smallint, ADD COLUMN stated_us bigint, ADD COLUMN stated_times bytea;

-- With IS NOT NULL, the planner would expect nearly all rows in this index until the table is analyzed again.
CREATE INDEX activity_stated ON activity (tenant, user_id, bucket) WHERE time_kind IN (1, 2);

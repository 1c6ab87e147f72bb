-- Batches wait here before they hold any other lock, as they do for an erasure.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- time_kind is part of a row's key: null for measured events, 1 for events of table rows that state their duration, and
-- 2 for events of rows that have only a date. stated_us is their payable time, of which stated_before_us lies in the
-- previous bucket. stated_slots, laid out like slots, marks the clock time that kind 1 pays for.
ALTER TABLE activity ADD COLUMN time_kind smallint, ADD COLUMN stated_us bigint, ADD COLUMN stated_before_us bigint,
    ADD COLUMN stated_slots bit(270);
CREATE INDEX activity_stated ON activity (tenant, user_id, bucket) WHERE time_kind IS NOT NULL;

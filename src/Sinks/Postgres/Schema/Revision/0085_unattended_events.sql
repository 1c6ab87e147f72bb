-- Batches and the task follower wait here, before they hold any other lock. No event is read or rewritten.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- Processors of earlier releases would count unattended events as paid time. Their batches fail instead, because the
-- fence has a new name.
ALTER FUNCTION advance_position(int, bigint, bigint, bigint) RENAME TO advance_batch;

-- is_user_known is true once a store or a record from Kafka has had the user's id, and false if the erasure finished
-- without that. Its receipt reports false only when the partitions are stored up to backlog_ends, an array of objects
-- with a topic, a partition and an end_offset.
ALTER TABLE erasures ADD COLUMN is_user_known boolean, ADD COLUMN backlog_ends jsonb;

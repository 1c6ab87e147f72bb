-- Where a job's request is in Kafka, so that it can be shown and resubmitted. Null for jobs of earlier releases.
ALTER TABLE tasks ADD COLUMN log_topic text, ADD COLUMN log_partition int, ADD COLUMN log_offset bigint;

-- The repairs that this revision's rows have had. Each covered a partition's events before end_offset whose times lie in
-- its range. Kafka may still have their originals, so a replay reads those offsets from the rows.
CREATE TABLE repairs (
    end_offset    bigint NOT NULL,
    occurred_from timestamptz NOT NULL,
    occurred_to   timestamptz NOT NULL,
    repair_id     uuid NOT NULL,
    partition     int NOT NULL,
    topic_id      text COLLATE "C" NOT NULL,
    PRIMARY KEY (topic_id, partition, repair_id)
);

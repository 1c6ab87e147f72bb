-- Where the record of each redriven dead letter is in the events topic. A row is obsolete once that offset is stored.
CREATE TABLE redrives (
    consumer      text COLLATE "C" NOT NULL,
    topic_id      text COLLATE "C" NOT NULL,
    partition     int    NOT NULL,
    "offset"      bigint NOT NULL,
    to_topic_id   text COLLATE "C" NOT NULL,
    to_partition  int    NOT NULL,
    to_offset     bigint NOT NULL
);
CREATE INDEX ON redrives (consumer, topic_id, partition, "offset");
ALTER TABLE redrives REPLICA IDENTITY FULL;

-- Whether the revision stopped being live because its promotion was undone.
ALTER TABLE replays ADD COLUMN is_rolled_back boolean NOT NULL DEFAULT false;

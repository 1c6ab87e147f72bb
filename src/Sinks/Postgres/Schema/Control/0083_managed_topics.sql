-- The event topics from which Pipeline deletes stored records, instead of Kafka's retention.
CREATE TABLE managed_topics (
    topic            text COLLATE "C" PRIMARY KEY,
    topic_id         text COLLATE "C" NOT NULL,
    -- No remaining record is older. NULL while the topic has another id, or a retention.ms of its own.
    oldest_record_at timestamptz DEFAULT 'epoch',
    -- Why the last pass couldn't delete what was due.
    problem          text
);

-- At marked_at, events-postgres had stored the partition up to next_offset. topic_id includes the generation.
CREATE TABLE stored_marks (
    topic_id    text COLLATE "C" NOT NULL,
    partition   integer NOT NULL,
    marked_at   timestamptz NOT NULL,
    next_offset bigint NOT NULL,
    PRIMARY KEY (topic_id, partition, marked_at)
);

-- True from when the processors give up a store that none of them is configured with, until one is again.
ALTER TABLE erasing_stores ADD COLUMN is_given_up boolean NOT NULL DEFAULT false;

-- An unfinished sweep of the ledger would go on to remove ids whose rows exist.
UPDATE retention SET ledger_from = greatest(ledger_from, ledger_until), ledger_until = NULL, ledger_page = 0;

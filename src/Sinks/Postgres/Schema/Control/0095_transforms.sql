-- The topics that processors are configured to map. One that is no longer mapped keeps its row, for redrives.
CREATE TABLE mapped_topics (
    is_mapped boolean NOT NULL,
    topic     text COLLATE "C" PRIMARY KEY,
    tenant    text COLLATE "C" NOT NULL,
    transform text NOT NULL
);

-- The records before next_offset have become events or dead letters. topic_id is Kafka's id, without the generation.
CREATE TABLE mapped_partitions (
    next_offset bigint NOT NULL,
    partition   int NOT NULL,
    generation  int NOT NULL,
    topic       text COLLATE "C" NOT NULL,
    topic_id    text COLLATE "C" NOT NULL,
    PRIMARY KEY (topic_id, partition)
) WITH (fillfactor = 50);

-- See src/Features/Transforms/README.md.
ALTER TABLE replays
    ADD COLUMN repair_transform text,
    ADD COLUMN repair_from timestamptz,
    ADD COLUMN repair_to timestamptz,
    ADD COLUMN repair_tenant text COLLATE "C",
    -- The latest pass over the rows, and the offsets before which it ends. Those are null once the changes are deleted.
    ADD COLUMN repair_id uuid,
    ADD COLUMN repair_ends jsonb,
    ADD COLUMN repair_checked bigint NOT NULL DEFAULT 0,
    ADD COLUMN repair_changed bigint NOT NULL DEFAULT 0,
    -- The SHA-256 of the file, once the pass is complete.
    ADD COLUMN repair_version text,
    -- The live revision's repairs have changed since the replay was requested.
    ADD COLUMN is_outdated boolean NOT NULL DEFAULT false;

-- project_id and task_id are those before the change. A dropped event has no value and no fields.
CREATE TABLE repair_changes (
    "offset"       bigint NOT NULL,
    logged_at      timestamptz NOT NULL,
    occurred_at    timestamptz NOT NULL,
    received_at    timestamptz NOT NULL,
    event_id       uuid NOT NULL,
    partition      int NOT NULL,
    revision       text COLLATE "C" NOT NULL,
    topic_id       text COLLATE "C" NOT NULL,
    tenant         text COLLATE "C" NOT NULL,
    user_id        text COLLATE "C" NOT NULL,
    project_id     text COLLATE "C" NOT NULL,
    task_id        text COLLATE "C",
    new_project_id text COLLATE "C",
    new_task_id    text COLLATE "C",
    fields         text[] COLLATE "C",
    value          bytea,
    PRIMARY KEY (revision, topic_id, partition, "offset")
);
ALTER TABLE repair_changes ALTER value SET STATISTICS 0;

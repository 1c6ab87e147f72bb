-- All processors share the task follower's work; see docs/background-work.md. No table is rewritten.
-- Batches and the task follower wait here, before they hold any other lock.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- The tasks that must be rebuilt because of events from first_offset on. A task can have several rows.
-- roles_changed_at is the earliest time at which the task's reviewers may have changed.
CREATE TABLE changed_tasks (
    id               uuid NOT NULL,
    first_offset     bigint NOT NULL,
    roles_changed_at timestamptz,
    log_id           int NOT NULL,
    tenant           text COLLATE "C" NOT NULL,
    project_id       text COLLATE "C" NOT NULL,
    task_id          text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, project_id, task_id, id)
);

-- The events from next_offset to read_offset are read, but their tasks may still be queued.
ALTER TABLE followed_logs ADD COLUMN read_offset bigint;

-- A replay sets next_offset back, or to the same value, to have the later events read again. This trigger is for
-- processes of earlier releases, which do that without clearing read_offset.
CREATE FUNCTION clear_read_offset() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.read_offset := NULL;
    RETURN NEW;
END $$;
CREATE TRIGGER followed_logs_rewound BEFORE UPDATE OF next_offset ON followed_logs
    FOR EACH ROW WHEN (NEW.next_offset <= OLD.next_offset) EXECUTE FUNCTION clear_read_offset();

CREATE INDEX changed_task_days_project ON changed_task_days (tenant, project_id, day, user_id);

-- reviewed_s by 15-minute bucket (see TaskTime.cs). Null if it is 0, or if an earlier release wrote the row.
ALTER TABLE task_times ADD COLUMN reviewed_buckets bytea;

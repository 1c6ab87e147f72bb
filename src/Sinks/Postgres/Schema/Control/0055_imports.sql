-- Uploaded files and manual entries. All records of an upload have its received_at, which identifies them.
CREATE TABLE imports (
    import_id     uuid PRIMARY KEY,
    received_at   timestamptz NOT NULL,
    tenant        text COLLATE "C" NOT NULL,
    source        text COLLATE "C" NOT NULL,
    file          text,
    format        text,
    sender        text,
    reason        text,
    -- The time of the latest chunk, while the upload is running.
    active_at     timestamptz,
    finished_at   timestamptz,
    -- Whose work it has, and from when. An erasure uses these to find the file names and reasons to remove.
    user_ids      text[] NOT NULL DEFAULT '{}',
    first_at      timestamptz,
    last_at       timestamptz,
    totals        json,
    rejected_rows integer NOT NULL DEFAULT 0,
    replaced_by   uuid,
    -- For a manual entry: the row or the uncounted work whose place it takes. If that row is itself a
    -- correction, original is what the first one corrected.
    corrects      uuid,
    original      uuid,
    UNIQUE (tenant, received_at)
);
CREATE INDEX imports_corrects ON imports (corrects) WHERE corrects IS NOT NULL;
CREATE INDEX imports_original ON imports (original) WHERE original IS NOT NULL;
CREATE INDEX imports_unfinished ON imports (tenant) WHERE finished_at IS NULL;

-- The ids that an upload contains, whether it stored them or found them stored. days has their times as UTC days.
CREATE TABLE import_events (
    chunk     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    import_id uuid NOT NULL,
    event_ids uuid[] NOT NULL,
    days      date[] NOT NULL
);
CREATE INDEX import_events_import ON import_events (import_id);

-- The rows of uploaded tables, for comparing a file with earlier ones. Uploads that share a row have the same row_id.
CREATE TABLE upload_rows (
    import_id   uuid NOT NULL,
    row_id      uuid NOT NULL,
    -- Hashes of the row's content, and of its id if it has one.
    digest      uuid NOT NULL,
    id_digest   uuid,
    received_at timestamptz NOT NULL,
    begins_at   timestamptz NOT NULL,
    ends_at     timestamptz NOT NULL,
    day         date NOT NULL,
    objects     integer NOT NULL,
    has_times   boolean NOT NULL,
    -- The upload found another version of the row stored, so the events may differ from this one.
    is_changed  boolean NOT NULL,
    -- The events were stored before uploads were listed.
    is_unlisted boolean NOT NULL,
    tenant      text COLLATE "C" NOT NULL,
    user_id     text COLLATE "C" NOT NULL,
    project_id  text COLLATE "C" NOT NULL,
    location    text NOT NULL,
    time_zone   text NOT NULL,
    -- The events that carry the row's hours and objects, and then the id of its reservation.
    event_ids   uuid[] NOT NULL
);
ALTER TABLE upload_rows REPLICA IDENTITY FULL;
CREATE INDEX upload_rows_row ON upload_rows (row_id);
CREATE INDEX upload_rows_import ON upload_rows (import_id);
CREATE INDEX upload_rows_user ON upload_rows (tenant, user_id, day);

-- Work in an upload that doesn't count, such as a rejected row. It is open until someone resolves or dismisses it. It
-- concerns the timesheets from from_at to until_at, both included: the row's time, or else the times of the whole file.
CREATE TABLE uncounted_work (
    uncounted_id uuid PRIMARY KEY,
    -- One of found_in that isn't undone, if there is any.
    import_id    uuid NOT NULL,
    from_at      timestamptz NOT NULL,
    until_at     timestamptz NOT NULL,
    closed_at    timestamptz,
    hours        double precision,
    rows         integer NOT NULL DEFAULT 1,
    tenant       text COLLATE "C" NOT NULL,
    user_id      text COLLATE "C",
    project_id   text COLLATE "C",
    received_at  timestamptz NOT NULL DEFAULT clock_timestamp(),
    day          date,
    objects      integer,
    location     text NOT NULL DEFAULT '',
    reason       text NOT NULL DEFAULT '',
    detail       text,
    -- The uploads that have this work, and those that resolve it. Dismissed work is closed without any of the latter.
    found_in     uuid[] NOT NULL DEFAULT '{}',
    resolved_in  uuid[] NOT NULL DEFAULT '{}'
);
CREATE INDEX uncounted_work_open ON uncounted_work (tenant, until_at) WHERE closed_at IS NULL;

-- The number of undos of the connector's source after which it has started a full sync.
ALTER TABLE connectors ADD undos_seen bigint NOT NULL DEFAULT 0;

-- A reservation that is split around other rows: the start and the end of each pause, in order.
ALTER TABLE imported_rows ADD pauses timestamptz[] NOT NULL DEFAULT '{}';

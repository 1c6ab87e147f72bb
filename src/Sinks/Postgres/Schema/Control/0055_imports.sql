-- Uploaded files and manual entries. All records of an upload have its received_at, which identifies them.
CREATE TABLE imports (
    import_id   uuid PRIMARY KEY,
    received_at timestamptz NOT NULL,
    tenant      text COLLATE "C" NOT NULL,
    source      text COLLATE "C" NOT NULL,
    UNIQUE (tenant, received_at)
);

-- The ids that an upload contains, whether it stored them or found them stored. days has their times as UTC days.
CREATE TABLE import_events (
    chunk     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    import_id uuid NOT NULL,
    event_ids uuid[] NOT NULL,
    days      date[] NOT NULL
);
CREATE INDEX import_events_import ON import_events (import_id);

-- Work in an upload that doesn't count, such as a rejected row. It is open until someone resolves or dismisses it. It
-- concerns the timesheets from from_at to until_at, both included: the row's time, or else the times of the whole file.
CREATE TABLE uncounted_work (
    uncounted_id uuid PRIMARY KEY,
    import_id    uuid NOT NULL,
    from_at      timestamptz NOT NULL,
    until_at     timestamptz NOT NULL,
    closed_at    timestamptz,
    hours        double precision,
    rows         integer NOT NULL DEFAULT 1,
    tenant       text COLLATE "C" NOT NULL,
    user_id      text COLLATE "C",
    project_id   text COLLATE "C"
);
CREATE INDEX uncounted_work_open ON uncounted_work (tenant, until_at) WHERE closed_at IS NULL;

-- Schedules that were saved through the API. user_ids has each value of the definition that may be a user's id.
CREATE TABLE stored_schedules (
    tenant     text COLLATE "C" NOT NULL,
    name       text COLLATE "C" NOT NULL,
    definition json NOT NULL,
    user_ids   text[] NOT NULL,
    PRIMARY KEY (tenant, name)
);

-- The current run and the state of each schedule, from the file or the API. src/Analysis/Schedules/README.md has the terms.
CREATE TABLE schedules (
    tenant          text COLLATE "C" NOT NULL,
    name            text COLLATE "C" NOT NULL,
    digest          bytea NOT NULL,
    is_stored       boolean NOT NULL,
    is_personal     boolean NOT NULL,
    algorithm       text,
    metric          text NOT NULL,
    bucket          text,
    is_urgent       boolean NOT NULL,
    -- When a processor last had this definition.
    seen_at         timestamptz NOT NULL DEFAULT now(),
    version         bigint NOT NULL DEFAULT 0,
    -- 0 done, 1 waiting for events, 2 probing with one job, 3 running.
    phase           smallint NOT NULL DEFAULT 0,
    due_at          timestamptz,
    run_id          bigint NOT NULL DEFAULT 0,
    is_complete     boolean NOT NULL DEFAULT true,
    -- True from an erasure until the run has been repeated.
    is_erased       boolean NOT NULL DEFAULT false,
    failures        int NOT NULL DEFAULT 0,
    retry_at        timestamptz,
    next_run_at     timestamptz,
    last_run_at     timestamptz,
    -- The due times of the last two runs that judged their data.
    judged_due_at   timestamptz,
    previous_due_at timestamptz,
    -- 0 new, 1 no data, 2 ok, 3 firing, 4 failing.
    state           smallint NOT NULL DEFAULT 0,
    state_since     timestamptz NOT NULL DEFAULT now(),
    reason          text NOT NULL DEFAULT 'The schedule has not run yet.',
    PRIMARY KEY (tenant, name)
) WITH (fillfactor = 50);

-- The state of each project, user or group after a schedule's latest run. A row without any of them is about the whole run.
CREATE TABLE schedule_groups (
    tenant        text COLLATE "C" NOT NULL,
    schedule      text COLLATE "C" NOT NULL,
    position      int NOT NULL,
    project_id    text COLLATE "C",
    user_id       text COLLATE "C",
    group_label   text COLLATE "C",
    state         smallint NOT NULL,
    reason        text NOT NULL,
    alert         text,
    alert_since   timestamptz,
    alert_until   timestamptz,
    last_event_at timestamptz,
    chart         json,
    PRIMARY KEY (tenant, schedule, position),
    FOREIGN KEY (tenant, schedule) REFERENCES schedules ON DELETE CASCADE
);

CREATE TABLE schedule_history (
    tenant   text COLLATE "C" NOT NULL,
    schedule text COLLATE "C" NOT NULL,
    at       timestamptz NOT NULL DEFAULT clock_timestamp(),
    state    smallint NOT NULL,
    reason   text NOT NULL,
    PRIMARY KEY (tenant, schedule, at),
    FOREIGN KEY (tenant, schedule) REFERENCES schedules ON DELETE CASCADE
);

-- is_open is true until the job is known to have ended.
ALTER TABLE scheduled_runs
    ADD COLUMN run_id  bigint NOT NULL DEFAULT 0,
    ADD COLUMN is_open boolean NOT NULL DEFAULT false;
CREATE INDEX scheduled_runs_open_idx ON scheduled_runs (due_at) WHERE is_open;

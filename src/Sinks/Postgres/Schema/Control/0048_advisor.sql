-- What each process measured about itself, once a minute. These tables hold no events or user ids, so erasures don't
-- touch them.
CREATE TABLE snapshots (
    -- The end of the measured interval, by PostgreSQL's clock.
    at       timestamptz NOT NULL,
    version  text NOT NULL,
    -- The machine's name, the process id and the roles.
    process  text NOT NULL,
    snapshot json NOT NULL,
    PRIMARY KEY (at, version, process)
);

-- The costs that an operator saved for comparison. It has at most one row, which outlives the snapshots.
CREATE TABLE baseline (
    id       boolean PRIMARY KEY DEFAULT true CHECK (id),
    saved_at timestamptz NOT NULL,
    costs    json NOT NULL
);

-- Each change that the auto-tuner tried, and its outcome.
CREATE TABLE tuning_steps (
    at      timestamptz NOT NULL,
    process text NOT NULL,
    step    json NOT NULL,
    PRIMARY KEY (at, process)
);

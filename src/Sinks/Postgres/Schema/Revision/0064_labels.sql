-- The contents of label events, which outlive their rows in events. See docs/label-quality.md. role is a LabelRole.
CREATE TABLE labels (
    occurred_at   timestamptz NOT NULL,
    received_at   timestamptz NOT NULL,
    "offset"      bigint NOT NULL,
    event_id      uuid NOT NULL,
    role          smallint NOT NULL,
    is_partial    boolean NOT NULL,
    tenant        text COLLATE "C" NOT NULL,
    project_id    text COLLATE "C" NOT NULL,
    task_id       text COLLATE "C" NOT NULL,
    user_id       text COLLATE "C" NOT NULL,
    submission_id text COLLATE "C",
    task_hash     text COLLATE "C",
    answers       json NOT NULL,
    PRIMARY KEY (tenant, project_id, task_id, event_id)
);

-- Who has labels in which project. added only grows, so it shows that a project has new labels. Each partition has its
-- own rows, so batches never wait for each other.
CREATE TABLE label_members (
    added      bigint NOT NULL,
    log_id     int NOT NULL,
    tenant     text COLLATE "C" NOT NULL,
    project_id text COLLATE "C" NOT NULL,
    user_id    text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, project_id, user_id, log_id)
);

-- The contents of label events, which outlive their rows in events. See docs/label-quality.md. role is a LabelRole.
-- An undo needs tool and has_header once the row in events is gone.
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
    tool          text COLLATE "C",
    has_header    boolean NOT NULL DEFAULT true,
    PRIMARY KEY (event_id, tenant)
);
CREATE INDEX labels_task ON labels (tenant, project_id, task_id);
CREATE INDEX labels_user ON labels (tenant, user_id, project_id);

-- Who has labels in which project. The sum of added is the number of labels. Each partition has its own rows, so
-- batches never wait for each other. A recount uses log_id 0.
CREATE TABLE label_members (
    added      bigint NOT NULL,
    log_id     int NOT NULL,
    tenant     text COLLATE "C" NOT NULL,
    project_id text COLLATE "C" NOT NULL,
    user_id    text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, project_id, user_id, log_id)
);

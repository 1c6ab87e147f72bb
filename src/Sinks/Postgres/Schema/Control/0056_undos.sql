-- Requests to take back imported events. Each selects an upload, given events, or the unlisted events of a time range.
-- user_ids and event_ids are cleared when the request ends. days are the UTC days whose InfluxDB points are outdated.
CREATE TABLE undos (
    undo_id         uuid PRIMARY KEY,
    import_id       uuid,
    requested_at    timestamptz NOT NULL DEFAULT clock_timestamp(),
    occurred_from   timestamptz,
    occurred_to     timestamptz,
    received_until  timestamptz,
    finished_at     timestamptz,
    points_tried_at timestamptz,
    events_removed  bigint NOT NULL DEFAULT 0,
    events_kept     bigint NOT NULL DEFAULT 0,
    tenant          text COLLATE "C" NOT NULL,
    source          text COLLATE "C" NOT NULL,
    state           text NOT NULL DEFAULT 'pending' CHECK (state IN ('pending', 'done', 'rejected')),
    error           text,
    user_ids        text[],
    event_ids       uuid[],
    days            date[] NOT NULL DEFAULT '{}'
);
CREATE UNIQUE INDEX undos_import ON undos (import_id) WHERE state <> 'rejected';

-- Tombstones. Consumers drop a copy of the event that was received in this range, both ends included.
CREATE TABLE undone_events (
    event_id       uuid NOT NULL,
    received_from  timestamptz NOT NULL,
    received_until timestamptz NOT NULL,
    tenant         text COLLATE "C" NOT NULL,
    PRIMARY KEY (event_id, tenant, received_until)
);

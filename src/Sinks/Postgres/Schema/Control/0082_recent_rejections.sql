-- What events/batch rejected in the last minutes. reason and field come from fixed lists, never from a sender.
CREATE TABLE recent_rejections (
    minute     timestamptz NOT NULL,
    last_at    timestamptz NOT NULL,
    n          bigint NOT NULL,
    -- True if n counts whole requests, and false if it counts events.
    is_request boolean NOT NULL,
    tenant     text COLLATE "C" NOT NULL,
    reason     text COLLATE "C" NOT NULL,
    -- Empty if the reason isn't about one field.
    field      text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, minute, is_request, reason, field)
) WITH (fillfactor = 70);

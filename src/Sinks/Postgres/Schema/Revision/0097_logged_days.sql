-- No batch, erasure or undo changes the events while they are counted at the end of this file.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- See src/Features/Mirror/README.md. The row with log_id 0 has no offsets.
CREATE TABLE logged_days (
    events       bigint NOT NULL,
    first_offset bigint,
    last_offset  bigint,
    stamp        uuid NOT NULL DEFAULT gen_random_uuid(),
    day          date NOT NULL,
    log_id       int NOT NULL,
    tenant       text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, day, log_id)
) WITH (fillfactor = 70);

-- An erasure updates events one by one, and needs only one new stamp for its transaction.
CREATE FUNCTION edit_day(p_tenant text, p_day date, p_deleted bigint) RETURNS void LANGUAGE sql SET search_path FROM CURRENT AS $$
    INSERT INTO logged_days AS d (tenant, day, log_id, events) VALUES (p_tenant, p_day, 0, -p_deleted)
    ON CONFLICT (tenant, day, log_id) DO UPDATE SET events = d.events + excluded.events, stamp = excluded.stamp
    WHERE p_deleted > 0 OR d.xmin <> pg_current_xact_id()::xid;
$$;

CREATE FUNCTION on_events_update() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
    PERFORM edit_day(tenant, day, 0)
    FROM (SELECT DISTINCT tenant, (logged_at AT TIME ZONE 'UTC')::date AS day FROM updated ORDER BY 1, 2) AS days;
    RETURN NULL;
END $$;

CREATE TRIGGER updated AFTER UPDATE ON events REFERENCING NEW TABLE AS updated
    FOR EACH STATEMENT EXECUTE FUNCTION on_events_update();

CREATE OR REPLACE FUNCTION on_events_delete() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
    PERFORM edit_day(tenant, day, n)
    FROM (SELECT tenant, (logged_at AT TIME ZONE 'UTC')::date AS day, count(*) AS n FROM deleted GROUP BY 1, 2 ORDER BY 1, 2) AS days;
    -- Erasures and undos hold this lock, and correct the aggregates themselves.
    IF NOT EXISTS (SELECT FROM pg_locks
        WHERE pid = pg_backend_pid() AND relation = 'offsets'::regclass AND mode = 'ExclusiveLock')
    THEN
        PERFORM record_removed_week((week AT TIME ZONE 'UTC')::date)
        FROM (SELECT DISTINCT date_trunc('week', logged_at, 'UTC') AS week FROM deleted) AS affected
        WHERE NOT EXISTS (SELECT FROM events WHERE logged_at >= week AND logged_at < week + interval '168 hours');
    END IF;
    RETURN NULL;
END $$;

-- Raising rows_from makes replays, erasures, undos, mirrors and the rewrite of points treat the loss as they treat retention.
CREATE OR REPLACE FUNCTION record_removed_week(p_monday date) RETURNS void LANGUAGE sql SET search_path FROM CURRENT AS $$
    INSERT INTO control.retention AS r (revision, rows_from)
    VALUES (current_schema(), least((p_monday + 7)::timestamp AT TIME ZONE 'UTC',
        date_trunc('second', clock_timestamp()) + interval '1 second'))
    ON CONFLICT (revision) DO UPDATE SET rows_from = greatest(r.rows_from, excluded.rows_from);
    INSERT INTO weeks (monday, has_table, removed_at) VALUES (p_monday, false, clock_timestamp())
    ON CONFLICT (monday) DO UPDATE SET removed_at = excluded.removed_at;
    DELETE FROM logged_days WHERE day >= p_monday AND day < p_monday + 7;
$$;

-- Processors of earlier releases would store events without counting them. Their batches fail instead, because the
-- fence has a new name.
ALTER FUNCTION advance_round(int, bigint, bigint, bigint) RENAME TO advance_counted;

INSERT INTO logged_days (tenant, day, log_id, events, first_offset, last_offset)
SELECT tenant, (logged_at AT TIME ZONE 'UTC')::date, log_id, count(*), min("offset"), max("offset")
FROM events GROUP BY 1, 2, 3;

-- ensure_week formats a week's bounds as text. In any DateStyle but ISO, that text ends with an abbreviation of the
-- time zone, which may be read back as another zone: China's CST becomes US Central time.
ALTER FUNCTION ensure_week(timestamptz) SET DateStyle = 'ISO';

-- Gives shifted weeks the bounds that their names state, because writers and retention go by the names.
SET LOCAL DateStyle = 'ISO';
DO $$
DECLARE
    names   text[];
    mondays timestamptz[];
    week    CONSTANT interval := '168 hours';
BEGIN
    SELECT array_agg(c.relname::text), array_agg(w.monday) INTO names, mondays
    FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid,
        LATERAL (SELECT to_date(substring(c.relname::text FROM '^events_([0-9]{8})$'), 'YYYYMMDD')::timestamp
            AT TIME ZONE 'UTC' AS monday) w
    WHERE i.inhparent = 'events'::regclass AND w.monday IS NOT NULL
        AND pg_get_expr(c.relpartbound, c.oid) <> format('FOR VALUES FROM (%L) TO (%L)', w.monday, w.monday + week);
    IF names IS NULL THEN
        RETURN;
    END IF;

    PERFORM pg_advisory_xact_lock(hashtextextended('pipeline.ensure_week.' || current_schema(), 0));
    LOCK TABLE events;
    CREATE TEMPORARY TABLE misplaced_events (LIKE events);
    FOR n IN 1..cardinality(names) LOOP
        EXECUTE format('WITH moved AS (DELETE FROM %I WHERE logged_at < $1 OR logged_at >= $2 RETURNING *)
            INSERT INTO misplaced_events SELECT * FROM moved', names[n]) USING mondays[n], mondays[n] + week;
        EXECUTE format('ALTER TABLE events DETACH PARTITION %I', names[n]);
    END LOOP;
    FOR n IN 1..cardinality(names) LOOP
        EXECUTE format('ALTER TABLE events ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)',
            names[n], mondays[n], mondays[n] + week);
    END LOOP;
    PERFORM ensure_week(day) FROM (SELECT DISTINCT date_trunc('day', logged_at, 'UTC') AS day FROM misplaced_events) d;
    INSERT INTO events SELECT * FROM misplaced_events;
    DROP TABLE misplaced_events;
END $$;

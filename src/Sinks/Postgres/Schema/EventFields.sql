-- Finds the names and fields that named events have, and what a query of them may lack.

-- For each name, one row with the number of its events and no field, and one row for each field and kind. The kind is
-- number, text or boolean. Two more kinds have no field: hidden stands for the texts that aren't readable, and outdated
-- for the objects and arrays that 0.4.0 stored without their fields.
-- The most frequent names and fields come first, and nested fields last. If has_more_fields is true, the fields' counts
-- can be too low.
--
-- Rows of one shape have the same fields, so only one example of each shape is opened. Senders choose the shapes, so the
-- examples are limited to 20,000 and to 2 MB. The names get equal shares of both, so that one name can't displace others.
CREATE FUNCTION internal_event_fields(p_tenant text, p_from timestamptz, p_to timestamptz, p_filters jsonb, p_name text,
    p_names_max int DEFAULT 1000, p_fields_max int DEFAULT 1000, p_conditions text[] DEFAULT '{}')
RETURNS TABLE (name text, field text, kind text, count bigint, has_more_names boolean, has_more_fields boolean)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' AS $$
BEGIN
    RETURN QUERY EXECUTE format($sql$
        WITH shapes AS MATERIALIZED (
            SELECT *, dense_rank() OVER (ORDER BY events DESC, name) AS name_rank FROM (
                SELECT e.name, e.event_type, count(*), min(e.ctid) AS example,
                    sum(count(*)) OVER (PARTITION BY e.name)::bigint AS events,
                    row_number() OVER (PARTITION BY e.name ORDER BY count(*) DESC, e.shape) AS shape_rank
                FROM {revision}.named_events e
                WHERE %s AND ($4 IS NULL OR e.name = $4) AND e.bucket > $1 - interval '15 minutes' AND e.bucket < $2
                    AND e.occurred_at >= $1 AND e.occurred_at < $2
                GROUP BY e.name, e.event_type, e.shape) AS s
        ), examples AS (
            SELECT s.*, e.*, sum(e.bytes) OVER (PARTITION BY s.name_rank ORDER BY e.bytes / s.count, s.shape_rank) AS name_bytes
            FROM (SELECT * FROM shapes WHERE name_rank <= $5 ORDER BY shape_rank, name_rank LIMIT 20000) AS s, LATERAL (
                -- This estimates the size without reading a large value, which is stored compressed.
                SELECT numbers, texts, has_all_fields, (pg_column_size(numbers) + pg_column_size(texts))
                    * CASE WHEN coalesce(pg_column_compression(numbers), pg_column_compression(texts)) IS NULL THEN 1 ELSE 8 END AS bytes
                FROM {revision}.named_events WHERE event_type = s.event_type AND ctid = s.example OFFSET 0) AS e
        ), found AS (
            SELECT e.name_rank, e.name, e.events, 'data.' || CASE WHEN f.kind NOT IN ('hidden', 'outdated') THEN f.key END AS field,
                f.kind, e.count
            FROM (SELECT *, sum(bytes) OVER (ORDER BY name_bytes, name_rank) AS total_bytes FROM examples) AS e, LATERAL (
                SELECT jsonb_object_keys(e.numbers), 'number'
                UNION ALL
                SELECT key, CASE WHEN value = 'null' THEN 'outdated' WHEN jsonb_typeof(value) = 'boolean' THEN 'boolean'
                    WHEN $3 OR e.event_type = 9 THEN 'text' ELSE 'hidden' END
                FROM jsonb_each(e.texts) WHERE value <> 'null' OR e.has_all_fields IS NULL
                -- The row without a kind counts the events whose fields were read.
                UNION ALL SELECT NULL, NULL
            ) AS f (key, kind)
            WHERE e.total_bytes <= 2000000
            UNION ALL SELECT name_rank, name, events, NULL, NULL, 0 FROM shapes WHERE shape_rank = 1 AND name_rank <= $5
        ), fields AS (
            SELECT name_rank, name, events, field, kind, sum(count)::bigint AS count, CASE WHEN field IS NULL THEN 0
                ELSE row_number() OVER (PARTITION BY name_rank, field IS NULL
                    ORDER BY field LIKE 'data.%%.%%', sum(count) DESC, field COLLATE "C", kind) END AS rank
            FROM found GROUP BY 1, 2, 3, 4, 5)
        SELECT name, field, kind, CASE WHEN kind IS NULL THEN events ELSE count END, (SELECT max(name_rank) > $5 FROM shapes), has_more
        FROM (SELECT *, bool_or(rank > $6 OR kind IS NULL AND count < events) OVER (PARTITION BY name_rank) AS has_more FROM fields) AS f
        WHERE rank <= $6 ORDER BY name_rank, rank$sql$, pipeline.internal_event_filter(p_tenant, p_filters, p_conditions))
    USING p_from, p_to, EXISTS (SELECT FROM control.readable_interactions WHERE tenant = p_tenant), p_name, p_names_max, p_fields_max;
END $$;

-- What a query may lack. A null name means all names, and the key * all fields. A name that only custom events have
-- needs no replay.
-- A cached plan expects every name to be frequent, and would scan a whole partition for one that it lacks.
CREATE FUNCTION internal_event_gaps(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_keys text[],
    p_filters jsonb, p_conditions text[] DEFAULT '{}',
    OUT expired_before timestamptz, OUT replay_needed_before timestamptz, OUT has_hidden_texts boolean)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET jit = off AS $$
BEGIN
    SELECT rows_from INTO expired_before FROM control.retention WHERE revision = '{revision}' AND rows_from > p_from;
    SELECT ends_at INTO replay_needed_before FROM {revision}.named_events_gap
    WHERE ends_at > greatest(p_from, expired_before) AND (p_filters -> 'event_type' ? 'user_interaction') IS NOT FALSE
        AND (EXISTS (SELECT FROM {revision}.named_events_interaction WHERE tenant = p_tenant AND name = p_name)
            OR NOT EXISTS (SELECT FROM {revision}.named_events_custom WHERE tenant = p_tenant AND name = p_name));
    has_hidden_texts := false;
    IF NOT EXISTS (SELECT FROM control.readable_interactions WHERE tenant = p_tenant) THEN
        -- A filter on a hidden text matches nothing, so the fields' own filters are left out.
        EXECUTE format($sql$SELECT EXISTS (SELECT FROM unnest($3) AS key WHERE EXISTS (
                SELECT FROM %s AND e.event_type = 4 AND CASE key WHEN '*' THEN e.texts @? '$.* ? (@.type() == "string")'
                    ELSE jsonb_typeof(e.texts -> substr(key, 6)) = 'string' END OFFSET 0))$sql$,
            pipeline.internal_event_source(p_tenant, p_name, p_filters - p_keys, p_conditions))
        INTO has_hidden_texts USING p_from, p_to, p_keys;
    END IF;
END $$;

-- What the window's events lack of a query's keys. p_compared has the keys that need a number, p_compared_with_null
-- those for which an array will do, and * in p_keys stands for all keys.
-- Rows of 0.4.0 lack a nested field only if they have an object or array, which is stored as null, above it.
CREATE FUNCTION internal_event_key_gaps(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_filters jsonb,
    p_keys text[], p_compared text[], p_compared_with_null text[],
    OUT missing_keys text[], OUT outdated_before timestamptz, OUT has_cut_fields boolean)
LANGUAGE plpgsql STABLE SET enable_seqscan = off SET jit = off AS $$
DECLARE
    source  text := pipeline.internal_event_source(p_tenant, p_name, p_filters);
    needs_columns boolean := p_keys && '{*,version,task_id,session_id}';
    key     text;
    is_seen boolean;
    lacks_nested text;
BEGIN
    missing_keys := '{}';
    FOREACH key IN ARRAY array_remove(p_keys, '*') LOOP
        EXECUTE format('SELECT true FROM %s AND %s ORDER BY e.bucket DESC LIMIT 1', source, CASE
            WHEN key = ANY (p_compared) THEN 'e.numbers ? $3'
            WHEN key LIKE 'data.%' AND key = ANY (p_compared_with_null) THEN '(e.numbers ? $3 OR e.texts ? $3)'
            WHEN key LIKE 'data.%' THEN '(e.numbers ? $3 OR e.texts ->> $3 IS NOT NULL)'
            ELSE pipeline.internal_event_key(p_tenant, key) || ' IS NOT NULL' END)
        INTO is_seen USING p_from, p_to, substr(key, 6);
        IF is_seen IS NULL THEN
            missing_keys := missing_keys || key;
        END IF;
    END LOOP;

    SELECT CASE WHEN '*' = ANY (p_keys) THEN 'true' ELSE string_agg(format(
        $sql$e.texts -> %L = 'null' AND NOT e.numbers ? %2$L AND NOT e.texts ? %2$L$sql$, left(field, n - 1), field), ' OR ') END
    INTO lacks_nested
    FROM unnest(p_keys) AS k, substr(k, 6) AS field, generate_series(2, length(field)) AS n
    WHERE k LIKE 'data.%' AND substr(field, n, 1) = '.';
    IF needs_columns OR lacks_nested IS NOT NULL THEN
        EXECUTE format($sql$SELECT max(e.occurred_at + interval '1 microsecond') FILTER (WHERE e.has_all_fields IS NULL AND ($3 OR %1$s)),
            bool_or(NOT e.has_all_fields AND (%1$s)) FROM %2$s AND e.has_all_fields IS NOT TRUE$sql$,
            coalesce(lacks_nested, 'false'), source)
        INTO outdated_before, has_cut_fields USING p_from, p_to, needs_columns;
    END IF;
END $$;

REVOKE ALL ON FUNCTION internal_event_fields, internal_event_gaps, internal_event_key_gaps FROM PUBLIC;

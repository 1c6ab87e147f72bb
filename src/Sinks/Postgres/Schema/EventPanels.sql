-- The queries of named events, for the API, analyses and Grafana. See docs/send/custom-events.md.
-- The functions internal_event_* take any tenant, so they run with the caller's rights, which Grafana's roles lack.
-- They are not a public interface. A key is data.FIELD, user_id, project_id, tool or event_type. Filters are a JSON
-- object that maps keys to a value, or to an array of allowed values. Event type 4 is user_interaction, and 9 is custom.

-- The SQL for a key's value in row e, as text. Users' text enters a statement only through format's %L.
CREATE FUNCTION internal_event_key(p_tenant text, p_key text) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF p_key LIKE 'data._%' THEN
        RETURN format($sql$coalesce(
                CASE WHEN %2$L::boolean OR e.event_type = 9 OR jsonb_typeof(e.texts -> %1$L) = 'boolean' THEN e.texts ->> %1$L END,
                e.numbers ->> %1$L) COLLATE "C"$sql$,
            substr(p_key, 6), EXISTS (SELECT FROM control.readable_interactions WHERE tenant = p_tenant));
    ELSIF p_key = 'user_id' THEN
        RETURN format('coalesce(%L::jsonb ->> e.user_id, e.user_id)',
            (SELECT jsonb_object_agg(user_id, person_id) FROM control.people WHERE tenant = p_tenant AND person_id <> user_id));
    ELSIF p_key IN ('project_id', 'tool') THEN
        RETURN 'e.' || p_key;
    ELSIF p_key = 'event_type' THEN
        RETURN $sql$CASE e.event_type WHEN 9 THEN 'custom' ELSE 'user_interaction' END$sql$;
    END IF;
    RAISE invalid_parameter_value USING MESSAGE =
        format('%L is not a valid key. Use data.FIELD, user_id, project_id, tool or event_type.', p_key);
END $$;

-- The SQL condition for the tenant's rows that pass the filters. Any id of a merged person selects all of their ids.
-- A fraction has several spellings, such as 0.00001 and 1e-5, so it is also compared as a number.
CREATE FUNCTION internal_event_filter(p_tenant text, p_filters jsonb) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format('e.tenant = %L', p_tenant) || coalesce(string_agg(
        format(' AND (%s = ANY (%L::text[]) OR (e.numbers ->> %L)::float8 = ANY (%L::float8[]))',
            pipeline.internal_event_key(p_tenant, f.key), a.texts, CASE WHEN a.fractions IS NOT NULL THEN substr(f.key, 6) END,
            a.fractions), ''), '')
    FROM jsonb_each(p_filters) AS f, LATERAL (
        SELECT array_agg(coalesce(p.person_id, allowed)) AS texts, array_agg(allowed) FILTER (WHERE f.key LIKE 'data.%'
            AND allowed ~ '[.eE]' AND allowed ~ '^-?[0-9]{1,40}([.][0-9]{1,40})?([eE][-+]?[0-9]{1,2})?$') AS fractions
        FROM jsonb_array_elements_text('[]' || f.value) AS allowed
        LEFT JOIN control.people p ON f.key = 'user_id' AND p.tenant = p_tenant AND p.user_id = allowed) AS a
$$;

-- Runs a statement of internal_event_series for every fourth bucket. PostgreSQL can't compute percentiles in parallel,
-- but it does run expensive branches of a UNION ALL in parallel. Hashing a bucket's rows is faster than sorting them.
-- A bitmap scan reads each page once, although the batches of several partitions overlap in time.
CREATE FUNCTION internal_event_part(p_sql text, p_edges timestamptz[], p_first int)
RETURNS TABLE (bucket int, keys text[], count bigint, numbers bigint, non_numeric bigint, sum float8, min float8,
    max float8, percentiles float8[])
LANGUAGE plpgsql STABLE PARALLEL SAFE COST 1000000 SET enable_sort = off SET enable_seqscan = off SET enable_indexscan = off AS $$
BEGIN
    RETURN QUERY EXECUTE p_sql USING p_edges, p_first;
END $$;

-- One row per bucket and group that has events. Buckets are numbered from 0. Beyond the window's 100 largest groups,
-- each bucket has one row with is_other and without keys. p_value is data.FIELD, or null to count only.
-- The edges must be multiples of 15 minutes.
CREATE FUNCTION internal_event_series(p_tenant text, p_edges timestamptz[], p_name text, p_value text, p_group_by text[],
    p_filters jsonb)
RETURNS TABLE (bucket int, keys text[], is_other boolean, count bigint, missing bigint, non_numeric bigint, sum float8,
    min float8, max float8, mean float8, p50 float8, p95 float8)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' SET max_parallel_workers_per_gather = 3 AS $$
#variable_conflict use_column
DECLARE
    groups_max constant int := 100;
    -- The arguments are the keys, the field, the source, the grouping, and the limit on a bucket's groups.
    template constant text := $sql$
        SELECT n - 1, g.keys, g.count, s.numbers, g.non_numeric, s.sum, s.min, s.max, s.percentiles
        FROM generate_series($2, cardinality($1) - 1, 4) AS n, LATERAL (
            SELECT %1$s AS keys, count(*), count(*) FILTER (WHERE e.texts ? %2$L) AS non_numeric,
                array_agg((e.numbers ->> %2$L)::float8) FILTER (WHERE %2$L IS NOT NULL) AS list
            FROM %3$s AND e.bucket >= $1[n] AND e.bucket < $1[n + 1]
            GROUP BY %4$s HAVING count(*) > 0 LIMIT %5$s
        ) AS g, LATERAL (
            SELECT count(x) AS numbers, sum(x), min(x), max(x),
                percentile_cont(ARRAY[0.5, 0.95]) WITHIN GROUP (ORDER BY x) AS percentiles
            FROM (SELECT unnest(g.list) AS x) AS u
        ) AS s$sql$;
    source text := format('{revision}.named_events e WHERE e.name = %L AND %s', p_name,
        pipeline.internal_event_filter(p_tenant, p_filters));
    group_by text := nullif(array_to_string(ARRAY(
        SELECT pipeline.internal_event_key(p_tenant, key) FROM unnest(p_group_by) AS key), ', '), '');
    group_keys text := format('ARRAY[%s]::text[]', group_by);
    statement text;
    largest text[];
BEGIN
    IF p_value NOT LIKE 'data._%' OR cardinality(p_group_by) > 3 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The value must be data.FIELD, and a group can have at most 3 keys.';
    END IF;
    -- Most queries have few groups. The others return nothing at first, and are repeated with the largest groups.
    LOOP
        statement := format(template, group_keys, substr(p_value, 6), source, coalesce(group_by, '()'), groups_max + 1);
        RETURN QUERY
        WITH parts AS MATERIALIZED (
            SELECT * FROM pipeline.internal_event_part(statement, p_edges, 1)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, p_edges, 2)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, p_edges, 3)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, p_edges, 4))
        SELECT bucket, keys, keys IS NULL, count, CASE WHEN p_value IS NOT NULL THEN count - numbers - non_numeric END,
            CASE WHEN p_value IS NOT NULL THEN non_numeric END, sum, min, max, sum / numbers, percentiles[1], percentiles[2]
        FROM parts WHERE (SELECT count(DISTINCT keys) FROM parts) <= groups_max ORDER BY bucket, keys COLLATE "C";
        EXIT WHEN FOUND OR group_by IS NULL OR largest IS NOT NULL;

        EXECUTE format('SELECT ARRAY(SELECT (%s)::text FROM %s AND e.bucket >= $1 AND e.bucket < $2
            GROUP BY %3$s ORDER BY count(*) DESC, %3$s LIMIT %4$s)', group_keys, source, group_by, groups_max)
        INTO largest USING p_edges[1], p_edges[cardinality(p_edges)];
        group_keys := format('CASE WHEN (%1$s)::text = ANY (%2$L::text[]) THEN %1$s END', group_keys, largest);
        group_by := '1';
    END LOOP;
END $$;

-- For each name, one row with the number of its events and no field, and one row for each field and kind. The kind is
-- number, text or boolean. A row of the kind hidden stands for the texts that aren't readable, and has no field.
-- The most frequent names and fields come first. If has_more_fields is true, the fields' counts can be too low.
--
-- Rows of one shape have the same fields, so only one example of each shape is opened. Senders choose the shapes, so the
-- examples are limited to 20,000 and to 2 MB. The names get equal shares of both, so that one name can't displace others.
CREATE FUNCTION internal_event_fields(p_tenant text, p_from timestamptz, p_to timestamptz, p_filters jsonb, p_name text,
    p_names_max int DEFAULT 1000, p_fields_max int DEFAULT 1000)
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
                GROUP BY e.name, e.event_type, e.shape) AS s
        ), examples AS (
            SELECT s.*, e.*, sum(e.bytes) OVER (PARTITION BY s.name_rank ORDER BY e.bytes / s.count, s.shape_rank) AS name_bytes
            FROM (SELECT * FROM shapes WHERE name_rank <= $5 ORDER BY shape_rank, name_rank LIMIT 20000) AS s, LATERAL (
                -- This estimates the size without reading a large value, which is stored compressed.
                SELECT numbers, texts, (pg_column_size(numbers) + pg_column_size(texts))
                    * CASE WHEN coalesce(pg_column_compression(numbers), pg_column_compression(texts)) IS NULL THEN 1 ELSE 8 END AS bytes
                FROM {revision}.named_events WHERE event_type = s.event_type AND ctid = s.example OFFSET 0) AS e
        ), found AS (
            SELECT e.name_rank, e.name, e.events, 'data.' || CASE WHEN f.kind <> 'hidden' THEN f.key END AS field, f.kind, e.count
            FROM (SELECT *, sum(bytes) OVER (ORDER BY name_bytes, name_rank) AS total_bytes FROM examples) AS e, LATERAL (
                SELECT jsonb_object_keys(e.numbers), 'number'
                UNION ALL
                SELECT key, CASE WHEN jsonb_typeof(value) = 'boolean' THEN 'boolean' WHEN $3 OR e.event_type = 9 THEN 'text' ELSE 'hidden' END
                FROM jsonb_each(e.texts) WHERE value <> 'null'
                -- The row without a kind counts the events whose fields were read.
                UNION ALL SELECT NULL, NULL
            ) AS f (key, kind)
            WHERE e.total_bytes <= 2000000
            UNION ALL SELECT name_rank, name, events, NULL, NULL, 0 FROM shapes WHERE shape_rank = 1 AND name_rank <= $5
        ), fields AS (
            SELECT name_rank, name, events, field, kind, sum(count)::bigint AS count, CASE WHEN field IS NULL THEN 0
                ELSE row_number() OVER (PARTITION BY name_rank, field IS NULL ORDER BY sum(count) DESC, field COLLATE "C", kind) END AS rank
            FROM found GROUP BY 1, 2, 3, 4, 5)
        SELECT name, field, kind, CASE WHEN kind IS NULL THEN events ELSE count END, (SELECT max(name_rank) > $5 FROM shapes), has_more
        FROM (SELECT *, bool_or(rank > $6 OR kind IS NULL AND count < events) OVER (PARTITION BY name_rank) AS has_more FROM fields) AS f
        WHERE rank <= $6 ORDER BY name_rank, rank$sql$, pipeline.internal_event_filter(p_tenant, p_filters))
    USING p_from, p_to, EXISTS (SELECT FROM control.readable_interactions WHERE tenant = p_tenant), p_name, p_names_max, p_fields_max;
END $$;

-- What a query may lack. A null name means all names. A name that only custom events have needs no replay.
-- A cached plan expects every name to be frequent, and would scan a whole partition for one that it lacks.
CREATE FUNCTION internal_event_gaps(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_keys text[],
    p_filters jsonb, OUT expired_before timestamptz, OUT replay_needed_before timestamptz, OUT has_hidden_texts boolean)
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
        EXECUTE format($sql$SELECT EXISTS (SELECT FROM unnest($4) AS key WHERE EXISTS (
                SELECT FROM {revision}.named_events e
                WHERE %s AND e.name = $1 AND e.event_type = 4 AND e.bucket >= $2 AND e.bucket < $3
                    AND jsonb_typeof(e.texts -> substr(key, 6)) = 'string' OFFSET 0))$sql$,
            pipeline.internal_event_filter(p_tenant, p_filters - p_keys))
        INTO has_hidden_texts USING p_name, p_from, p_to, p_keys;
    END IF;
END $$;

-- For Grafana. An empty value or key means none. part is a label for the group: its values, (none) for a missing value,
-- or (other).
CREATE FUNCTION panel_event_series(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_name text,
    p_value text DEFAULT '', p_group_by text[] DEFAULT '{}', p_filters jsonb DEFAULT '{}')
RETURNS TABLE (starts timestamptz, part text, keys text[], is_other boolean, count bigint, missing bigint, non_numeric bigint,
    sum float8, min float8, max float8, mean float8, p50 float8, p95 float8)
LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT edges[s.bucket + 1], coalesce(array_to_string(s.keys, ', ', '(none)'), '(other)'), s.keys, s.is_other, s.count,
        s.missing, s.non_numeric, s.sum, s.min, s.max, s.mean, s.p50, s.p95
    FROM pipeline.panel_edges(p_from, p_to, p_bucket, p_zone) AS edges,
        pipeline.internal_event_series(pipeline.panel_own('pipeline.activity'), edges, p_name, nullif(p_value, ''),
            array_remove(p_group_by, ''), p_filters) AS s
$$;

-- For Grafana's variables: the rows of internal_event_fields. A null name means all names.
CREATE FUNCTION panel_event_fields(p_from timestamptz, p_to timestamptz, p_filters jsonb DEFAULT '{}', p_name text DEFAULT NULL)
RETURNS TABLE (name text, field text, kind text, count bigint, has_more_names boolean, has_more_fields boolean)
LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT * FROM pipeline.internal_event_fields(pipeline.panel_own('pipeline.activity'), p_from, p_to, p_filters, p_name) AS f
    WHERE f.kind IS DISTINCT FROM 'hidden'
$$;

-- The lists of the Custom events dashboard encode their values as 0x and hex digits, so that an event named All isn't
-- read as "All". Any other value was typed, and is returned unchanged. Invalid UTF-8 gives ''.
CREATE FUNCTION panel_event_option(p_value text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    RETURN CASE WHEN p_value ~ '^0x([0-9a-f]{2})*$' THEN convert_from(decode(substr(p_value, 3), 'hex'), 'UTF8') ELSE p_value END;
EXCEPTION WHEN data_exception THEN
    RETURN '';
END $$;

REVOKE ALL ON FUNCTION internal_event_key, internal_event_filter, internal_event_part, internal_event_series,
    internal_event_fields, internal_event_gaps FROM PUBLIC;

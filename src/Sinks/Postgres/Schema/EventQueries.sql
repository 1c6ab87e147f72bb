-- Reads named events as a series, as values or as rows. EventFilters.sql explains keys, filters and conditions.

-- Runs a statement of internal_event_groups for every fourth range. PostgreSQL can't compute percentiles in parallel,
-- but it does run expensive branches of a UNION ALL in parallel. Hashing a range's rows is faster than sorting them.
-- A bitmap scan reads each page once, although the batches of several partitions overlap in time.
CREATE FUNCTION internal_event_part(p_sql text, p_ranges timestamptz[], p_first int, p_edges timestamptz[])
RETURNS TABLE (bucket int, keys text[], count bigint, numbers bigint, non_numeric bigint, sum float8, min float8,
    max float8, percentiles float8[], distinct_count bigint, matching bigint)
LANGUAGE plpgsql STABLE PARALLEL SAFE COST 1000000 SET enable_sort = off SET enable_seqscan = off SET enable_indexscan = off AS $$
BEGIN
    RETURN QUERY EXECUTE p_sql USING p_ranges, p_first, p_edges;
END $$;

-- One row per bucket and group that has events. Buckets are numbered from 0. Beyond the window's 100 largest groups,
-- each bucket has one row with is_other and without keys. p_value is data.FIELD, or null to count only. p_distinct is a
-- key or null, and p_share has conditions. The edges must be whole minutes.
CREATE FUNCTION internal_event_groups(p_tenant text, p_edges timestamptz[], p_name text, p_value text, p_group_by text[],
    p_filters jsonb, p_conditions text[], p_distinct text, p_share text[])
RETURNS TABLE (bucket int, keys text[], is_other boolean, count bigint, missing bigint, non_numeric bigint, sum float8,
    min float8, max float8, mean float8, p50 float8, p95 float8, p99 float8, distinct_count bigint, share float8)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' SET max_parallel_workers_per_gather = 3 AS $$
#variable_conflict use_column
DECLARE
    groups_max constant int := 100;
    -- The arguments are the keys, the bucket, the field, the distinct count, the count for the share, the source, the
    -- grouping, and the limit on a range's groups.
    template constant text := $sql$
        SELECT g.bucket, g.keys, g.count, s.numbers, g.non_numeric, s.sum, s.min, s.max, s.percentiles, g.distinct_count, g.matching
        FROM generate_series($2, cardinality($1) - 1, 4) AS n, LATERAL (
            SELECT %1$s AS keys, %2$s AS bucket, count(*), count(*) FILTER (WHERE e.texts ? %3$L) AS non_numeric,
                array_agg((e.numbers ->> %3$L)::float8) FILTER (WHERE %3$L IS NOT NULL) AS list,
                %4$s::bigint AS distinct_count, %5$s::bigint AS matching
            FROM %6$s AND e.bucket > $1[n] - interval '15 minutes' AND e.bucket < $1[n + 1]
            GROUP BY %7$s HAVING count(*) > 0 LIMIT %8$s
        ) AS g, LATERAL (
            SELECT count(x) AS numbers, sum(x), min(x), max(x),
                percentile_cont(ARRAY[0.5, 0.95, 0.99]) WITHIN GROUP (ORDER BY x) AS percentiles
            FROM (SELECT unnest(g.list) AS x) AS u
        ) AS s$sql$;
    -- A range is read in one scan. The index has 15-minute buckets, so up to 15 buckets of a minute share a range.
    ranges timestamptz[] := ARRAY(SELECT t FROM unnest(p_edges) WITH ORDINALITY AS u (t, n)
        WHERE n IN (1, cardinality(p_edges)) OR extract(epoch FROM t) % 900 = 0 ORDER BY n);
    has_minutes boolean := EXISTS (SELECT FROM unnest(p_edges) AS t WHERE extract(epoch FROM t) % 900 <> 0);
    source text := format('{revision}.named_events e WHERE e.name = %L AND %s', p_name,
            pipeline.internal_event_filter(p_tenant, p_filters, p_conditions))
        || CASE WHEN has_minutes THEN ' AND e.occurred_at >= $1[n] AND e.occurred_at < $1[n + 1]' ELSE '' END;
    group_by text := nullif(array_to_string(ARRAY(
        SELECT pipeline.internal_event_key(p_tenant, key) FROM unnest(p_group_by) AS key), ', '), '');
    group_keys text := format('ARRAY[%s]::text[]', group_by);
    count_distinct text := 'NULL';
    count_matching text := 'NULL';
    statement text;
    largest text[];
BEGIN
    IF p_value NOT LIKE 'data._%' OR cardinality(p_group_by) > 3 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The value must be data.FIELD, and a group can have at most 3 keys.';
    END IF;
    IF p_distinct IS NOT NULL THEN
        count_distinct := format('count(DISTINCT %s)', pipeline.internal_event_key(p_tenant, p_distinct));
    END IF;
    IF cardinality(p_share) > 0 THEN
        count_matching := format('count(*) FILTER (WHERE %s)', pipeline.internal_event_filter(p_tenant, '{}', p_share));
    END IF;
    -- Most queries have few groups. The others return nothing at first, and are repeated with the largest groups.
    LOOP
        statement := format(template, group_keys, CASE WHEN has_minutes THEN 'width_bucket(e.occurred_at, $3) - 1' ELSE 'n - 1' END,
            substr(p_value, 6), count_distinct, count_matching, source,
            coalesce(group_by, '()') || CASE WHEN has_minutes THEN ', 2' ELSE '' END,
            (groups_max + 1) * CASE WHEN has_minutes THEN 15 ELSE 1 END);
        RETURN QUERY
        WITH parts AS MATERIALIZED (
            SELECT * FROM pipeline.internal_event_part(statement, ranges, 1, p_edges)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, ranges, 2, p_edges)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, ranges, 3, p_edges)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, ranges, 4, p_edges))
        SELECT bucket, keys, keys IS NULL, count, CASE WHEN p_value IS NOT NULL THEN count - numbers - non_numeric END,
            CASE WHEN p_value IS NOT NULL THEN non_numeric END, sum, min, max, sum / numbers, percentiles[1], percentiles[2],
            percentiles[3], distinct_count, matching::float8 / count
        FROM parts WHERE (SELECT count(DISTINCT keys) FROM parts) <= groups_max ORDER BY bucket, keys COLLATE "C";
        EXIT WHEN FOUND OR group_by IS NULL OR largest IS NOT NULL;

        EXECUTE format('SELECT ARRAY(SELECT (%s)::text FROM %s GROUP BY %3$s ORDER BY count(*) DESC, %3$s LIMIT %4$s)',
            group_keys, pipeline.internal_event_source(p_tenant, p_name, p_filters, p_conditions), group_by, groups_max)
        INTO largest USING p_edges[1], p_edges[cardinality(p_edges)];
        group_keys := format('CASE WHEN (%1$s)::text = ANY (%2$L::text[]) THEN %1$s END', group_keys, largest);
        group_by := '1';
    END LOOP;
END $$;

-- The numbers in a field, oldest first.
CREATE FUNCTION internal_event_values(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_value text,
    p_group_by text[], p_filters jsonb, p_conditions text[], p_limit int)
RETURNS TABLE (occurred_at timestamptz, keys text[], value float8)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' AS $$
BEGIN
    RETURN QUERY EXECUTE format('SELECT e.occurred_at, ARRAY[%s]::text[] COLLATE "default", (e.numbers ->> $3)::float8
            FROM %s AND e.numbers ? $3 ORDER BY e.bucket, e.occurred_at, e.logged_at, e.log_id, e."offset" LIMIT $4',
        array_to_string(ARRAY(SELECT pipeline.internal_event_key(p_tenant, key) FROM unnest(p_group_by) AS key), ', '),
        pipeline.internal_event_source(p_tenant, p_name, p_filters, p_conditions))
    USING p_from, p_to, substr(p_value, 6), p_limit;
END $$;

-- The time of each group's newest event.
CREATE FUNCTION internal_event_last_times(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_filters jsonb,
    p_group_by text[], p_conditions text[], p_limit int)
RETURNS TABLE (keys text[], occurred_at timestamptz)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' AS $$
BEGIN
    RETURN QUERY EXECUTE format('SELECT ARRAY[%s]::text[] COLLATE "default", max(e.occurred_at) FROM %s GROUP BY 1 LIMIT $3',
        array_to_string(ARRAY(SELECT pipeline.internal_event_key(p_tenant, key) FROM unnest(p_group_by) AS key), ', '),
        pipeline.internal_event_source(p_tenant, p_name, p_filters, p_conditions))
    USING p_from, p_to, p_limit;
END $$;

-- The time of the name's oldest event. The index has the buckets in order, so the search ends with the first one.
CREATE FUNCTION internal_event_first_time(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_filters jsonb,
    OUT first_at timestamptz)
LANGUAGE plpgsql STABLE SET jit = off SET enable_seqscan = off SET enable_bitmapscan = off AS $$
BEGIN
    EXECUTE format('SELECT e.occurred_at FROM %s ORDER BY e.bucket, e.occurred_at LIMIT 1',
        pipeline.internal_event_source(p_tenant, p_name, p_filters))
    INTO first_at USING p_from, p_to;
END $$;

-- The times between a group's events that are longer than p_minimum, and the time after its newest event. No such
-- pause fits into a bin of that length, so only the first and the last event of each bin are sorted.
CREATE FUNCTION internal_event_pauses(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_filters jsonb,
    p_group_by text[], p_conditions text[], p_minimum interval)
RETURNS TABLE (keys text[], starts_at timestamptz, ends_at timestamptz)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' AS $$
BEGIN
    RETURN QUERY EXECUTE format($sql$
        SELECT * FROM (
            SELECT keys, last_at, lead(first_at) OVER (PARTITION BY keys ORDER BY first_at) AS next_at
            FROM (SELECT ARRAY[%s]::text[] COLLATE "default" AS keys, min(e.occurred_at) AS first_at, max(e.occurred_at) AS last_at
                FROM %s GROUP BY 1, date_bin($3, e.occurred_at, 'epoch')) AS bins) AS pauses
        WHERE (next_at - last_at > $3) IS NOT FALSE ORDER BY next_at DESC, last_at DESC$sql$,
        array_to_string(ARRAY(SELECT pipeline.internal_event_key(p_tenant, key) FROM unnest(p_group_by) AS key), ', '),
        pipeline.internal_event_source(p_tenant, p_name, p_filters, p_conditions))
    USING p_from, p_to, p_minimum;
END $$;

-- When a field was last an array or an object, which are stored as null, and when it last had another value. An event
-- also passes a condition if that condition's key, in p_keys, is an array.
CREATE FUNCTION internal_event_last_array(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_filters jsonb,
    p_field text, p_conditions text[], p_keys text[], OUT array_at timestamptz, OUT plain_at timestamptz)
LANGUAGE plpgsql STABLE SET jit = off AS $$
BEGIN
    EXECUTE format($sql$SELECT max(e.occurred_at) FILTER (WHERE e.texts -> $3 = 'null'),
            max(e.occurred_at) FILTER (WHERE e.texts -> $3 <> 'null' OR e.numbers ? $3) FROM %s %s$sql$,
        pipeline.internal_event_source(p_tenant, p_name, p_filters),
        (SELECT string_agg(format($sql$AND (%s OR e.texts -> %L = 'null')$sql$, pipeline.internal_event_condition(p_tenant, c),
            CASE WHEN key LIKE 'data.%' THEN substr(key, 6) END), ' ') FROM unnest(p_conditions, p_keys) AS u (c, key)))
    INTO array_at, plain_at USING p_from, p_to, substr(p_field, 6);
END $$;

CREATE FUNCTION internal_event_is_custom(p_tenant text, p_name text) RETURNS boolean LANGUAGE sql STABLE SET enable_seqscan = off AS $$
    SELECT EXISTS (SELECT FROM {revision}.named_events_custom WHERE tenant = p_tenant AND name = p_name)
$$;

-- A page of events, newest first. It has up to p_limit rows, and about 4 MB of data. If more events follow, it ends with
-- an extra row. The next page starts after the row with the given four values, which are null for the first page.
CREATE FUNCTION internal_event_rows(p_tenant text, p_from timestamptz, p_to timestamptz, p_name text, p_filters jsonb,
    p_conditions text[], p_limit int, p_occurred_at timestamptz, p_logged_at timestamptz, p_log_id int, p_offset bigint)
RETURNS TABLE (occurred_at timestamptz, logged_at timestamptz, log_id int, "offset" bigint, event_type text, user_id text,
    project_id text, tool text, version text, task_id text, session_id text, data text, is_extra boolean)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' SET enable_seqscan = off AS $$
DECLARE
    row_count int := 0;
    bytes     bigint := 0;
BEGIN
    FOR occurred_at, logged_at, log_id, "offset", event_type, user_id, project_id, tool, version, task_id, session_id, data IN
        EXECUTE format($sql$
            SELECT e.occurred_at, e.logged_at, e.log_id, e."offset", %1$s, %2$s, e.project_id, e.tool, e.version, e.task_id,
                e.session_id, (
                    SELECT concat('{', string_agg(to_json(key) || ':' || value, ','), '}') FROM (
                        SELECT key, value FROM jsonb_each_text(e.numbers)
                        UNION ALL SELECT key, value::text FROM jsonb_each(e.texts)
                        WHERE value <> 'null' AND ($3 OR e.event_type = 9 OR jsonb_typeof(value) = 'boolean')) AS f)
            FROM (SELECT * FROM %3$s AND ($5 IS NULL OR (e.occurred_at, e.logged_at, e.log_id, e."offset") < ($5, $6, $7, $8))
                ORDER BY %4$s LIMIT $4) AS e
            ORDER BY %4$s$sql$,
            pipeline.internal_event_key(p_tenant, 'event_type'), pipeline.internal_event_key(p_tenant, 'user_id'),
            pipeline.internal_event_source(p_tenant, p_name, p_filters, p_conditions),
            'e.bucket DESC, e.occurred_at DESC, e.logged_at DESC, e.log_id DESC, e."offset" DESC')
        USING p_from, least(p_to, p_occurred_at + interval '1 microsecond'),
            EXISTS (SELECT FROM control.readable_interactions WHERE tenant = p_tenant), p_limit + 1,
            p_occurred_at, p_logged_at, p_log_id, p_offset
    LOOP
        is_extra := row_count = p_limit OR bytes >= 4000000;
        RETURN NEXT;
        EXIT WHEN is_extra;
        row_count := row_count + 1;
        bytes := bytes + octet_length(data);
    END LOOP;
END $$;

REVOKE ALL ON FUNCTION internal_event_part, internal_event_groups, internal_event_values,
    internal_event_last_times, internal_event_first_time, internal_event_pauses, internal_event_last_array,
    internal_event_is_custom, internal_event_rows FROM PUBLIC;

-- Computes a series of events with PostgreSQL's own aggregates, for Grafana and for series that are too large for a host.

-- Runs a statement of internal_event_groups for every fourth range. PostgreSQL can't compute percentiles in parallel,
-- but it does run expensive branches of a UNION ALL in parallel. Hashing a range's rows is faster than sorting them.
CREATE FUNCTION internal_event_part(p_sql text, p_ranges timestamptz[], p_first int, p_minutes int[])
RETURNS TABLE (bucket int, keys text[], count bigint, numbers bigint, non_numeric bigint, sum float8, min float8,
    max float8, mean float8, p50 float8, p95 float8, p99 float8, distinct_count bigint, share float8)
LANGUAGE plpgsql STABLE PARALLEL SAFE COST 1000000 SET enable_sort = off SET enable_memoize = off AS $$
BEGIN
    RETURN QUERY EXECUTE p_sql USING p_ranges, p_first, p_minutes;
END $$;

-- The statement for internal_event_part. The arguments are SQL, except for the keys p_value and p_distinct. p_limit is the
-- most rows of a range.
CREATE FUNCTION internal_event_cells(p_source text, p_keys text, p_bucket text, p_grouping text, p_value text, p_distinct text,
    p_share text, p_limit bigint)
RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format($sql$
        SELECT g.bucket, g.keys, g.count, s.numbers, g.non_numeric, s.sum, s.min, s.max, s.sum / s.numbers, s.p[1], s.p[2], s.p[3],
            %1$s::bigint, g.matching::float8 / g.count
        FROM generate_series($2, cardinality($1) - 1, 4) AS n, LATERAL (
            SELECT %2$s AS keys, %3$s AS bucket, count(*), %4$s::bigint AS non_numeric, %5$s::float8[] AS list,
                %6$s::text[] AS texts, %7$s::bigint AS matching
            FROM %8$s GROUP BY %9$s HAVING count(*) > 0 LIMIT %10$L
        ) AS g, LATERAL (
            SELECT count(x) AS numbers, sum(x), min(x), max(x), percentile_cont(ARRAY[0.5, 0.95, 0.99]) WITHIN GROUP (ORDER BY x) AS p
            FROM (SELECT unnest(g.list) AS x) AS u
        ) AS s$sql$,
        CASE WHEN p_distinct IS NULL THEN 'NULL' ELSE '(SELECT count(x) FROM (SELECT DISTINCT unnest(g.texts) COLLATE "C" AS x) AS u)' END,
        p_keys, p_bucket,
        CASE WHEN p_value IS NULL THEN 'NULL' ELSE format('count(*) FILTER (WHERE %s > 0 AND %s IS NULL)',
            pipeline.internal_event_key(p_value, 'code'), pipeline.internal_event_key(p_value, 'number')) END,
        CASE WHEN p_value IS NULL THEN 'NULL' ELSE format('array_agg(%s)', pipeline.internal_event_key(p_value, 'number')) END,
        CASE WHEN p_distinct IS NULL THEN 'NULL' ELSE format('array_agg(%s)', pipeline.internal_event_key(p_distinct)) END,
        coalesce('count(*) FILTER (WHERE ' || p_share || ')', 'NULL'), p_source, p_grouping, p_limit)
$$;

-- One row per bucket and group that has events. Buckets are numbered from 0. Beyond the p_groups groups with the highest
-- p_top_by in the window, each bucket has one row with is_other and without keys. p_value is data.FIELD, or null to
-- count only. p_distinct is a key or null, and p_share has conditions. The edges must be whole minutes.
CREATE FUNCTION internal_event_groups(p_tenant text, p_edges timestamptz[], p_types smallint[], p_name text, p_value text,
    p_group_by text[], p_filters jsonb, p_conditions text[], p_distinct text, p_share text[], p_groups int, p_top_by text)
RETURNS TABLE (bucket int, keys text[], is_other boolean, count bigint, missing bigint, non_numeric bigint, sum float8,
    min float8, max float8, mean float8, p50 float8, p95 float8, p99 float8, distinct_count bigint, share float8)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' SET max_parallel_workers_per_gather = 3 SET extra_float_digits = 1 AS $$
#variable_conflict use_column
DECLARE
    -- A range is read in one scan. Each decompresses the blocks that it overlaps, so few events get few ranges.
    per_range int := (SELECT ceil((cardinality(p_edges) - 1) / least(32, 4 * ceil(coalesce(sum(events), 1) / 200000.0)))
        FROM pipeline.internal_event_blocks(p_tenant, p_edges[1], p_edges[cardinality(p_edges)], p_types, p_name));
    ranges timestamptz[] := ARRAY(SELECT t FROM unnest(p_edges) WITH ORDINALITY AS u (t, n)
        WHERE (n - 1) % greatest(per_range, 1) = 0 OR n = cardinality(p_edges) ORDER BY n);
    whole timestamptz[] := ARRAY[p_edges[1], p_edges[cardinality(p_edges)]];
    minutes int[] := ARRAY(SELECT pipeline.internal_event_minute(t) FROM unnest(p_edges) AS t);
    group_by text := nullif(array_to_string(ARRAY(SELECT pipeline.internal_event_key(key) FROM unnest(p_group_by) AS key), ', '), '');
    group_keys text := format('ARRAY[%s]::text[]', group_by);
    filter record := pipeline.internal_event_filter(p_tenant, p_filters, p_conditions);
    part record := pipeline.internal_event_filter(p_tenant, '{}', p_share);
    source text := pipeline.internal_event_source(p_tenant, p_types, p_name, filter.keys || part.keys || p_group_by || p_value || p_distinct,
        '$1[n]', '$1[n + 1]', CASE WHEN per_range > 1 THEN 'minute' END) || ' WHERE ' || filter.sql;
    matches text := CASE WHEN part.keys <> '{}' THEN part.sql END;
    statement text;
    has_more boolean := false;
    largest text[];
    firsts text[];
BEGIN
    IF p_value NOT LIKE 'data._%' OR cardinality(p_group_by) > 3 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The value must be data.FIELD, and a group can have at most 3 keys.';
    ELSIF (CASE p_top_by WHEN 'count' THEN true WHEN 'share' THEN cardinality(p_share) > 0 WHEN 'distinct_count' THEN p_distinct IS NOT NULL
        ELSE p_top_by IN ('sum', 'min', 'max', 'mean', 'p50', 'p95', 'p99') AND p_value IS NOT NULL END) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = 'top_by must be count, or another statistic that the query computes.';
    END IF;
    -- Most queries have few groups. The others are found out by their first events, or else return nothing at first.
    IF group_by IS NOT NULL THEN
        SELECT count(*) > p_groups INTO has_more FROM pipeline.internal_event_part(pipeline.internal_event_cells(
            format('(SELECT * FROM %s LIMIT %s) AS e', source, 20::bigint * p_groups), group_keys, '0', group_by, NULL, NULL, NULL, NULL),
            whole, 1, NULL);
    END IF;
    LOOP
        IF has_more THEN
            EXECUTE format($sql$SELECT array_agg(keys::text), array_agg(keys[1]) FROM (SELECT keys FROM pipeline.internal_event_part($1, $2, 1, NULL)
                    ORDER BY %s DESC NULLS LAST, count DESC, keys COLLATE "C" LIMIT $3) AS top$sql$,
                CASE p_top_by WHEN 'sum' THEN 'coalesce(sum, 0)' ELSE p_top_by END)
            INTO largest, firsts USING pipeline.internal_event_cells(source, group_keys, '0', group_by,
                CASE WHEN p_top_by NOT IN ('count', 'share', 'distinct_count') THEN p_value END,
                CASE p_top_by WHEN 'distinct_count' THEN p_distinct END, CASE p_top_by WHEN 'share' THEN matches END, NULL), whole, p_groups;
            -- Comparing one text is much faster than writing an array as text.
            group_keys := format('CASE WHEN %s THEN %s END', CASE WHEN cardinality(p_group_by) = 1
                THEN format('%1$s = ANY (%2$L::text[]) OR %3$L AND %1$s IS NULL', group_by, firsts, array_position(firsts, NULL) IS NOT NULL)
                ELSE format('(%s)::text = ANY (%L::text[])', group_keys, largest) END, group_keys);
            group_by := '1';
        END IF;
        statement := pipeline.internal_event_cells(source, group_keys, CASE WHEN per_range > 1 THEN 'width_bucket(e.minute, $3) - 1' ELSE 'n - 1' END,
            coalesce(group_by, '()') || CASE WHEN per_range > 1 THEN ', 2' ELSE '' END, p_value, p_distinct, matches,
            (p_groups + 1::bigint) * per_range);
        RETURN QUERY
        WITH parts AS MATERIALIZED (
            SELECT * FROM pipeline.internal_event_part(statement, ranges, 1, minutes)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, ranges, 2, minutes)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, ranges, 3, minutes)
            UNION ALL SELECT * FROM pipeline.internal_event_part(statement, ranges, 4, minutes))
        SELECT bucket, keys, keys IS NULL, count, count - numbers - non_numeric, non_numeric, sum, min, max, mean, p50, p95, p99,
            distinct_count, share
        FROM parts WHERE (SELECT count(DISTINCT keys) FROM parts) <= p_groups ORDER BY bucket, keys COLLATE "C";
        EXIT WHEN FOUND OR group_by IS NULL OR has_more;
        has_more := true;
    END LOOP;
END $$;

REVOKE ALL ON FUNCTION internal_event_part, internal_event_cells, internal_event_groups FROM PUBLIC;

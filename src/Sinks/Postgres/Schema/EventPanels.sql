-- The queries of named events for Grafana. They return no single events. See docs/analyze/dashboards.md.

-- An empty value, key or condition means none. part is a label for the group: its values, (none) for a missing value,
-- or (other).
CREATE FUNCTION panel_event_series(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_name text,
    p_value text DEFAULT '', p_group_by text[] DEFAULT '{}', p_filters jsonb DEFAULT '{}', p_conditions text[] DEFAULT '{}',
    p_distinct text DEFAULT '', p_share text[] DEFAULT '{}')
RETURNS TABLE (starts timestamptz, part text, keys text[], is_other boolean, count bigint, missing bigint, non_numeric bigint,
    sum float8, min float8, max float8, mean float8, p50 float8, p95 float8, p99 float8, distinct_count bigint, share float8)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    edges timestamptz[];
BEGIN
    IF EXISTS (SELECT FROM (SELECT 1, unnest(p_conditions) UNION ALL SELECT 2, unnest(p_share)) AS c (list, condition),
            substring(condition FROM '^((?:\\.|[^\\=<>!]|!(?!=))+)=(?!null$|[<>!])') AS key
        GROUP BY list, key HAVING count(key) > 1) THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'Two conditions use = for one key, and all must match. To allow several values, put an array of them in p_filters.';
    END IF;
    IF p_bucket IS DISTINCT FROM 'minute' THEN
        edges := pipeline.panel_edges(p_from, p_to, p_bucket, p_zone);
    ELSIF p_to - p_from <= interval '25 hours' THEN
        edges := ARRAY(SELECT generate_series(date_bin('1 minute', p_from, '2000-01-01 00:00Z'),
            p_to + interval '59.999999 seconds', interval '1 minute'));
    ELSE
        RAISE invalid_parameter_value USING MESSAGE = 'Buckets of a minute need a time range of at most a day.';
    END IF;
    RETURN QUERY
    SELECT edges[s.bucket + 1], coalesce(array_to_string(s.keys, ', ', '(none)'), '(other)'), s.keys, s.is_other, s.count,
        s.missing, s.non_numeric, s.sum, s.min, s.max, s.mean, s.p50, s.p95, s.p99, s.distinct_count, s.share
    FROM pipeline.internal_event_groups(pipeline.internal_own('pipeline.activity'), edges, p_name, nullif(p_value, ''),
        array_remove(p_group_by, ''), p_filters, array_remove(p_conditions, ''), nullif(p_distinct, ''), array_remove(p_share, '')) AS s;
END $$;

-- For Grafana's variables: the rows of internal_event_fields, for whole 15-minute buckets. A null name means all names.
CREATE FUNCTION panel_event_fields(p_from timestamptz, p_to timestamptz, p_filters jsonb DEFAULT '{}', p_name text DEFAULT NULL)
RETURNS TABLE (name text, field text, kind text, count bigint, has_more_names boolean, has_more_fields boolean)
LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT * FROM pipeline.internal_event_fields(pipeline.internal_own('pipeline.activity'),
        date_bin('15 minutes', p_from, '2000-01-01 00:00Z'),
        date_bin('15 minutes', p_to + interval '899.999999 seconds', '2000-01-01 00:00Z'), p_filters, p_name) AS f
    WHERE f.field IS NOT NULL OR f.kind IS NULL
$$;

-- The lists of the Custom events dashboard encode their values as 0x and hex digits, so that an event named All isn't
-- read as "All". Any other value was typed, and is returned unchanged. Invalid UTF-8 gives ''.
CREATE FUNCTION panel_event_option(p_value text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    RETURN CASE WHEN p_value ~ '^0x([0-9a-f]{2})*$' THEN convert_from(decode(substr(p_value, 3), 'hex'), 'UTF8') ELSE p_value END;
EXCEPTION WHEN data_exception THEN
    RETURN '';
END $$;

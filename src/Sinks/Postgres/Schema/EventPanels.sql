-- The queries of events for Grafana. They return no single events. See docs/analyze/dashboards.md.

-- The numbers of the types that a type and a name select. It also checks that the window's events are all in blocks.
CREATE FUNCTION internal_event_types(p_from timestamptz, p_type text, p_name text) RETURNS smallint[] LANGUAGE plpgsql STABLE AS $$
DECLARE
    names text[] := pipeline.internal_event_type_names();
    type  smallint := array_position(names, p_type);
BEGIN
    IF (SELECT unbuilt_before FROM pipeline.internal_event_gaps(p_from)) IS NOT NULL THEN
        RAISE object_not_in_prerequisite_state USING MESSAGE =
            'After the upgrade, Pipeline is still preparing the events of this time range for queries. Try again later.';
    ELSIF p_type IS NULL THEN
        RETURN '{4,9}';
    ELSIF type IS NULL THEN
        RAISE invalid_parameter_value USING MESSAGE = format('The type must be one of %s.', array_to_string(names, ', '));
    ELSIF p_name IS NOT NULL AND type NOT IN (4, 9) THEN
        RAISE invalid_parameter_value USING MESSAGE = 'Only custom events and interactions have a name. Pass an empty one.';
    END IF;
    RETURN ARRAY[type];
END $$;
REVOKE ALL ON FUNCTION internal_event_types FROM PUBLIC;

-- An empty name, type, value, key or condition means none. part is a label for the group: its values, (none) for a missing value,
-- or (other).
CREATE FUNCTION panel_event_series(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_name text DEFAULT '',
    p_value text DEFAULT '', p_group_by text[] DEFAULT '{}', p_filters jsonb DEFAULT '{}', p_conditions text[] DEFAULT '{}',
    p_distinct text DEFAULT '', p_share text[] DEFAULT '{}', p_type text DEFAULT '', p_groups int DEFAULT 100,
    p_top_by text DEFAULT 'count')
RETURNS TABLE (starts timestamptz, part text, keys text[], is_other boolean, count bigint, missing bigint, non_numeric bigint,
    sum float8, min float8, max float8, mean float8, p50 float8, p95 float8, p99 float8, distinct_count bigint, share float8)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    tenant text := pipeline.internal_own('pipeline.activity');
    edges  timestamptz[];
    rows   bigint;
BEGIN
    IF (p_groups BETWEEN 1 AND 10000) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The number of groups must be from 1 to 10000.';
    END IF;
    -- Without a type, an empty name matches no event.
    p_type := nullif(p_type, '');
    p_name := CASE WHEN p_type IS NULL THEN coalesce(p_name, '') ELSE nullif(p_name, '') END;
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
    FROM pipeline.internal_event_groups(tenant, edges, pipeline.internal_event_types(edges[1], p_type, p_name), p_name,
        nullif(p_value, ''), array_remove(p_group_by, ''), p_filters, array_remove(p_conditions, ''), nullif(p_distinct, ''),
        array_remove(p_share, ''), p_groups, p_top_by) AS s;
    GET DIAGNOSTICS rows = ROW_COUNT;
    IF rows > 200000 AND p_groups > 100 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'The series has more than 200000 rows. Use fewer groups or larger buckets.';
    END IF;
END $$;

-- For Grafana's variables: the rows of internal_event_fields, for whole 15-minute buckets. A null name means all names.
-- The events of a type without names are listed under an empty name.
CREATE FUNCTION panel_event_fields(p_from timestamptz, p_to timestamptz, p_filters jsonb DEFAULT '{}', p_name text DEFAULT NULL,
    p_type text DEFAULT '', p_fields int DEFAULT 1000)
RETURNS TABLE (name text, field text, kind text, count bigint, has_more_names boolean, has_more_fields boolean)
LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT f.* FROM pipeline.internal_own('pipeline.activity') AS tenant, date_bin('15 minutes', p_from, '2000-01-01 00:00Z') AS start,
        LATERAL (SELECT CASE WHEN p_type <> '' THEN nullif(p_name, '') ELSE p_name END) AS n (name),
        pipeline.internal_event_fields(tenant, start, date_bin('15 minutes', p_to + interval '899.999999 seconds', '2000-01-01 00:00Z'),
            pipeline.internal_event_types(start, nullif(p_type, ''), n.name), n.name, p_filters, least(p_fields, 1000)) AS f
$$;

-- The lists of the Events dashboard encode their values as 0x and hex digits, so that an event named All isn't
-- read as "All". Any other value was typed, and is returned unchanged. Invalid UTF-8 gives ''.
CREATE FUNCTION panel_event_option(p_value text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    RETURN CASE WHEN p_value ~ '^0x([0-9a-f]{2})*$' THEN convert_from(decode(substr(p_value, 3), 'hex'), 'UTF8') ELSE p_value END;
EXCEPTION WHEN data_exception THEN
    RETURN '';
END $$;

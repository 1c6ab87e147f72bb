-- Turns the keys and filters of a query of named events into SQL. See "Named events" in src/Sinks/README.md.
-- The functions internal_event_* take any tenant, so they run with the caller's rights, which Grafana's roles lack.
-- They are not a public interface. Event type 4 is user_interaction, and 9 is custom.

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
    ELSIF p_key IN ('project_id', 'tool', 'version', 'task_id', 'session_id') THEN
        RETURN 'e.' || p_key;
    ELSIF p_key = 'event_type' THEN
        RETURN $sql$CASE e.event_type WHEN 9 THEN 'custom' ELSE 'user_interaction' END$sql$;
    END IF;
    RAISE invalid_parameter_value USING MESSAGE = format(
        '%L is not a valid key. Use data.FIELD, user_id, project_id, tool, version, task_id, session_id or event_type.', p_key);
END $$;

-- The SQL condition that a key has a value, or one of an array of values. Any id of a merged person selects all of their
-- ids. A fraction has several spellings, such as 0.00001 and 1e-5, so it is also compared as a number.
CREATE FUNCTION internal_event_equals(p_tenant text, p_key text, p_values jsonb) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format('(%s = ANY (%L::text[]) OR (e.numbers ->> %L)::float8 = ANY (%L::float8[]))',
        pipeline.internal_event_key(p_tenant, p_key), texts, CASE WHEN fractions IS NOT NULL THEN substr(p_key, 6) END, fractions)
    FROM (
        SELECT array_agg(coalesce(p.person_id, allowed)) AS texts, array_agg(allowed) FILTER (WHERE p_key LIKE 'data.%'
            AND allowed ~ '[.eE]' AND allowed ~ '^-?[0-9]{1,40}([.][0-9]{1,40})?([eE][-+]?[0-9]{1,2})?$') AS fractions
        FROM jsonb_array_elements_text('[]' || p_values) AS allowed
        LEFT JOIN control.people p ON p_key = 'user_id' AND p.tenant = p_tenant AND p.user_id = allowed) AS a
$$;

-- The SQL condition for a text such as data.ms>=1000. It splits the text as KeyFilter.cs does.
CREATE FUNCTION internal_event_condition(p_tenant text, p_condition text) RETURNS text LANGUAGE plpgsql STABLE AS $$
DECLARE
    parts text[] := regexp_match(p_condition, '^((?:\\.|[^\\=<>!]|!(?!=))+)(!=|[<>]=?|=)(.*)$');
    key   text := regexp_replace(parts[1], '\\([\\,=<>!])', '\1', 'g');
BEGIN
    IF parts[2] IN ('=', '!=') THEN
        RETURN format(CASE parts[2] WHEN '=' THEN '%s' ELSE '%s IS NOT TRUE' END,
            pipeline.internal_event_equals(p_tenant, key, to_jsonb(parts[3])));
    ELSIF key LIKE 'data._%' AND parts[3] ~ '^[-+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]+)?$' THEN
        RETURN format('(e.numbers ->> %L)::float8 %s %L::float8', substr(key, 6), parts[2], parts[3]);
    END IF;
    RAISE invalid_parameter_value USING MESSAGE = format(
        '%L is not a valid filter. Write KEY=VALUE or KEY!=VALUE, or compare a field with a number, as in data.ms>=1000.', p_condition);
END $$;

-- The SQL condition for the tenant's rows that pass all filters and conditions. Filters are a JSON object that maps keys
-- to a value, or to an array of allowed values.
CREATE FUNCTION internal_event_filter(p_tenant text, p_filters jsonb, p_conditions text[] DEFAULT '{}') RETURNS text
LANGUAGE sql STABLE AS $$
    SELECT array_to_string(format('e.tenant = %L', p_tenant)
        || ARRAY(SELECT pipeline.internal_event_equals(p_tenant, key, value) FROM jsonb_each(p_filters))
        || ARRAY(SELECT pipeline.internal_event_condition(p_tenant, c) FROM unnest(p_conditions) AS c), ' AND ')
$$;

-- The FROM and WHERE clauses for the matching rows that occurred from the statement's $1 until its $2.
CREATE FUNCTION internal_event_source(p_tenant text, p_name text, p_filters jsonb, p_conditions text[] DEFAULT '{}') RETURNS text
LANGUAGE sql STABLE AS $$
    SELECT format($sql$ {revision}.named_events e WHERE e.name = %L AND %s
            AND e.bucket > $1 - interval '15 minutes' AND e.bucket < $2 AND e.occurred_at >= $1 AND e.occurred_at < $2$sql$,
        p_name, pipeline.internal_event_filter(p_tenant, p_filters, p_conditions))
$$;

REVOKE ALL ON FUNCTION internal_event_key, internal_event_equals, internal_event_condition, internal_event_filter,
    internal_event_source FROM PUBLIC;

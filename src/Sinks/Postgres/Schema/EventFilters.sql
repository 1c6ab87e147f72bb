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
-- ids. A text selects exactly its group, unless p_is_exact is false: then it also matches a boolean in any letter case, and
-- a number in any notation, such as 0.00001 and 1e-5. A long text is cut as NamedEvent.Shorten cuts the stored ones.
CREATE FUNCTION internal_event_equals(p_tenant text, p_key text, p_values jsonb, p_is_exact boolean DEFAULT true) RETURNS text
LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF p_values @? '$[*] ? (@ == null || @.type() == "object")' THEN
        RAISE invalid_parameter_value USING MESSAGE = format(
            'The filter for %L must be a text, a number, a boolean or an array of them. For events without a value, use the condition %1$s=null.', p_key);
    ELSIF p_key = 'event_type' AND NOT '["custom", "user_interaction"]' @> p_values THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The event_type must be custom or user_interaction.';
    END IF;
    RETURN (
        SELECT format('(%s = ANY (%L::text[]) OR (e.numbers ->> %L)::float8 = ANY (%L::float8[]) OR e.texts -> %L = %L::jsonb)',
            pipeline.internal_event_key(p_tenant, p_key), texts, CASE WHEN fractions IS NOT NULL THEN substr(p_key, 6) END, fractions,
            substr(p_key, 6), flag)
        FROM (
            SELECT array_agg(coalesce(p.person_id,
                    CASE WHEN length(allowed) > 256 THEN left(allowed, 256) || convert_from('\xe280a6', 'UTF8') ELSE allowed END)) AS texts,
                array_agg(allowed) FILTER (WHERE p_key LIKE 'data.%' AND (NOT p_is_exact OR jsonb_typeof(item) = 'number')
                    AND allowed ~ '[.eE]' AND allowed ~ '^-?[0-9]{1,40}([.][0-9]{1,40})?([eE][-+]?[0-9]{1,2})?$') AS fractions,
                min(lower(allowed)) FILTER (WHERE p_key LIKE 'data.%' AND NOT p_is_exact
                    AND lower(allowed) IN ('true', 'false') AND allowed <> lower(allowed)) AS flag
            FROM jsonb_array_elements('[]' || p_values) AS item CROSS JOIN LATERAL (SELECT item #>> '{}') AS t (allowed)
            LEFT JOIN control.people p ON p_key = 'user_id' AND p.tenant = p_tenant AND p.user_id = allowed) AS a);
END $$;

-- The SQL condition for a text such as data.ms>=1000. It accepts and rejects the same spellings as KeyFilter.cs.
CREATE FUNCTION internal_event_condition(p_tenant text, p_condition text) RETURNS text LANGUAGE plpgsql STABLE AS $$
DECLARE
    spaces   constant text := ' \t\n\r\u00a0\u3000';
    quotes   constant text := '"''`\u201c\u201d\u2018\u2019\u201e\u00ab\u00bb\u300c\u300d';
    no_value constant text := '^([Nn][Uu][Ll][Ll]|None|undefined|\(none\))$';
    parts    text[] := regexp_match(p_condition, format('^((?:\\.|[^\\=<>!]|!(?!=))+)([<>][=<>!~]*|!?=[=<>!~%s]*)(.*)$', spaces));
    key      text := regexp_replace(parts[1], format('\\([\\,=<>!%s])', spaces), '\1', 'g');
    -- Null if a space comes before the operator.
    operator text := CASE WHEN parts[1] !~ format('^(?:\\.|[^\\])*[%s]$', spaces) THEN parts[2] END;
    value    text := parts[3];
    is_exact boolean := starts_with(value, '\');
    meant    text;
BEGIN
    IF operator IN ('=', '!=') AND value = 'null' AND key <> 'event_type' THEN
        -- An array or an object is a value too. It is stored as null.
        RETURN format($sql$(%s IS NOT NULL OR e.texts -> %L = 'null') IS %s TRUE$sql$, pipeline.internal_event_key(p_tenant, key),
            CASE WHEN key LIKE 'data.%' THEN substr(key, 6) END, CASE operator WHEN '=' THEN 'NOT' END);
    ELSIF operator IN ('=', '!=') AND (is_exact OR key = 'event_type'
        OR value !~ format('%s|^[%s]|[%s]$|[ ,;&|]data\.[^=<>]{1,130}[=<>]', no_value, quotes, spaces)) THEN
        RETURN pipeline.internal_event_equals(p_tenant, key, to_jsonb(substr(value, 1 + is_exact::int)), is_exact)
            || CASE operator WHEN '=' THEN '' ELSE ' IS NOT TRUE' END;
    ELSIF operator IN ('>', '>=', '<', '<=') AND key LIKE 'data._%'
        AND value ~ '^[\t-\r ]*[-+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]+)?[\t-\r ]*$' THEN
        RETURN format('(e.numbers ->> %L)::float8 %s %L::float8', substr(key, 6), operator, value);
    END IF;
    meant := rtrim(parts[1])
        || CASE WHEN parts[2] ~ '!|<>' THEN '!=' ELSE concat(substring(parts[2] FROM '[<>]'), substring(parts[2] FROM '=')) END
        || regexp_replace(regexp_replace(value, no_value, 'null'), format('^[%1$s]+|[%1$s]+$', quotes || spaces), '', 'g');
    RAISE invalid_parameter_value USING MESSAGE = format(
        '%L is not a valid filter. %sWrite KEY=VALUE, KEY!=VALUE or KEY=null, or compare a field with a number, as in data.ms>=1000. To match a text as it is, put a backslash before it.',
        p_condition, CASE WHEN meant <> p_condition AND parts[2] !~ '~' THEN format('Did you mean %s? ', meant) END);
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

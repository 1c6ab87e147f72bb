-- Turns the filters of a query of events into SQL, for Grafana. EventFilter.cs gives them the same meaning.

-- The SQL condition that a key has a value, or one of an array of values. Any id of a merged person selects all of their
-- ids. A text selects exactly its group, unless p_is_exact is false: then it also matches a boolean in any letter case, and
-- a number in any notation, such as 0.00001 and 1e-5. A long text is cut as FieldValue.Shorten cuts the stored ones.
CREATE FUNCTION internal_event_equals(p_tenant text, p_key text, p_values jsonb, p_is_exact boolean DEFAULT true) RETURNS text
LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF p_values @? '$[*] ? (@ == null || @.type() == "object")' THEN
        RAISE invalid_parameter_value USING MESSAGE = format(
            'The filter for %L must be a text, a number, a boolean or an array of them. For events without a value, use the condition %1$s=null.', p_key);
    ELSIF p_key = 'event_type' AND NOT to_jsonb(pipeline.internal_event_type_names()) @> p_values THEN
        RAISE invalid_parameter_value USING MESSAGE = format('The event_type must be one of %s.',
            array_to_string(pipeline.internal_event_type_names(), ', '));
    END IF;
    RETURN (
        SELECT format('(%s = ANY (%L::text[]) OR %s = ANY (%L::float8[]) OR %s = %L::smallint)', pipeline.internal_event_key(p_key), texts,
            pipeline.internal_event_key(p_key, 'number'), coalesce(fractions, '{}'), pipeline.internal_event_key(p_key, 'code'),
            CASE flag WHEN 'false' THEN 2 WHEN 'true' THEN 3 END)
        FROM (
            SELECT array_agg(coalesce(p.person_id,
                    CASE WHEN length(allowed) > 256 THEN left(allowed, 256) || convert_from('\xe280a6', 'UTF8') ELSE allowed END)) AS texts,
                array_agg(allowed) FILTER (WHERE p_key LIKE 'data.%' AND (NOT p_is_exact OR jsonb_typeof(item) = 'number')
                    AND allowed ~ '[.eE]' AND allowed ~ '^-?[0-9]{1,40}([.][0-9]{1,40})?([eE][-+]?[0-9]{1,2})?$') AS fractions,
                min(lower(allowed)) FILTER (WHERE p_key LIKE 'data.%' AND NOT p_is_exact
                    AND lower(allowed) IN ('true', 'false') AND allowed <> lower(allowed)) AS flag
            FROM jsonb_array_elements('[]' || p_values) AS item CROSS JOIN LATERAL (SELECT item #>> '{}') AS t (allowed)
            LEFT JOIN pipeline.internal_event_people(p_tenant) AS p ON p_key = 'user_id' AND p.user_id = allowed) AS a);
END $$;

-- The SQL condition for a text such as data.ms>=1000. It accepts and rejects the same spellings as KeyFilter.cs.
CREATE FUNCTION internal_event_condition(p_tenant text, p_condition text, OUT key text, OUT operator text, OUT sql text)
LANGUAGE plpgsql STABLE AS $$
DECLARE
    spaces   constant text := ' \t\n\r\u00a0\u3000';
    quotes   constant text := '"''`\u201c\u201d\u2018\u2019\u201e\u00ab\u00bb\u300c\u300d';
    no_value constant text := '^([Nn][Uu][Ll][Ll]|None|undefined|\(none\))$';
    parts    text[] := regexp_match(p_condition, format('^((?:\\.|[^\\=<>!]|!(?!=))+)([<>][=<>!~]*|!?=[=<>!~%s]*)(.*)$', spaces));
    value    text := parts[3];
    is_exact boolean := starts_with(value, '\');
    meant    text;
BEGIN
    key := regexp_replace(parts[1], format('\\([\\,=<>!%s])', spaces), '\1', 'g');
    -- Null if a space comes before the operator.
    operator := CASE WHEN parts[1] !~ format('^(?:\\.|[^\\])*[%s]$', spaces) THEN parts[2] END;
    IF operator IN ('=', '!=') AND value = 'null' AND key <> 'event_type' THEN
        -- An array or an object is a value too. It has the code 1.
        sql := format('(%s IS NOT NULL OR %s = 1) IS %s TRUE', pipeline.internal_event_key(key), pipeline.internal_event_key(key, 'code'),
            CASE operator WHEN '=' THEN 'NOT' END);
    ELSIF operator IN ('=', '!=') AND (is_exact OR key = 'event_type'
        OR value !~ format('%s|^[%s]|[%s]$|[ ,;&|]data\.[^=<>]{1,130}[=<>]', no_value, quotes, spaces)) THEN
        sql := pipeline.internal_event_equals(p_tenant, key, to_jsonb(substr(value, 1 + is_exact::int)), is_exact)
            || CASE operator WHEN '=' THEN '' ELSE ' IS NOT TRUE' END;
    ELSIF operator IN ('>', '>=', '<', '<=') AND key LIKE 'data._%'
        AND value ~ '^[\t-\r ]*[-+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]+)?[\t-\r ]*$' THEN
        sql := format('%s %s %L::float8', pipeline.internal_event_key(key, 'number'), operator, value);
    END IF;
    IF sql IS NOT NULL THEN
        RETURN;
    END IF;
    meant := rtrim(parts[1])
        || CASE WHEN parts[2] ~ '!|<>' THEN '!=' ELSE concat(substring(parts[2] FROM '[<>]'), substring(parts[2] FROM '=')) END
        || regexp_replace(regexp_replace(value, no_value, 'null'), format('^[%1$s]+|[%1$s]+$', quotes || spaces), '', 'g');
    RAISE invalid_parameter_value USING MESSAGE = format(
        '%L is not a valid filter. %sWrite KEY=VALUE, KEY!=VALUE or KEY=null, or compare a field with a number, as in data.ms>=1000. To match a text as it is, put a backslash before it.',
        p_condition, CASE WHEN meant <> p_condition AND parts[2] !~ '~' THEN format('Did you mean %s? ', meant) END);
END $$;

-- The SQL condition for the rows that pass all filters and conditions, and the keys that it reads. Of a key's conditions
-- with =, one is enough. Filters are a JSON object that maps keys to a value, or to an array of allowed values.
CREATE FUNCTION internal_event_filter(p_tenant text, p_filters jsonb, p_conditions text[], OUT sql text, OUT keys text[])
LANGUAGE sql STABLE AS $$
    SELECT coalesce(string_agg(sql, ' AND '), 'true'), coalesce(array_agg(key), '{}') FROM (
        SELECT key, pipeline.internal_event_equals(p_tenant, key, value) FROM jsonb_each(p_filters)
        UNION ALL
        SELECT c.key, format('(%s)', string_agg(c.sql, CASE c.operator WHEN '=' THEN ' OR ' ELSE ' AND ' END))
        FROM unnest(p_conditions) AS text, pipeline.internal_event_condition(p_tenant, text) AS c GROUP BY c.key, c.operator
    ) AS tests (key, sql)
$$;

REVOKE ALL ON FUNCTION internal_event_equals, internal_event_condition, internal_event_filter FROM PUBLIC;

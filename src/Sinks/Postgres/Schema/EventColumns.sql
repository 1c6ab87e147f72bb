-- Turns blocks into rows, for Grafana. src/Sinks/EventBlocks has the formats. Users' text enters a statement only through
-- format's %L.

-- A rare key's values by row, or null. Searching for a key that needs no escapes is much faster than parsing the JSON.
CREATE FUNCTION internal_event_rare(p_rare json, p_key text) RETURNS json LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN p_key !~ '^[A-Za-z0-9_.-]*$' OR strpos(p_rare::text COLLATE "C", '"' || p_key || '":{') > 0 THEN p_rare -> p_key END
$$;

-- A key's values in the rows p_first to p_last of a block, counted from 1. A code is an index of texts, which is JSON
-- because finding an element of a text array takes linear time. p_constant is the value of all rows, if it isn't stored.
-- p_labels replaces user ids. With the key team, it has all texts.
CREATE FUNCTION internal_event_column(p_block uuid, p_key text, p_first int, p_last int, p_constant text, p_is_hidden boolean,
    p_labels jsonb, OUT numbers float8[], OUT codes smallint[], OUT texts jsonb)
LANGUAGE plpgsql STABLE AS $$
DECLARE
    stored text := CASE p_key WHEN 'team' THEN 'user_id' ELSE p_key END;
    strings text[];
    rare json;
BEGIN
    IF p_constant IS NOT NULL THEN
        codes := array_fill(4::smallint, ARRAY[p_last - p_first + 1]);
        strings := ARRAY[p_constant];
    ELSE
        SELECT c.numbers[p_first:p_last], c.codes[p_first:p_last], c.texts INTO numbers, codes, strings
        FROM {revision}.event_columns c WHERE c.block_id = p_block AND c.key = stored;
        IF NOT FOUND THEN
            SELECT pipeline.internal_event_rare(b.rare, stored) INTO rare FROM {revision}.event_blocks b WHERE b.id = p_block;
            codes := array_fill(0::smallint, ARRAY[p_last - p_first + 1]);
        END IF;
        IF rare IS NOT NULL THEN
            SELECT array_agg(CASE WHEN kind = 'number' THEN text::float8 ELSE 'NaN' END ORDER BY n),
                array_agg(CASE WHEN kind IS NULL THEN 0 WHEN kind = 'null' THEN 1 WHEN kind <> 'boolean' THEN n - p_first + 4
                    WHEN text = 'true' THEN 3 ELSE 2 END ORDER BY n), array_agg(text ORDER BY n)
            INTO numbers, codes, strings
            FROM generate_series(p_first, p_last) AS n LEFT JOIN (
                SELECT v.key::int + 1 AS n, json_typeof(v.value) AS kind, v.value #>> '{}' AS text
                FROM json_each(rare) AS v) AS found USING (n);
        END IF;
    END IF;
    IF p_is_hidden THEN
        -- The exact texts of numbers stay.
        strings := ARRAY(SELECT CASE WHEN n + 3 IN (SELECT code FROM unnest(codes, numbers) AS u (code, number)
            WHERE number <> 'NaN') THEN text END FROM unnest(strings) WITH ORDINALITY AS s (text, n) ORDER BY n);
    ELSIF p_key = 'team' OR p_labels IS NOT NULL THEN
        strings := ARRAY(SELECT coalesce(p_labels ->> id, CASE p_key WHEN 'user_id' THEN id END)
            FROM unnest(strings) WITH ORDINALITY AS s (id, n) ORDER BY n);
    END IF;
    texts := to_jsonb('{NULL,NULL,false,true}'::text[] || strings);
END $$;

-- The SQL for a key's number, code or text in a row of internal_event_source. The first and the last can be null.
CREATE FUNCTION internal_event_key(p_key text, p_part text DEFAULT 'text') RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    IF (p_key LIKE 'data._%' OR p_key IN ('user_id', 'team', 'project_id', 'tool', 'version', 'task_id', 'session_id', 'event_type'))
        IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = format(
            '%L is not a valid key. Use data.FIELD, user_id, team, project_id, tool, version, task_id, session_id or event_type.', p_key);
    END IF;
    RETURN format(CASE p_part WHEN 'name' THEN 'k%s' WHEN 'number' THEN $sql$nullif(e.k%s_n, 'NaN')$sql$ WHEN 'code' THEN 'e.k%s_c'
        ELSE $sql$coalesce(e.k%s_t ->> e.k%1$s_c, upper(nullif(e.k%1$s_n, 'NaN')::text COLLATE "C")) COLLATE "C"$sql$ END,
        left(encode(sha256(textsend(p_key)), 'hex'), 32));
END $$;

-- A whole minute, as in the column minutes.
CREATE FUNCTION internal_event_minute(p_time timestamptz) RETURNS int LANGUAGE sql IMMUTABLE AS $$
    SELECT greatest(-2147483647, least(2147483647, date_part('epoch', p_time - timestamptz '1970-01-01Z') / 60))::int
$$;

-- A subquery e with a row for each event from p_from until p_to, which are SQL for whole minutes. It has the columns of
-- the keys, block_id, and p_extra, which is place, minute or null. Each column costs time, even if nothing reads it.
CREATE FUNCTION internal_event_source(p_tenant text, p_types smallint[], p_name text, p_keys text[], p_from text, p_to text, p_extra text)
RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format($sql$(
        SELECT b.id AS block_id %6$s %7$s
        FROM pipeline.internal_event_blocks(%1$L, %4$s, %5$s, %2$L, %3$L) AS b
        CROSS JOIN LATERAL (SELECT * FROM (SELECT
            CASE WHEN b.first_at >= %4$s THEN 1 ELSE width_bucket(pipeline.internal_event_minute(%4$s) - 1, b.minutes) + 1 END,
            CASE WHEN b.last_at < %5$s THEN b.events ELSE width_bucket(pipeline.internal_event_minute(%5$s) - 1, b.minutes) END
            OFFSET 0) AS r (first, last) WHERE first <= last OFFSET 0) AS r %8$s) AS e$sql$,
        p_tenant, p_types, p_name, p_from, p_to,
        CASE WHEN p_extra = 'minute' THEN ', unnest(b.minutes[r.first:r.last]) AS minute'
            WHEN p_extra = 'place' OR count(*) = 0 THEN ', generate_series(r.first, r.last) AS place' END,
        string_agg(format(', %2$s AS %1$s_n, unnest(%1$s.codes) AS %1$s_c, %1$s.texts AS %1$s_t', alias,
            CASE WHEN k.key LIKE 'data.%' THEN format('unnest(%s.numbers)', alias) ELSE 'NULL::float8' END), ''),
        string_agg(format($sql$ CROSS JOIN pipeline.internal_event_column(b.id, %1$L, r.first, r.last,
            CASE %1$L WHEN 'event_type' THEN (pipeline.internal_event_type_names())[b.event_type] WHEN b.name_key THEN b.name END,
            b.event_type = ANY (%2$L::smallint[]) AND b.name_key IS DISTINCT FROM %1$L, %3$L) AS %4$s$sql$, k.key,
            ARRAY(SELECT type FROM unnest(p_types) AS type WHERE k.key LIKE 'data.%' EXCEPT
                SELECT event_type FROM pipeline.internal_event_readable(p_tenant) AS r WHERE (r.key = k.key) IS NOT FALSE),
            (SELECT jsonb_object_agg(user_id, CASE k.key WHEN 'team' THEN team ELSE person_id END)
                FROM pipeline.internal_event_people(p_tenant) WHERE k.key = 'team' OR k.key = 'user_id' AND person_id <> user_id),
            alias), ''))
    FROM (SELECT DISTINCT unnest(array_remove(p_keys, NULL))) AS k (key), pipeline.internal_event_key(k.key, 'name') AS alias
$$;

REVOKE ALL ON FUNCTION internal_event_rare, internal_event_column, internal_event_key, internal_event_minute, internal_event_source FROM PUBLIC;

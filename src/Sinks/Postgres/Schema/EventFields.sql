-- Lists the names and fields of events, for Grafana. FieldScan.cs does the same for the API.

-- For each of the 1,000 most frequent names, one row with the number of its events and no field, and one row for each
-- field and kind: number, text or boolean. The most frequent names and fields come first, and nested fields last.
--
-- Senders choose the rare fields, so about 4 MB of them are read, and the names get equal shares. If has_more_fields is
-- true, the fields' counts can be too low.
CREATE FUNCTION internal_event_fields(p_tenant text, p_from timestamptz, p_to timestamptz, p_types smallint[], p_name text,
    p_filters jsonb, p_fields_max int)
RETURNS TABLE (name text, field text, kind text, count bigint, has_more_names boolean, has_more_fields boolean)
LANGUAGE plpgsql STABLE SET jit = off SET work_mem = '32MB' SET enable_sort = off SET enable_memoize = off AS $$
DECLARE
    filter record := pipeline.internal_event_filter(p_tenant, p_filters, '{}');
BEGIN
    RETURN QUERY EXECUTE format($sql$
        WITH blocks AS MATERIALIZED (
            SELECT b.id, b.event_type, b.name, b.events, b.last_at, b.rare, m.places,
                pg_column_size(b.rare) * CASE WHEN pg_column_compression(b.rare) IS NULL THEN 1 ELSE 3 END AS bytes
            FROM (SELECT block_id, array_agg(place) AS places FROM %s WHERE %s GROUP BY 1) AS m
            CROSS JOIN LATERAL (SELECT * FROM {revision}.event_blocks WHERE id = m.block_id OFFSET 0) AS b
        ), names AS MATERIALIZED (
            SELECT name, sum(cardinality(places))::bigint AS events, row_number() OVER (ORDER BY sum(cardinality(places)) DESC, name) AS rank
            FROM blocks GROUP BY 1
        ), opened AS MATERIALIZED (
            SELECT *, sum(bytes) OVER (ORDER BY name_bytes, rank, id) - bytes < 4000000 AS reads_rare FROM (
                SELECT b.*, n.rank, sum(b.bytes) OVER (PARTITION BY name ORDER BY b.last_at DESC, b.id) AS name_bytes
                FROM blocks b JOIN names n USING (name) WHERE n.rank <= 1000 AND $4 > 0) AS b
        ), counted AS (
            SELECT b.name, b.event_type, c.key, k.kind, CASE
                WHEN k.count IN (0, b.events) OR cardinality(b.places) = b.events THEN least(k.count, cardinality(b.places))
                ELSE (SELECT count(*) FROM unnest(c.numbers, c.codes) WITH ORDINALITY AS u (number, code, place)
                    WHERE place IN (SELECT unnest(b.places))
                        AND k.kind = CASE WHEN number <> 'NaN' THEN 'number' WHEN code > 3 THEN 'text' WHEN code > 1 THEN 'boolean' END) END
            FROM opened b CROSS JOIN LATERAL (SELECT * FROM {revision}.event_columns WHERE block_id = b.id OFFSET 0) AS c,
                LATERAL (VALUES ('number', c.number_count), ('text', c.text_count), ('boolean', c.boolean_count)) AS k (kind, count)
            WHERE c.key LIKE 'data.%%'
            UNION ALL
            SELECT b.name, b.event_type, r.* FROM opened b, LATERAL (
                SELECT f.key, replace(json_typeof(v.value), 'string', 'text'), count(*)
                FROM json_each(b.rare) AS f, json_each(f.value) AS v
                WHERE f.key LIKE 'data.%%' AND v.key::int + 1 IN (SELECT unnest(b.places)) GROUP BY 1, 2) AS r
            WHERE b.reads_rare
        ), fields AS MATERIALIZED (
            SELECT name, key, kind, sum(count)::bigint AS count,
                row_number() OVER (PARTITION BY name ORDER BY key LIKE 'data.%%.%%', sum(count) DESC, key COLLATE "C", kind) AS rank
            FROM counted c (name, event_type, key, kind, count)
            WHERE count > 0 AND (kind IN ('number', 'boolean') OR kind = 'text' AND (
                event_type IN (SELECT event_type FROM pipeline.internal_event_readable($3) WHERE key IS NULL)
                OR (event_type, key) IN (SELECT * FROM pipeline.internal_event_readable($3) WHERE key IS NOT NULL)))
            GROUP BY 1, 2, 3)
        SELECT n.name COLLATE "default", f.key COLLATE "default", f.kind, coalesce(f.count, n.events), (SELECT count(*) > 1000 FROM names),
            n.name IN (SELECT name FROM opened WHERE NOT reads_rare UNION SELECT name FROM fields WHERE rank > $4)
        FROM names n JOIN (SELECT * FROM fields WHERE rank <= $4 UNION ALL SELECT name, NULL, NULL, NULL, 0 FROM names) AS f USING (name)
        WHERE n.rank <= 1000 ORDER BY n.rank, f.rank$sql$,
        pipeline.internal_event_source(p_tenant, p_types, p_name, filter.keys, '$1', '$2', 'place'), filter.sql)
    USING p_from, p_to, p_tenant, p_fields_max;
END $$;

REVOKE ALL ON FUNCTION internal_event_fields FROM PUBLIC;

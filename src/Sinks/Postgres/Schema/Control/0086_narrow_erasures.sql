-- True if the erasure changes other people's data only in the fields for user ids. It is NULL for the erasures of
-- 0.5.0 and earlier, which also cover any nested text and any value in a schedule's conditions.
ALTER TABLE erasures ADD COLUMN only_id_fields boolean;

-- user_ids keeps the users that a schedule selects. other_values has the rest of its conditions' values.
ALTER TABLE stored_schedules ADD COLUMN other_values text[] NOT NULL DEFAULT '{}';

WITH inputs AS (
    -- In other encodings, PostgreSQL can't read JSON that has a Unicode escape.
    SELECT tenant, name, CASE WHEN getdatabaseencoding() = 'UTF8' THEN definition::text
        ELSE regexp_replace(definition::text, '(\\[^u])|\\u', '\1', 'g') END::jsonb -> 'input' AS input
    FROM stored_schedules
), selected AS (
    SELECT tenant, name, array_remove(ARRAY(
        SELECT input ->> 'user_id'
        UNION SELECT substring(condition FROM '^(?:(?:\\.|[^\\=])*\.)?(?:user_id|userId|assignee)!?=(.+)$') FROM (
            SELECT jsonb_path_query(input -> field, '$[*] ? (@.type() == "string")') #>> '{}'
            FROM unnest('{filter,share}'::text[]) AS field
            UNION ALL SELECT key || '=' || value
            FROM jsonb_each_text(CASE WHEN jsonb_typeof(input -> 'filter') = 'object' THEN input -> 'filter' END)
        ) AS c (condition)), NULL) AS ids
    FROM inputs
)
UPDATE stored_schedules s SET user_ids = ids, other_values = ARRAY(SELECT unnest(user_ids) EXCEPT SELECT unnest(ids))
-- SQL can't normalize ids. If one is spelled differently in the definition, all values go on counting as ids.
FROM selected WHERE (s.tenant, s.name) = (selected.tenant, selected.name) AND ids <@ user_ids;

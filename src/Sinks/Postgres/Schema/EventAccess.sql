-- Decides which blocks, texts and people a query of events sees, for the scans in C# and for those in SQL. See
-- src/Sinks/EventQueries/README.md. The functions internal_event_* take any tenant, so they run with the caller's rights,
-- which Grafana's roles lack. They are not a public interface. Event type 4 is user_interaction, and 9 is custom.

CREATE FUNCTION internal_event_revision() RETURNS text LANGUAGE sql STABLE AS $$ SELECT '{revision}' $$;

-- By their numbers. Labels can't be queried.
CREATE FUNCTION internal_event_type_names() RETURNS text[] LANGUAGE sql IMMUTABLE AS $$
    SELECT ARRAY['annotation', 'task_status', 'tool_efficiency', 'user_interaction', 'performance', 'error',
        'backend_computation', NULL, 'custom']
$$;

-- The blocks that overlap a window. A null name means any name, and then name_key is the field that has it.
CREATE FUNCTION internal_event_blocks(p_tenant text, p_from timestamptz, p_to timestamptz, p_types smallint[], p_name text)
RETURNS TABLE (id uuid, event_type smallint, name text, name_key text, week timestamptz, events int, weight int,
    first_at timestamptz, last_at timestamptz, has_cut_fields boolean, minutes int[])
LANGUAGE sql STABLE AS $$
    SELECT id, event_type, name, NULL, week, events, weight, first_at, last_at, has_cut_fields, minutes
    FROM {revision}.event_blocks
    WHERE tenant = p_tenant AND event_type = ANY (p_types) AND name = p_name AND last_at >= p_from AND first_at < p_to
    UNION ALL
    SELECT id, event_type, name, CASE event_type WHEN 4 THEN 'data.action' WHEN 9 THEN 'data.name' END, week, events, weight,
        first_at, last_at, has_cut_fields, minutes
    FROM {revision}.event_blocks
    WHERE tenant = p_tenant AND event_type = ANY (p_types) AND p_name IS NULL AND last_at >= p_from AND first_at < p_to
$$;

-- The fields whose texts are readable. A null key stands for all fields of the type. Other texts may hold what people typed.
CREATE FUNCTION internal_event_readable(p_tenant text) RETURNS TABLE (event_type smallint, key text) LANGUAGE sql STABLE AS $$
    SELECT 9::smallint, NULL
    UNION ALL SELECT 4::smallint, NULL FROM control.readable_interactions WHERE tenant = p_tenant
    UNION ALL SELECT event_type, key FROM control.readable_texts WHERE tenant = p_tenant
    UNION ALL SELECT type, 'data.' || field FROM unnest('{1,2,3,5,6,7}'::smallint[]) AS type,
        unnest('{type,annotationType,source,tool,action,severity,label}'::text[]) AS field
$$;

-- The stored ids that are merged or have a team.
CREATE FUNCTION internal_event_people(p_tenant text) RETURNS TABLE (user_id text, person_id text, team text)
LANGUAGE sql STABLE AS $$
    SELECT own.user_id, own.person_id, kept.team
    FROM control.people own LEFT JOIN control.people kept ON kept.tenant = own.tenant AND kept.user_id = own.person_id
    WHERE own.tenant = p_tenant AND (own.person_id <> own.user_id OR kept.team IS NOT NULL)
$$;

-- What a window that starts at this time may lack. An event occurs at most 25 hours after it was logged.
CREATE FUNCTION internal_event_gaps(p_from timestamptz) RETURNS TABLE (expired_before timestamptz, unbuilt_before timestamptz)
LANGUAGE sql STABLE AS $$
    SELECT (SELECT rows_from FROM control.retention WHERE revision = '{revision}' AND rows_from > p_from),
        (SELECT max(until) FROM {revision}.unbuilt_events, LATERAL (SELECT logged_until + interval '25 hours') AS u (until)
            WHERE until > p_from)
$$;

REVOKE ALL ON FUNCTION internal_event_revision, internal_event_type_names, internal_event_blocks, internal_event_readable,
    internal_event_people, internal_event_gaps FROM PUBLIC;

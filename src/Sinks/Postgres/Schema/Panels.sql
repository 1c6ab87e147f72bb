-- The functions that Grafana's panels call. They return the metrics under the API's names, by hour, day, week or month
-- of a time zone. SqlMetricsTests checks that they agree with MetricValues.cs. Functions that read views run as their
-- owner, because tenant roles cannot read those views, and internal_own selects the tenant. An empty project, person or
-- tool means all. Any id of a merged person selects all of their ids, and results have the kept one.
DO $$
DECLARE
    old record;
BEGIN
    FOR old IN SELECT oid::regprocedure AS name FROM pg_proc WHERE pronamespace = 'pipeline'::regnamespace AND proname ~ '^(panel|internal)_' LOOP
        EXECUTE format('DROP FUNCTION %s', old.name);
    END LOOP;
END $$;

-- The tenant to report on. A login role that is bound to a tenant always gets that tenant. Other roles choose with the
-- setting pipeline.tenant. Write (SELECT panel_tenant()), so that it is evaluated once and not per row.
CREATE FUNCTION panel_tenant() RETURNS text LANGUAGE sql STABLE SECURITY DEFINER PARALLEL SAFE
RETURN coalesce((SELECT r.tenant FROM control.panel_roles r WHERE r.role = session_user), nullif(current_setting('pipeline.tenant', true), ''), 'default');

-- The same, for a function that reads a view. A role that is not bound to a tenant needs SELECT on that view.
CREATE FUNCTION internal_own(p_view text) RETURNS text LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF NOT has_table_privilege(session_user, p_view, 'SELECT') AND NOT EXISTS (SELECT FROM control.panel_roles WHERE role = session_user) THEN
        RAISE insufficient_privilege USING MESSAGE = format('permission denied for view %s', p_view);
    END IF;
    RETURN pipeline.panel_tenant();
END $$;

-- Decodes a Grafana variable that is passed as '${name:percentencode}'. Every other format keeps the $, and Grafana
-- expands $word(...) as a macro even inside a string. "All" arrives as two single quotes, and becomes ''. A value that
-- the database can't hold, such as one with NUL, stays encoded. Grafana writes a list as {a,b}, which could also be an
-- id, so such a value needs p_single.
CREATE FUNCTION panel_variable(p_value text, p_single boolean DEFAULT false) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    IF p_value LIKE '$%' THEN
        RAISE USING MESSAGE = format('Grafana did not replace the variable %s. Check its name. '
            'Alert rules and externally shared dashboards have no variables, so write the id there.', p_value);
    ELSIF NOT p_single AND starts_with(p_value, '%7B') AND right(p_value, 3) = '%7D' THEN
        RAISE USING MESSAGE = 'The variable is a list, but a panel function takes one id. Turn off Multi-value, and set the '
            'custom all value to two single quotes. If the value is one id in braces, pass true as the second argument of panel_variable.';
    END IF;
    RETURN coalesce((
        SELECT convert_from(string_agg(coalesce(decode(part[1], 'hex'), convert_to(part[2], 'UTF8')), '' ORDER BY n), 'UTF8')
        FROM regexp_matches(nullif(p_value, '%27%27'), '%([0-9A-Fa-f]{2})|(.)', 'g') WITH ORDINALITY AS parts (part, n)), '');
EXCEPTION WHEN data_exception THEN
    RETURN p_value;
END $$;

-- Maps a time zone to a name that this server knows. Browsers report old names that systems have dropped
-- (Asia/Calcutta) and new names that older systems lack. Grafana sends an empty name if the browser has none, which
-- means UTC.
CREATE FUNCTION panel_zone(p_zone text) RETURNS text LANGUAGE plpgsql STABLE AS $$
DECLARE
    asked text := coalesce(nullif(p_zone, ''), 'UTC');
    other text;
BEGIN
    -- Each line has the names of one zone.
    FOREACH other IN ARRAY asked || (SELECT string_to_array(line, ' ') FROM unnest(string_to_array('{zones}', E'\n')) AS line WHERE asked = ANY (string_to_array(line, ' '))) LOOP
        BEGIN
            PERFORM now() AT TIME ZONE other;
            RETURN other;
        EXCEPTION WHEN invalid_parameter_value THEN
            -- Try the next name.
        END;
    END LOOP;
    RETURN asked;
END $$;

-- The start of a local date. If midnight occurs twice, it is the first. If the clocks skip midnight, it is the moment
-- when they first show the date.
CREATE FUNCTION internal_midnight(p_date date, p_zone text) RETURNS timestamptz LANGUAGE sql STABLE AS $$
    SELECT CASE WHEN (begun - interval '1 hour') AT TIME ZONE p_zone >= p_date THEN begun - interval '1 hour' ELSE begun END
    FROM (SELECT p_date::timestamp AT TIME ZONE p_zone AS begun) AS m
$$;

-- The start of each whole local bucket, followed by the end of the last. 'window' is one bucket of whole days.
CREATE FUNCTION panel_edges(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text) RETURNS timestamptz[] LANGUAGE plpgsql STABLE AS $$
DECLARE
    buckets_max constant int := 1000;
    zone   text := pipeline.panel_zone(p_zone);
    unit   text := CASE p_bucket WHEN 'window' THEN 'day' ELSE p_bucket END;
    first  timestamp := date_trunc(unit, p_from AT TIME ZONE zone);
    last   timestamp := date_trunc(unit, (p_to - interval '1 microsecond') AT TIME ZONE zone);
    edges  timestamptz[];
BEGIN
    IF unit NOT IN ('hour', 'day', 'week', 'month') THEN
        RAISE EXCEPTION '% is not a valid bucket. Use hour, day, week, month or window.', p_bucket USING ERRCODE = 'invalid_parameter_value';
    END IF;
    IF p_bucket = 'window' THEN
        RETURN ARRAY[pipeline.internal_midnight(first::date, zone), pipeline.internal_midnight(last::date + 1, zone)];
    END IF;
    IF (extract(epoch FROM last - first) / extract(epoch FROM ('1 ' || unit)::interval)) > buckets_max THEN
        RAISE EXCEPTION 'The time range has more than % buckets. Choose a shorter range or larger buckets.', buckets_max USING ERRCODE = 'invalid_parameter_value';
    END IF;
    IF unit = 'hour' THEN
        -- An hour that repeats is two buckets.
        SELECT array_agg(t ORDER BY t) INTO edges
        FROM generate_series(date_bin('15 minutes', p_from, '2000-01-01 00:00Z') - interval '75 minutes', p_to + interval '75 minutes', interval '15 minutes') AS t
        WHERE extract(minute FROM t AT TIME ZONE zone) = 0 OR extract(hour FROM t AT TIME ZONE zone) <> extract(hour FROM (t - interval '15 minutes') AT TIME ZONE zone);
        RETURN (SELECT array_agg(t ORDER BY t) FROM unnest(edges) AS t
            WHERE t >= (SELECT max(e) FROM unnest(edges) AS e WHERE e <= p_from) AND t <= (SELECT min(e) FROM unnest(edges) AS e WHERE e >= p_to));
    END IF;
    -- A date that the zone skipped starts with the next date, so it is no bucket.
    RETURN (SELECT array_agg(DISTINCT pipeline.internal_midnight(d::date, zone) ORDER BY pipeline.internal_midnight(d::date, zone))
        FROM generate_series(first, last + ('1 ' || unit)::interval, ('1 ' || unit)::interval) AS d);
END $$;

-- Where a chart draws a bucket: in the middle of its part of the time range. The first bucket usually starts left of the axis. Moving that one alone to the start of the axis
-- would make every bar thin, because Grafana takes their width from the two closest points.
CREATE FUNCTION panel_middle(p_start timestamptz, p_from timestamptz, p_to timestamptz, p_bucket text) RETURNS timestamptz LANGUAGE sql STABLE AS $$
    SELECT to_timestamp((first + greatest(first, least(extract(epoch FROM p_start) + extract(epoch FROM ('1 ' || p_bucket)::interval), extract(epoch FROM p_to)))) / 2)
    FROM extract(epoch FROM greatest(p_start, p_from)) AS first
$$;

-- A task's address in the annotation tool: the setting pipeline.task_url with {project} and {task} filled in. Null without the setting. The tool knows the project label-studio:7 as 7.
CREATE FUNCTION panel_task_url(p_project text, p_task text) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT replace(replace(nullif(current_setting('pipeline.task_url', true), ''), '{project}', encoded[1]), '{task}', encoded[2])
    FROM (SELECT array_agg(CASE WHEN id ~ '^[A-Za-z0-9_.-]+$' THEN id ELSE regexp_replace(encode(convert_to(id, 'UTF8'), 'hex'), '..', '%\&', 'g') END ORDER BY n) AS encoded
          FROM unnest(ARRAY[regexp_replace(p_project, '^[^:]+:(?=\d+$)', ''), p_task]) WITH ORDINALITY AS ids (id, n)) AS e
$$;

-- Sums and histograms by bucket and part ('', a person, a project or a tool). A rolled-up day is used if all its events
-- lie in one bucket, so a team that does not work at night is read by day in any zone. Everything else comes from the
-- 15-minute buckets.
CREATE FUNCTION internal_work_sums(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text, p_person text, p_split text, p_tool text)
RETURNS TABLE (starts timestamptz, part text, events bigint, annotations bigint, annotations_succeeded bigint, annotation_durations bigint, annotation_us bigint, duration_outliers bigint,
    errors bigint, saves bigint, saves_succeeded bigint, undos bigint, timed_completions bigint, completion_us bigint, completed bigint, net bigint, sourced bigint, from_model bigint,
    from_model_changed bigint, objects_saved bigint, objects_reworked bigint, tasks_submitted bigint, tasks_first_pass bigint, items bigint,
    completion_times bytea, load_times bytea, frame_switch_times bytea, save_times bytea, fps bytea) LANGUAGE plpgsql STABLE SECURITY DEFINER ROWS 100 SET jit = off SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_column
DECLARE
    own      text := pipeline.internal_own('pipeline.activity');
    edges    timestamptz[] := pipeline.panel_edges(p_from, p_to, p_bucket, p_zone);
    first    timestamptz := edges[1];
    last     timestamptz := edges[cardinality(edges)];
    -- Rollups have no tool.
    added_up timestamptz := CASE WHEN p_tool = '' AND p_split <> 'tool' THEN (SELECT added_up_before FROM pipeline.days_state) ELSE '-infinity' END;
    merges   jsonb := (SELECT jsonb_object_agg(user_id, person_id) FROM control.people WHERE tenant = own AND person_id <> user_id);
    kept     text := coalesce(merges ->> p_person, p_person);
    ids      text[] := kept || ARRAY(SELECT key FROM jsonb_each_text(merges) WHERE value = kept);
BEGIN
    RETURN QUERY
    WITH whose AS MATERIALIZED (
        SELECT m.user_id, m.project_id FROM pipeline.members m
        WHERE m.tenant = own AND (p_project = '' OR m.project_id = p_project) AND (p_person = '' OR m.user_id = ANY (ids)) AND (p_split <> 'person' OR m.user_id NOT LIKE '%:nobody')
    ), days AS MATERIALIZED (
        SELECT d.*, width_bucket(d.day + d.first * interval '15 minutes', edges) AS n, width_bucket(d.day + d.last * interval '15 minutes', edges) AS n_last
        FROM (
            -- Each 35-byte entry of slots starts with the number of its 15-minute bucket.
            SELECT d.*, q.first, q.last
            FROM whose w CROSS JOIN LATERAL (
                -- Concatenated once. Otherwise it would be decompressed for each entry.
                SELECT d.*, coalesce(d.work_slots, '') || coalesce(d.other_slots, '') AS slots FROM pipeline.activity_days d
                WHERE d.tenant = own AND d.user_id = w.user_id AND d.project_id = w.project_id AND d.day > first - interval '24 hours' AND d.day < least(last, added_up)
                    AND NOT EXISTS (SELECT FROM pipeline.changed_days c WHERE (c.tenant, c.user_id, c.project_id, c.day) = (d.tenant, d.user_id, d.project_id, d.day)) OFFSET 0) AS d
            CROSS JOIN LATERAL (SELECT min(get_byte(d.slots, i)) AS first, max(get_byte(d.slots, i)) AS last FROM generate_series(0, length(d.slots) - 35, 35) AS i) AS q
            OFFSET 0) AS d
    ), apart AS (
        SELECT d.user_id, d.project_id, d.day FROM days d WHERE d.n <> d.n_last
        UNION
        SELECT c.user_id, c.project_id, c.day FROM whose w JOIN pipeline.changed_days c ON c.tenant = own AND c.user_id = w.user_id AND c.project_id = w.project_id
        WHERE c.day > first - interval '24 hours' AND c.day < least(last, added_up)
    ), quarters AS (
        SELECT a.* FROM whose w CROSS JOIN LATERAL (SELECT a.* FROM pipeline.activity a
            WHERE a.tenant = own AND a.user_id = w.user_id AND a.project_id = w.project_id AND a.bucket >= greatest(first, added_up) AND a.bucket < last OFFSET 0) AS a
        -- Without this, every member would be looked up for an empty range.
        WHERE added_up < last
        UNION ALL
        SELECT a.* FROM apart w CROSS JOIN LATERAL (SELECT a.* FROM pipeline.activity a
            WHERE a.tenant = own AND a.user_id = w.user_id AND a.project_id = w.project_id AND a.bucket >= greatest(first, w.day) AND a.bucket < least(last, w.day + interval '24 hours') OFFSET 0) AS a
    ), work AS (
        SELECT d.n, d.user_id, d.project_id, '' AS tool, d.events, d.annotations, d.annotations_succeeded, d.annotation_durations, d.annotation_us, d.duration_outliers, d.errors, d.saves,
               d.saves_succeeded, d.undos, d.timed_completions, d.completion_us, d.completed, d.net, d.sourced, d.from_model, d.from_model_changed, d.objects_saved, d.objects_reworked,
               d.tasks_submitted, d.tasks_first_pass, d.items, d.completion_times, d.load_times, d.frame_switch_times, d.save_times, d.fps
        FROM days d WHERE d.n = d.n_last AND d.n BETWEEN 1 AND cardinality(edges) - 1
        UNION ALL
        SELECT width_bucket(a.bucket, edges), a.user_id, a.project_id, a.tool, a.events, a.events * (a.event_type = 1)::int, a.succeeded * (a.event_type = 1)::int, a.durations * (a.event_type = 1)::int,
               a.duration_us * (a.event_type = 1)::int, a.duration_outliers, a.events * (a.event_type = 6)::int, a.saves, a.saves_succeeded, a.undos, a.timed_completions, a.completion_us, a.completed, a.net,
               a.sourced, a.from_model, a.from_model_changed, a.objects_saved, a.objects_reworked, a.tasks_submitted, a.tasks_first_pass, a.items, a.completion_times, a.load_times,
               a.frame_switch_times, a.save_times, a.fps
        FROM quarters a WHERE p_tool = '' OR a.tool = p_tool
    )
    SELECT edges[w.n], CASE p_split WHEN 'person' THEN coalesce(merges ->> w.user_id, w.user_id) WHEN 'project' THEN w.project_id WHEN 'tool' THEN w.tool ELSE '' END, coalesce(sum(w.events), 0)::bigint, coalesce(sum(w.annotations), 0)::bigint, coalesce(sum(w.annotations_succeeded), 0)::bigint, coalesce(sum(w.annotation_durations), 0)::bigint,
        coalesce(sum(w.annotation_us), 0)::bigint, coalesce(sum(w.duration_outliers), 0)::bigint, coalesce(sum(w.errors), 0)::bigint, coalesce(sum(w.saves), 0)::bigint, coalesce(sum(w.saves_succeeded), 0)::bigint, coalesce(sum(w.undos), 0)::bigint,
        coalesce(sum(w.timed_completions), 0)::bigint, coalesce(sum(w.completion_us), 0)::bigint, coalesce(sum(w.completed), 0)::bigint, coalesce(sum(w.net), 0)::bigint, coalesce(sum(w.sourced), 0)::bigint, coalesce(sum(w.from_model), 0)::bigint,
        coalesce(sum(w.from_model_changed), 0)::bigint, coalesce(sum(w.objects_saved), 0)::bigint, coalesce(sum(w.objects_reworked), 0)::bigint, coalesce(sum(w.tasks_submitted), 0)::bigint, coalesce(sum(w.tasks_first_pass), 0)::bigint, coalesce(sum(w.items), 0)::bigint,
        string_agg(w.completion_times, ''), string_agg(w.load_times, ''), string_agg(w.frame_switch_times, ''), string_agg(w.save_times, ''), string_agg(w.fps, '')
    FROM work w GROUP BY 1, 2 HAVING sum(w.events) > 0;
END $$;

-- Fills the gaps between set bits that are at most p_gap apart. It extends each bit by p_gap - 1 and then shrinks the
-- runs by as much, in doubling steps.
CREATE FUNCTION internal_filled(p_bits varbit, p_gap int) RETURNS varbit LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    bits varbit := p_bits;
    step int;
    done int := 1;
BEGIN
    WHILE done < p_gap LOOP
        step := least(done, p_gap - done);
        bits := bits | (bits >> step);
        done := done + step;
    END LOOP;
    done := 1;
    WHILE done < p_gap LOOP
        step := least(done, p_gap - done);
        bits := bits & (bits << step);
        done := done + step;
    END LOOP;
    RETURN bits;
END $$;

-- Active time, sessions and idle time by bucket and part. A person's slots are merged across projects before gaps are
-- filled, unless the split is by project.
CREATE FUNCTION panel_time(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text, p_person text, p_split text)
RETURNS TABLE (starts timestamptz, part text, active_time_s bigint, session_time_s bigint, idle_time_s bigint, idle_ratio float8, sessions bigint, active_users bigint)
LANGUAGE plpgsql STABLE SECURITY DEFINER ROWS 100 SET jit = off SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_column
DECLARE
    own      text := pipeline.internal_own('pipeline.activity');
    edges    timestamptz[] := pipeline.panel_edges(p_from, p_to, p_bucket, p_zone);
    -- Extend the window by the reach of an event and a gap.
    first    timestamptz := date_trunc('day', edges[1] - interval '1 hour', 'UTC');
    last     timestamptz := date_trunc('day', edges[cardinality(edges)] + interval '25 hours', 'UTC');
    added_up timestamptz := (SELECT added_up_before FROM pipeline.days_state);
    merges   jsonb := (SELECT jsonb_object_agg(user_id, person_id) FROM control.people WHERE tenant = own AND person_id <> user_id);
    kept     text := coalesce(merges ->> p_person, p_person);
    ids      text[] := kept || ARRAY(SELECT key FROM jsonb_each_text(merges) WHERE value = kept);
BEGIN
    RETURN QUERY
    WITH whose AS MATERIALIZED (
        SELECT m.user_id, m.project_id FROM pipeline.members m
        WHERE m.tenant = own AND (p_project = '' OR m.project_id = p_project) AND (p_person = '' OR m.user_id = ANY (ids)) AND m.user_id NOT LIKE '%:nobody'
    ), days AS (
        -- Each day has 9,000 slots: the last 180 of the previous day, its own, and the first 180 of the next. No gap
        -- that counts is longer. Its events are in the 15-minute buckets (90 slots each) from low to high. An entry has
        -- 280 bits: the number of a bucket, 270 slots of which the first 180 precede that bucket, and two bits of
        -- padding. Eight buckets are merged first, because shifting a whole day for each entry takes twice as long.
        SELECT d.user_id, d.project_id, d.day, k.is_work, s.slots, s.low, s.high
        FROM whose w CROSS JOIN LATERAL (
            SELECT d.user_id, d.project_id, d.day, ('x' || encode(d.work_slots, 'hex'))::varbit AS work, ('x' || encode(d.other_slots, 'hex'))::varbit AS other FROM pipeline.activity_days d
            WHERE d.tenant = own AND d.user_id = w.user_id AND d.project_id = w.project_id AND d.day >= first AND d.day < least(last, added_up)
                AND NOT EXISTS (SELECT FROM pipeline.changed_days c WHERE (c.tenant, c.user_id, c.project_id, c.day) = (d.tenant, d.user_id, d.project_id, d.day)) OFFSET 0) AS d
        CROSS JOIN LATERAL (VALUES (true, d.work), (false, d.other)) AS k (is_work, entries)
        CROSS JOIN LATERAL (
            SELECT bit_or(slots::bit(9000) >> (eight * 720)) AS slots, min(low) AS low, max(high) + 3 AS high
            FROM (SELECT q / 8 AS eight, bit_or(slots::bit(900) >> (q % 8 * 90)) AS slots, min(q) AS low, max(q) AS high
                  FROM (SELECT substring(k.entries FROM i FOR 8)::bit(8)::int AS q, substring(k.entries FROM i + 8 FOR 270) AS slots FROM generate_series(1, length(k.entries), 280) AS i) AS entries
                  GROUP BY 1) AS eights) AS s
        WHERE length(k.entries) > 0
        UNION ALL
        SELECT a.user_id, a.project_id, date_trunc('day', a.bucket, 'UTC'), a.event_type <= 4, bit_or(a.slots::bit(9000) >> (q * 90)), min(q), max(q) + 3
        FROM (
            SELECT w.user_id, w.project_id, greatest(first, added_up) AS since, last AS until FROM whose w WHERE added_up < last
            UNION ALL
            SELECT DISTINCT c.user_id, c.project_id, c.day, c.day + interval '24 hours' FROM whose w JOIN pipeline.changed_days c ON c.tenant = own AND c.user_id = w.user_id AND c.project_id = w.project_id
            WHERE c.day >= first AND c.day < least(last, added_up)
        ) AS w CROSS JOIN LATERAL (SELECT a.* FROM pipeline.activity a
            WHERE a.tenant = own AND a.user_id = w.user_id AND a.project_id = w.project_id AND a.bucket >= w.since AND a.bucket < w.until OFFSET 0) AS a
        CROSS JOIN LATERAL (SELECT (extract(epoch FROM a.bucket)::bigint / 900 % 96)::int AS q) AS quarter
        GROUP BY 1, 2, 3, 4
    ), united AS MATERIALIZED (
        SELECT coalesce(merges ->> user_id, user_id) AS user_id, CASE p_split WHEN 'project' THEN project_id ELSE '' END AS project, day, bit_or(slots) FILTER (WHERE is_work) AS work, bit_or(slots) AS every, min(low) AS low, max(high) AS high
        FROM days GROUP BY 1, 2, 3
    ), filled AS (
        -- Slots near midnight appear in two days. Gaps are filled only in the part that has events, plus 180 slots of
        -- room, because a whole day takes many times as long.
        SELECT user_id, project, day, min(low) * 90 AS before, pipeline.internal_filled(substring(bit_or(work) FROM min(low) * 90 + 1 FOR (max(high) - min(low)) * 90 + 180), 10) AS active,
            pipeline.internal_filled(substring(bit_or(every) FROM min(low) * 90 + 1 FOR (max(high) - min(low)) * 90 + 180), 180) AS present
        FROM (
            SELECT * FROM united
            UNION ALL SELECT user_id, project, day - interval '24 hours', work >> 8640, every >> 8640, low + 96, 100 FROM united WHERE low < 4 AND bit_count(substring(every FROM 1 FOR 360)) > 0
            UNION ALL SELECT user_id, project, day + interval '24 hours', work << 8640, every << 8640, 0, high - 96 FROM united WHERE high > 96 AND bit_count(substring(every FROM 8641)) > 0
        ) AS near GROUP BY 1, 2, 3
    ), counted AS (
        SELECT f.user_id, f.project, edges[n] AS starts, coalesce(sum(bit_count(substring(f.active FROM place.first FOR place.length))), 0) AS active, sum(bit_count(substring(f.present FROM place.first FOR place.length))) AS present,
            sum(bit_count(substring(f.present & ~(f.present >> 1) FROM place.first FOR place.length))) AS sessions
        FROM filled f CROSS JOIN LATERAL generate_series(greatest(width_bucket(f.day, edges), 1), least(width_bucket(f.day + interval '86399 seconds', edges), cardinality(edges) - 1)) AS n
        CROSS JOIN LATERAL (SELECT (extract(epoch FROM greatest(edges[n], f.day) - f.day) / 10)::int + 181 - f.before AS first,
            (extract(epoch FROM least(edges[n + 1], f.day + interval '24 hours') - greatest(edges[n], f.day)) / 10)::int AS length) AS place
        GROUP BY 1, 2, 3
    )
    SELECT c.starts, CASE p_split WHEN 'person' THEN c.user_id ELSE c.project END, 10 * sum(c.active)::bigint, 10 * sum(c.present)::bigint, 10 * sum(c.present - c.active)::bigint,
        (sum(c.present - c.active) / nullif(sum(c.present), 0))::float8, sum(c.sessions)::bigint, count(*) FILTER (WHERE c.active > 0)
    FROM counted c GROUP BY 1, 2 HAVING sum(c.present) > 0;
END $$;

-- Submissions and skips count when they happen, reviews at the verdict, and a task's times at its first submission.
CREATE FUNCTION panel_tasks(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text, p_person text, p_split text)
RETURNS TABLE (starts timestamptz, part text, tasks_submitted bigint, tasks_judged bigint, tasks_accepted bigint, tasks_fixed bigint, tasks_returned bigint, acceptance_rate float8, tasks_skipped bigint,
    tasks_reviewed bigint, reviews_accepted bigint, reviews_fixed bigint, reviews_returned bigint, tasks_timed bigint, task_time_p50_s float8, task_time_p90_s float8, task_time_mean_s float8,
    reviews_timed bigint, review_time_p50_s float8, review_time_p90_s float8, review_time_mean_s float8) LANGUAGE plpgsql STABLE SECURITY DEFINER ROWS 100 SET jit = off SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_column
DECLARE
    own   text := pipeline.internal_own('pipeline.task_outcomes');
    edges timestamptz[] := pipeline.panel_edges(p_from, p_to, p_bucket, p_zone);
    first timestamptz := edges[1];
    last  timestamptz := edges[cardinality(edges)];
    merges jsonb := (SELECT jsonb_object_agg(user_id, person_id) FROM control.people WHERE tenant = own AND person_id <> user_id);
    kept  text := coalesce(merges ->> p_person, p_person);
    ids   text[] := kept || ARRAY(SELECT key FROM jsonb_each_text(merges) WHERE value = kept);
BEGIN
    RETURN QUERY
    WITH parts AS (
        SELECT at, user_id, project_id, CASE WHEN outcome = 0 THEN 'skipped' ELSE 'submitted' END AS what, outcome, NULL::int AS annotated_s, NULL::int AS reviewed_s FROM pipeline.task_outcomes
        WHERE tenant = own AND (p_project = '' OR project_id = p_project) AND at >= first AND at < last
        UNION ALL
        SELECT judged_at, judged_by, project_id, 'judged', outcome, NULL, NULL FROM pipeline.task_outcomes
        WHERE tenant = own AND (p_project = '' OR project_id = p_project) AND judged_at >= first AND judged_at < last
        UNION ALL
        -- A time of 0 means that none was measured.
        SELECT submitted_at, submitted_by, project_id, 'timed', NULL, nullif(annotated_s, 0), nullif(reviewed_s, 0) FROM pipeline.all_task_states
        WHERE tenant = own AND (p_project = '' OR project_id = p_project) AND submitted_at >= first AND submitted_at < last
    ), counted AS (
        SELECT edges[width_bucket(at, edges)] AS starts, CASE p_split WHEN 'person' THEN coalesce(merges ->> user_id, user_id) WHEN 'project' THEN project_id ELSE '' END AS part,
            count(*) FILTER (WHERE what = 'submitted') AS submitted, count(*) FILTER (WHERE what = 'submitted' AND outcome = 1) AS accepted, count(*) FILTER (WHERE what = 'submitted' AND outcome = 2) AS fixed,
            count(*) FILTER (WHERE what = 'submitted' AND outcome = 3) AS returned, count(*) FILTER (WHERE what = 'skipped') AS skipped, count(*) FILTER (WHERE what = 'judged') AS judged,
            count(*) FILTER (WHERE what = 'judged' AND outcome = 1) AS judged_accepted, count(*) FILTER (WHERE what = 'judged' AND outcome = 2) AS judged_fixed, count(*) FILTER (WHERE what = 'judged' AND outcome = 3) AS judged_returned,
            count(annotated_s) AS timed, percentile_cont(ARRAY[0.5, 0.9]) WITHIN GROUP (ORDER BY annotated_s) AS annotating, avg(annotated_s)::float8 AS annotating_mean,
            count(reviewed_s) AS reviewed, percentile_cont(ARRAY[0.5, 0.9]) WITHIN GROUP (ORDER BY reviewed_s) AS reviewing, avg(reviewed_s)::float8 AS reviewing_mean
        FROM parts WHERE user_id IS NOT NULL AND (p_person = '' OR user_id = ANY (ids)) AND (p_split <> 'person' OR user_id NOT LIKE '%:nobody') GROUP BY 1, 2
    )
    SELECT c.starts, c.part, submitted, accepted + fixed + returned, accepted, fixed, returned, (accepted + fixed)::float8 / nullif(accepted + fixed + returned, 0), skipped, judged, judged_accepted, judged_fixed,
        judged_returned, timed, annotating[1], annotating[2], annotating_mean, reviewed, reviewing[1], reviewing[2], reviewing_mean
    FROM counted c;
END $$;

-- Throughput by bucket, and the tasks left at its end, optionally by project. left_to_do is null if a project has never
-- reported creating a task.
CREATE FUNCTION panel_throughput(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text, p_split text)
RETURNS TABLE (starts timestamptz, part text, items bigint, submitted bigint, accepted bigint, returned bigint, skipped bigint, verdicts bigint, wait_p50_s float8, wait_p90_s float8,
    left_to_do bigint, left_in_work bigint, left_submitted bigint, left_accepted bigint, left_returned bigint, left_skipped bigint) LANGUAGE plpgsql STABLE SECURITY DEFINER ROWS 100 SET jit = off SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_column
DECLARE
    own   text := pipeline.internal_own('pipeline.task_moves');
    edges timestamptz[] := pipeline.panel_edges(p_from, p_to, p_bucket, p_zone);
    first timestamptz := edges[1];
    last  timestamptz := edges[cardinality(edges)];
BEGIN
    RETURN QUERY
    WITH moves AS (
        -- Bucket 0 holds everything before the window.
        SELECT width_bucket(at, edges) AS n, CASE p_split WHEN 'project' THEN project_id ELSE '' END AS part, before, state, count(*) AS c FROM pipeline.task_moves
        WHERE tenant = own AND (p_project = '' OR project_id = p_project) AND at < last GROUP BY 1, 2, 3, 4
    ), changes AS (
        SELECT m.n, m.part, v.state, sum(v.c) AS c, sum(v.c) FILTER (WHERE v.c > 0 AND m.before IS DISTINCT FROM m.state) AS entered
        FROM moves m CROSS JOIN LATERAL (VALUES (m.state, m.c), (m.before, -m.c)) AS v (state, c) WHERE v.state IS NOT NULL GROUP BY 1, 2, 3
    ), states AS (
        SELECT g.n, p.part, s.state, sum(c.c) OVER (PARTITION BY p.part, s.state ORDER BY g.n) AS remaining, c.entered
        FROM (SELECT DISTINCT part FROM moves) AS p CROSS JOIN generate_series(0, cardinality(edges) - 1) AS g (n) CROSS JOIN generate_series(1, 6) AS s (state)
        LEFT JOIN changes c ON c.n = g.n AND c.part = p.part AND c.state = s.state
    ), submissions AS (
        SELECT width_bucket(o.at, edges) AS n, CASE p_split WHEN 'project' THEN o.project_id ELSE '' END AS part, count(*) AS submitted,
            count(*) FILTER (WHERE o.n = 0 OR NOT EXISTS (SELECT FROM pipeline.task_outcomes f
                WHERE (f.tenant, f.project_id, f.task_id, f.generation) = (o.tenant, o.project_id, o.task_id, o.generation) AND f.n < o.n AND f.outcome IS DISTINCT FROM 0)) AS items
        FROM pipeline.task_outcomes o
        WHERE o.tenant = own AND (p_project = '' OR o.project_id = p_project) AND o.at >= first AND o.at < last AND o.outcome IS DISTINCT FROM 0 GROUP BY 1, 2
    ), waits AS (
        SELECT width_bucket(judged_at, edges) AS n, CASE p_split WHEN 'project' THEN project_id ELSE '' END AS part, count(*) AS verdicts,
            percentile_cont(ARRAY[0.5, 0.9]) WITHIN GROUP (ORDER BY extract(epoch FROM judged_at - at)::int) FILTER (WHERE judged_at > at + interval '1 ms') AS wait FROM pipeline.task_outcomes
        WHERE tenant = own AND (p_project = '' OR project_id = p_project) AND judged_at >= first AND judged_at < last GROUP BY 1, 2
    ), again AS (
        SELECT width_bucket(at, edges) AS n, CASE p_split WHEN 'project' THEN project_id ELSE '' END AS part, count(*) AS accepted FROM pipeline.task_moves
        WHERE tenant = own AND (p_project = '' OR project_id = p_project) AND at >= first AND at < last AND accepted_again GROUP BY 1, 2
    ), known AS (
        SELECT DISTINCT CASE p_split WHEN 'project' THEN project_id ELSE '' END AS part FROM pipeline.task_steps WHERE tenant = own AND (p_project = '' OR project_id = p_project) AND action = 1
    ), wide AS (
        SELECT n, part, (array_agg(coalesce(remaining, 0)::bigint ORDER BY state)) AS remaining, (array_agg(coalesce(entered, 0)::bigint ORDER BY state)) AS entered FROM states GROUP BY 1, 2
    )
    SELECT edges[w.n], w.part, coalesce(s.items, 0), coalesce(s.submitted, 0), w.entered[4] - coalesce(a.accepted, 0), w.entered[5], w.entered[6], coalesce(v.verdicts, 0), v.wait[1], v.wait[2],
        CASE WHEN k.part IS NOT NULL THEN w.remaining[1] END, w.remaining[2], w.remaining[3], w.remaining[4], w.remaining[5], w.remaining[6]
    FROM wide w LEFT JOIN submissions s USING (n, part) LEFT JOIN waits v USING (n, part) LEFT JOIN again a USING (n, part) LEFT JOIN known k USING (part) WHERE w.n > 0;
END $$;

-- The progress of the tasks on the day of p_to, and the bottleneck. Accepted and skipped tasks are done. The pace is
-- that of the last 14 days, or fewer in a new project.
CREATE FUNCTION panel_progress(p_to timestamptz, p_zone text, p_project text, p_split text)
RETURNS TABLE (part text, total bigint, done bigint, remaining bigint, left_to_do bigint, left_submitted bigint, left_returned bigint, done_per_day float8, finish date, status text)
LANGUAGE sql STABLE AS $$
    WITH days AS (
        SELECT *, left_accepted + left_skipped AS done, coalesce(left_to_do, 0) + left_in_work + left_submitted + left_returned AS remaining
        FROM pipeline.panel_throughput(least(p_to, now()) - interval '14 days', least(p_to, now()), 'day', p_zone, p_project, p_split)
    ), latest AS (
        SELECT DISTINCT ON (part) *,
            (sum(accepted + skipped) OVER same / greatest(extract(epoch FROM least(p_to, now()) - min(starts) OVER same) / 86400, 1))::float8 AS pace
        FROM days WHERE done + remaining > 0 WINDOW same AS (PARTITION BY part) ORDER BY part, starts DESC
    )
    SELECT part, done + remaining, done, remaining, left_to_do, left_submitted, left_returned, pace,
        CASE WHEN remaining BETWEEN 1 AND 3650 * pace THEN (starts AT TIME ZONE pipeline.panel_zone(p_zone))::date + ceil(remaining / pace)::int END,
        CASE WHEN remaining = 0 THEN 'done'
            -- Some tools have no reviews, and a new project has none yet.
            WHEN left_accepted + left_returned = 0 THEN 'unreviewed'
            WHEN pace = 0 AND 2 * left_submitted < remaining THEN 'stalled'
            -- A queue of a few tasks is not a bottleneck.
            WHEN greatest(left_submitted, left_returned) > greatest(5 * pace, 4) THEN CASE WHEN left_submitted >= left_returned THEN 'review' ELSE 'rework' END
            WHEN pace = 0 THEN 'stalled'
            ELSE 'moving' END
    FROM latest
$$;

-- Counts, shares and percentiles. A percentile that is not selected is not computed.
CREATE FUNCTION panel_work(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text, p_person text, p_split text, p_tool text)
RETURNS TABLE (starts timestamptz, part text, events bigint, total_annotations bigint, total_time float8, avg_annotation_time float8, annotations_completed bigint, net_annotations bigint, items bigint,
    errors bigint, duration_outliers bigint, success_rate float8, save_success_rate float8, undo_rate float8, rework_rate float8, first_pass_rate float8, assist_rate float8, assist_edit_rate float8,
    time_per_object_p50_ms float8, time_per_object_p90_ms float8, time_per_object_mean_ms float8, load_p50_ms float8, load_p95_ms float8, frame_switch_p50_ms float8, frame_switch_p95_ms float8,
    save_p50_ms float8, save_p95_ms float8, fps_p5 float8, fps_p50 float8) LANGUAGE sql STABLE AS $$
    SELECT starts, part, events, annotations, annotation_us / 1000.0::float8, annotation_us / 1000.0::float8 / nullif(annotation_durations, 0), completed, net, items, errors, duration_outliers,
        annotations_succeeded::float8 / nullif(annotations, 0), saves_succeeded::float8 / nullif(saves, 0), undos::float8 / nullif(undos + annotations, 0), objects_reworked::float8 / nullif(objects_saved, 0),
        tasks_first_pass::float8 / nullif(tasks_submitted, 0), from_model::float8 / nullif(sourced, 0), from_model_changed::float8 / nullif(from_model, 0),
        {revision}.histogram_percentile(completion_times, 0.5) / 1000, {revision}.histogram_percentile(completion_times, 0.9) / 1000, completion_us / 1000.0::float8 / nullif(timed_completions, 0),
        {revision}.histogram_percentile(load_times, 0.5) / 1000, {revision}.histogram_percentile(load_times, 0.95) / 1000,
        {revision}.histogram_percentile(frame_switch_times, 0.5) / 1000, {revision}.histogram_percentile(frame_switch_times, 0.95) / 1000,
        {revision}.histogram_percentile(save_times, 0.5) / 1000, {revision}.histogram_percentile(save_times, 0.95) / 1000,
        {revision}.histogram_percentile(fps, 0.05) / 1000000, {revision}.histogram_percentile(fps, 0.5) / 1000000
    FROM pipeline.internal_work_sums(p_from, p_to, p_bucket, p_zone, p_project, p_person, p_split, p_tool)
$$;

-- Active time and the metrics that are divided by it. Hourly rates are null below one minute.
CREATE FUNCTION panel_pace(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text, p_person text, p_split text)
RETURNS TABLE (starts timestamptz, part text, active_time_s bigint, annotations_completed bigint, items bigint, annotations_per_hour float8, items_per_hour float8, time_per_item_s float8, errors_per_hour float8)
LANGUAGE sql STABLE AS $$
    SELECT starts, part, coalesce(active_time_s, 0), coalesce(completed, 0), coalesce(items, 0), CASE WHEN active_time_s >= 60 THEN coalesce(completed, 0) * 3600.0::float8 / active_time_s END,
        CASE WHEN active_time_s >= 60 THEN coalesce(items, 0) * 3600.0::float8 / active_time_s END, coalesce(active_time_s, 0)::float8 / nullif(items, 0),
        CASE WHEN active_time_s >= 60 THEN coalesce(errors, 0) * 3600.0::float8 / active_time_s END
    FROM pipeline.internal_work_sums(p_from, p_to, p_bucket, p_zone, p_project, p_person, p_split, '') FULL JOIN pipeline.panel_time(p_from, p_to, p_bucket, p_zone, p_project, p_person, p_split) USING (starts, part)
$$;

-- Events that Ingest rejected or clients dropped, and that were never stored.
CREATE VIEW panel_ingest_counts WITH (security_barrier) AS SELECT tenant, bucket, kind, reason, n FROM control.ingest_counts WHERE {own};

-- Data quality by the time of receipt. Dead letters have no project.
CREATE FUNCTION panel_quality(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text)
RETURNS TABLE (starts timestamptz, received bigint, late_share float8, skewed bigint, outliers bigint, duplicates bigint, dead_letters bigint, delivery_p95_ms float8) LANGUAGE plpgsql STABLE SECURITY DEFINER ROWS 100 SET jit = off SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_column
DECLARE
    own   text := pipeline.internal_own('pipeline.quality');
    edges timestamptz[] := pipeline.panel_edges(p_from, p_to, p_bucket, p_zone);
BEGIN
    RETURN QUERY
    SELECT edges[width_bucket(bucket, edges)], coalesce(sum(events) FILTER (WHERE outcome = 'stored'), 0)::bigint, (sum(late) FILTER (WHERE outcome = 'stored') / nullif(sum(events) FILTER (WHERE outcome = 'stored'), 0))::float8,
        coalesce(sum(skewed) FILTER (WHERE outcome = 'stored'), 0)::bigint, coalesce(sum(outliers) FILTER (WHERE outcome = 'stored'), 0)::bigint, coalesce(sum(events) FILTER (WHERE outcome = 'duplicate'), 0)::bigint,
        CASE p_project WHEN '' THEN coalesce(sum(events) FILTER (WHERE outcome NOT IN ('stored', 'duplicate')), 0)::bigint END, {revision}.histogram_percentile(string_agg(deliveries, '') FILTER (WHERE outcome = 'stored'), 0.95) / 1000
    FROM pipeline.quality WHERE tenant = own AND bucket >= edges[1] AND bucket < edges[cardinality(edges)] AND (p_project = '' OR project_id = p_project) GROUP BY 1;
END $$;

-- Sessions by their start, and the share with a performance event. No gap within a 15-minute bucket is long enough to
-- end a session, so each bucket is one range of slots.
CREATE FUNCTION panel_coverage(p_from timestamptz, p_to timestamptz, p_bucket text, p_zone text, p_project text)
RETURNS TABLE (starts timestamptz, sessions bigint, sessions_with_performance bigint, coverage float8) LANGUAGE plpgsql STABLE SECURITY DEFINER ROWS 100 SET jit = off SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_column
DECLARE
    own   text := pipeline.internal_own('pipeline.activity');
    edges timestamptz[] := pipeline.panel_edges(p_from, p_to, p_bucket, p_zone);
    first timestamptz := edges[1] - interval '90 minutes';
    -- A session that starts in the window may have its first performance event after it.
    last  timestamptz := edges[cardinality(edges)] + interval '24 hours';
    merges jsonb := (SELECT jsonb_object_agg(user_id, person_id) FROM control.people WHERE tenant = own AND person_id <> user_id);
BEGIN
    RETURN QUERY
    WITH quarters AS (
        SELECT coalesce(merges ->> a.user_id, a.user_id) AS user_id, a.bucket, bit_or(a.slots) AS slots, bool_or(a.event_type = 5 AND bit_count(a.slots) > 0) AS is_measured
        FROM pipeline.members m CROSS JOIN LATERAL (SELECT a.* FROM pipeline.activity a
            WHERE a.tenant = own AND a.user_id = m.user_id AND a.project_id = m.project_id AND a.bucket >= first AND a.bucket < last OFFSET 0) AS a
        WHERE m.tenant = own AND (p_project = '' OR m.project_id = p_project) GROUP BY 1, 2
    ), stretches AS (
        SELECT user_id, is_measured, begins + position(B'1' IN slots) AS low, begins + length(rtrim(slots::text, '0')) AS high
        FROM quarters CROSS JOIN LATERAL (SELECT extract(epoch FROM bucket)::bigint / 10 - 181 AS begins) AS b WHERE bit_count(slots) > 0
    ), followed AS (
        SELECT *, low - max(high) OVER (PARTITION BY user_id ORDER BY low, high ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) <= 180 AS goes_on FROM stretches
    ), numbered AS (
        SELECT *, count(*) FILTER (WHERE goes_on IS NOT TRUE) OVER (PARTITION BY user_id ORDER BY low, high ROWS UNBOUNDED PRECEDING) AS n FROM followed
    ), sessions AS (
        SELECT width_bucket(to_timestamp(min(low) * 10), edges) AS bucket, bool_or(is_measured) AS is_measured FROM numbered GROUP BY user_id, n
    )
    SELECT edges[s.bucket], count(*), count(*) FILTER (WHERE s.is_measured), avg(s.is_measured::int)::float8 FROM sessions s WHERE s.bucket BETWEEN 1 AND cardinality(edges) - 1 GROUP BY 1;
END $$;

-- Dead letters without their payloads and messages, which may quote the payloads.
CREATE VIEW panel_dead_letters WITH (security_barrier) AS
SELECT tenant, consumer, topic, partition, "offset", stage, kind, reason, algorithm, attempts, failed_first, failed_last, published_at, closed_at FROM {revision}.dead_letters WHERE {own}
UNION ALL SELECT tenant, consumer, topic, partition, "offset", stage, kind, reason, algorithm, attempts, failed_first, failed_last, published_at, closed_at FROM control.dead_letters WHERE {own};

-- People and projects for a dashboard's drop-down lists, by name if they have one. person_id and person_name apply merges.
CREATE VIEW panel_people WITH (security_barrier) AS
SELECT DISTINCT m.tenant, m.project_id, m.user_id, coalesce(nullif(n.name, ''), m.user_id) AS name,
       coalesce(p.person_id, m.user_id) AS person_id, coalesce(nullif(k.name, ''), p.person_id, m.user_id) AS person_name
FROM (SELECT * FROM {revision}.members WHERE {own}) AS m
LEFT JOIN control.people p ON p.tenant = m.tenant AND p.user_id = m.user_id
LEFT JOIN control.names k ON k.tenant = m.tenant AND k.kind = 'user' AND k.id = coalesce(p.person_id, m.user_id)
LEFT JOIN control.names n ON n.tenant = m.tenant AND n.kind = 'user' AND n.id = m.user_id WHERE m.user_id NOT LIKE '%:nobody';

CREATE VIEW panel_projects WITH (security_barrier) AS
SELECT m.tenant, m.project_id, coalesce(nullif(n.name, ''), m.project_id) AS name FROM (SELECT DISTINCT tenant, project_id FROM {revision}.members WHERE {own}) AS m
LEFT JOIN control.names n ON n.tenant = m.tenant AND n.kind = 'project' AND n.id = m.project_id;

-- The mean annotating time per task of each person in a result of label quality. A very short task can have no time slot
-- of its own, so submitted tasks count too.
CREATE VIEW panel_label_times WITH (security_barrier) AS
SELECT r.tenant, r.project_id, u.user_id, (s.times ->> coalesce(p.person_id, u.user_id))::float8 AS time_per_task_s
FROM (SELECT tenant, project_id, project_ids, user_ids FROM control.label_results WHERE {own}) AS r
CROSS JOIN LATERAL (SELECT jsonb_object_agg(person_id, seconds) AS times, r.user_ids FROM (
    SELECT coalesce(k.person_id, w.user_id) AS person_id, sum(seconds) / greatest(sum(timed), sum(submitted), 1) AS seconds FROM (
        SELECT m.user_id, t.seconds, t.timed, 0 AS submitted
        FROM (SELECT DISTINCT project_id, user_id FROM {revision}.members WHERE tenant = r.tenant AND project_id = ANY (r.project_ids)) AS m
        CROSS JOIN LATERAL (SELECT sum(annotated_s) AS seconds, count(DISTINCT task_id) AS timed FROM {revision}.task_times
            WHERE (tenant, user_id, project_id) = (r.tenant, m.user_id, m.project_id) AND annotated_s > 0) AS t
        UNION ALL SELECT user_id, NULL, 0, count(DISTINCT task_id) FROM {revision}.task_outcomes
        WHERE tenant = r.tenant AND project_id = ANY (r.project_ids) AND user_id IS NOT NULL GROUP BY user_id, project_id) AS w
    LEFT JOIN control.people k ON k.tenant = r.tenant AND k.user_id = w.user_id GROUP BY 1) AS people) AS s
CROSS JOIN unnest(s.user_ids) AS u (user_id)
LEFT JOIN control.people p ON p.tenant = r.tenant AND p.user_id = u.user_id;

-- The projects whose labels were analyzed. Linked projects share a result, which the next two views list under
-- result_project_id. No view may select the column consensus, because it has the gold answers.
CREATE VIEW panel_label_projects WITH (security_barrier) AS
SELECT r.tenant, p.project_id, coalesce(nullif(n.name, ''), p.project_id) AS name, r.project_id AS result_project_id, r.computed_at, r.result ->> 'error' AS error
FROM (SELECT tenant, project_id, project_ids, computed_at, result FROM control.label_results WHERE {own}) AS r
CROSS JOIN unnest(r.project_ids) AS p (project_id)
LEFT JOIN control.names n ON n.tenant = r.tenant AND n.kind = 'project' AND n.id = p.project_id;

CREATE VIEW panel_label_questions WITH (security_barrier) AS
SELECT r.tenant, r.project_id, q.* FROM control.label_results r,
    jsonb_to_recordset(r.result -> 'questions') AS q (question text, kind text, verdict text, tasks_labeled int, tasks_compared int, agreement float8,
        alpha float8, alpha_low float8, alpha_high float8, alpha_reason text, classes jsonb, confusions jsonb, review jsonb)
WHERE {own};

-- Each person's scores on each question, with merges applied. rank is their position in the API's list. The times are
-- collected in one object, so that they are computed once for a project.
CREATE VIEW panel_label_people WITH (security_barrier) AS
SELECT r.tenant, r.project_id, q.question, q.kind, s.ordinality AS rank, coalesce(p.person_id, s.user_id) AS person_id,
       coalesce(nullif(n.name, ''), p.person_id, s.user_id) AS person_name, s.labels, s.accuracy, s.agreement, s.needs_help, (t.times ->> s.user_id)::float8 AS time_per_task_s
FROM (SELECT tenant, project_id, result FROM control.label_results WHERE {own}) AS r
CROSS JOIN LATERAL (SELECT jsonb_object_agg(user_id, time_per_task_s) AS times, r.result -> 'questions' AS questions FROM panel_label_times
    WHERE tenant = r.tenant AND project_id = r.project_id) AS t
CROSS JOIN jsonb_to_recordset(t.questions) AS q (question text, kind text, people jsonb)
CROSS JOIN ROWS FROM (jsonb_to_recordset(q.people) AS (user_id text, labels int, accuracy jsonb, agreement jsonb, needs_help jsonb)) WITH ORDINALITY AS s
LEFT JOIN control.people p ON p.tenant = r.tenant AND p.user_id = s.user_id
LEFT JOIN control.names n ON n.tenant = r.tenant AND n.kind = 'user' AND n.id = coalesce(p.person_id, s.user_id);

-- The expected finish of each project, as the API and the console show it. ForecastWorker stores it.
CREATE VIEW panel_finish_forecasts WITH (security_barrier) AS
SELECT f.tenant, project_id, computed_at, status, total, done, due_date, per_day, code, finish_p10, finish_p50, finish_p90, on_time_chance,
       coalesce(nullif(n.name, ''), f.project_id) AS name, coalesce(unit, 'tasks') AS unit
FROM (SELECT * FROM control.finish_forecasts WHERE {own}
    AND (tenant, project_id) NOT IN (SELECT tenant, project_id FROM control.archived_projects)) AS f
LEFT JOIN control.names n ON n.tenant = f.tenant AND n.kind = 'project' AND n.id = f.project_id;

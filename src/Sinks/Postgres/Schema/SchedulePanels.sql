-- The results of scheduled analyses, for Grafana. docs/analyze/schedules.md defines the fields that these
-- views read. An algorithm may return any JSON, so a field of another shape is ignored and never fails the query.

-- PostgreSQL rejects a whole document for one character that it can't store, such as NUL.
CREATE FUNCTION panel_jsonb(p_json json) RETURNS jsonb LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    RETURN p_json::jsonb;
EXCEPTION WHEN data_exception OR feature_not_supported THEN
    RETURN regexp_replace(p_json::text, E'\\\\u[0-9a-fA-F]{4}', E'\\\\u003f', 'g')::jsonb;
END $$;

CREATE FUNCTION internal_array(p_json jsonb) RETURNS jsonb LANGUAGE sql IMMUTABLE
RETURN CASE jsonb_typeof(p_json) WHEN 'array' THEN p_json END;

CREATE FUNCTION internal_index(p_json jsonb) RETURNS int LANGUAGE sql IMMUTABLE
RETURN CASE WHEN p_json::text ~ '^[0-9]{1,9}([.]0+)?$' THEN p_json::int END;

CREATE FUNCTION panel_number(p_json jsonb) RETURNS float8 LANGUAGE sql IMMUTABLE
RETURN CASE jsonb_typeof(p_json)
    WHEN 'boolean' THEN p_json::boolean::int
    WHEN 'number' THEN CASE WHEN abs(p_json::numeric) < 1e308 THEN p_json::float8 END END;

-- The latest successful and complete run of each schedule for each project, person or group.
CREATE VIEW panel_latest_runs WITH (security_barrier) AS
SELECT r.tenant, r.schedule, r.project_id, r.user_id, r.request_id, r.due_at, r.metric, r.bucket, r.time_zone, r.row_points,
       r.ahead_points, r.previous_due_at, panel_jsonb(t.result) AS result, panel_jsonb(t.metadata) AS metadata, r.group_label
FROM (SELECT DISTINCT ON (tenant, schedule, project_id, user_id, group_label)
          tenant, schedule, project_id, user_id, group_label, request_id, due_at, metric, bucket, time_zone, row_points, ahead_points,
          first_value(due_at) OVER (PARTITION BY tenant, schedule, project_id, user_id, group_label ORDER BY due_at DESC
              GROUPS BETWEEN 1 FOLLOWING AND 1 FOLLOWING) AS previous_due_at
      FROM control.scheduled_runs JOIN control.tasks USING (tenant, request_id, digest)
      WHERE state = {completed} AND is_complete AND {own} ORDER BY tenant, schedule, project_id, user_id, group_label, due_at DESC, run_id DESC) AS r
JOIN control.tasks t USING (tenant, request_id);

-- The analyzed metric (part 'input') and the arrays that the schedule's points name (parts 'row' and 'ahead'). If the
-- input has a row for each person, starts is null. ScheduledPoint.cs assigns values to rows in the same way.
CREATE VIEW panel_schedule_points WITH (security_barrier) AS
SELECT r.tenant, r.schedule, r.project_id, coalesce(r.user_id, p.user_id) AS user_id, r.due_at,
       p.part, p.name, p.starts, panel_number(p.value) AS value, r.group_label
FROM panel_latest_runs r, LATERAL (
    SELECT 'input' AS part, coalesce(r.metric, 'input') AS name, NULL AS user_id,
           (r.metadata #>> ARRAY['rows', (n - 1)::text])::timestamptz AS starts, value
    FROM jsonb_array_elements(r.metadata -> 'values') WITH ORDINALITY AS a (value, n)
    UNION ALL
    SELECT 'row', name, r.metadata #>> ARRAY['users', i::text], (r.metadata #>> ARRAY['rows', i::text])::timestamptz, value
    FROM unnest(r.row_points) AS name,
         jsonb_array_length(coalesce(r.metadata -> 'rows', r.metadata -> 'users')) AS row_count,
         jsonb_array_length(internal_array(r.result -> name)) AS length,
         jsonb_array_length(internal_array(r.result -> 'indexes')) AS index_count,
         jsonb_array_elements(internal_array(r.result -> name)) WITH ORDINALITY AS a (value, n),
         LATERAL (SELECT CASE WHEN length >= row_count THEN n - 1
                              WHEN length = index_count THEN internal_index(r.result #> ARRAY['indexes', (n - 1)::text])
                              ELSE n - 1 + row_count - length END) AS x (i)
    WHERE i < row_count
    UNION ALL
    SELECT 'ahead', name, NULL, CASE r.bucket
               WHEN 'minute' THEN ends + (n - 1) * interval '1 minute'
               WHEN 'hour' THEN ends + (n - 1) * interval '1 hour'
               ELSE internal_midnight((ends AT TIME ZONE zone)::date + (n - 1)::int * CASE r.bucket WHEN 'week' THEN 7 ELSE 1 END, zone) END, value
    FROM unnest(r.ahead_points) AS name, panel_zone(r.time_zone) AS zone, CAST(r.metadata #>> '{window,to}' AS timestamptz) AS ends,
         jsonb_array_elements(internal_array(r.result -> name)) WITH ORDINALITY AS a (value, n)) AS p;

-- A row for each index in a result's anomalies, or else in its indexes. An index refers to a bucket, a person or, for
-- the metric durations, an event. low and high are the limits of normal values, if the result has them.
CREATE VIEW panel_anomalies WITH (security_barrier) AS
SELECT r.tenant, r.schedule, r.project_id, coalesce(r.user_id, x.user_id) AS user_id, r.due_at, r.previous_due_at, r.metric, r.bucket,
       x.starts, r.metadata #>> ARRAY['dates', i] AS local_date,
       panel_number(coalesce(r.metadata #> ARRAY['values', i], CASE WHEN NOT f.has_anomalies THEN r.result #> ARRAY['values', (n - 1)::text] END)) AS value,
       panel_number(r.result #> ARRAY['scores', CASE WHEN f.has_anomalies THEN i ELSE (n - 1)::text END]) AS score,
       f.low, f.high, (r.metadata #>> '{rows,0}')::timestamptz AS first_bucket, (r.metadata #>> '{rows,-1}')::timestamptz AS last_bucket,
       r.group_label
FROM panel_latest_runs r,
     LATERAL (SELECT internal_array(r.result -> 'anomalies') IS NOT NULL AS has_anomalies,
                     panel_number(r.result -> 'low') AS low, panel_number(r.result -> 'high') AS high OFFSET 0) AS f,
     jsonb_array_elements(coalesce(internal_array(r.result -> 'anomalies'), internal_array(r.result -> 'indexes'))) WITH ORDINALITY AS a (item, n),
     CAST(internal_index(item) AS text) AS i,
     LATERAL (SELECT r.metadata #>> ARRAY['users', i] AS user_id,
                     (r.metadata #>> CASE WHEN r.metadata ? 'rows' THEN ARRAY['rows', i] ELSE ARRAY['index_rows', (n - 1)::text] END)::timestamptz AS starts) AS x
WHERE x.starts IS NOT NULL OR x.user_id IS NOT NULL;

-- Each schedule's latest forecast for each project, with a row for each bucket ahead. A result without forecast_rows is
-- taken to have days of 24 hours.
CREATE VIEW panel_forecasts WITH (security_barrier) AS
SELECT tenant, project_id, schedule, due_at,
       coalesce((metadata #>> ARRAY['forecast_rows', i])::timestamptz, (metadata #>> '{rows,-1}')::timestamptz + n * interval '24 hours') AS starts,
       panel_number(value) AS forecast, panel_number(result #> ARRAY['low', i]) AS low, panel_number(result #> ARRAY['high', i]) AS high,
       group_label
FROM panel_latest_runs, jsonb_array_elements(internal_array(result -> 'forecast')) WITH ORDINALITY AS a (value, n), CAST(n - 1 AS text) AS i
WHERE user_id IS NULL;

CREATE VIEW panel_unusual_days WITH (security_barrier) AS
SELECT tenant, project_id, user_id, schedule, starts AS day, score, bucket, group_label FROM panel_anomalies WHERE last_bucket IS NOT NULL;

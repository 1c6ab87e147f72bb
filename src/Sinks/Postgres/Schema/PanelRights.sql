-- What Grafana's role may read: figures and states, no event and no byte of a dead letter. Granted at each migration, because rights go with a view that is made anew.
-- Who migrates may not be allowed to make roles: then somebody else makes it, and the next start of a host grants.
DO $$
BEGIN
    IF to_regrole('pipeline_grafana') IS NULL AND (SELECT rolsuper OR rolcreaterole FROM pg_roles WHERE rolname = current_user) THEN
        CREATE ROLE pipeline_grafana NOLOGIN;
    END IF;
EXCEPTION WHEN duplicate_object OR unique_violation THEN
    -- Another database's migration made it meanwhile.
END $$;
DO $$
BEGIN
    IF to_regrole('pipeline_grafana') IS NULL THEN
        RETURN;
    END IF;
    GRANT USAGE ON SCHEMA pipeline, {revision} TO pipeline_grafana;
    GRANT SELECT ON pipeline.activity, pipeline.activity_days, pipeline.changed_days, pipeline.days_state, pipeline.members, pipeline.task_outcomes, pipeline.task_states, pipeline.task_moves,
        pipeline.task_steps, pipeline.quality, pipeline.unknown_words, pipeline.analysis_tasks, pipeline.annotation_tasks, pipeline.task_submissions, pipeline.conservation, pipeline.panel_ingest_counts,
        pipeline.panel_dead_letters, pipeline.panel_people, pipeline.panel_projects, pipeline.panel_forecasts, pipeline.panel_unusual_days, pipeline.panel_finish_forecasts,
        pipeline.scheduled_results, pipeline.panel_latest_runs, pipeline.panel_schedule_points, pipeline.panel_anomalies,
        pipeline.panel_label_projects, pipeline.panel_label_questions, pipeline.panel_label_people TO pipeline_grafana;
END $$;
-- Roles that are bound to a tenant read the views that show them its rows alone, and the functions of panels, which everybody may call.
DO $$
DECLARE
    reader regrole;
BEGIN
    FOR reader IN SELECT to_regrole(quote_ident(role)) FROM control.panel_roles WHERE to_regrole(quote_ident(role)) IS NOT NULL LOOP
        EXECUTE format('GRANT USAGE ON SCHEMA pipeline, {revision} TO %s', reader);
        EXECUTE format('GRANT SELECT ON pipeline.unknown_words, pipeline.analysis_tasks, pipeline.annotation_tasks, pipeline.task_submissions, pipeline.panel_ingest_counts, pipeline.panel_dead_letters,
            pipeline.panel_people, pipeline.panel_projects, pipeline.panel_forecasts, pipeline.panel_unusual_days, pipeline.panel_finish_forecasts,
            pipeline.scheduled_results, pipeline.panel_latest_runs, pipeline.panel_schedule_points, pipeline.panel_anomalies,
            pipeline.panel_label_projects, pipeline.panel_label_questions, pipeline.panel_label_people TO %s', reader);
    END LOOP;
END $$;

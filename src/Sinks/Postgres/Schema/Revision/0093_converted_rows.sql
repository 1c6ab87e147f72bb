-- Converts the rows of earlier releases, so that the product reads them like any other. No event is read or rewritten.
-- Batches and the background work wait here, before they hold any other lock.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- The task followers of earlier releases stop here, as their batches do at the fence.
ALTER TABLE followed_logs DROP CONSTRAINT followed_logs_rules;
UPDATE followed_logs SET rules = 4;
ALTER TABLE followed_logs ADD CONSTRAINT followed_logs_rules CHECK (rules >= 4);
DROP FUNCTION clear_read_offset CASCADE;

-- For objects without rules, only a create added to net_annotations, and every delete subtracted from it. Now the first
-- create or complete adds, and a delete subtracts only what was added. objects_page is null if all are recounted.
WITH corrections AS (
    INSERT INTO activity (tenant, user_id, project_id, bucket, log_id, event_type, tool, annotation_type, events, succeeded,
        durations, duration_us, duration_outliers, net, slots, first_at, last_at)
    SELECT tenant, (event).user_id, project_id, date_bin('15 minutes', (event).occurred_at, 'epoch'),
        coalesce((SELECT min(log_id) FROM offsets), 0), 1, (event).tool, (event).annotation_type, 0, 0, 0, 0, 0,
        nullif(sum(change), 0), 0::bit(270), min((event).occurred_at), max((event).occurred_at)
    FROM objects, LATERAL (VALUES (created, -1), (completed, 1), (CASE WHEN completed IS NULL THEN deleted END, 1)) AS c (event, change)
    WHERE (SELECT objects_page FROM days_state) IS NOT NULL AND rules IS NULL AND (event).event_id IS NOT NULL
        AND ((completed).event_id IS DISTINCT FROM (created).event_id OR completed IS NULL)
    GROUP BY 1, 2, 3, 4, 7, 8
    RETURNING tenant, user_id, project_id, bucket)
INSERT INTO changed_days (tenant, user_id, project_id, day)
SELECT DISTINCT tenant, user_id, project_id, date_bin('24 hours', bucket, 'epoch') FROM corrections
WHERE bucket < (SELECT noted_before FROM days_state);
ALTER TABLE objects DROP COLUMN rules;
ALTER TABLE days_state DROP COLUMN objects_page;

-- Days without sums by bucket are rolled up again, and queries read them from activity until then. The constraints keep
-- a processor that hasn't been stopped yet from writing more rows without buckets.
INSERT INTO changed_days (tenant, user_id, project_id, day)
SELECT tenant, user_id, project_id, day FROM activity_days WHERE tool_sums IS NULL OR efficiency_sums IS NULL;
ALTER TABLE activity_days ADD CONSTRAINT activity_days_sums CHECK (tool_sums IS NOT NULL AND efficiency_sums IS NOT NULL) NOT VALID;
ALTER TABLE task_times ADD CONSTRAINT task_times_buckets CHECK (reviewed_s = 0 OR reviewed_buckets IS NOT NULL) NOT VALID;

-- Releases up to 0.3.0 didn't record topics, but have an offset for each partition that they read.
INSERT INTO control.known_topics (topic_id, partitions)
SELECT split_part(topic_id, '~', 1), max(partition) + 1 FROM offsets GROUP BY 1 ON CONFLICT DO NOTHING;

INSERT INTO control.conversions SELECT 'anonymous_steps', revision FROM control.replays
WHERE revision = current_schema() AND state = 'running' AND num_nonnulls(logged_from, logged_to, places_from, places_to, topics) = 0
    AND EXISTS (SELECT FROM control.live) AND EXISTS (SELECT FROM control.erasures);
INSERT INTO control.conversions SELECT 'review_buckets', current_schema()
WHERE EXISTS (SELECT FROM task_times WHERE reviewed_s > 0 AND reviewed_buckets IS NULL);

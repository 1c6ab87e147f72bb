-- The rollup and the task follower wait here, before they hold any other lock.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- The day's sums by tool, annotation type and 15-minute bucket (see EfficiencyEntry.cs). Null if an earlier release
-- rolled up the day. Queries then compute them from activity. Like tool_sums, it is not compressed.
ALTER TABLE activity_days ADD COLUMN efficiency_sums bytea, ALTER COLUMN efficiency_sums SET STORAGE EXTERNAL;

-- Roll up the days of the default report again: the last 30, and the 30 before them.
INSERT INTO changed_days (tenant, user_id, project_id, day)
SELECT tenant, user_id, project_id, day FROM activity_days WHERE day > now() - interval '62 days';

-- The rollup and the task follower wait here, before they hold any other lock.
LOCK TABLE offsets IN EXCLUSIVE MODE;

-- Counts a project's tasks by state, and finds the few that are open.
CREATE INDEX task_states_state ON task_states (tenant, project_id, state);

-- The moves into and out of the states accepted and skipped, which are a project's progress.
CREATE INDEX task_moves_closed ON task_moves (tenant, project_id, at) INCLUDE (before, state)
    WHERE state IN (4, 6) OR before IN (4, 6);

-- With the time of the submission, the wait for a review can be read from the index alone.
DROP INDEX task_outcomes_judged;
CREATE INDEX task_outcomes_judged ON task_outcomes (tenant, project_id, judged_at) INCLUDE (at)
    WHERE judged_at IS NOT NULL;

-- The day's sums by 15-minute bucket and tool (see ToolSums.cs). Null if an earlier release rolled up the day. Queries
-- then compute them from activity. It is not compressed, because decompressing would take most of the time to read it.
ALTER TABLE activity_days ADD COLUMN tool_sums bytea, ALTER COLUMN tool_sums SET STORAGE EXTERNAL;

-- Reports find people through members. Erasing a time range also removed the user from projects whose events retention
-- had dropped, although that work still counts.
INSERT INTO members (tenant, project_id, user_id)
SELECT DISTINCT tenant, project_id, user_id FROM activity_days d WHERE events > 0
    AND NOT EXISTS (SELECT FROM changed_days c
        WHERE (c.tenant, c.user_id, c.project_id, c.day) = (d.tenant, d.user_id, d.project_id, d.day))
ON CONFLICT DO NOTHING;

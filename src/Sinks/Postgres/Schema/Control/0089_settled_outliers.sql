-- Durations above the limit are found in the stored events. This table has only what a team lead decided about them.
CREATE TABLE settled_outliers (
    outlier_id   uuid PRIMARY KEY,
    occurred_at  timestamptz NOT NULL,
    duration_ms  double precision NOT NULL,
    -- If false, the outlier is settled while a manual entry remains that names it in imports.corrects or original.
    is_dismissed boolean NOT NULL,
    -- Imports used to store their outliers as uncounted work. Such an id doesn't identify the event, but its time does.
    is_converted boolean NOT NULL DEFAULT false,
    tenant       text COLLATE "C" NOT NULL,
    user_id      text COLLATE "C" NOT NULL,
    project_id   text COLLATE "C" NOT NULL
);
CREATE INDEX settled_outliers_time ON settled_outliers (tenant, occurred_at);

WITH items AS (DELETE FROM uncounted_work WHERE reason = 'outlier' RETURNING *)
INSERT INTO settled_outliers
SELECT uncounted_id, from_at, coalesce(hours, 0) * 3600000, NOT is_entered, true, tenant, user_id, project_id
FROM items w, LATERAL (
    SELECT EXISTS (SELECT FROM imports i WHERE i.corrects = w.uncounted_id AND cardinality(w.resolved_in) > 0)
) AS e (is_entered)
WHERE closed_at IS NOT NULL AND user_id IS NOT NULL AND project_id IS NOT NULL
    AND (is_entered OR NOT EXISTS (SELECT FROM undos u WHERE u.import_id = w.import_id AND u.state <> 'rejected'));

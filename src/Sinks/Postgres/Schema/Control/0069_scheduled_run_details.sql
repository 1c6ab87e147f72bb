-- is_complete is false if a run started before its events were stored. The other columns copy the schedule's definition,
-- because SQL can't read the schedules file. They are null for runs that an earlier release submitted.
ALTER TABLE scheduled_runs
    ADD COLUMN is_complete  boolean NOT NULL DEFAULT true,
    ADD COLUMN metric       text,
    ADD COLUMN bucket       text,
    ADD COLUMN time_zone    text,
    ADD COLUMN row_points   text[],
    ADD COLUMN ahead_points text[];

-- A plan's total is in tasks or in objects. An earlier release sets total_tasks without clearing total_objects, so
-- total_tasks applies if a row has both.
ALTER TABLE plans ADD COLUMN total_objects int;

-- Null, which earlier releases write, means tasks.
ALTER TABLE finish_forecasts ADD COLUMN unit text;

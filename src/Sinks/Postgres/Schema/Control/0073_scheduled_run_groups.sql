-- The group of a run whose schedule has each: data.FIELD or each: tool, such as front and data.sensor=front.
ALTER TABLE scheduled_runs
    ADD COLUMN group_value text COLLATE "C",
    ADD COLUMN group_label text COLLATE "C";

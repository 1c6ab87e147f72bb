-- True for the row of an invalid request that doesn't reserve its id, so that a corrected request can use it.
ALTER TABLE tasks ADD COLUMN is_replaceable boolean NOT NULL DEFAULT false;

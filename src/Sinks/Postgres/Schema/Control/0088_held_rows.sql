-- kept_beside lists the uploads whose conflicts with this one a lead has accepted. It is null if no lead's file was
-- compared. An upload with a parent_id has the events of the parent's held rows, which a lead has counted.
ALTER TABLE imports ADD COLUMN kept_beside uuid[], ADD COLUMN parent_id uuid;
CREATE INDEX imports_parent ON imports (parent_id) WHERE parent_id IS NOT NULL;

-- True if no cell marked the row as time off or gave it a doubtful status. False if one did, or if that is unknown.
ALTER TABLE upload_rows ADD COLUMN is_unmarked boolean NOT NULL DEFAULT false;

-- is_held marks a row that waits for a lead's decision. held has what is needed to count it.
ALTER TABLE uncounted_work ADD COLUMN is_held boolean NOT NULL DEFAULT false, ADD COLUMN held text;

-- Why the row may be paid wrongly, as an array of objects with a reason, hours and perhaps the time that was meant.
ALTER TABLE upload_rows ADD COLUMN doubts jsonb;
CREATE INDEX upload_rows_doubts ON upload_rows (tenant) WHERE doubts IS NOT NULL;

-- The parameters with which a lead imported a table, and hashes of the file and its header to find them again.
ALTER TABLE imports ADD COLUMN settings jsonb, ADD COLUMN file_digest uuid, ADD COLUMN header_digest uuid;

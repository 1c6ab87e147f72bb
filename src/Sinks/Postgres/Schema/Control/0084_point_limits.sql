-- The custom fields that a tenant's InfluxDB points may have. A name can be personal data, so only its hash is stored.
CREATE TABLE point_fields (
    name_hash    bigint NOT NULL,
    -- The bucket already had the field, so it doesn't count toward the limit.
    is_inherited boolean NOT NULL,
    tenant       text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, name_hash)
);

-- Why this rewrite, or a later undo, left outdated points in InfluxDB.
ALTER TABLE point_rewrites ADD COLUMN why_kept text;

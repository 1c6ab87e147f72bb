-- The conversions that this database still needs, each for a revision or for control. See src/Features/Conversions.
CREATE TABLE conversions (
    name   text COLLATE "C" NOT NULL,
    schema text COLLATE "C" NOT NULL,
    PRIMARY KEY (name, schema)
);
INSERT INTO conversions SELECT 'missed_erasures', 'control' WHERE EXISTS (SELECT FROM erasures);

-- Release 0.2.0 set a total in tasks without clearing the one in objects.
UPDATE plans SET total_objects = NULL WHERE total_tasks IS NOT NULL;
ALTER TABLE plans ADD CONSTRAINT plans_one_total CHECK (total_tasks IS NULL OR total_objects IS NULL);

-- An erasure of release 0.2.0 emptied an invitation's user id, but left the invitation open.
UPDATE keys SET invitation_hash = NULL, invited_until = NULL WHERE user_id = '' AND invited_until IS NOT NULL;

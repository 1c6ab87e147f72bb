-- Batches wait here, before they hold any other lock.
ALTER TABLE offsets ALTER log_id DROP IDENTITY;

-- The live revision is migrated first, so its numbers win.
INSERT INTO control.log_ids (log_id, consumer, topic_id, partition)
SELECT log_id, consumer, topic_id, partition FROM offsets ON CONFLICT DO NOTHING;
SELECT setval('control.log_ids_log_id_seq', max(log_id)) FROM offsets
HAVING max(log_id) >= (SELECT last_value FROM control.log_ids_log_id_seq);

-- A revision from before this migration has numbers of its own, and may become live. So the live revision's number
-- comes first, and a number is used only if it is free.
CREATE FUNCTION share_log_id() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE
    live text := coalesce((SELECT revision FROM control.live), current_schema());
BEGIN
    INSERT INTO control.log_ids (consumer, topic_id, partition) VALUES (NEW.consumer, NEW.topic_id, NEW.partition)
    ON CONFLICT (consumer, topic_id, partition) DO NOTHING;
    EXECUTE format($sql$
        SELECT log_id FROM (
            SELECT 1 AS rank, log_id FROM %1$I.offsets WHERE (consumer, topic_id, partition) = ($1, $2, $3)
            UNION ALL
            SELECT 2, log_id FROM control.log_ids WHERE (consumer, topic_id, partition) = ($1, $2, $3)
                AND log_id NOT IN (SELECT log_id FROM %1$I.offsets)) AS candidates
        WHERE log_id NOT IN (SELECT log_id FROM offsets) ORDER BY rank LIMIT 1$sql$, live)
    INTO NEW.log_id USING NEW.consumer, NEW.topic_id, NEW.partition;
    IF NEW.log_id IS NULL THEN
        NEW.log_id := nextval('control.log_ids_log_id_seq');
    END IF;
    RETURN NEW;
END $$;

CREATE TRIGGER numbered BEFORE INSERT ON offsets FOR EACH ROW EXECUTE FUNCTION share_log_id();

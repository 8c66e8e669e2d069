-- One purchase with a row for each unit, for pgbench. No buyer waits for another's lock, so many commits share a sync.
-- The search begins at a random unit: from the first one, each buyer would step over all locked and deleted rows. It begins again at the
-- first unit only if it finds none. With \gset, pgbench fails if no unit is left.
-- The hold is one statement, and the confirm a second one. pgbench makes only numbers, so their hashes serve as UUIDs.
\set buyer random(1, 9223372036854775806)
\set key random(1, 9223372036854775806)
\set from random(1, :units)
WITH taken AS (
  DELETE FROM units WHERE ctid = coalesce(
    (SELECT ctid FROM units WHERE sku = 'bench' AND number >= :from ORDER BY number LIMIT 1 FOR UPDATE SKIP LOCKED),
    (SELECT ctid FROM units WHERE sku = 'bench' ORDER BY number LIMIT 1 FOR UPDATE SKIP LOCKED))
  RETURNING sku),
counted AS (
  INSERT INTO holdings SELECT md5(:buyer::text)::uuid, sku, 1 FROM taken
  ON CONFLICT (buyer, sku) DO UPDATE SET units = holdings.units + 1 RETURNING buyer, sku)
INSERT INTO orders (buyer, key, sku, quantity, reference, metadata)
SELECT buyer, md5(:key::text)::uuid, sku, 1, 'WEB-' || left(:key::text, 13), '{"channel": "web", "price": 12900}' FROM counted
RETURNING id \gset
UPDATE orders SET status = 'confirmed', payment = 'pi_' || key WHERE id = :id AND status = 'held' AND expires_at > now() RETURNING id \gset

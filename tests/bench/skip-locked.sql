-- One order with a row for each unit, for pgbench. No buyer waits for another's lock, so many commits share a sync.
-- The search begins at a random unit: from the first one, each buyer would step over all locked and deleted rows. It begins again at the
-- first unit only if it finds none. With \gset, pgbench fails if no unit is left.
\set number random(1, 9223372036854775806)
\set from random(1, :units)
WITH taken AS (
  DELETE FROM units WHERE ctid = coalesce(
    (SELECT ctid FROM units WHERE sku = 'bench' AND number >= :from ORDER BY number LIMIT 1 FOR UPDATE SKIP LOCKED),
    (SELECT ctid FROM units WHERE sku = 'bench' ORDER BY number LIMIT 1 FOR UPDATE SKIP LOCKED))
  RETURNING sku)
INSERT INTO orders (key, buyer, sku, quantity) SELECT 'k' || :number::bigint, 'b' || :number::bigint, sku, 1 FROM taken RETURNING id \gset

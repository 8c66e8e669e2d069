-- One purchase on one hot row, for pgbench. The hold is one statement, which is a transaction: the row is locked for one sync and no round
-- trip. The confirm is a second one. pgbench makes only numbers, so their hashes serve as UUIDs.
\set buyer random(1, 9223372036854775806)
\set key random(1, 9223372036854775806)
WITH taken AS (UPDATE stock SET units = units - 1 WHERE sku = 'bench' AND units >= 1 RETURNING sku),
counted AS (
  INSERT INTO holdings SELECT md5(:buyer::text)::uuid, sku, 1 FROM taken
  ON CONFLICT (buyer, sku) DO UPDATE SET units = holdings.units + 1 RETURNING buyer, sku)
INSERT INTO orders (buyer, key, sku, quantity, reference, metadata)
SELECT buyer, md5(:key::text)::uuid, sku, 1, 'WEB-' || left(:key::text, 13), '{"channel": "web", "price": 12900}' FROM counted
RETURNING id \gset
UPDATE orders SET status = 'confirmed', payment = 'pi_' || key WHERE id = :id AND status = 'held' AND expires_at > now() RETURNING id \gset

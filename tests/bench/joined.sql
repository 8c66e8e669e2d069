-- Many purchases in two statements, for pgbench: one holds them all, and one confirms them all. Each is a transaction, and writes for each
-- purchase the rows that skip-locked.sql inserts. The stock is updated last and once, so its row is locked only for the commit.
-- This favours PostgreSQL: the server makes up the requests, and a repeated key, a buyer's limit or the last unit would fail the whole
-- statement, where the product answers each purchase by itself. With \gset, pgbench fails unless all of them were confirmed.
\set buyer random(1, 9223372036854770000)
\set key random(1, 9223372036854770000)
WITH asked AS (
  SELECT md5((:buyer::bigint + n)::text)::uuid AS buyer, (:key::bigint + n)::text AS key FROM generate_series(1, :joined::integer) n),
counted AS (
  INSERT INTO holdings SELECT buyer, 'bench', 1 FROM asked
  ON CONFLICT (buyer, sku) DO UPDATE SET units = holdings.units + 1 RETURNING buyer),
placed AS (
  INSERT INTO orders (buyer, key, sku, quantity, reference, metadata)
  SELECT buyer, md5(key)::uuid, 'bench', 1, 'WEB-' || left(md5(key), 13), '{"channel": "web", "price": 12900}' FROM asked RETURNING id)
UPDATE stock SET units = units - least((SELECT count(*) FROM counted), (SELECT count(*) FROM placed)) WHERE sku = 'bench'
RETURNING (SELECT array_agg(id) FROM placed) AS ids \gset
WITH paid AS (
  UPDATE orders SET status = 'confirmed', payment = 'pi_' || key WHERE id = ANY (:ids::bigint[]) AND status = 'held' AND expires_at > now()
  RETURNING id)
SELECT array_agg(id) AS ids FROM paid HAVING count(*) = :joined::integer \gset

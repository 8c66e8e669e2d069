-- What joined.sql and skip-locked.sql write to. The first takes from `stock`, the second from `units`.
CREATE TABLE stock (sku text PRIMARY KEY, units bigint NOT NULL CHECK (units >= 0));
CREATE TABLE units (sku text, number integer, PRIMARY KEY (sku, number));
-- The limit per buyer.
CREATE TABLE holdings (buyer uuid, sku text, units integer NOT NULL CHECK (units <= 4), PRIMARY KEY (buyer, sku));
-- One index serves both the Idempotency-Key and the lookup by buyer. None has a column that a confirm changes, and pages keep room, so a
-- confirm writes to no index.
CREATE TABLE orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  buyer uuid NOT NULL,
  key uuid NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(),
  expires_at timestamptz NOT NULL DEFAULT now() + interval '10 minutes',
  quantity integer NOT NULL,
  sku text NOT NULL,
  status text NOT NULL DEFAULT 'held',
  reference text,
  metadata json,
  payment text,
  UNIQUE (buyer, key)
) WITH (fillfactor = 80);
CREATE INDEX ON orders (reference);
INSERT INTO stock VALUES ('bench', 100000000000);

-- What hot-row.sql and skip-locked.sql write to. The first takes from `stock`, the second from `units`.
CREATE TABLE stock (sku text PRIMARY KEY, units bigint NOT NULL CHECK (units >= 0));
CREATE TABLE units (sku text, number integer, PRIMARY KEY (sku, number));
CREATE TABLE orders (
  key text PRIMARY KEY,
  id bigint GENERATED ALWAYS AS IDENTITY,
  buyer text NOT NULL,
  sku text NOT NULL,
  quantity integer NOT NULL,
  status text NOT NULL DEFAULT 'held',
  created_at timestamptz NOT NULL DEFAULT now()
);
INSERT INTO stock VALUES ('bench', 100000000000);

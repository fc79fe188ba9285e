-- The shop before the move. An entry with positive cents raises the balance of its account.
CREATE TABLE orders (
  id bigint PRIMARY KEY,
  customer text NOT NULL,
  seller text NOT NULL,
  cents bigint NOT NULL,
  fee_cents bigint NOT NULL,
  status text NOT NULL DEFAULT 'paying' CHECK (status IN ('paying', 'paid', 'declined'))
);
CREATE INDEX ON orders (id) WHERE status = 'paying';

CREATE TABLE entries (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  txn text NOT NULL,
  order_id bigint REFERENCES orders,
  account text NOT NULL,
  cents bigint NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now()
);

CREATE VIEW order_entries AS
SELECT 'order-' || o.id AS txn, o.id AS order_id,
       unnest(ARRAY['customers:' || customer, 'sellers:' || seller, 'fees']) AS account,
       unnest(ARRAY[-cents, cents - fee_cents, fee_cents]) AS cents
  FROM orders o;

-- Two months of history. Some orders have no fee, and Dora was allowed to overdraw her account.
INSERT INTO entries (txn, account, cents, created_at)
SELECT 'deposit-' || name, unnest(ARRAY['bank', 'customers:' || name]), unnest(ARRAY[-cents, cents]), '2025-05-01 12:00Z'
  FROM (VALUES ('ada', 900000), ('ben', 900000), ('cleo', 900000), ('dora', 5000)) AS deposits (name, cents);

INSERT INTO orders
SELECT n, (ARRAY['ada', 'ben', 'cleo', 'dora'])[n % 4 + 1], (ARRAY['books', 'plants', 'tools'])[n % 3 + 1],
       1000 + 7 * n, 25 * (n % 5), 'paid'
  FROM generate_series(1, 220) AS n;

INSERT INTO entries (txn, order_id, account, cents, created_at)
SELECT *, timestamptz '2025-05-02 02:00Z' + order_id * interval '6 hours' FROM order_entries ORDER BY order_id;

-- What the move adds to the shop's database.
-- An entry is chosen before its import, and moved after it.
ALTER TABLE entries ADD COLUMN chosen boolean NOT NULL DEFAULT false, ADD COLUMN moved boolean NOT NULL DEFAULT false;
CREATE INDEX ON entries (id) WHERE NOT moved;
CREATE INDEX ON entries (txn) WHERE NOT moved;

-- The ledger's result for the order's payment, and the consistency token of that write.
ALTER TABLE orders ADD COLUMN result text, ADD COLUMN token text;

-- The system that takes payments.
CREATE TABLE bookkeeper (name text NOT NULL CHECK (name IN ('entries', 'nobody', 'ledger')));
INSERT INTO bookkeeper VALUES ('entries');

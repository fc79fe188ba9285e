/** Lets one account's events include the requests that were refused as a whole, whose rows name at most two accounts. */
export const REFUSED_PARTIES_MIGRATION = `
CREATE TABLE ledger.refused_parties (
  account text COLLATE "C" NOT NULL,
  log_offset bigint NOT NULL
);
CREATE INDEX refused_parties_account ON ledger.refused_parties (account, log_offset);
COMMENT ON TABLE ledger.refused_parties IS 'The accounts of each send, capture, void or refund that was refused before it had transfers.';

CREATE TABLE ledger.refused_parties_range (
  first_offset bigint PRIMARY KEY,
  next_offset bigint NOT NULL
) WITH (fillfactor = 10);
COMMENT ON TABLE ledger.refused_parties_range IS 'The offsets for which refused_parties is complete. An older release does not write that table.';
INSERT INTO ledger.refused_parties_range VALUES (0, 0);
`;

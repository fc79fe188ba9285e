import { WAITING_READERS_MIGRATION } from './waiting-readers';

const TOKEN_CHECK_SQL = `  IF token !~ '^[A-Za-z0-9_-]+$'`;

/** A token has at least 27 characters, so it is never taken for an offset. */
const OFFSET_SQL = `  IF token ~ '^-?[0-9]{1,18}$' THEN
    CALL ledger.wait_for_offset(token::bigint, timeout);
    RETURN;
  END IF;
`;

/** Lets `wait_for_offset` take an offset as text, which is how Postgres reads a parameter that has no type. */
export const OFFSETS_AS_TEXT_MIGRATION = WAITING_READERS_MIGRATION.replace(
  TOKEN_CHECK_SQL,
  () => OFFSET_SQL + TOKEN_CHECK_SQL,
);

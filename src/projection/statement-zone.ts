/** Chooses the time zone in which Postgres reads and prints the days and times of a user's statement. */
import { needsZone } from '../text/time-text';
import { postgresZoneName } from '../text/zone-names';
import { type Transaction } from './database';
import { GIVEN_ZONE_SETTING } from './schema/migrations/time-zones';

/** A ledger without accounts, such as an unused USD, has no rows that a day could select. */
const ZONES_SQL = `SELECT DISTINCT coalesce(ledger.time_zone_of(l.code), 'UTC') AS zone FROM ledger.ledgers l
  WHERE EXISTS (SELECT FROM ledger.time_zones) AND EXISTS (SELECT FROM ledger.accounts a WHERE a.ledger = l.code OFFSET 0) LIMIT 2`;

/** The calls that find the zone of their days themselves, as long as their arguments are plain values. */
const ZONED_CALL_PATTERN = /\b(?:\w*balance_before|daily_balances|time_in_zone|time_of)\s*\((?:'[^']*'|[^()'])*\)/gi;
const OWN_ZONE_PATTERN = /timestamptz|time zone/i;

interface Statement {
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** The zone that the caller has given, as Postgres names it. */
  readonly timeZone?: string | undefined;
}

/**
 * Sets the given zone for the transaction, or else the zone that all ledgers have. If they have different zones, returns
 * the first day of the statement that Postgres would therefore read in a zone of its own.
 */
export async function setStatementZone(transaction: Transaction, statement: Statement): Promise<string | undefined> {
  if (statement.timeZone) {
    const sql = `SELECT set_config('TimeZone', $1, true), set_config('${GIVEN_ZONE_SETTING}', $1, true)`;
    await transaction.query(sql, [statement.timeZone]);
    return undefined;
  }
  const { rows } = await transaction.query(ZONES_SQL);
  if (rows.length > 1) return unclearDayOf(statement);
  const zone = rows[0]?.['zone'];
  if (zone) await transaction.query(`SELECT set_config('TimeZone', $1, true)`, [postgresZoneName(zone)]);
  return undefined;
}

function unclearDayOf({ sql, parameters }: Statement): string | undefined {
  const rest = sql.replace(ZONED_CALL_PATTERN, (call) => (OWN_ZONE_PATTERN.test(call) ? call : ''));
  const values = Array.from(
    rest.matchAll(/'([^']*)'|\$(\d+)/g),
    ([, text, number]) => text ?? parameters[Number(number) - 1],
  );
  return values.find(needsZone);
}

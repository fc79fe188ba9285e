/** Chooses the time zone in which Postgres reads and prints the days and times of a user's statement. */
import { needsZone, readTime } from '../text/time-text';
import { postgresZoneName } from '../text/zone-names';
import { type Transaction } from './database';
import { GIVEN_ZONE_SETTING } from './schema/migrations/time-zones';

/** A ledger without accounts, such as an unused USD, has no rows that a day could select. */
const ZONES_SQL = `SELECT DISTINCT coalesce(ledger.time_zone_of(l.code), 'UTC') AS zone FROM ledger.ledgers l
  WHERE EXISTS (SELECT FROM ledger.time_zones) AND EXISTS (SELECT FROM ledger.accounts a WHERE a.ledger = l.code OFFSET 0) LIMIT 2`;

/** The calls that find the zone of their days themselves, as long as their arguments are plain values. */
const ZONED_CALL_PATTERN =
  /\b(?:\w*balance_(?:before|at)|effective_balance|daily_balances|time_in_zone|time_of)\s*\((?:'[^']*'|[^()'])*\)/gi;
const OWN_ZONE_PATTERN = /timestamptz|time zone/i;

/** Arguments with up to one further level of parentheses. */
const ARGUMENTS = String.raw`\((?:'[^']*'|[^()']|\((?:'[^']*'|[^()'])*\))*\)`;
/** The calls and casts that turn a moment into a day, or into a part of one. */
const DAY_CALL_PATTERN = new RegExp(
  String.raw`\b(?:date_trunc|date_part|to_char|extract|date)\s*${ARGUMENTS}|\bcast\s*\([^()]*\bas\s+date\s*\)` +
    String.raw`|(?:\b(?:\w*time|\w+_at)|\b(?:coalesce|min|max|now)\s*${ARGUMENTS})\s*::\s*date\b|\bcurrent_date\b`,
  'gi',
);
/** Such a call names its zone, or formats a number, or has a day as its argument, or asks for a part that no zone changes. */
const NO_ZONE_PATTERN =
  /at\s+time\s+zone|^date_trunc\s*\(.*,.*,\s*(?:'[^']*'|\$\d+)\s*\)$|^to_char\b.*'[^']*[09][^']*'\s*\)$|[(,]\s*(?:\w+\.)?day\s*[,)]|from\s+(?:\w+\.)?day\b|\(\s*'?(?:epoch|\w*seconds?)\b/is;
const EFFECTIVE_TIME_PATTERN = /\beffective_time\b/i;

/** $1 is a local time in microseconds, and $2 its zone. */
const WHOLE_DAY_SQL = `SELECT ledger.require_whole_day(NULL,
  ledger.time_in_zone(timestamp 'epoch' + $1::text::bigint * interval '1 microsecond', $2::text))`;

/** Finds a ledger with a day that began in its earlier zone before it begins in the zone of the connection. */
const EARLIER_DAY_SQL = `SELECT z.code, z.earlier FROM ledger.earlier_time_zones() z
  WHERE EXISTS (SELECT FROM (SELECT DISTINCT t.effective_time AS moment FROM ledger.transfers t
                              WHERE t.ledger = z.code COLLATE "C" AND t.time < z.until AND t.result = 'ok'
                                AND t.effective_time < 'infinity' AND extract(epoch FROM t.effective_time) % 900 = 0 OFFSET 0) d
                 WHERE d.moment = ledger.time_in_zone((d.moment::date + 1)::timestamp, z.earlier)) LIMIT 1`;

interface Statement {
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** The zone that the caller has given, as Postgres names it. */
  readonly timeZone?: string | undefined;
}

/**
 * Sets the given zone for the transaction, or else the zone that all ledgers have. Returns why the statement is refused if
 * that zone would put a day or a transfer on another day than its ledger does.
 */
export async function setStatementZone(transaction: Transaction, statement: Statement): Promise<string | undefined> {
  if (statement.timeZone) {
    const sql = `SELECT set_config('TimeZone', $1, true), set_config('${GIVEN_ZONE_SETTING}', $1, true)`;
    await transaction.query(sql, [statement.timeZone]);
    return undefined;
  }
  const { rows } = await transaction.query(ZONES_SQL);
  const zone = rows[0]?.['zone'];
  if (!zone) return undefined;
  const { days, dayCall } = zonedPartsOf(statement);
  if (rows.length > 1) {
    const [unclear, instead] = days[0]
      ? [days[0], `ledger.time_of(account, '${days[0]}')`]
      : [dayCall, 'AT TIME ZONE after its time'];
    return (
      unclear &&
      `The ledgers have different time zones, and ${unclear} has none. Give a time zone, or write ${instead}.`
    );
  }
  await transaction.query(`SELECT set_config('TimeZone', $1, true)`, [postgresZoneName(zone)]);
  if (!EFFECTIVE_TIME_PATTERN.test(statement.sql)) return undefined;
  for (const day of new Set(days)) {
    const local = readTime(day);
    if (typeof local === 'number') await transaction.query(WHOLE_DAY_SQL, [String(local), zone]);
  }
  const [earlier] = dayCall ? (await transaction.query(EARLIER_DAY_SQL)).rows : [];
  return (
    earlier &&
    `divided_day: the ledger ${earlier['code']} has days that were written in the time zone ${earlier['earlier']}, and ${dayCall} would put them on ` +
      `the day before in ${zone}. Give the time zone ${earlier['earlier']} for those days, or ${zone} for later ones.`
  );
}

/** Returns the days that Postgres would read in the zone of the connection, and the first call that would make one there. */
function zonedPartsOf({ sql, parameters }: Statement): { days: string[]; dayCall: string | undefined } {
  const rest = sql.replace(ZONED_CALL_PATTERN, (call) => (OWN_ZONE_PATTERN.test(call) ? call : ''));
  const values = Array.from(
    rest.matchAll(/'([^']*)'|\$(\d+)/g),
    ([, text, number]) => text ?? parameters[Number(number) - 1],
  );
  const calls = Array.from(rest.matchAll(DAY_CALL_PATTERN), ([call]) => call);
  return { days: values.filter(needsZone), dayCall: calls.find((call) => !NO_ZONE_PATTERN.test(call)) };
}

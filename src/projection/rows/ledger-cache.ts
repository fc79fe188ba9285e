import { SET_CHART_CODEC } from '../../ledger/accounting/accounting-codec';
import { type LedgerView } from '../../ledger/reader';
import { type SetChartCommand } from '../../ledger/accounting/accounting-commands';
import { Chart, withChartDefaults } from '../../ledger/accounting/chart';
import { type Database } from '../database';
import { NameGroups } from './name-groups';

/**
 * The ledger properties needed to write transfer and account rows. Limits are in minor units; undefined means no limit.
 */
export interface CachedLedger extends Omit<LedgerView, 'autoOpen' | 'rounding' | 'createdAt' | 'offset'> {
  readonly halfUp: boolean;
}

/** Caches all ledgers, since there are few of them and they never change. */
export class LedgerCache {
  readonly nameGroups = new NameGroups();
  private readonly byNumber = new Map<number, CachedLedger>();
  private readonly byCode = new Map<string, CachedLedger>();

  private readonly charts = new Map<string, Chart>();

  get count(): number {
    return this.byNumber.size;
  }

  add(ledger: CachedLedger): void {
    if (this.byNumber.has(ledger.number) || this.byCode.has(ledger.code)) {
      throw new Error(`Ledger ${ledger.number} (${ledger.code}) is created by the log for the second time.`);
    }
    this.byNumber.set(ledger.number, ledger);
    this.byCode.set(ledger.code, ledger);
  }

  setChart(command: SetChartCommand): void {
    this.charts.set(command.ledger, new Chart(command));
  }

  /**
   * Returns the ledger's properties, using the default limits that the ledger's chart gives to a new account called
   * `name`.
   */
  withDefaultsFor(ledger: CachedLedger, name: string): CachedLedger {
    return withChartDefaults(ledger, this.charts.get(ledger.code), name);
  }

  find(code: string): CachedLedger | undefined {
    return this.byCode.get(code);
  }

  /**
   * Returns the ledger with this number.
   * @throws Error if no earlier record created the ledger; outcomes only refer to ledgers that exist
   */
  get(number: number): CachedLedger {
    const ledger = this.byNumber.get(number);
    if (!ledger) throw new Error(`An outcome names ledger ${number}, which no earlier record of the log created.`);
    return ledger;
  }
}

export async function loadLedgers(database: Database): Promise<LedgerCache> {
  const { rows } = await database.query(
    `SELECT number::text, code, scale::text, rounding, default_min_balance::text AS min, default_max_balance::text AS max
       FROM ledger.ledgers ORDER BY number`,
  );
  const ledgers = new LedgerCache();
  for (const row of rows) {
    ledgers.add({
      number: Number(row['number']),
      code: row['code'] ?? '',
      scale: Number(row['scale']),
      halfUp: row['rounding'] === 'half_up',
      defaultMinBalance: minorUnits(row['min']),
      defaultMaxBalance: minorUnits(row['max']),
    });
  }
  const charts = await database.query(
    `SELECT DISTINCT ON (ledger) encode(command, 'hex') AS command FROM ledger.charts ORDER BY ledger, log_offset DESC`,
  );
  for (const row of charts.rows) {
    const command = SET_CHART_CODEC.decode(Buffer.from(row['command'] ?? '', 'hex'));
    if (!command) throw new Error('A row of ledger.charts is corrupt. Rebuild the projection.');
    ledgers.setChart(command);
  }
  await ledgers.nameGroups.load(database);
  return ledgers;
}

/**
 * Parses an amount by dropping its decimal point. Amounts are written at the ledger's scale, which Postgres preserves.
 */
export function minorUnits(text: string | null | undefined): bigint | undefined {
  return text === null || text === undefined ? undefined : BigInt(text.replace('.', ''));
}

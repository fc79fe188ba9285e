import { UTC } from '../spending/calendar';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Seal } from './accounting-commands';
import { Chart, type ChartDefinition } from './chart';

/** One revision of a ledger's chart. */
export class StoredChart extends Chart {
  /** @param limitRows for each entry, the row of its limits in the limit table */
  constructor(
    definition: ChartDefinition,
    readonly revision: number,
    readonly limitRows: readonly number[],
  ) {
    super(definition);
  }
}

export interface ClosedPeriod {
  /** Microseconds since the Unix epoch, like `closedAt`. */
  readonly before: number;
  readonly closedAt: number;
  /** Offset of the record that closed the period in this partition. */
  readonly offset: number;
  readonly salt: Buffer;
  /** The chart at the time when the period was closed. The period's seal and reports always use this chart. */
  readonly chart: StoredChart | undefined;
  readonly seal: Seal | undefined;
}

export interface ZoneSetting {
  readonly name: string;
  /** When it was set, in microseconds since the Unix epoch. */
  readonly since: number;
}

/** The chart, the closed periods and the time zones of one ledger. */
export interface Books {
  readonly chart: StoredChart | undefined;
  /** Oldest first. */
  readonly periods: readonly ClosedPeriod[];
  /** Oldest first, and only in partition 0. Earlier zones tell what the days of repeated requests meant. */
  readonly zones: readonly ZoneSetting[];
}

/** The oldest zone of a ledger is forgotten when it gets more. */
const MAX_KEPT_ZONES = 32;

/** Returns the zone that a ledger has, or had at a time. It is UTC until one is set. */
export function zoneOfBooks({ zones }: Books, time = Infinity): string {
  return zones.findLast(({ since }) => since <= time)?.name ?? UTC.name;
}

/** How an account that does not exist yet would be opened. */
export interface OpeningPolicy {
  /** False if a strict chart has no pattern for the name. */
  readonly isAllowed: boolean;
  readonly autoOpen: boolean;
  /** Row of the limit table. */
  readonly limits: number;
}

const NO_BOOKS: Books = { chart: undefined, periods: [], zones: [] };

/**
 * Stores the books (chart and closed periods) of all ledgers. Each `Books` value is immutable, so a snapshot or a
 * reader can keep a reference to it.
 */
export class AccountingTable {
  /** Counts the changes, so that a hash of the table can be cached. It is not part of the state. */
  changes = 0;
  /** False as long as no chart has had a spending limit, so that a debit need not match its account against a chart. */
  mayLimitSpending = false;
  private readonly byLedger = new Map<string, Books>();

  of(ledger: string): Books {
    return this.byLedger.get(ledger) ?? NO_BOOKS;
  }

  /** Returns the books of all ledgers, in the order of each ledger's first chart, closed period or zone. */
  all(): readonly (readonly [ledger: string, books: Books])[] {
    return [...this.byLedger];
  }

  update(ledger: string, change: Partial<Books>): void {
    this.byLedger.set(ledger, { ...this.of(ledger), ...change });
    this.changes++;
    this.mayLimitSpending ||= change.chart?.entries.some(({ spendingLimits }) => spendingLimits) === true;
  }

  addZone(ledger: string, zone: ZoneSetting): void {
    this.update(ledger, { zones: [...this.of(ledger).zones, zone].slice(-MAX_KEPT_ZONES) });
  }

  /**
   * Returns the end of the ledger's last closed period, or 0 if no period is closed. Transfers with an earlier
   * effective time are refused.
   */
  closedBefore(ledger: LedgerEntry): number {
    return this.of(ledger.code).periods.at(-1)?.before ?? 0;
  }

  openingPolicy(ledger: LedgerEntry, name: string): OpeningPolicy {
    const { chart } = this.of(ledger.code);
    const index = chart?.indexOf(name) ?? -1;
    const entry = chart?.entries[index];
    return {
      isAllowed: entry !== undefined || chart?.strict !== true,
      autoOpen: (entry ?? ledger).autoOpen,
      limits: chart?.limitRows[index] ?? ledger.defaultLimits,
    };
  }
}

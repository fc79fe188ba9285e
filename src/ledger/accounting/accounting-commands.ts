/** The commands for charts of accounts and closed periods. They are ordinary records, and require rules version 4. */
import { type ChartDefinition } from './chart';

/** Replaces the chart of a ledger. Partition 0 gets the chart first, and the other partitions get copies. */
export interface SetChartCommand extends ChartDefinition {
  readonly kind: 'set_chart';
  readonly ledger: string;
  /**
   * 0 for a new chart. A copy of the chart carries the revision that partition 0 assigned, so that a copy that arrives
   * late cannot replace a newer chart.
   */
  readonly revision: number;
}

/**
 * Refuses new transfers with an effective time before `before`. Like `SetChartCommand`, this command is copied to the
 * other partitions.
 */
export interface ClosePeriodCommand {
  readonly kind: 'close_period';
  readonly ledger: string;
  /** Microseconds since the Unix epoch. */
  readonly before: number;
  /** Random bytes from which the salts of the seal are derived. */
  readonly salt: Buffer;
}

/** A cryptographic commitment to all closing balances of a period; see src/proof/period-seal.ts. */
export interface Seal {
  readonly root: Buffer;
  /** The number of accounts in the seal. Each account is one leaf of the Merkle tree. */
  readonly accounts: number;
  /**
   * Credits minus debits for each account type, in minor units. The first total is for the accounts without a type. The
   * other totals follow in the order of ACCOUNT_TYPES.
   */
  readonly totals: readonly bigint[];
}

/** Stores the seal of a closed period in partition 0. */
export interface SealPeriodCommand extends Seal {
  readonly kind: 'seal_period';
  readonly ledger: string;
  readonly before: number;
}

/**
 * Stores the time zone of a ledger in partition 0, and requires rules version 10. The rules never resolve a day, so they
 * need only the name, and nodes with different time zone data still agree.
 */
export interface SetTimeZoneCommand {
  readonly kind: 'set_time_zone';
  readonly ledger: string;
  readonly timeZone: string;
}

export type AccountingCommand = SetChartCommand | ClosePeriodCommand | SealPeriodCommand | SetTimeZoneCommand;

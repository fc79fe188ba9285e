/** The commands for charts of accounts and closed periods. They are ordinary records, and require rules version 4. */
import { type ChartDefinition } from './chart';

/** Replaces the chart of a ledger. Partition 0 gets the chart first, and the other partitions get copies. */
export interface SetChartCommand extends ChartDefinition {
  readonly kind: 'set_chart';
  readonly ledger: string;
  /** 0 for a new chart. A copy has the revision that partition 0 assigned, so that a late copy cannot undo a newer one. */
  readonly revision: number;
}

/** Refuses new transfers with an effective time before `before`. It is copied to the other partitions like a chart. */
export interface ClosePeriodCommand {
  readonly kind: 'close_period';
  readonly ledger: string;
  /** Microseconds since the Unix epoch. */
  readonly before: number;
  /** Random bytes from which the salts of the seal are derived. */
  readonly salt: Buffer;
}

/** A commitment to all closing balances of a period; see src/proof/period-seal.ts. */
export interface Seal {
  readonly root: Buffer;
  /** The number of leaves. */
  readonly accounts: number;
  /** Credits minus debits in minor units: first of the accounts without a type, then in the order of ACCOUNT_TYPES. */
  readonly totals: readonly bigint[];
}

/** Stores the seal of a closed period in partition 0. */
export interface SealPeriodCommand extends Seal {
  readonly kind: 'seal_period';
  readonly ledger: string;
  readonly before: number;
}

export type AccountingCommand = SetChartCommand | ClosePeriodCommand | SealPeriodCommand;

import { type CopyRows } from './copy-rows';
import { type Queries } from '../database';
import { toQuantity, type Quantity } from './exact-sum';
import { minorUnits } from './ledger-cache';
import { formatMinor } from '../../ledger/commands/amounts';
import type { UpdateRow } from './update-rows';

export type HoldEnd = 'posted' | 'voided' | 'expired';

/** A hold that is created in this change set. */
interface NewHold {
  readonly number: number;
  /** Offset of the pending transfer that created the hold. */
  readonly offset: number;
  readonly debit: number;
  readonly credit: number;
  readonly amount: Quantity;
  readonly scale: number;
  /** Expiry time in microseconds since the Unix epoch, or undefined if the hold never expires. */
  readonly expiresAt: number | undefined;
}

/** The combined effect of one change set's posts, voids and adjustments on a hold that stays open. */
interface HoldChange {
  /** The amount that was added to the hold, in minor units. Negative if more was taken than added. */
  readonly added: bigint;
  readonly scale: number;
  /** The new expiry time, or undefined if the expiry time is unchanged. */
  readonly expiresAt: number | undefined;
}

/** The holds that are created, changed or ended in one change set. */
export class ChangedHolds {
  /** The hold and the offset of each forced post that followed an expiry. */
  readonly latePosts: UpdateRow[] = [];
  private readonly createdHolds = new Map<number, NewHold>();
  private readonly ends = new Map<number, { readonly status: HoldEnd; readonly offset: number }>();
  private readonly changes = new Map<number, HoldChange>();
  /** Amounts of holds that were loaded from the database. */
  private readonly amounts = new Map<number, Quantity>();

  constructor(private readonly group: number) {}

  create(hold: NewHold): void {
    if (this.createdHolds.has(hold.number))
      throw new Error(`Hold ${hold.number} is created by the log for the second time.`);
    this.createdHolds.set(hold.number, hold);
  }

  change(number: number, added: bigint, scale: number, expiresAt: number | undefined): void {
    const previous = this.changes.get(number);
    this.changes.set(number, {
      added: (previous?.added ?? 0n) + added,
      scale,
      expiresAt: expiresAt ?? previous?.expiresAt,
    });
  }

  /** Returns the changes for an UPDATE that runs after the new rows were written. Amounts are decimals. */
  changeUpdates(): UpdateRow[] {
    return Array.from(this.changes, ([number, { added, scale, expiresAt }]) => [
      number,
      formatMinor(added, scale),
      expiresAt ?? 'NULL',
    ]);
  }

  end(number: number, status: HoldEnd, offset: number): void {
    if (this.ends.has(number)) throw new Error(`Hold ${number} is ended by the log for the second time.`);
    this.ends.set(number, { status, offset });
  }

  /**
   * Returns the amount of a hold.
   * @throws Error if the hold was neither created in this change set nor loaded from the database
   */
  amountOf(number: number): Quantity {
    const amount = this.createdHolds.get(number)?.amount ?? this.amounts.get(number);
    if (amount === undefined)
      throw new Error(`An outcome names hold ${number}, which no earlier record of the log created.`);
    const change = this.changes.get(number);
    return change === undefined ? amount : toQuantity(BigInt(amount) + change.added);
  }

  /** Loads the amounts of the given holds from the database. Holds that have no row are skipped. */
  async load(database: Queries, numbers: readonly number[]): Promise<void> {
    if (numbers.length === 0) return;
    const { rows } = await database.query(
      'SELECT number, amount FROM ledger.holds WHERE partition = $1::text::integer AND number = ANY (ARRAY(SELECT unnest($2::text::bigint[])))',
      [String(this.group), `{${numbers.join(',')}}`],
    );
    for (const row of rows) this.amounts.set(Number(row['number']), toQuantity(minorUnits(row['amount']) ?? 0n));
  }

  /** Writes the rows of the holds that were created in this change set, in their final state. */
  writeNewRows(rows: CopyRows): void {
    for (const hold of this.createdHolds.values()) {
      const end = this.ends.get(hold.number);
      rows.row();
      rows.int4(this.group);
      rows.int8(hold.number);
      rows.int8(hold.offset);
      rows.int8(hold.debit);
      rows.int8(hold.credit);
      rows.numeric(hold.amount, hold.scale);
      rows.timestamptzOrNull(hold.expiresAt);
      rows.ascii(end?.status ?? 'pending');
      rows.int8OrNull(end?.offset);
    }
  }

  /** Returns the holds that end in this change set and whose rows are already in the database. */
  endUpdates(): UpdateRow[] {
    const ends = [...this.ends].filter(([number]) => !this.createdHolds.has(number));
    return ends.map(([number, { status, offset }]) => [number, status, offset]);
  }
}

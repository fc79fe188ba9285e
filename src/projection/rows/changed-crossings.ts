import { type CopyRows } from './copy-rows';
import { keyOf, type KnownCrossing, storedCommand } from './known-crossings';
import { type Place } from './place';

/**
 * The status of one side of a cross-partition transfer. Until the transfer is decided, the payer's side is `trying` and
 * the payee's side is `held`. A payee's side that is `refused` ends immediately.
 */
export type CrossingStatus = 'trying' | 'held' | 'refused' | 'posted' | 'cancelled';

/** The state of one side after a record. */
interface Standing {
  readonly status: CrossingStatus;
  readonly result: string;
  readonly place: Place;
}

/** One side of a cross-partition transfer that starts in this change set. */
export interface NewCrossing extends KnownCrossing {
  /** The payee's partition. */
  readonly to: number;
  /** The transfer id, in canonical form. */
  readonly id: string;
  readonly ledger: string;
  readonly scale: number;
}

/** The sides of cross-partition transfers that start or end in one change set. */
export class ChangedCrossings {
  private readonly begun = new Map<string, { readonly crossing: NewCrossing; readonly at: Standing }>();
  private readonly ends = new Map<string, { readonly crossing: KnownCrossing; readonly end: Standing }>();

  /** Number of existing rows that have to be updated. */
  get updates(): number {
    return this.endsOfRows().length;
  }

  begin(crossing: NewCrossing, at: Standing): void {
    this.begun.set(keyOf(crossing.side, crossing.from, crossing.start), { crossing, at });
  }

  end(crossing: KnownCrossing, end: Standing): void {
    this.ends.set(keyOf(crossing.side, crossing.from, crossing.start), { crossing, end });
  }

  /** Writes the rows of the sides that started in this change set, in their final state. */
  copyBegun(rows: CopyRows): void {
    for (const [key, { crossing, at }] of this.begun) {
      const end = this.ends.get(key)?.end ?? (at.status === 'refused' ? at : undefined);
      rows.row();
      rows.int4(at.place.group);
      rows.ascii(crossing.side);
      rows.int4(crossing.from);
      rows.int8(crossing.start);
      rows.int4(crossing.to);
      rows.text(crossing.id);
      rows.text(nameOf(crossing, 'debit'));
      rows.text(nameOf(crossing, 'credit'));
      rows.text(crossing.ledger);
      rows.numeric(crossing.amount, crossing.scale);
      rows.text(crossing.subject);
      rows.ascii((end ?? at).status);
      rows.ascii((end ?? at).result);
      rows.timestamptz(at.place.time);
      if (end) {
        rows.timestamptz(end.place.time);
        rows.int8(end.place.offset);
        rows.null();
      } else {
        rows.nulls(2);
        rows.bytes(storedCommand(crossing));
      }
    }
  }

  /**
   * Returns the updates as array literals: side, payer's partition, start offset, status, result, time in microseconds,
   * and end offset.
   */
  endArrays(): string[] {
    const columns: (string | number)[][] = [[], [], [], [], [], [], []];
    for (const { crossing, end } of this.endsOfRows()) {
      const { side, from, start } = crossing;
      const values = [side, from, start, end.status, end.result, end.place.time, end.place.offset];
      values.forEach((value, i) => columns[i]?.push(value));
    }
    return columns.map((column) => `{${column.join(',')}}`);
  }

  private endsOfRows(): readonly { readonly crossing: KnownCrossing; readonly end: Standing }[] {
    return [...this.ends].flatMap(([key, end]) => (this.begun.has(key) ? [] : [end]));
  }
}

/**
 * Returns an account's name. Cross-partition transfers always refer to accounts by name, so the handle is a fallback.
 */
function nameOf({ transfer }: { readonly transfer: KnownCrossing['transfer'] }, side: 'debit' | 'credit'): string {
  const account = transfer[side];
  return 'name' in account ? account.name : `#${account.handle}`;
}

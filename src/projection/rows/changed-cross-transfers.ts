import { type CopyRows } from './copy-rows';
import { keyOf, type CachedCrossTransfer, storedCommand } from './cross-transfer-cache';
import { type RecordContext } from './record-context';

/**
 * The status of one side of a cross-partition transfer. Until the transfer is decided, the payer's side is `trying` and
 * the payee's side is `held`. A payee's side that is `refused` ends immediately.
 */
export type CrossTransferStatus = 'trying' | 'held' | 'refused' | 'posted' | 'cancelled';

/** The state of one side after a record. */
interface SideState {
  readonly status: CrossTransferStatus;
  readonly result: string;
  readonly place: RecordContext;
}

/** One side of a cross-partition transfer that starts in this change set. */
export interface NewCrossTransfer extends CachedCrossTransfer {
  /** The payee's partition. */
  readonly to: number;
  /** The transfer id, in canonical form. */
  readonly id: string;
  readonly ledger: string;
  readonly scale: number;
}

/** The sides of cross-partition transfers that start or end in one change set. */
export class ChangedCrossTransfers {
  private readonly started = new Map<
    string,
    { readonly crossTransfer: NewCrossTransfer; readonly initialState: SideState }
  >();
  private readonly ends = new Map<string, { readonly crossTransfer: CachedCrossTransfer; readonly end: SideState }>();

  /** Number of existing rows that have to be updated. */
  get updates(): number {
    return this.existingRowUpdates().length;
  }

  begin(crossTransfer: NewCrossTransfer, initialState: SideState): void {
    this.started.set(keyOf(crossTransfer.side, crossTransfer.from, crossTransfer.start), {
      crossTransfer,
      initialState,
    });
  }

  end(crossTransfer: CachedCrossTransfer, end: SideState): void {
    this.ends.set(keyOf(crossTransfer.side, crossTransfer.from, crossTransfer.start), { crossTransfer, end });
  }

  /** Writes the rows of the sides that started in this change set, in their final state. */
  writeNewRows(rows: CopyRows): void {
    for (const [key, { crossTransfer, initialState }] of this.started) {
      const end = this.ends.get(key)?.end ?? (initialState.status === 'refused' ? initialState : undefined);
      rows.row();
      rows.int4(initialState.place.group);
      rows.ascii(crossTransfer.side);
      rows.int4(crossTransfer.from);
      rows.int8(crossTransfer.start);
      rows.int4(crossTransfer.to);
      rows.text(crossTransfer.id);
      rows.text(nameOf(crossTransfer, 'debit'));
      rows.text(nameOf(crossTransfer, 'credit'));
      rows.text(crossTransfer.ledger);
      rows.numeric(crossTransfer.amount, crossTransfer.scale);
      rows.text(crossTransfer.subject);
      rows.ascii((end ?? initialState).status);
      rows.ascii((end ?? initialState).result);
      rows.timestamptz(initialState.place.time);
      if (end) {
        rows.timestamptz(end.place.time);
        rows.int8(end.place.offset);
        rows.null();
      } else {
        rows.nulls(2);
        rows.bytes(storedCommand(crossTransfer));
      }
    }
  }

  /**
   * Returns the updates as array literals: side, payer's partition, start offset, status, result, time in microseconds,
   * and end offset.
   */
  endArrays(): string[] {
    const columns: (string | number)[][] = [[], [], [], [], [], [], []];
    for (const { crossTransfer, end } of this.existingRowUpdates()) {
      const { side, from, start } = crossTransfer;
      const values = [side, from, start, end.status, end.result, end.place.time, end.place.offset];
      values.forEach((value, i) => columns[i]?.push(value));
    }
    return columns.map((column) => `{${column.join(',')}}`);
  }

  private existingRowUpdates(): readonly { readonly crossTransfer: CachedCrossTransfer; readonly end: SideState }[] {
    return [...this.ends].flatMap(([key, end]) => (this.started.has(key) ? [] : [end]));
  }
}

/**
 * Returns an account's name. Cross-partition transfers always refer to accounts by name, so the handle is a fallback.
 */
function nameOf(
  { transfer }: { readonly transfer: CachedCrossTransfer['transfer'] },
  side: 'debit' | 'credit',
): string {
  const account = transfer[side];
  return 'name' in account ? account.name : `#${account.handle}`;
}

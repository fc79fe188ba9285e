import { encodeTransfer } from '../../ledger/codecs/command-codec';
import { formatAccountRef } from '../../ledger/commands/identifiers';
import { type CopyRows } from './copy-rows';
import { keyOf, type CachedCrossTransfer } from './cross-transfer-cache';
import { type RecordContext } from './record-context';
import type { UpdateRow } from './update-rows';

/**
 * The status of one side of a cross-partition transfer. Until the transfer is decided, the payer's side is `trying` and
 * the payee's side is `held`. If the payee's side is `refused`, that side ends immediately. A `postponed`
 * attempt has left the transfer to the coordinator.
 */
export type CrossTransferStatus = 'trying' | 'held' | 'refused' | 'posted' | 'cancelled' | 'postponed';

/** The state of one side after a record. */
interface SideState {
  readonly status: CrossTransferStatus;
  readonly result: string;
  readonly place: RecordContext;
  /** The number of changes that the record has taken out of the versions of its two accounts. */
  readonly hiddenChanges?: number;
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
  private readonly startedCrossTransfers = new Map<
    string,
    { readonly crossTransfer: NewCrossTransfer; readonly initialState: SideState }
  >();
  private readonly ends = new Map<string, { readonly crossTransfer: CachedCrossTransfer; readonly end: SideState }>();

  begin(crossTransfer: NewCrossTransfer, initialState: SideState): void {
    this.startedCrossTransfers.set(keyOf(crossTransfer.side, crossTransfer.from, crossTransfer.start), {
      crossTransfer,
      initialState,
    });
  }

  end(crossTransfer: CachedCrossTransfer, end: SideState): void {
    this.ends.set(keyOf(crossTransfer.side, crossTransfer.from, crossTransfer.start), { crossTransfer, end });
  }

  /** Writes the rows of the sides that started in this change set, in their final state. */
  writeNewRows(rows: CopyRows): void {
    for (const [key, { crossTransfer, initialState }] of this.startedCrossTransfers) {
      const end = this.ends.get(key)?.end ?? (initialState.status === 'refused' ? initialState : undefined);
      rows.row();
      rows.int4(initialState.place.group);
      rows.ascii(crossTransfer.side);
      rows.int4(crossTransfer.from);
      rows.int8(crossTransfer.start);
      rows.int4(crossTransfer.to);
      rows.text(crossTransfer.id);
      rows.text(formatAccountRef(crossTransfer.transfer.debit));
      rows.text(formatAccountRef(crossTransfer.transfer.credit));
      rows.text(crossTransfer.ledger);
      rows.numeric(crossTransfer.amount, crossTransfer.scale);
      rows.text(crossTransfer.subject);
      rows.ascii((end ?? initialState).status);
      rows.ascii((end ?? initialState).result);
      rows.timestamptz(initialState.place.batchTime);
      if (end) {
        rows.timestamptz(end.place.batchTime);
        rows.int8(end.place.offset);
        rows.null();
      } else {
        rows.nulls(2);
        rows.bytes(encodeTransfer(crossTransfer.transfer));
      }
      rows.int4(end?.hiddenChanges ?? 0);
      // A side that has ended needs these columns too, because a restore can reopen the side.
      rows.bool(crossTransfer.isHidden === true);
      rows.numericOrNull(crossTransfer.newLimits?.min, crossTransfer.scale);
      rows.numericOrNull(crossTransfer.newLimits?.max, crossTransfer.scale);
    }
  }

  /** Returns the sides that end in this change set and whose rows are already in the database. */
  endUpdates(): UpdateRow[] {
    return [...this.ends].flatMap(([key, { crossTransfer, end }]) => {
      const { side, from, start } = crossTransfer;
      return this.startedCrossTransfers.has(key)
        ? []
        : [[side, from, start, end.status, end.result, end.place.batchTime, end.place.offset, end.hiddenChanges ?? 0]];
    });
  }
}

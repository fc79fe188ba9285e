import { type HeldAmount, type InFlightReader } from './in-flight-reader';
import { type IncomingCrossTransfer, type OpenCrossTransfer } from './tables/cross-transfer-table';
import { type Tables } from './tables/tables';

/** One partition's in-flight cross-partition transfers, as plain data that can be sent to another node. */
export interface InFlightCopy {
  readonly open: readonly OpenCrossTransfer[];
  readonly incoming: readonly IncomingCrossTransfer[];
  /** Pairs of a partition and an offset. All transfers that the partition started before that offset have finished. */
  readonly finished: readonly (readonly [partition: number, before: number])[];
  /** The holds that open transfers refer to, by number. */
  readonly holds: ReadonlyMap<number, HeldAmount>;
  /** The pending holds of incoming transfers, by `originKey`. */
  readonly incomingHolds: ReadonlyMap<string, HeldAmount>;
}

export function originKey(from: number, start: number): string {
  return `${from} ${start}`;
}

/**
 * Copies the in-flight transfers of a partition.
 * @param handles the accounts whose incoming holds are copied. Other holds are omitted, because there can be very many.
 */
export function copyInFlight(
  { crossTransfers, holds }: Tables,
  reader: Pick<InFlightReader, 'hold'>,
  handles: ReadonlySet<number>,
): InFlightCopy {
  const open = [...crossTransfers.open()];
  const incomingHolds = new Map<string, HeldAmount>();
  for (const hold of crossTransfers.hasIncomingHolds ? holds.candidatesOf(handles) : []) {
    const origin = crossTransfers.findHold(hold);
    if (origin?.isPayerSide !== false) continue;
    const heldAmount = reader.hold(hold);
    if (handles.has(heldAmount.debit) || handles.has(heldAmount.credit))
      incomingHolds.set(originKey(origin.partition, origin.start), heldAmount);
  }
  return {
    open,
    incoming: [...crossTransfers.incoming()],
    finished: [...crossTransfers.finished()],
    holds: new Map(open.filter(({ hold }) => hold !== 0).map(({ hold }) => [hold, reader.hold(hold)])),
    incomingHolds,
  };
}

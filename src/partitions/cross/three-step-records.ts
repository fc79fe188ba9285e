/** Builds the second record and the final outcome of a three-step cross-partition transfer that has started. */
import { u128ToBytes } from '../../ledger/commands/amounts';
import {
  type Encoded,
  type ReserveCrossTransferCommand,
  type SettleCrossTransferCommand,
} from '../../ledger/commands/commands';
import { OutcomeFlag } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type CrossTransferState } from '../../ledger/cross-transfer-views';
import { invariant } from '../../ledger/invariant';
import { usesExistingHold } from '../../ledger/tables/cross-transfer-table';

/** Identifies the transfer in the payee's partition. */
export type TransferReference = Pick<SettleCrossTransferCommand, 'from' | 'start' | 'oldest'>;

const HOLD_EFFECTS = OutcomeFlag.POSTS | OutcomeFlag.POSTS_PART | OutcomeFlag.RELEASES | OutcomeFlag.KEEPS_HOLD;

/** Byte offset of the amount in an outcome row. */
export const AMOUNT_AT = 32;

/** Whether the transfer ends or reduces a hold, or changes its timeout. */
export function endsHold({ kind }: Pick<CrossTransferState, 'kind'>): boolean {
  return usesExistingHold(kind);
}

/**
 * Whether the payee's partition settles its side as soon as it has checked the payee. This is false for a transfer in a
 * transaction, because the transaction must wait for all its transfers. It is also false for a change to a hold,
 * because the payer's partition decides such changes, and for a transfer whose conditions are checked later.
 */
export function settlesAtOnce(crossTransfer: CrossTransferState): boolean {
  return (
    crossTransfer.group === undefined &&
    crossTransfer.multiPayer === undefined &&
    crossTransfer.decision === undefined &&
    !crossTransfer.hasDeferredCondition &&
    crossTransfer.kind !== 'increase' &&
    !endsHold(crossTransfer)
  );
}

/**
 * Builds the `reserve` record. A transfer that ends a hold needs no such record, because the hold already reserved the
 * amount at the payee.
 */
export function reservationOf(
  crossTransfer: CrossTransferState,
  reference: TransferReference,
): Encoded<ReserveCrossTransferCommand> {
  const { to, encoded: transfer, ledger, scale, amount, subject } = crossTransfer;
  invariant(transfer.length > 0, 'Only the expiry of a hold has no transfer, and it needs no reservation.');
  const settles = settlesAtOnce(crossTransfer);
  const { from, start, oldest } = reference;
  return {
    kind: 'reserve_crossing',
    from,
    start,
    oldest,
    to,
    transfer,
    ledger,
    scale,
    amount,
    subject,
    settles,
    time: crossTransfer.isCurrent ? crossTransfer.time : undefined,
  };
}

/** Converts the outcome of the decision at `at` into the transfer's outcome, which shows no temporary hold. */
export function makeOutcomeFinal(
  crossTransfer: Pick<CrossTransferState, 'kind' | 'amount'>,
  rows: Buffer,
  at: number,
): void {
  const addsToHold = crossTransfer.kind === 'pending' || crossTransfer.kind === 'increase';
  const isHeld = addsToHold && rows.readUInt8(at) === (ResultCode.OK as number);
  if (isHeld) u128ToBytes(crossTransfer.amount).copy(rows, at + AMOUNT_AT);
  const effect = isHeld ? OutcomeFlag.HOLDS : endsHold(crossTransfer) ? rows.readUInt16LE(at + 2) & HOLD_EFFECTS : 0;
  rows.writeUInt16LE(OutcomeFlag.ROW_IS_SET | effect, at + 2);
}

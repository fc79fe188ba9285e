/**
 * Builds the follow-up records and the final outcome of a cross-partition transfer that has started; see
 * cross-transfer.ts.
 */
import { u128FromBytes, u128ToBytes } from '../../ledger/commands/amounts';
import {
  type Encoded,
  type ReserveCrossTransferCommand,
  type ResolveCrossTransferCommand,
  type SettleCrossTransferCommand,
} from '../../ledger/commands/commands';
import { decodeOutcomeRow, OutcomeFlag } from '../../ledger/commands/outcome-row';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type CrossTransferState, type CrossTransferView } from '../../ledger/cross-transfer-views';
import { invariant } from '../../ledger/invariant';
import { changesExistingHold, usesExistingHold } from '../../ledger/tables/cross-transfer-table';

/** Identifies the transfer in the payee's partition. */
export type TransferReference = Pick<SettleCrossTransferCommand, 'from' | 'start' | 'oldest'>;

const HOLD_EFFECTS = OutcomeFlag.POSTS | OutcomeFlag.POSTS_PART | OutcomeFlag.RELEASES | OutcomeFlag.KEEPS_HOLD;
/** Byte offset of the amount in an outcome row. */
export const AMOUNT_AT = 32;

/** Whether the transfer ends or reduces a hold, or changes its timeout. */
export function endsHold({ kind }: Pick<CrossTransferState, 'kind'>): boolean {
  return usesExistingHold(kind);
}

/** Whether the transfer changes a hold that did not cross partitions. It then needs no step for the payee. */
export function changesLocalHold({ kind, holdStart }: Pick<CrossTransferState, 'kind' | 'holdStart'>): boolean {
  return holdStart === 0 && changesExistingHold(kind);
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
  return { kind: 'reserve_crossing', from, start, oldest, to, transfer, ledger, scale, amount, subject, settles };
}

/**
 * Builds the record that settles the payee's side. Returns undefined for a refused attempt to end a hold, because the
 * payee's partition never saw that attempt.
 */
export function settlementOf(
  crossTransfer: CrossTransferView,
  reference: TransferReference,
  posts: boolean,
  countsOnce = false,
): SettleCrossTransferCommand | ResolveCrossTransferCommand | undefined {
  const { kind, transfer, holdStart: hold, subject } = crossTransfer;
  if (!endsHold(crossTransfer))
    return { kind: 'settle_crossing', ...reference, posts, countsOnce, ...(kind === 'increase' && { hold }) };
  // The amount 0 stands for whatever is on hold when the step arrives.
  const concernsWholeHold = kind !== 'post' && transfer?.amount === undefined;
  const amount = concernsWholeHold ? 0n : crossTransfer.amount;
  return posts ? { kind: 'resolve_crossing', ...reference, hold, amount, transfer, subject } : undefined;
}

/**
 * Gives a post the amount that its decision has posted. A post without an amount takes what is on hold at its decision,
 * and another transfer may have changed the hold since the post started.
 */
export function withPostedAmount(
  started: CrossTransferView,
  { outcome }: { readonly outcome: Buffer },
): CrossTransferView {
  return started.kind === 'post' ? { ...started, amount: u128FromBytes(outcome, AMOUNT_AT) } : started;
}

export class SettlementError extends Error {}

/**
 * Checks the response of the payee's partition to a settlement.
 * @throws SettlementError if the payee's partition does not know the transfer that it was told to settle
 */
export function assertSettled(
  { outcome }: { readonly outcome: Buffer },
  {
    from,
    start,
    to,
    posts,
  }: Pick<TransferReference, 'from' | 'start'> & { readonly to: number; readonly posts: boolean },
): void {
  const { result } = decodeOutcomeRow(outcome);
  if (result === ResultCode.OK) return;
  throw new SettlementError(
    `Partition ${to} should ${posts ? 'post' : 'release'} transfer ${start} of partition ${from}, ` +
      `but answered ${resultName(result)}: one of the two has lost records.`,
  );
}

/**
 * Converts the outcome of the decision into the transfer's outcome. Only the outcome of a pending transfer reports a
 * hold to the caller. The amount of that hold was reserved when the transfer started.
 */
export function finalOutcomeOf(crossTransfer: Pick<CrossTransferState, 'kind' | 'amount'>, decided: Buffer): Buffer {
  const finalOutcome = Buffer.from(decided);
  makeOutcomeFinal(crossTransfer, finalOutcome, 0);
  return finalOutcome;
}

/** Like `finalOutcomeOf`, but changes the row at `at` in place. */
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

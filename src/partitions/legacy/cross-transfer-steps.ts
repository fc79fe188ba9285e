/**
 * Builds the follow-up records and the final outcome of a cross-partition transfer that has started; see
 * cross-transfer.ts.
 */
import { u128FromBytes } from '../../ledger/commands/amounts';
import { type ResolveCrossTransferCommand, type SettleCrossTransferCommand } from '../../ledger/commands/commands';
import { decodeOutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type CrossTransferState, type CrossTransferView } from '../../ledger/cross-transfer-views';
import { changesExistingHold } from '../../ledger/tables/cross-transfer-table';
import { AMOUNT_AT, type TransferReference, endsHold, makeOutcomeFinal } from '../cross/three-step-records';

/** Whether the transfer changes a hold that did not cross partitions. It then needs no step for the payee. */
export function changesLocalHold({ kind, holdStart }: Pick<CrossTransferState, 'kind' | 'holdStart'>): boolean {
  return holdStart === 0 && changesExistingHold(kind);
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

/**
 * Checks the response of the payee's partition to a settlement.
 * @throws if the payee's partition does not know the transfer that it was told to settle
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
  throw new Error(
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

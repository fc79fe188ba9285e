/**
 * Reverses a transaction that crossed partitions. Each payee's partition knows only how much of its own transfers can
 * still be reversed, so no single state machine can divide the amount. Instead, this node does a linearizable read,
 * divides the amount by the same rule as the state machine, and submits an ordinary transaction. The payees' partitions
 * still refuse that transaction if it would reverse more than is left.
 */
import { conditionsOfMember } from '../../ledger/commands/conditions';
import { derivedId } from '../../ledger/commands/derived-id';
import { formatId, type TransferId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader, type TransferView } from '../../ledger/reader';
import { followUpLegs, type Remainder } from '../../ledger/splits/follow-up-legs';
import { type FollowUp, type Leg, legTransfer, type SplitRequest, targetLegSelector } from '../../ledger/splits/split';
import { requestDigest } from '../../ledger/splits/split-codec';
import { type CallContext } from '../call-context';
import { ApiError } from '../errors';
import { type FlowResult, type FlowServices, refusedFlow, runTransaction } from './run-flow';
import { reversedAmountOf } from './transaction-state';
import { infoOf } from '../ledger/item-error';

/**
 * Divides the amount among the transfers and submits their reversals as one transaction.
 * @param payments the transfer of each target
 */
export async function reverseAcrossPartitions(
  services: FlowServices,
  request: SplitRequest & { readonly order: FollowUp },
  payments: readonly TransferView[],
  isDryRun: boolean,
  context: CallContext,
): Promise<FlowResult> {
  const { ledger } = services;
  // The ids depend on the whole request, so only an exact retry finds the transfers of the first attempt.
  const digest = requestDigest(request).toString('hex');
  const ids = payments.map((_, target) => derivedId(request.id, `${digest} ${target}`));
  const { refused, legs } = await ledger.lookUp(context.budget.workMs, (reader) => {
    const earlierTransfers = ids.flatMap((id) => reader.transferById(id) ?? []);
    const failedTransfer = earlierTransfers.find(({ result }) => result !== ResultCode.OK);
    const remainders = (): Remainder[] => payments.map((payment) => remainderOf(reader, payment));
    return {
      refused: failedTransfer,
      legs:
        (failedTransfer ? undefined : earlierLegs(reader, request.id, ids, earlierTransfers.length > 0)) ??
        followUpLegs(request.order, request.amount, remainders()),
    };
  });
  const refusal = refused && refusedFlow(ledger, request.id, refused.result, refused);
  if (typeof legs === 'number') return refusal ?? refusedFlow(ledger, request.id, legs);
  const legCount = legs.length;
  const commands = legs.map((leg, index) => {
    const conditions = conditionsOfMember(request.conditions, index, legCount);
    const position = { id: ids[leg.selector >>> 1] as TransferId, index, size: legCount };
    return legTransfer(request, leg, position, conditions.length === 0 ? undefined : conditions);
  });
  if (!refusal) return runTransaction(services, request, commands, isDryRun, context);
  // The first attempt failed, and only its failed transfer was stored. Its response can be reproduced as long as the
  // amount is still divided in the same way. The stored failure guarantees that the transfers are refused again.
  if (!commands.some(({ id }) => formatId(id) === refused.id)) return refusal;
  const transactionResult = await runTransaction(services, request, commands, isDryRun, context);
  return infoOf(transactionResult.outcome).name === infoOf(refusal.outcome).name ? transactionResult : refusal;
}

/**
 * Whether a reversal was refused only because a concurrent reversal (or another attempt at the same reversal) was
 * applied between the read and the write. Such refusals do not use up the ids, so the amount can be divided again.
 */
export function lostToConcurrentReversal({ legs, outcome }: FlowResult): boolean {
  const conflictResults = [
    'reversed_transfer_amount_exceeded',
    'exists_with_different_transfers',
    'exists_with_different_amount',
  ];
  return legs.length > 0 && conflictResults.includes(infoOf(outcome).name);
}

/** Returns the legs of an earlier attempt, or undefined if there was none. */
function earlierLegs(
  reader: LedgerReader,
  id: TransferId,
  ids: readonly TransferId[],
  hasTransfers: boolean,
): readonly Leg[] | ResultCode | undefined {
  const transaction = reader.transactionById(id);
  if (transaction === undefined && hasTransfers) {
    const message =
      'An earlier attempt of this reversal is still in progress. Retry with the same id to get its result.';
    throw new ApiError('OUTCOME_UNKNOWN', message, { retryAfterMs: 100 });
  }
  if (transaction === undefined) return undefined;
  if (!hasTransfers) return ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
  const idTexts = ids.map(formatId);
  return transaction.members.map(({ transfer }) => ({
    selector: targetLegSelector(idTexts.indexOf(transfer.id)),
    amount: transfer.moved,
  }));
}

function remainderOf(reader: LedgerReader, payment: TransferView): Remainder {
  const { number = 0, scale = 0, rounding = 'reject' } = payment.ledger ?? {};
  return {
    ledger: { number, scale, halfUp: rounding === 'half_up' },
    left: payment.moved - reversedAmountOf(reader, payment),
    refusal: ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED,
  };
}

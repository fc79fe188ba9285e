/**
 * Under rules version 4, a node computed the legs of a split that no single partition could divide, such as a send from
 * accounts in several partitions, and stored them as an ordinary transaction. This file answers the retries of those.
 */
import { conditionsOfMember } from '../../../ledger/commands/conditions';
import { derivedId } from '../../../ledger/commands/derived-id';
import { formatId, type TransferId } from '../../../ledger/commands/identifiers';
import { ResultCode } from '../../../ledger/commands/result-codes';
import { type LedgerReader, type TransferView } from '../../../ledger/reader';
import { type Leg, legTransfer, type SplitRequest } from '../../../ledger/splits/split';
import { requestDigest } from '../../../ledger/splits/split-codec';
import { type CallContext } from '../../call-context';
import { infoOf } from '../../ledger/item-error';
import { type TransferItem } from '../../ledger/transfer-item';
import { currentLegs, legOfStoredTransfer } from './legs-from-reads';
import { type DecidedTransaction, type WriteServices, refusedTransaction, runTransaction } from '../run-transaction';
import { NO_PARTS } from '../../../ledger/transfer-parts';
import { remainingWorkMs } from '../../deadline';

/** Returns undefined unless the request is such a retry. */
export async function retryOfComputedSplit(
  services: WriteServices,
  request: SplitRequest,
  isDryRun: boolean,
  context: CallContext,
): Promise<DecidedTransaction | undefined> {
  const { ledger } = services;
  const attempt = await ledger.lookUp(remainingWorkMs(context.budget), (reader) => firstAttemptOf(request, reader));
  if (!attempt) return undefined;
  const { legs, refused } = attempt;
  const refusal = refused && refusedTransaction(ledger, request.id, refused.result, refused);
  if (typeof legs === 'number') return refusal;
  const result = await runTransaction(services, request, transfersOf(request, legs), isDryRun, context);
  // A failed attempt stores only the transfer that failed. The whole response can be reproduced only as long as the
  // amount is still divided in the same way. The stored failure guarantees that the transfers are refused again.
  return refusal && infoOf(result.outcome).name !== infoOf(refusal.outcome).name ? refusal : result;
}

interface FirstAttempt {
  /** The stored legs. After a refusal, the legs that the request has now, or the reason why it has none. */
  readonly legs: readonly Leg[] | ResultCode;
  /** The transfer that made the attempt fail. */
  readonly refused?: TransferView;
}

function firstAttemptOf(request: SplitRequest, reader: LedgerReader): FirstAttempt | undefined {
  const earlier = reader.transactionById(request.id, NO_PARTS);
  const first = earlier?.members[0];
  if (!earlier || !first || first.transfer.id !== formatId(legIdsOf(request)(first.index))) return undefined;
  if (earlier.result !== ResultCode.OK) return { legs: currentLegs(request, reader), refused: first.transfer };
  const legs = earlier.members.map(({ transfer }) => legOfStoredTransfer(request.order, transfer));
  return legs.every((leg) => leg !== undefined) ? { legs } : undefined;
}

function transfersOf(request: SplitRequest, legs: readonly Leg[]): readonly TransferItem[] {
  const [idOf, size] = [legIdsOf(request), legs.length];
  return legs.map((leg, index) => {
    const conditions = conditionsOfMember(request.conditions, index, size);
    const position = { id: idOf(index), index, size };
    return {
      ...legTransfer(request, leg, position, conditions.length === 0 ? undefined : conditions),
      group: { id: request.id, index, size, isComputed: true },
    };
  });
}

/** The ids of the legs depend on the whole request, so only an exact retry finds the transfers of the first attempt. */
function legIdsOf(request: SplitRequest): (index: number) => TransferId {
  const digest = requestDigest(request).toString('hex');
  return (index) => derivedId(request.id, `${digest} ${index}`);
}

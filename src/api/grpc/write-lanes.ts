/** Finds the lanes of a write on a stream from its request alone; see service/write-queue.ts. */
import { NodeError } from '../../errors/node-error';
import { PACKED_ROW_BYTES } from '../../ledger/codecs/packed-rows';
import { normaliseName } from '../../ledger/commands/identifiers';
import { payeesOf, payersOf } from '../../ledger/splits/split';
import { type Ledger } from '../../partitions/ledger';
import { transferAt } from '../../partitions/packed-rows';
import { partitionOfHandle } from '../../placement/account-placement';
import {
  type CreateTransfersRequest,
  type SendRequest,
  type SubmitBatchRequest,
} from '../../proto/generated/ledger-v1';
import { TranscodedTransfers } from '../../service/ledger/transcoded-transfers';
import { CheckedSend } from '../../service/transactions/send';
import { type Lanes, ONLY_PARTITION } from '../../service/write-queue';

type DecodedRequest = Partial<
  Pick<SendRequest, 'from' | 'to'> & CreateTransfersRequest & Pick<SubmitBatchRequest, 'rows'>
>;

/** Returns the partitions of the accounts that the request names. A request that names none has no order. */
export function ledgerLanes(ledger: Ledger, request: unknown): Lanes {
  if (ledger.partitionCount === 1) return ONLY_PARTITION;
  const lanes = new Set<number>();
  const add = (account: string | number): true => {
    if (typeof account === 'number' && account !== 0) lanes.add(partitionOfHandle(account));
    if (typeof account === 'string' && account !== '') lanes.add(ledger.partitionOf(normaliseName(account) ?? ''));
    return true;
  };
  try {
    if (request instanceof CheckedSend) {
      const { destination, split } = request;
      if (typeof destination === 'number') lanes.add(destination);
      else [...payersOf(split.order), ...payeesOf(split.order)].forEach(add);
    } else if (request instanceof TranscodedTransfers) request.everyUse((_, name) => add(name));
    else for (const account of accountsOf(request as DecodedRequest)) add(account);
  } catch (error) {
    // The node does not know yet how accounts are placed. The write itself waits for that.
    if (!(error instanceof NodeError)) throw error;
  }
  return lanes;
}

function* accountsOf({ from = [], to = [], transfers = [], rows }: DecodedRequest): Generator<string | number> {
  for (const { account } of [...from, ...to]) yield account;
  for (const one of transfers)
    yield* [one.debit_account, one.credit_account, Number(one.debit_handle), Number(one.credit_handle)];
  for (let row = 0; rows && row < Math.floor(rows.length / PACKED_ROW_BYTES); row++) {
    const { debit, credit } = transferAt(rows, row);
    for (const account of [debit, credit]) if ('handle' in account) yield account.handle;
  }
}

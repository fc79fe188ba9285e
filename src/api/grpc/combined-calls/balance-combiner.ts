/** Answers concurrent GetBalance calls from one state of the ledger. */
import {
  type Consistency,
  type GetBalanceRequest,
  type GetBalanceResponseOut,
} from '../../../proto/generated/ledger-v1';
import { type Ledger } from '../../../partitions/ledger';
import { readableAccount } from '../../../service/ledger/readable';
import { readAt } from '../../../service/ledger/reads';
import { FailedCall, type CallCombiner, mapCalls } from './call-combiner';
import { balanceToWire, decodeConsistency } from '../ledger-codec';

export function balanceCombiner(ledger: Ledger): CallCombiner<GetBalanceRequest, GetBalanceResponseOut> {
  return {
    // Reads are combined only if the ledger has a single partition. With several partitions, one slow partition would
    // delay the reads of the other partitions.
    canJoin: (first, next) =>
      first.at === null &&
      next.at === null &&
      !first.grants &&
      !next.grants &&
      isSameConsistency(first.consistency, next.consistency) &&
      ledger.partitionCount === 1,
    async handle(requests, { access, budget }) {
      const consistency = decodeConsistency(requests[0]?.consistency ?? null);
      const { value, position } = await readAt(ledger, consistency, budget, (reader) =>
        mapCalls(requests, ({ account }) => balanceToWire(readableAccount(reader, access, account, 'account'))),
      );
      return value.map((balance) => (balance instanceof FailedCall ? balance : { balance, grants: [], position }));
    },
  };
}

function isSameConsistency(a: Consistency | null, b: Consistency | null): boolean {
  return a?.level === b?.level && a?.token === b?.token && a?.max_staleness_ms === b?.max_staleness_ms;
}

/** Adds to a list what only the ledger knows of its posts, voids and expiries, and what a copy of the ledger needs. */
import { normaliseId } from '../../ledger/commands/identifiers';
import { type HoldRequest } from '../../ledger/transfer-origin';
import { type PastTransfer } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { type Budget, remainingWorkMs } from '../deadline';

const EXPIRY: HoldRequest = { keepRest: false, wholeTransaction: false };

/** Returns an element for each transfer. It is undefined unless a copy can change the hold with the same effect. */
export function holdRequestsOf(
  ledger: Ledger,
  transfers: readonly PastTransfer[],
  budget: Budget,
): Promise<(HoldRequest | undefined)[]> {
  return ledger.lookUp(remainingWorkMs(budget), () =>
    transfers.map(({ id: ownId, refersTo, kind, result, debitAccount }) => {
      if (result !== 'ok' || !['post', 'void', 'expiry'].includes(kind)) return undefined;
      const id = normaliseId(kind === 'expiry' ? (refersTo ?? '') : ownId);
      if (!id) return undefined;
      const reader = ledger.readerOf(ledger.partitionOf(debitAccount));
      const view = reader.transferById(id, { limit: 0, withOrigin: true });
      if (kind === 'expiry') return view && !view.keepsOlderRules ? EXPIRY : undefined;
      return view?.origin?.request;
    }),
  );
}

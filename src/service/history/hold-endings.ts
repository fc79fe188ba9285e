/** Adds to a list what only the ledger knows of its posts and voids, and what a copy of the ledger needs. */
import { normaliseId } from '../../ledger/commands/identifiers';
import { type HoldRequest } from '../../ledger/transfer-origin';
import { type PastTransfer } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { type Budget, remainingWorkMs } from '../deadline';

/** Returns an element for each transfer. It is undefined unless the ledger has recorded how that was requested. */
export function holdRequestsOf(
  ledger: Ledger,
  transfers: readonly PastTransfer[],
  budget: Budget,
): Promise<(HoldRequest | undefined)[]> {
  return ledger.lookUp(remainingWorkMs(budget), () =>
    transfers.map(({ id: text, kind, result, debitAccount }) => {
      const id = result === 'ok' && (kind === 'post' || kind === 'void') ? normaliseId(text) : undefined;
      if (!id) return undefined;
      const reader = ledger.readerOf(ledger.partitionOf(debitAccount));
      return reader.transferById(id, { limit: 0, withOrigin: true })?.origin?.request;
    }),
  );
}

/** Checks that each ledger sums to zero within one partition, and that held amounts equal the open holds. */
import { NodeError } from '../errors/node-error';
import { type HeldMismatch, type ScannedBooks } from '../ledger/audit/books-scan';
import { type LedgerReader } from '../ledger/reader';
import { type AuditContext, LINEARIZABLE, READ_TIMEOUT_MS } from './audit-context';
import { amountText, type Difference, MAX_REQUESTS } from './difference';

/** Scans a partition that this node holds. Rejects with a NodeError. */
export async function scanPartition(context: AuditContext, partition: number): Promise<ScannedBooks> {
  const { ledger } = context;
  if (context.isFull) await ledger.partition(partition).barrier(LINEARIZABLE, READ_TIMEOUT_MS);
  const scan = ledger.readerOf(partition).scanBooks?.();
  if (!scan) throw new NodeError('NOT_READY', 'The partition has moved to another node.');
  try {
    for (;;) {
      const { done, value } = scan.next();
      if (done === true) return value as ScannedBooks;
      context.onProgress(value);
      await context.pause();
    }
  } finally {
    scan.return(undefined);
  }
}

export function differencesIn(books: ScannedBooks, partition: number, reader: LedgerReader): Difference[] {
  const unbalanced = [...books.sums].flatMap(([number, sum]) =>
    (['posted', 'held'] as const).flatMap((kind): Difference[] => {
      if (sum[kind] === 0n) return [];
      const view = reader.ledgerByNumber(number) ?? { code: `number ${number}`, scale: 0 };
      const amount = amountText(sum[kind], view);
      const message = `The ${kind} amounts of the ledger ${view.code} sum to ${amount} in partition ${partition}, instead of zero.`;
      return [{ cause: 'ledger_unbalanced', ledger: view.code, partitions: [partition], amount, message }];
    }),
  );
  return [...unbalanced, ...books.mismatches.map((mismatch) => heldDifference(mismatch, partition, reader))];
}

function heldDifference(
  { handle, side, held, ofHolds }: HeldMismatch,
  partition: number,
  reader: LedgerReader,
): Difference {
  const account = reader.accountByHandle(handle);
  const name = account?.name ?? `#${handle}`;
  const ledger = account?.ledger ?? { code: '', scale: 0 };
  const { transfers } = reader.openHolds(handle, { after: 0, limit: MAX_REQUESTS, side });
  return {
    cause: 'held_amount_wrong',
    ledger: ledger.code,
    partitions: [partition],
    amount: amountText(held - ofHolds, ledger),
    requests: transfers.map(({ id }) => id),
    message:
      `The account ${name} in partition ${partition} has ${side}s of ${amountText(held, ledger)} ${ledger.code} on hold, ` +
      `but its open holds sum to ${amountText(ofHolds, ledger)}.`,
  };
}

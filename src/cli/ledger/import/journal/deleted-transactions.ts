/**
 * Finds the transactions that an earlier import of a journal with ids has booked, and that the file now lacks. The file
 * may be an export of only some accounts, so this is a reason for a warning, and not for a stop.
 */
import { type PairedTransactions } from '../../../../books/import-files/entries/paired-transactions';
import { type FilePasses, interruptedError } from '../../../../books/import-files/file-passes';
import { SeenTexts } from '../../../../books/import-files/ids/seen-texts';
import { type LedgerClient, LedgerError } from '../../../../client';
import { chunksOf } from '../input-chunks';
import { canonicalId } from '../known-ids';
import { MAX_EXAMPLES, MAX_EXTRA_TRANSFERS, PAGE_SIZE } from './journal-overlap';
import { ORIGINAL_TIME_LABEL } from './late-entries';
import { remainsOf, UNDO_EACH } from './transaction-effects';

/** A file that lacks more is taken for an export of a part of the books. */
const MAX_LACKING = 1000;

const ADVICE =
  `If they were deleted after an earlier import, ${UNDO_EACH}. If the file has only ` +
  'a part of the books, nothing is wrong';

interface Contents {
  readonly ids: SeenTexts;
  readonly fromTime: number;
  readonly toTime: number;
  readonly transferCount: number;
}

/** Returns the warning, if there are any. Only the namespace shows which transactions came from these books. */
export async function deletedTransactionsWarning(
  client: LedgerClient,
  transactions: PairedTransactions,
  passes: FilePasses,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { ids, fromTime, toTime, transferCount } = await contentsOf(transactions, passes, signal);
  if (fromTime >= toTime) return undefined;
  const lacking = new Set<string>();
  let count = 0;
  try {
    for await (const view of client.iterateTransfers({ fromTime, toTime, by: 'effective', pageSize: PAGE_SIZE })) {
      if (signal.aborted) throw interruptedError();
      if (++count > MAX_EXTRA_TRANSFERS + 2 * transferCount) break;
      // The books have a late entry on its original day, which this export need not cover.
      if (view.labels?.[ORIGINAL_TIME_LABEL] !== undefined) continue;
      const id = view.transaction;
      if (id.startsWith(`${passes.reader.namespace}:`) && ids.get(id) === undefined) lacking.add(id);
      if (lacking.size > MAX_LACKING) return undefined;
    }
  } catch (error) {
    // The search for overlaps reports that the history is not available.
    if (!(error instanceof LedgerError)) throw error;
  }
  const booked = [...lacking].map((id) => ({ id, line: 0 }));
  const found = (await remainsOf(client, booked)).flatMap((remains, i) =>
    remains ? `\n  ${booked[i]!.id} with ${remains}` : [],
  );
  if (found.length === 0) return undefined;
  const subject = found.length === 1 ? '1 imported transaction' : `${found.length} imported transactions`;
  const rest = found.length > MAX_EXAMPLES ? `\n  and ${found.length - MAX_EXAMPLES} more` : '';
  return `warning: the file lacks ${subject} of its days. ${ADVICE}.${found.slice(0, MAX_EXAMPLES).join('')}${rest}`;
}

async function contentsOf(
  transactions: PairedTransactions,
  passes: FilePasses,
  signal: AbortSignal,
): Promise<Contents> {
  const ids = new SeenTexts();
  let [fromTime, toTime, transferCount] = [Infinity, 0, 0];
  for await (const { units } of chunksOf(passes.file.open().stream, passes.reader)) {
    if (signal.aborted) throw interruptedError();
    for (const { transaction, rows } of units) {
      ids.add(canonicalId(transaction), rows[0]!.line);
      transferCount += rows.length;
      const time = rows[0]!.transfer?.effectiveTime;
      if (time) [fromTime, toTime] = [Math.min(fromTime, time), Math.max(toTime, time + 1)];
    }
  }
  for await (const empty of transactions.emptyTransactions())
    for (const { id, line } of empty) ids.add(canonicalId(id), line);
  return { ids, fromTime, toTime, transferCount };
}

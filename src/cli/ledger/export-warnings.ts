/** Names the transactions of an export that a copy may treat differently from the source. */
import { type LedgerClient, type ListedTransfer } from '../../client';
import { lookUp } from './import/lookups';
import { printable } from '../../text/printable';
import { type Session } from './session';

/** Rules before version 7 did not record how a hold was ended, and an expired hold may keep them for forced posts. */
export async function warnOfUnknownEndings(
  { output }: Session,
  client: LedgerClient<'return'>,
  transfers: readonly ListedTransfer[],
): Promise<void> {
  const unknown = transfers.filter(
    ({ kind, result, keepRest, wholeTransaction }) =>
      result === 'ok' && ['post', 'void', 'expiry'].includes(kind) && !keepRest && wholeTransaction === undefined,
  );
  const holds = await lookUp(
    client,
    unknown.map(({ pendingId }) => pendingId),
  );
  const transactions = new Set(holds.flatMap((hold) => hold?.transaction || []));
  if (transactions.size === 0) return;
  const problem =
    'the holds of these transactions ended under an older release, so a forced post may charge other amounts in a copy';
  output.printError(printable(`${problem}: ${[...transactions].join(', ')}`));
}

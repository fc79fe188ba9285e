/** Searches accounts and transfers by parts of their names, ids and labels. */
import { formatId, NAME_MAX_BYTES, normaliseId } from '../../ledger/commands/identifiers';
import { type PastTransfer, type PastTransfersQuery } from '../../ledger/history';
import { type TransferView } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { isInTransit } from '../accounting/partition-sums';
import { type CallContext } from '../call-context';
import { withTimeout } from '../deadline';
import { invalid } from '../errors';
import { type AccountState, catchUp, readAt, stateOf } from '../ledger/reads';
import { queryEveryPartition } from './every-partition';
import { readHistory } from './history-reads';
import { transferViewOf } from './history-views';

/**
 * Maximum number of matches in a search result. Accounts and transfers are limited separately, and the transfers of one
 * transaction count as one match.
 */
export const MAX_MATCHES = 6;
/**
 * Number of candidates to fetch. Matches are filtered by permission afterwards, so a caller who may read only some
 * accounts needs more candidates.
 */
const CANDIDATE_LIMITS = { everything: 100, some: 1_000 };

export interface Matches {
  readonly accounts: readonly AccountState[];
  readonly transfers: readonly TransferView[];
}

export async function search(ledger: Ledger, searchText: string, context: CallContext): Promise<Matches> {
  const { access, budget } = context;
  const limit = access.grants.allowsAll('read') ? CANDIDATE_LIMITS.everything : CANDIDATE_LIMITS.some;
  const text = searchText.normalize('NFC').trim();
  if (text === '' || Buffer.byteLength(text) > NAME_MAX_BYTES || /\p{Cc}/u.test(text)) {
    throw invalid(
      'q',
      'FILTER_INVALID',
      `The text to search for must have 1 to ${NAME_MAX_BYTES} bytes and no control characters.`,
    );
  }
  await catchUp(ledger, budget);
  const partitionResults = await withTimeout(
    queryEveryPartition(ledger, { kind: 'search', text, limit }, budget.workMs),
    budget.timeoutMs,
    'read',
  );
  // An exact match of a name or id is always a candidate, no matter how many other names or ids contain the search
  // text.
  const names = new Set([
    text,
    ...partitionResults.flatMap(({ accounts }) => accounts).filter((name) => !isInTransit(ledger, name)),
  ]);
  const exactId = normaliseId(text);
  const ids = [
    ...new Set([...(exactId ? [formatId(exactId)] : []), ...partitionResults.flatMap(({ transfers }) => transfers)]),
  ];
  const { value: accounts } = await readAt(ledger, { level: 'STALE', maxStalenessMs: 0 }, budget, (reader) =>
    [...names]
      .sort((a, b) => a.length - b.length)
      .flatMap((name) => reader.account(name) ?? [])
      .filter((account) => access.mayRead(account))
      .slice(0, MAX_MATCHES)
      .map((account) => stateOf(reader, account)),
  );
  const transfers = ids.length === 0 ? [] : await readTransfers(ledger, ids, context);
  return {
    accounts,
    transfers: bestMatches(transfers, text).map((past) => transferViewOf(past, ledger.reader)),
  };
}

async function readTransfers(
  ledger: Ledger,
  ids: readonly string[],
  context: CallContext,
): Promise<readonly PastTransfer[]> {
  const query: PastTransfersQuery = {
    kind: 'transfers',
    ids,
    by: 'posting',
    newestFirst: true,
    limit: CANDIDATE_LIMITS.some,
  };
  return (await readHistory(ledger, { level: 'STALE', maxStalenessMs: 0 }, context, () => query)).answer.transfers;
}

/** Keeps the transfers of the best matches: an exact id first, then the shortest ids. */
function bestMatches(transfers: readonly PastTransfer[], text: string): PastTransfer[] {
  const keyOf = ({ group, id }: PastTransfer): string => group ?? id;
  const rank = (transfer: PastTransfer): number =>
    transfer.id === text || transfer.group === text ? 0 : keyOf(transfer).length;
  const sorted = [...transfers].sort((a, b) => rank(a) - rank(b));
  const keptKeys = new Set([...new Set(sorted.map(keyOf))].slice(0, MAX_MATCHES));
  return sorted.filter((transfer) => keptKeys.has(keyOf(transfer)));
}

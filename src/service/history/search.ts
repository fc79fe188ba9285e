/** Searches accounts and transfers by parts of their names, ids and labels. */
import { formatId, NAME_MAX_BYTES, normaliseId } from '../../ledger/commands/identifiers';
import { type PastTransfer, type PastTransfersQuery } from '../../partitions/history';
import { type TransferView } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { isInTransit } from '../accounting/partition-sums';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { invalid } from '../errors';
import { type AccountState, catchUp, readAt, stateOf } from '../ledger/reads';
import { queryEveryPartition } from './every-partition';
import { readHistory } from './history-reads';
import { transferViewOf } from './history-views';
import { retiredError, untilHorizon } from './retired-pages';

/**
 * Maximum number of matches in a search result. Accounts and transfers are limited separately, and the transfers of one
 * transaction count as one match.
 */
export const MAX_MATCHES = 6;
/**
 * Number of candidates to fetch. If a custom model cannot list the accounts that a caller may read, the matches are
 * filtered by permission afterwards, which needs more candidates.
 */
const CANDIDATE_LIMITS = { readable: 100, unfiltered: 1_000 };

export interface Matches {
  readonly accounts: readonly AccountState[];
  readonly transfers: readonly TransferView[];
  /** Set if history is retired: the time before which transfers are not found. */
  readonly retiredBefore: number | undefined;
}

export async function search(ledger: Ledger, searchText: string, context: CallContext): Promise<Matches> {
  const { access, budget, quotaOwner } = context;
  const mayReadAll = access.grants.allowsAll('read');
  const scope = mayReadAll ? undefined : access.grants.readScope();
  const limit = mayReadAll || scope ? CANDIDATE_LIMITS.readable : CANDIDATE_LIMITS.unfiltered;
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
    queryEveryPartition(
      ledger,
      { kind: 'search', text, limit, caller: quotaOwner, ...(scope && { scope }) },
      remainingWorkMs(budget),
    ),
    remainingTimeoutMs(budget),
    'read',
  );
  // An exact match of a name or id is always a candidate, no matter how many other names or ids contain the search
  // text.
  const names = new Set([
    text,
    ...partitionResults.flatMap(({ accounts }) => accounts).filter((name) => !isInTransit(ledger, name)),
  ]);
  const exactId = normaliseId(text);
  const exactIds = exactId ? [formatId(exactId)] : [];
  const ids = [...new Set([...exactIds, ...partitionResults.flatMap(({ transfers }) => transfers)])];
  const { value: accounts } = await readAt(ledger, { level: 'STALE', maxStalenessMs: 0 }, budget, (reader) =>
    [...names]
      .sort((a, b) => a.length - b.length)
      .flatMap((name) => reader.account(name) ?? [])
      .filter((account) => access.mayRead(account))
      .slice(0, MAX_MATCHES)
      .map((account) => stateOf(reader, account)),
  );
  const { value: candidates, retiredBefore: listEnd = 0 } = await untilHorizon(async (shorten) =>
    ids.length === 0 ? [] : readTransfers(ledger, shorten(queryOfIds(ids)), context),
  );
  const retiredBefore = Math.max(listEnd, ...partitionResults.map((found) => found.retiredBefore ?? 0)) || undefined;
  // Several transfers can have the same id, and the one that matched may be another caller's.
  const transfers = candidates.filter((past) => mayReadAll || exactIds.includes(past.id) || matchesText(past, text));
  if (retiredBefore !== undefined && accounts.length + transfers.length === 0)
    throw retiredError('Nothing matches in the history that is kept.', retiredBefore);
  return {
    accounts,
    transfers: bestMatches(transfers, text).map((past) => transferViewOf(past, ledger.reader)),
    retiredBefore,
  };
}

function queryOfIds(ids: readonly string[]): PastTransfersQuery {
  return { kind: 'transfers', ids, by: 'posting', newestFirst: true, limit: CANDIDATE_LIMITS.unfiltered };
}

async function readTransfers(
  ledger: Ledger,
  query: PastTransfersQuery,
  context: CallContext,
): Promise<readonly PastTransfer[]> {
  return (await readHistory(ledger, { level: 'STALE', maxStalenessMs: 0 }, context, () => query)).answer.transfers;
}

/** Applies the conditions of projection/history/search-query.ts, which ignore the case of ASCII letters only. */
function matchesText({ id, group, labels = {} }: PastTransfer, text: string): boolean {
  const lower = (value: string): string => value.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
  const contains = (value: string): boolean => lower(value).includes(lower(text));
  const hasLabel = Object.entries(labels).some(([key, value]) => contains(value) || `${key}=${value}` === text);
  return id.startsWith(text) || contains(group ?? id) || hasLabel;
}

/**
 * Keeps the transfers of the best matches: an exact id first, then the shortest ids. Captures, voids and refunds inherit
 * labels, so they come last and cannot displace the order that they belong to.
 */
function bestMatches(transfers: readonly PastTransfer[], text: string): PastTransfer[] {
  const keyOf = ({ group, id }: PastTransfer): string => group ?? id;
  const rank = (transfer: PastTransfer): number => {
    if (transfer.id === text || transfer.group === text) return 0;
    return keyOf(transfer).length + (transfer.kind === 'plain' || transfer.kind === 'pending' ? 0 : NAME_MAX_BYTES);
  };
  const sorted = [...transfers].sort((a, b) => rank(a) - rank(b));
  const keptKeys = new Set([...new Set(sorted.map(keyOf))].slice(0, MAX_MATCHES));
  return sorted.filter((transfer) => keptKeys.has(keyOf(transfer)));
}

/**
 * Tags of pages of transfers. A tag has the Raft index of the page's state, and a digest of all else that decides the
 * page. It is valid while nothing after that index has touched the page, which any node with the partition and the
 * same database can tell.
 */
import { hash } from 'node:crypto';
import { type PastTransfersQuery } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { localHandle, partitionOfHandle } from '../../placement/account-placement';
import { type Access } from '../../security/access';
import { withClusterTag } from '../page-token';
import { readPathOf } from './history-reads';
import { lastChangeOf } from './last-change';

/** 132 bits in base64url. */
const DIGEST_LENGTH = 22;
const TAG_PATTERN = /^(\d{1,15})-(.+)$/;

export interface PageCondition {
  /** Differs whenever an API would write the same rows differently. */
  readonly representation: string;
  /** The tags of the copies that the caller has. */
  readonly knownTags: readonly string[];
}

export interface PageTags {
  /** The one of the caller's tags that is still valid. */
  readonly validTag: string | undefined;
  /** The horizon of the retired history for which the tags are valid. */
  readonly retiredBefore: number;
  /** Returns undefined if the node does not know yet which build of the rows it reads. */
  tagAt(index: number): string | undefined;
}

/**
 * Call this after the barrier and the permission check. Returns undefined if the page is merged from partitions, or is
 * filtered for the caller. It then also depends on other accounts, whose changes a tag would give away.
 */
export function pageTagsOf(
  ledger: Ledger,
  query: PastTransfersQuery,
  access: Access,
  { representation, knownTags }: PageCondition,
): PageTags | undefined {
  if (readPathOf(ledger, query, access) !== 'direct' || (query.grouped && !access.grants.allowsAll('read')))
    return undefined;
  const { account } = query;
  const partition = partitionOfHandle(account ?? 0);
  const log = ledger.partition(partition);
  const retiredBefore = ledger.retiredBefore?.(partition) ?? 0;
  const { appliedIndex } = log.position();
  // A restore gives the cluster a new id, because the same indexes then stand for other records.
  const text = JSON.stringify([withClusterTag(ledger, ''), retiredBefore, representation, query]);
  // A rebuild may have corrected the rows from which a page was read.
  const currentDigest = (): string | undefined => {
    const build = ledger.historyBuild?.(partition);
    return build && hash('sha256', build + text, 'base64url').slice(0, DIGEST_LENGTH);
  };
  const digest = currentDigest();
  const changedAt = lastChangeOf(log, account === undefined ? query : { ...query, account: localHandle(account) });
  const validTag = knownTags.find((tag) => {
    const [, index, known] = TAG_PATTERN.exec(tag) ?? [];
    return known !== undefined && known === digest && changedAt <= Number(index) && Number(index) <= appliedIndex;
  });
  const tagAt = (index: number): string | undefined => {
    // The first read after a start has waited for the database to open.
    const known = digest ?? currentDigest();
    return known && `${index}-${known}`;
  };
  return { validTag, retiredBefore, tagAt };
}

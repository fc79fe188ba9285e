/** Lists accounts page by page, ordered by handle. */
import { checkedPageSize, decodePageToken, encodePageToken } from '../page-token';
import { type AccountView, type LedgerReader } from '../../ledger/reader';
import { type Access } from '../../security/access';
import { errorForResult, invalid, notFound, refusalInfo } from '../errors';
import { isLedgerCode, NAME_MAX_BYTES } from '../../ledger/commands/identifiers';
import { type Limits } from '../../group/limits';
import { type AccountState, stateOf } from './reads';
import { type Labels } from '../../ledger/labels/labels';
import { labelList } from './label-items';

export interface PageRequest {
  /** Page size; 0 selects the default. */
  readonly size: number;
  readonly token: string;
  /** Only accounts of this ledger are listed. An empty string matches all ledgers. */
  readonly ledger: string;
  /** Only accounts whose name starts with this prefix are listed. An empty string matches all names. */
  readonly prefix: string;
  /** Only accounts that have all of these labels are listed. */
  readonly labels?: Labels | undefined;
}

export interface AccountPage {
  readonly accounts: readonly AccountState[];
  /** The token for the next page. Empty on the last page. */
  readonly nextToken: string;
}

/** Maximum number of accounts scanned for one filtered page, and the number fetched per step of the scan. */
const MAX_SCANNED_ACCOUNTS = 20_000;
const SCAN_STEP = 1_000;
/**
 * Maximum length of a prefix before normalization. The limit is longer than a name, because normalization can shorten
 * the text. A limit is needed because normalization takes quadratic time for some input.
 */
const MAX_RAW_PREFIX_LENGTH = 4 * NAME_MAX_BYTES;

/** Validates a page request. Returns the page's first account handle and the page size. */
export function checkPage(page: PageRequest, limits: Limits): { from: number; size: number } {
  const size = checkedPageSize(page.size, limits);
  if (page.ledger !== '' && !isLedgerCode(page.ledger)) {
    throw errorForResult(refusalInfo('ledger_code_invalid'), 'ledger');
  }
  if (page.prefix.length > MAX_RAW_PREFIX_LENGTH || Buffer.byteLength(prefixOf(page)) > NAME_MAX_BYTES) {
    throw invalid('name_prefix', 'FILTER_INVALID', `A name prefix has at most ${NAME_MAX_BYTES} bytes.`);
  }
  const isHandle = (value: number): boolean => value >= 1 && Number.isSafeInteger(value);
  const [from = 1] = page.token === '' ? [] : decodePageToken(page.token, 1, filtersKey(page), isHandle);
  return { from, size };
}

/** Returns one page of accounts, with only those that the caller may read. */
export function accountPage(
  reader: LedgerReader,
  access: Access,
  page: PageRequest,
  from: number,
  size: number,
): AccountPage {
  if (page.ledger !== '' && reader.ledger(page.ledger) === undefined) {
    throw notFound('LEDGER_NOT_FOUND', `There is no ledger ${JSON.stringify(page.ledger)}.`);
  }
  const ledger = page.ledger === '' ? undefined : page.ledger;
  const prefix = prefixOf(page);
  // Always check the permission, because even an empty page must be authorized.
  const canReadAll = access.grants.allowsAll('read');
  const labels = Object.entries(page.labels ?? {});
  const hasLabels = (account: AccountView): boolean => labels.every(([key, value]) => account.labels?.[key] === value);
  const { found, next } =
    prefix === '' && labels.length === 0 && canReadAll
      ? readAccounts(reader, from, size, ledger)
      : scanAccounts(
          reader,
          from,
          size,
          ledger,
          (account) => account.name.startsWith(prefix) && hasLabels(account) && access.mayRead(account),
        );
  return {
    accounts: found.map((account) => stateOf(reader, account)),
    nextToken: next === undefined ? '' : encodePageToken([next], filtersKey(page)),
  };
}

/** Normalizes the prefix like a name, but keeps trailing whitespace: `Bob ` finds `Bob Smith` and not `Bobby`. */
function prefixOf({ prefix }: PageRequest): string {
  return prefix.normalize('NFC').trimStart();
}

interface AccountSlice {
  readonly found: readonly AccountView[];
  /** First handle of the next page; undefined if there are no more accounts. */
  readonly next: number | undefined;
}

function readAccounts(reader: LedgerReader, from: number, size: number, ledger: string | undefined): AccountSlice {
  const found = reader.accountsFrom(from, size + 1, ledger);
  return { found: found.slice(0, size), next: found[size]?.handle };
}

/** Scans a bounded number of accounts, so that a filter that rarely matches can't block the node. */
function scanAccounts(
  reader: LedgerReader,
  from: number,
  size: number,
  ledger: string | undefined,
  isWanted: (account: AccountView) => boolean,
): AccountSlice {
  const found: AccountView[] = [];
  let next: number | undefined = from;
  for (let scannedCount = 0; scannedCount < MAX_SCANNED_ACCOUNTS && next !== undefined; scannedCount += SCAN_STEP) {
    const part: AccountSlice = readAccounts(reader, next, SCAN_STEP, ledger);
    for (const account of part.found) {
      if (!isWanted(account)) continue;
      if (found.length === size) return { found, next: account.handle };
      found.push(account);
    }
    ({ next } = part);
  }
  return { found, next };
}

function filtersKey({ ledger, prefix, labels }: PageRequest): string {
  return JSON.stringify([ledger, prefix, ...labelList(labels)]);
}

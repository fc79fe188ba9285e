/** Decides which accounts belong to a list. */
import { type AccountFunds, type FundsFilter, testOfBounds } from '../../ledger/account-funds';
import { type AccountFilter } from '../../ledger/account-search';
import { PatternList, WILDCARD } from '../../ledger/accounting/name-pattern';
import { formatMinor } from '../../ledger/commands/amounts';
import { isLedgerCode, NAME_MAX_BYTES } from '../../ledger/commands/identifiers';
import { needsSweep } from '../../ledger/grants/grant-floor';
import { type Labels } from '../../ledger/labels/labels';
import { type AccountView, type LedgerReader } from '../../ledger/reader';
import { MAX_SCOPE_PREFIXES } from '../../ledger/scope-search';
import { type Access } from '../../security/access';
import { checkedPattern } from '../accounting/checked-pattern';
import { mayReadNames } from '../accounting/readable-names';
import { errorForResult, invalid, refusalInfo } from '../errors';
import { type BalanceFilter, fundsOf } from './balance-filter';
import { labelList } from './label-items';
import { type AccountState, stateOf } from './reads';

export interface AccountCriteria {
  /** Only accounts of this ledger are listed. An empty string matches all ledgers. */
  readonly ledger: string;
  /** Only accounts whose name starts with this prefix are listed. An empty string matches all names. */
  readonly prefix: string;
  /** Only accounts whose name matches this pattern are listed; see name-pattern.ts. */
  readonly pattern?: string | undefined;
  /** Only accounts that have all of these labels are listed. */
  readonly labels?: Labels | undefined;
  /** Only accounts whose available amount is negative are listed. */
  readonly overdrawn?: boolean;
  /** Only grants that have expired by this time, in µs, and have money beyond their holds, or a debt, are listed. */
  readonly unsweptAt?: number | undefined;
  readonly byBalance?: BalanceFilter | undefined;
}

export interface ListedAccount extends AccountState {
  /** Set in a list by balance. */
  readonly funds?: AccountFunds;
}

export function formatFunds({ account, funds }: ListedAccount): Record<keyof AccountFunds, string> | undefined {
  const { scale } = account.ledger;
  return funds && { posted: formatMinor(funds.posted, scale), available: formatMinor(funds.available, scale) };
}

/**
 * Maximum length of a prefix before normalization. The limit is longer than a name, because normalization can shorten
 * the text. A limit is needed because normalization takes quadratic time for some input.
 */
const MAX_RAW_PREFIX_LENGTH = 4 * NAME_MAX_BYTES;

export function checkCriteria(criteria: AccountCriteria): void {
  const { ledger, prefix, pattern, byBalance } = criteria;
  if (ledger !== '' && !isLedgerCode(ledger)) throw errorForResult(refusalInfo('ledger_code_invalid'), 'ledger');
  if (prefix.length > MAX_RAW_PREFIX_LENGTH || Buffer.byteLength(prefixOf(criteria)) > NAME_MAX_BYTES)
    throw invalid('name_prefix', 'FILTER_INVALID', `A name prefix has at most ${NAME_MAX_BYTES} bytes.`);
  if (pattern !== undefined) checkedPattern(pattern, 'pattern');
  if (byBalance && ledger === '')
    throw invalid('ledger', 'FILTER_INVALID', 'Balances are compared within one ledger, so give its code.');
}

/** Returns the text that ties a page token to its list. */
export function keyOfCriteria(criteria: AccountCriteria): string {
  const { ledger, prefix, labels, overdrawn, unsweptAt, pattern, byBalance: by } = criteria;
  const flags = [...(overdrawn ? ['overdrawn'] : []), ...(unsweptAt === undefined ? [] : ['unswept'])];
  const balance = by && [by.min_posted, by.max_posted, by.min_available, by.max_available, by.order, !!by.grants];
  const others = pattern === undefined && !balance ? [] : [{ pattern, balance }];
  return JSON.stringify([ledger, prefix, ...labelList(labels), ...flags, ...others]);
}

export class AccountSelection {
  readonly ledger: string | undefined;
  /** Whether anything but the ledger and the permissions narrows the list. */
  readonly isFiltered: boolean;
  private readonly prefix: string;
  private readonly pattern: string | undefined;
  private readonly patterns: PatternList | undefined;
  private readonly labels: readonly (readonly [string, string])[];
  private readonly isWithinBounds: (funds: AccountFunds) => boolean;

  /** @param criteria must have passed `checkCriteria` */
  constructor(
    private readonly criteria: AccountCriteria,
    private readonly access: Access,
    private readonly funds?: FundsFilter,
  ) {
    const { ledger, pattern, overdrawn = false, unsweptAt } = criteria;
    this.ledger = ledger === '' ? undefined : ledger;
    this.pattern = pattern === undefined ? undefined : checkedPattern(pattern, 'pattern');
    this.patterns = this.pattern === undefined ? undefined : new PatternList([this.pattern]);
    const [prefix, patternStart = ''] = [prefixOf(criteria), this.pattern?.split(WILDCARD)[0]];
    this.prefix = patternStart.startsWith(prefix) ? patternStart : prefix;
    this.labels = Object.entries(criteria.labels ?? {});
    this.isWithinBounds = testOfBounds(funds?.bounds ?? []);
    this.isFiltered =
      this.prefix !== '' || this.labels.length > 0 || overdrawn || (unsweptAt ?? pattern ?? funds) !== undefined;
  }

  /** Whether the caller may read every account that the list could involve. A grant's name begins with its owner's. */
  get isAllReadable(): boolean {
    const { access, ledger, prefix } = this;
    if (access.grants.allowsAll('read')) return true;
    return ledger !== undefined && mayReadNames(access, ledger, prefix);
  }

  /** Returns a filter that finds at least the accounts of the list. */
  filter(): AccountFilter {
    const { access, ledger, prefix, pattern } = this;
    const { labels = {}, overdrawn, unsweptAt } = this.criteria;
    const readable = access.grants.allowsAll('read') ? undefined : access.grants.readScope();
    const scope = readable && readable.prefixes.length <= MAX_SCOPE_PREFIXES ? readable : undefined;
    // A threshold must not reveal anything about a grant that the caller may not read.
    const hidesGrants = this.funds?.grantsAt !== undefined && !this.isAllReadable;
    const funds = hidesGrants ? { ...this.funds, bounds: [] } : this.funds;
    return { ledger, prefix, pattern, labels, overdrawn, unsweptAt, scope, funds };
  }

  has(reader: LedgerReader, account: AccountView): boolean {
    const { access, funds } = this;
    const { overdrawn, unsweptAt } = this.criteria;
    return (
      account.name.startsWith(this.prefix) &&
      this.patterns?.indexOf(account.name) !== -1 &&
      access.mayRead(account) &&
      this.labels.every(([key, value]) => account.labels?.[key] === value) &&
      (!overdrawn || (reader.balance(account.handle)?.available ?? 0n) < 0n) &&
      (unsweptAt === undefined || isUnswept(reader, account, unsweptAt)) &&
      (funds === undefined || this.isWithinBounds(this.fundsOf(reader, account)))
    );
  }

  /** Returns those of the accounts that belong to the list now. */
  among(reader: LedgerReader, handles: readonly number[]): AccountView[] {
    return handles
      .flatMap((handle) => reader.accountByHandle(handle) ?? [])
      .filter((account) => this.has(reader, account));
  }

  listed(reader: LedgerReader, account: AccountView): ListedAccount {
    return { ...stateOf(reader, account), ...(this.funds && { funds: this.fundsOf(reader, account) }) };
  }

  fundsOf(reader: LedgerReader, account: AccountView): AccountFunds {
    return fundsOf(reader, this.access, account, this.funds?.grantsAt);
  }
}

function isUnswept(reader: LedgerReader, { grant, handle }: AccountView, time: number): boolean {
  const balance = grant && reader.balance(handle);
  return (
    grant !== undefined && balance !== undefined && needsSweep(grant, balance.posted - balance.debitsPending, time)
  );
}

/** Normalizes the prefix like a name, but keeps trailing whitespace: `Bob ` finds `Bob Smith` and not `Bobby`. */
function prefixOf({ prefix }: AccountCriteria): string {
  return prefix.normalize('NFC').trimStart();
}

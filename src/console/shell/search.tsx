/** The search box on every page. It follows the combobox pattern of WAI-ARIA. */
import { type ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { customerLink } from '../accounts/customer';
import { apiPath, CallError, get, getIfExists } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Account, type Accounts, type SearchResults, type Transfer } from '../api/types';
import { useAsync, useDebounced } from '../api/use-loaded';
import { normalBalanceOf } from '../books/account-signs';
import { parseAmount } from '../format/money';
import { dayOf, formatDay } from '../format/time';
import { Totals } from '../transactions/transaction-table';
import { groupTransfers, kindName, mainTransfers, type TransferGroup } from '../transactions/transfer-groups';
import { Icon, type IconName } from '../ui/icon';
import { Amount, Badge, shortId } from '../ui/values';
import { link } from './router';

const MAX_ID_BYTES = 64;
const WITH_SUBACCOUNTS = 'With subaccounts';

interface Match {
  readonly href: string;
  readonly icon: IconName;
  readonly title: string;
  readonly detail: ComponentChildren;
  /** A capture, void or refund has the labels of its order, and often a part of its id. */
  readonly isFollowUp?: boolean;
}

/** Looks up a whole name or id. This is the only search that a node without a projection supports. */
async function lookUp(text: string): Promise<SearchResults> {
  const [account, transfer] = await Promise.all([
    getIfExists<Account>(apiPath(['accounts', text])),
    getIfExists<Transfer>(apiPath(['transfers', text], { page_size: 1 })),
  ]);
  return { accounts: account ? [account] : [], transfers: transfer ? [transfer] : [] };
}

/**
 * Finds a transaction that is not in the projection. On a node without a projection, every transaction is found this
 * way.
 */
async function lookUpTransaction(id: string): Promise<Match[]> {
  // A browser would resolve an id that consists only of dots as a relative path.
  if (/^[.]+$/.test(id) || new TextEncoder().encode(id).length > MAX_ID_BYTES) return [];
  const found = await getIfExists<StoredTransaction>(apiPath(['transactions', id], { page_size: 1 }));
  return found ? [matchOf({ id, href: link(['transactions', id]), transfers: found.transfers }, found.result)] : [];
}

interface StoredTransaction {
  readonly result: string;
  readonly transfers: readonly Transfer[];
}

/** A refused transaction has no amount, because only some of its transfers may be known. */
function matchOf({ id, href, transfers }: TransferGroup, result: string): Match {
  const [first] = mainTransfers(transfers);
  const detail = (
    <>
      {first && kindName(first)}{' '}
      {result === 'ok' ? <Totals transfers={transfers} /> : <Badge tone="bad">Refused</Badge>}
    </>
  );
  const isFollowUp = first !== undefined && first.kind !== 'plain' && first.kind !== 'pending';
  return { href, icon: 'transactions', title: id, detail, isFollowUp };
}

/** The search returns only the transfers that match, and the amount needs all of a transaction. */
async function transactionMatch(group: TransferGroup): Promise<Match> {
  const { result, transaction } = group.transfers[0]!;
  if (result !== 'ok' || transaction === null) return matchOf(group, result);
  const whole = await getIfExists<StoredTransaction>(apiPath(['transactions', transaction], { page_size: 1 }));
  return matchOf({ ...group, transfers: whole?.transfers ?? [] }, result);
}

/** Returns the first part of a name that ends with the text. The braces of a placement key need not be typed. */
function parentNamed(text: string, name: string): string | undefined {
  const plain = (value: string): string => `:${value.replaceAll(/[{}]/g, '').toLowerCase()}`;
  const segments = name.split(':');
  return segments.map((_, i) => segments.slice(0, i + 1).join(':')).find((part) => plain(part).endsWith(plain(text)));
}

/** Offers the page with subaccounts for each name that the text spells out, if several accounts were found under it. */
function customerMatches(text: string, accounts: readonly Account[]): Match[] {
  const members = new Map<string, { title: string; names: Set<string> }>();
  for (const { name, ledger } of accounts) {
    const title = parentNamed(text, name);
    if (title === undefined) continue;
    const href = customerLink(title, ledger);
    if (!members.get(href)?.names.add(name)) members.set(href, { title, names: new Set([name]) });
  }
  return [...members]
    .filter(([, { names }]) => names.size > 1)
    .map(([href, { title }]) => ({ href, icon: 'accounts', title, detail: WITH_SUBACCOUNTS }));
}

interface Found {
  readonly matches: readonly Match[];
  /** Set if the transfers before this time are retired, and were not searched. */
  readonly retiredBefore?: number | undefined;
}

async function findMatches(text: string): Promise<Found> {
  if (text === '') return { matches: [] };
  const [{ accounts, transfers, retired_before: retiredBefore }, below] = await Promise.all([
    get<SearchResults>(apiPath(['search'], { q: text })).catch((error: unknown) => {
      if (error instanceof CallError && error.code === 'no_projection') return lookUp(text);
      throw error;
    }),
    // The search returns only the closest matches, so c70 and c71 can displace the subaccounts of c7.
    get<Accounts>(apiPath(['accounts'], { prefix: `${text}:`, page_size: 2 })),
  ]);
  const balances = await Promise.all(accounts.map(normalBalanceOf));
  const matches: Match[] = [
    ...accounts.map(({ name, ledger }, i) => ({
      href: link(['accounts', name]),
      icon: 'accounts' as const,
      title: name,
      detail: <Amount value={balances[i]!} ledger={ledger} />,
    })),
    ...customerMatches(text, [...accounts, ...below.accounts]),
    ...(await inParallel(groupTransfers(transfers), transactionMatch)),
  ];
  if (!matches.some(({ title, detail }) => title === text && detail !== WITH_SUBACCOUNTS))
    matches.push(...(await lookUpTransaction(text)));
  if (/^[^=]+=/.test(text))
    matches.push({
      href: link(['transactions'], { label: text }),
      icon: 'search',
      title: text,
      detail: 'All with this label',
    });
  // The shortest title that contains the text is the closest match.
  const rankOf = ({ title }: Match): number =>
    title.toLowerCase().includes(text.toLowerCase()) ? title.length : Number.MAX_SAFE_INTEGER;
  const isSecondary = ({ isFollowUp, title }: Match): number => Number(isFollowUp === true && title !== text);
  matches.sort((a, b) => isSecondary(a) - isSecondary(b) || rankOf(a) - rankOf(b));
  // A whole number is more likely a part of an id, so this comes last.
  return { matches: [...matches, ...amountMatches(text)], retiredBefore };
}

function amountMatches(text: string): Match[] {
  // A statement shows amounts with a sign, but the total of a transaction has none.
  const parsed = parseAmount(text.replace(/^[-−+]/, ''));
  if (!parsed) return [];
  const href = link(['transactions'], { min: parsed.amount, max: parsed.amount, ledger: parsed.ledger });
  return [{ href, icon: 'search', title: text, detail: 'All of this amount' }];
}

function useShortcut(focus: () => void): void {
  useEffect(() => {
    const onKeyPressed = (event: KeyboardEvent): void => {
      const isTyping = event.target instanceof HTMLElement && event.target.matches('input, textarea');
      if (!(event.key === '/' && !isTyping) && !(event.key === 'k' && (event.metaKey || event.ctrlKey))) return;
      event.preventDefault();
      focus();
    };
    addEventListener('keydown', onKeyPressed);
    return () => removeEventListener('keydown', onKeyPressed);
  }, []);
}

function useMatches(typed: string) {
  const text = useDebounced(typed);
  const lookupResult = useAsync(text, () => findMatches(text));
  return text === typed ? lookupResult : { value: undefined, error: undefined };
}

export function Search() {
  const input = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState('');
  const [active, setActive] = useState(0);
  /** Whether Enter was pressed, which can happen before the matches have arrived. */
  const [isSubmitted, setSubmitted] = useState(false);
  const { value: found, error } = useMatches(typed.trim());
  const { matches, retiredBefore } = found ?? {};
  const count = matches?.length ?? 0;
  const onTextTyped = (text: string): void => {
    setTyped(text);
    setActive(0);
    setSubmitted(false);
  };
  const open = ({ href }: Match): void => {
    onTextTyped('');
    location.hash = href;
  };
  useShortcut(() => input.current?.focus());
  useEffect(() => {
    if (isSubmitted && matches?.[active]) open(matches[active]);
  }, [isSubmitted, matches]);
  const onKeyPressed = (event: KeyboardEvent): void => {
    if (event.key === 'Enter') setSubmitted(true);
    else if (event.key === 'Escape') onTextTyped('');
    else if (count > 0 && event.key === 'ArrowDown') setActive((active + 1) % count);
    else if (count > 0 && event.key === 'ArrowUp') setActive((active + count - 1) % count);
    else return;
    event.preventDefault();
  };
  return (
    <div class="search" role="search">
      <Icon name="search" />
      <input
        ref={input}
        role="combobox"
        aria-label="Search"
        aria-expanded={count > 0}
        aria-controls="matches"
        aria-activedescendant={count > 0 ? `match-${active}` : undefined}
        placeholder="Search accounts, ids and labels"
        autocomplete="off"
        value={typed}
        onInput={(event) => onTextTyped(event.currentTarget.value)}
        onKeyDown={onKeyPressed}
      />
      <kbd aria-hidden="true">/</kbd>
      <div class="matches" hidden={typed.trim() === ''} onMouseDown={(event) => event.preventDefault()}>
        <Matches matches={matches ?? []} active={active} open={open} />
        {count === 0 && <p role="status">{error?.message ?? (matches ? 'Nothing matches.' : 'Searching…')}</p>}
        {retiredBefore !== undefined && (
          <p role="status">
            Transfers before {formatDay(dayOf(retiredBefore / 1_000))} are retired, and were not searched.
          </p>
        )}
      </div>
    </div>
  );
}

function Matches({
  matches,
  active,
  open,
}: {
  matches: readonly Match[];
  active: number;
  open: (match: Match) => void;
}) {
  return (
    <ul id="matches" role="listbox" aria-label="Matches" hidden={matches.length === 0}>
      {matches.map((match, i) => (
        <li key={i} id={`match-${i}`} role="option" aria-selected={i === active} onClick={() => open(match)}>
          <Icon name={match.icon} />
          <span class="title">{match.icon === 'transactions' ? shortId(match.title) : match.title}</span>
          <span class="muted">{match.detail}</span>
        </li>
      ))}
    </ul>
  );
}

/** Sums the balances of the accounts whose names match a pattern, or of an account and its subaccounts. */
import { type Consistency } from '../../group/node-port';
import { WILDCARD } from '../../ledger/accounting/name-pattern';
import { formatMinor } from '../../ledger/commands/amounts';
import { type HistoryPoint, type SumsQuery } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { accountObject } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { ApiError, invalid } from '../errors';
import { currentSources, partitionsOfTree, readTreeMembers, resolveTree } from '../history/account-tree';
import { type Read, readAt, type ReadPosition } from '../ledger/reads';
import { checkedPattern } from './checked-pattern';
import { type DayScope, requireOwnDays } from './divided-days';
import { checkLedgerCode, existingLedger } from './ledger-lookup';
import { addSums, closingOf, NO_SUMS, partitionSums } from './partition-sums';
import { authorizeNames } from './readable-names';

export interface TotalsRequest {
  readonly ledger: string;
  readonly pattern: string;
  /** If true, `pattern` is the name of an account, and the accounts below it count too. `ledger` may then be empty. */
  readonly subaccounts?: boolean;
  /** The point in the past to report. Undefined for the current totals. */
  readonly at: HistoryPoint | undefined;
  /** Whether the current totals include the amounts on hold, which takes longer. */
  readonly withHeld?: boolean;
}

export interface Totals {
  readonly ledger: string;
  readonly accounts: number;
  readonly debits_posted: string;
  readonly credits_posted: string;
  readonly posted: string;
  readonly debits_pending?: string;
  readonly credits_pending?: string;
  /** `posted` less `debits_pending`. */
  readonly available?: string;
}

export async function readTotals(
  ledger: Ledger,
  request: TotalsRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<Totals>> {
  const { budget, quotaOwner } = context;
  const { accounts, scale, position } = await selectAccounts(ledger, request, consistency, context);
  const { at } = request;
  if (at && 'time' in at && at.by === 'effective')
    await requireOwnDays(ledger, dayScopeOf(accounts, consistency), [at.time + 1], context);
  const withHeld = request.withHeld === true && request.at === undefined;
  const query = { ...queryEndOf(request.at, ledger), ...accounts, withHeld, depth: 0, limit: 1 };
  const partitionResults = await withTimeout(
    partitionSums(ledger, { ...query, caller: quotaOwner }, scale, remainingWorkMs(budget)),
    remainingTimeoutMs(budget),
    'read',
  );
  const sums = partitionResults.flat().reduce(addSums, NO_SUMS);
  const formatAmount = (minor: bigint): string => formatMinor(minor, scale);
  const heldOn = (side: 'debits' | 'credits'): bigint =>
    partitionResults.flat().reduce((sum, { held }) => sum + parseMinorUnits(held?.[side] ?? '0', scale), 0n);
  const value = {
    ledger: accounts.ledger,
    accounts: sums.accounts,
    debits_posted: formatAmount(sums.debits),
    credits_posted: formatAmount(sums.credits),
    posted: formatAmount(closingOf(sums)),
    ...(withHeld && {
      debits_pending: formatAmount(heldOn('debits')),
      credits_pending: formatAmount(heldOn('credits')),
      available: formatAmount(closingOf(sums) - heldOn('debits')),
    }),
  };
  return { value, position };
}

interface Selection {
  readonly accounts: Pick<SumsQuery, 'ledger' | 'pattern' | 'parent'>;
  readonly scale: number;
  readonly position: ReadPosition;
}

/** A pattern is checked against its whole ledger. */
export function dayScopeOf({ ledger, pattern }: Selection['accounts'], consistency: Consistency): DayScope {
  return { code: ledger, account: pattern?.includes(WILDCARD) ? undefined : pattern, consistency };
}

type SelectionRequest = Pick<TotalsRequest, 'ledger' | 'pattern' | 'subaccounts'>;

/** Refuses the call unless the caller may read all accounts that the request covers. */
export function selectAccounts(
  ledger: Ledger,
  request: SelectionRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Selection> {
  return (request.subaccounts ? selectTree : selectPattern)(ledger, request, consistency, context);
}

async function selectPattern(
  ledger: Ledger,
  request: SelectionRequest,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<Selection> {
  checkLedgerCode(request.ledger);
  const pattern = checkedPattern(request.pattern, 'pattern');
  if (pattern.includes(WILDCARD)) authorizeNames(access, request.ledger, pattern.slice(0, pattern.indexOf(WILDCARD)));
  else access.authorize('read', accountObject('read', request.ledger, pattern));
  const { value: view, position } = await readAt(ledger, consistency, budget, (reader) =>
    existingLedger(reader, request.ledger),
  );
  return { accounts: { ledger: view.code, pattern }, scale: view.scale, position };
}

async function selectTree(
  ledger: Ledger,
  { ledger: code, pattern }: SelectionRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Selection> {
  if (pattern.includes(WILDCARD))
    throw invalid('pattern', 'FILTER_INVALID', 'Totals with subaccounts take the name of one account, without `*`.');
  const tree = await resolveTree(ledger, { account: pattern, ledger: code }, consistency, context);
  const { token, offset } = ledger.position();
  // Sums always wait for the projection, so the accounts that are checked must be as recent.
  const sources = currentSources(ledger, partitionsOfTree(ledger, tree), { level: 'LINEARIZABLE' });
  await readTreeMembers(ledger, tree, sources, context);
  return { accounts: { ledger: tree.ledger, parent: tree.name }, scale: tree.scale, position: { token, offset } };
}

function queryEndOf(
  at: HistoryPoint | undefined,
  ledger: Ledger,
): Pick<SumsQuery, 'by' | 'to' | 'lastOffset' | 'onlyOpen'> {
  if (at === undefined) return { by: 'posting' };
  // A query by effective time must include accounts that were opened after that time, because they can have back-dated
  // postings. By posting time, an account has no postings from before it was opened.
  if ('time' in at) return { by: at.by, to: at.time + 1, onlyOpen: at.by === 'posting' };
  if (ledger.partitionCount > 1) {
    throw invalid('at', 'MOMENT_INVALID', 'Each partition of the ledger has its own offsets, so give a time.');
  }
  const { offset } = ledger.position();
  if (at.offset <= offset) return { by: 'posting', lastOffset: at.offset, onlyOpen: true };
  const message = `There is no record at offset ${at.offset} yet; the last one is at ${offset}.`;
  throw new ApiError('OFFSET_NOT_REACHED', message, { details: { next_offset: String(offset + 1) } });
}

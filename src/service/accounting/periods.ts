/** Closes periods, seals them, and proves closing balances. */
import { randomBytes } from 'node:crypto';
import { PERIOD_CLOSED_DETAILS, STILL_SEALING } from '../../errors/endings';
import { NodeError } from '../../errors/node-error';
import { type Consistency } from '../../group/node-port';
import { type Seal } from '../../ledger/accounting/accounting-commands';
import { SALT_BYTES } from '../../ledger/accounting/accounting-rules';
import { type ClosedPeriod } from '../../ledger/accounting/accounting-table';
import { ACCOUNT_TYPES, type AccountType } from '../../ledger/accounting/chart';
import { formatMinor } from '../../ledger/commands/amounts';
import { type LedgerView } from '../../ledger/reader';
import { type BalanceProof, type SignedSeal } from '../../proof/balance-proof';
import { accountSalt, totalsHash, totalsSalt } from '../../proof/period-seal';
import { ledgerObject } from '../../security/permissions/objects';
import { type Backend } from '../backend';
import { type CallContext } from '../call-context';
import { requirePassedAudit } from '../cluster/audit';
import { remainingWorkMs, withoutDeadline, withTimeout } from '../deadline';
import { ApiError, HTTP_STATUS } from '../errors';
import { readableAccount } from '../ledger/readable';
import { catchUp, type Read, readAt } from '../ledger/reads';
import { writeAccounting } from './accounting-writes';
import { type CloseRequest, requireCompleteBooks } from './close-check';
import { checkLedgerCode, existingLedger } from './ledger-lookup';
import { PeriodSealer } from './period-sealer';
import { authorizeNames } from './readable-names';

/** Maximum number of periods in a list. It is limited because each listed period has to be signed. */
const MAX_LISTED_PERIODS = 1_000;
/**
 * How long a caller without a deadline waits for a seal, for which the history is added up first. Proxies commonly give
 * up after a minute.
 */
const DEFAULT_SEAL_WAIT_MS = 45_000;

export interface PeriodView {
  readonly before: number;
  readonly closedAt: number;
  readonly seal: SignedSeal | undefined;
  /**
   * The closing balance of each account type. Empty if there is no seal, or if the caller may not read the whole
   * ledger.
   */
  readonly totals: readonly { readonly type: AccountType | null; readonly closing: string }[];
  readonly totalsSalt: Buffer | undefined;
}

/** The gRPC and HTTP servers of a node share one sealer, so that they do not build the same tree twice. */
const sealers = new WeakMap<Backend, PeriodSealer>();

function sealerOf(node: Backend): PeriodSealer {
  return sealers.getOrInsertComputed(node, () => new PeriodSealer(node));
}

/**
 * Closes a period and seals it. If this node has no projection, the period stays unsealed until the call is repeated on
 * a node with a projection.
 */
export async function closePeriod(
  node: Backend,
  request: CloseRequest,
  context: CallContext,
): Promise<Read<PeriodView> & { readonly replayed: boolean }> {
  const { code, before } = request;
  const { access, budget } = context;
  checkLedgerCode(code);
  await access.confirm(remainingWorkMs(budget));
  access.authorize('open', ledgerObject(code));
  // The repetition of a finished close changes nothing, so it still gets its answer.
  const earlier = node.ledger.reader.books(code).periods.find((period) => period.before === before);
  if (!earlier?.seal) {
    await requirePassedAudit(node.cluster, budget).catch((error: unknown) => {
      if (!earlier || !(error instanceof NodeError) || error.reason !== 'AUDIT_FAILED') throw error;
      const message =
        'The period is closed, but not sealed, because the audit has found a difference in the books. ' +
        'Ask an admin to run "ledger audit".';
      throw unsealedError(message);
    });
  }
  await requireCompleteBooks(node, request, context);
  const closeCommand = { kind: 'close_period', ledger: code, before, salt: randomBytes(SALT_BYTES) } as const;
  const { replayed } = await writeAccounting(node, closeCommand, context);
  const view = existingLedger(node.ledger.reader, code);
  const period = closedPeriod(node, code, before);
  const seal = period.seal ? undefined : await computedSeal(node, view, period, context);
  const sealContext = budget.isDefault ? { ...context, budget: withoutDeadline(budget) } : context;
  if (seal) await writeAccounting(node, { kind: 'seal_period', ledger: code, before, ...seal }, sealContext);
  const value = periodView(node, view, closedPeriod(node, code, before));
  const mayReadTotals = access.grants.allowsPrefix('read', `account/${code}/`);
  const { token, offset } = node.ledger.position();
  return {
    value: mayReadTotals ? value : { ...value, totals: [], totalsSalt: undefined },
    position: { token, offset },
    replayed,
  };
}

/** Whether a close with this end would be a repeat. */
export async function isClosedBefore(
  node: Backend,
  code: string,
  before: number,
  { access, budget }: CallContext,
): Promise<boolean> {
  checkLedgerCode(code);
  access.authorize('open', ledgerObject(code));
  await catchUp(node.ledger, budget);
  return node.ledger.reader.books(code).periods.some((period) => period.before === before);
}

async function computedSeal(
  node: Backend,
  view: LedgerView,
  period: ClosedPeriod,
  { budget, quotaOwner }: CallContext,
): Promise<Seal | undefined> {
  const waitMs = Math.max(remainingWorkMs(budget), budget.isDefault ? DEFAULT_SEAL_WAIT_MS : 0);
  try {
    return (await withTimeout(sealerOf(node).treeOf(view, period, quotaOwner), waitMs, 'read')).seal;
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    if (error.reason === 'AUDIT_FAILED') throw unsealedError(error.message);
    if (node.cluster.status().projection === 'off') return undefined;
    const cause = error.reason === 'NO_ANSWER' ? STILL_SEALING : error.message;
    const message = `The period is closed, but not sealed yet. Repeat the call to seal it. ${cause}`;
    throw new ApiError('SEAL_IN_PROGRESS', message);
  }
}

/** The close is committed, and a status of 4xx would tell an HTTP caller that nothing was done. */
function unsealedError(message: string): ApiError {
  return new ApiError('AUDIT_FAILED', message, { details: PERIOD_CLOSED_DETAILS, httpStatus: HTTP_STATUS.INTERNAL });
}

export function listClosedPeriods(
  node: Backend,
  code: string,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<Read<PeriodView[]>> {
  authorizeNames(access, code, '');
  return readAt(node.ledger, consistency, budget, (reader) => {
    const view = existingLedger(reader, code);
    const periods = reader.books(code).periods.slice(-MAX_LISTED_PERIODS);
    return periods.map((period) => periodView(node, view, period));
  });
}

/**
 * Returns a proof of an account's closing balance.
 * @param before the end of the period; undefined for the most recently closed one
 */
export async function proveBalance(
  node: Backend,
  name: string,
  before: number | undefined,
  { access, budget, quotaOwner }: CallContext,
): Promise<BalanceProof> {
  const { value: account } = await readAt(
    node.ledger,
    { level: 'LINEARIZABLE' },
    budget,
    (reader) => readableAccount(reader, access, name, 'account').account,
  );
  const { ledger: view } = account;
  const period = closedPeriod(node, view.code, before);
  if (!period.seal) {
    throw new ApiError(
      'PERIOD_NOT_SEALED',
      'The period is closed, but not sealed. Repeat the close on a node with a projection.',
    );
  }
  const proving = sealerOf(node).prove(view, { ...period, seal: period.seal }, account.name, quotaOwner);
  const inclusion = await withTimeout(proving, remainingWorkMs(budget), 'read');
  if (inclusion === 'mismatch') {
    throw new ApiError(
      'SEAL_MISMATCH',
      "The closing balances in this node's projection differ from the seal in the log.",
    );
  }
  if (inclusion === 'absent')
    throw new ApiError('BALANCE_NOT_SEALED', 'The account had no posting before this close, so it is not in the seal.');
  const seal = signedSeal(node, view, period, period.seal);
  const { balance, ...position } = inclusion;
  const salt = accountSalt(period, account.name);
  return { account: account.name, balance: formatMinor(balance, view.scale), salt, ...position, seal };
}

function closedPeriod(node: Backend, code: string, before: number | undefined): ClosedPeriod {
  const period = node.ledger.reader
    .books(code)
    .periods.findLast((closed) => before === undefined || closed.before === before);
  if (period) return period;
  const description = before === undefined ? 'no closed period' : 'no period that was closed at this time';
  throw new ApiError(
    'PERIOD_NOT_FOUND',
    `The ledger ${code} has ${description}. \`ledger period list ${code}\` lists the closes.`,
  );
}

function signedSeal(node: Backend, { code, scale }: LedgerView, period: ClosedPeriod, seal: Seal): SignedSeal {
  const { accounts, root, totals } = seal;
  const hash = totalsHash(totalsSalt(period), totals);
  return node.cluster.signSeal({ ledger: code, scale, before: period.before, accounts, root, totalsHash: hash });
}

function periodView(node: Backend, view: LedgerView, period: ClosedPeriod): PeriodView {
  const { before, closedAt, seal } = period;
  const totals = (seal?.totals ?? []).map((total, i) => ({
    type: ACCOUNT_TYPES[i - 1] ?? null,
    closing: formatMinor(total, view.scale),
  }));
  return {
    before,
    closedAt,
    seal: seal && signedSeal(node, view, period, seal),
    totals,
    totalsSalt: seal && totalsSalt(period),
  };
}

/**
 * Reports the balances of some accounts now and after every change. Nothing is queued: each check reads the latest
 * state, so a slow reader may miss intermediate values but never the current one.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type LedgerReader } from '../../ledger/reader';
import { type Access } from '../../security/access';
import { type StepBudget } from '../deadline';
import { invalid } from '../errors';
import { type Limits } from '../../group/limits';
import { type Consistency } from '../../group/node-port';
import { checkedAccountName, findReadableAccount, accountIfReadable } from '../ledger/readable';
import { type AccountState, type Read, readAt, type ReadPosition } from '../ledger/reads';
import { waitForRecord } from './wait-for-record';
import { type Ledger } from '../../partitions/ledger';

/**
 * Average time between two checks of one watch on a busy ledger, in milliseconds, so that not every change triggers one.
 */
const CHECK_INTERVAL_MS = 10;
/** A watch may be this far ahead of that average, so that changes at an ordinary rate are reported at once. */
const MAX_LEAD_MS = 100;
/** Added to the check interval for each watched account, so that large watches use no more CPU than small ones. */
const CHECK_MS_PER_ACCOUNT = 0.1;
/** Interval between heartbeats while nothing changes, in milliseconds. */
const HEARTBEAT_MS = 10_000;
const ANY_STALENESS: Consistency = { level: 'STALE', maxStalenessMs: 0 };

export interface WatchedBalance {
  /** The account name that was requested. */
  readonly name: string;
  /** The account and its balance. Undefined if the account does not exist. */
  readonly state: AccountState | undefined;
}

/** The balances that changed since the last update. The first update has all balances, and a heartbeat has none. */
export interface BalanceChanges {
  readonly balances: readonly WatchedBalance[];
  readonly position: ReadPosition;
}

export interface WatchOptions {
  readonly ledger: Ledger;
  /** The reader's permissions, which may be revoked during the watch. */
  readonly access: Access;
  /** Consistency level of the first update. */
  readonly consistency: Consistency;
  readonly budget: StepBudget;
  /** Aborted when the reader disconnects or the server closes, which makes the watch throw. */
  readonly signal: AbortSignal;
}

/** Normalises the names to watch. Throws INVALID_ARGUMENT if the list is empty, is too long or has an invalid name. */
export function watchedNames(names: readonly string[], limits: Limits): readonly string[] {
  if (names.length === 0) throw invalid('accounts', 'ACCOUNTS_REQUIRED', 'Name at least one account to watch.');
  if (names.length > limits.pageItems) {
    const message = `At most ${limits.pageItems} accounts can be watched by one stream, not ${names.length}.`;
    throw invalid('accounts', 'PAGE_TOO_LARGE', message);
  }
  return names.map((name) => checkedAccountName(name, 'accounts'));
}

/** Yields balance updates indefinitely; it ends only by throwing. */
export async function* watchBalances(
  names: readonly string[],
  { ledger, access, consistency, budget, signal }: WatchOptions,
): AsyncGenerator<BalanceChanges, never, undefined> {
  const port = ledger.ofAccounts(names);
  const lastSeenStates = new Map<string, AccountState | undefined>();
  const readChanges = async (level: Consistency): Promise<Read<WatchedBalance[]>> => {
    const read = await readAt(port, level, budget, (reader) => changesSince(lastSeenStates, names, reader, access));
    for (const { name, state } of read.value) lastSeenStates.set(name, state);
    return read;
  };
  let latestRead = await readChanges(consistency);
  access.require('balances', () =>
    lastSeenStates.forEach((state, name) => accountIfReadable(ledger.reader, access, name, state?.account)),
  );
  yield { balances: latestRead.value, position: latestRead.position };
  let lastSentAt = performance.now();
  let nextCheckAt = -Infinity;
  for (;;) {
    const timeoutMs = Math.max(1, lastSentAt + HEARTBEAT_MS - performance.now());
    const hasAdvanced = await waitForRecord(port, latestRead.position.offset + 1, timeoutMs, signal);
    latestRead = await readChanges(ANY_STALENESS);
    if (latestRead.value.length > 0 || !hasAdvanced) {
      yield { balances: latestRead.value, position: latestRead.position };
      lastSentAt = performance.now();
    }
    const now = performance.now();
    nextCheckAt = Math.max(nextCheckAt, now - MAX_LEAD_MS) + CHECK_INTERVAL_MS + names.length * CHECK_MS_PER_ACCOUNT;
    if (nextCheckAt > now) await pause(Math.ceil(nextCheckAt - now), undefined, { signal, ref: false });
  }
}

function changesSince(
  lastSeenStates: ReadonlyMap<string, AccountState | undefined>,
  names: readonly string[],
  reader: LedgerReader,
  access: Access,
): WatchedBalance[] {
  access.revalidate();
  const changedBalances: WatchedBalance[] = [];
  for (const name of new Set(names)) {
    const state = findReadableAccount(reader, access, name);
    if (!lastSeenStates.has(name) || !isSameBalance(lastSeenStates.get(name), state))
      changedBalances.push({ name, state });
  }
  return changedBalances;
}

/**
 * Whether a balance is unchanged. Comparing versions is not enough, because new limits change the available amount
 * without changing the version.
 */
function isSameBalance(a: AccountState | undefined, b: AccountState | undefined): boolean {
  return a?.balance.version === b?.balance.version && a?.balance.available === b?.balance.available;
}

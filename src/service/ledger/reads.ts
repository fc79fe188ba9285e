/**
 * Reads at a given consistency: waits until the state is recent enough, then reads it in one turn of the event loop.
 */
import { type AccountView, type BalanceView, type LedgerReader } from '../../ledger/reader';
import { type Budget, remainingWorkMs, withinBudget } from '../deadline';
import { invalid } from '../errors';
import { type CallMemory } from '../limits/call-memory';
import { type Consistency, type ReadPort } from '../../group/node-port';
import { MAX_TOKEN_LENGTH } from '../../placement/consistency-token';
import { normaliseName } from '../../ledger/commands/identifiers';
import { type Ledger } from '../../partitions/ledger';

export interface ReadPosition {
  readonly token: string;
  readonly offset: number;
}

export interface Read<T> {
  readonly value: T;
  readonly position: ReadPosition;
}

/**
 * Calls `read` in the same event-loop turn in which the position is taken, so that both describe the same state.
 */
export async function readAt<T>(
  port: ReadPort,
  consistency: Consistency,
  budget: Budget,
  read: (reader: LedgerReader) => T,
): Promise<Read<T>> {
  const { memory } = budget;
  const reading = memory?.chargesReads
    ? readWithin(memory, port, consistency, budget, read)
    : port.read(consistency, remainingWorkMs(budget), read, memory?.owner);
  const { value, position } = await withinBudget<Read<T>>(reading, budget, 'read');
  return { value, position: { token: position.token, offset: position.offset } };
}

/** Like `port.read`, but starts again later if the caller has no memory left for the result. */
async function readWithin<T>(
  memory: CallMemory,
  port: ReadPort,
  consistency: Consistency,
  budget: Budget,
  read: (reader: LedgerReader) => T,
): Promise<Read<T>> {
  for (;;) {
    const { value, position } = await port.read(
      consistency,
      remainingWorkMs(budget),
      (reader) => memory.tryBuild(() => read(reader)),
      memory.owner,
    );
    if (value) return { value: value.built, position };
    await memory.waitToBuild();
  }
}

/** Returns the port for reading one account, which involves only that account's partition. */
export function portOfAccount(ledger: Ledger, name: string): ReadPort {
  return ledger.ofAccounts([normaliseName(name) ?? name]);
}

export function atLeast(token: string): Consistency {
  if (token === '')
    throw invalid(
      'consistency.token',
      'TOKEN_REQUIRED',
      'AT_LEAST needs the consistency token of an earlier response.',
    );
  if (token.length > MAX_TOKEN_LENGTH)
    throw invalid('consistency.token', 'TOKEN_INVALID', 'This is not a valid consistency token.');
  return { level: 'AT_LEAST', token };
}

export interface AccountState {
  readonly account: AccountView;
  readonly balance: BalanceView;
  /** What a send could take from the account and its grants, in minor units. Set only on request. */
  readonly spendable?: bigint | undefined;
}

export function stateOf(reader: LedgerReader, account: AccountView): AccountState {
  const balance = reader.balance(account.handle);
  if (balance === undefined)
    throw new Error(`Account ${account.handle} has no balance: the ledger's state is corrupt.`);
  return { account, balance };
}

/** Waits until this node has applied everything that was committed before the call. */
export function catchUp(ledger: Ledger, budget: Budget): Promise<void> {
  return withinBudget(ledger.barrier({ level: 'LINEARIZABLE' }, remainingWorkMs(budget)), budget, 'read');
}

import { LedgerClient } from '../../src/client';
import type { ClientEnvironment } from '../../src/client/environment';
import { LedgerError } from '../../src/client/errors';
import type { TransferOutcome } from '../../src/client/types';
import { resultCodeByName } from '../../src/ledger/commands/result-codes';
import { decodePositions } from '../../src/placement/consistency-token';
import { partitionOfKey } from '../../src/placement/key-partition';
import type { SeededRandom } from '../support/seeded-random';
import type { TransferOperation } from './client-history';
import type { ClientWorld } from './sim-client';
import type { SimNode } from './sim-node';
import { drawTransfer } from './draw-transfer';
import { SimConnection, type ConnectionWorld } from './sim-connection';
import { MILLISECOND, type VirtualTime } from './virtual-time';
import { contentsOf } from './transfer-contents';
import { violated } from './violation';

const TIMEOUT_MS = 4_000;
const MAX_AT_ONCE = 12;

/** Connects the real client library to simulated nodes. */
export function connectLibrary(
  nodes: readonly SimNode[],
  connections: ConnectionWorld,
  timeoutMs = TIMEOUT_MS,
): Promise<LedgerClient<'return'>> {
  return LedgerClient.connectIn(environmentIn(connections), {
    addresses: nodes.map(({ rpcAddr }) => rpcAddr),
    timeoutMs,
    attemptTimeoutMs: 800,
    refreshIntervalMs: 1_000,
    refusals: 'return',
  });
}

/**
 * A client that makes many concurrent calls through the real client library, which handles leader discovery, batching
 * and retries.
 */
export class LibraryClient {
  private ids = 0;

  constructor(
    private readonly world: ClientWorld,
    private readonly name: string,
    private readonly random: SeededRandom,
    private readonly client: LedgerClient<'return'>,
  ) {}

  /** Runs until `stopped` returns true, and finishes the operations in progress. */
  async run(stopped: () => boolean): Promise<void> {
    while (!stopped()) {
      await this.world.requests.time.sleep(this.random.below(80 * MILLISECOND));
      const count = 1 + this.random.below(MAX_AT_ONCE);
      const calls = Array.from({ length: count }, () => {
        const dice = this.random.next();
        if (dice < 0.7) return this.transfer();
        return dice < 0.9 ? this.readBalance() : this.readOwnWrite();
      });
      await Promise.all(calls);
    }
    await this.client.close();
  }

  private async transfer(): Promise<void> {
    const { history, accounts, requests, trace, clusterId } = this.world;
    this.ids += 1;
    const operation = drawTransfer(this.random, accounts, history, `${this.name}-${this.ids}`);
    const { id, debit, credit, amount } = operation;
    const rest = { amount: decimal(amount), ...contentsOf(id) };
    const answer = await this.answered(
      this.client.transfer({ id, debitAccount: debit, creditAccount: credit, ...rest }),
      (error) => {
        operation.doubtful = error.outcomeUnknown;
        operation.refused = !error.outcomeUnknown;
      },
    );
    if (!answer) return;
    operation.answered = history.moment();
    operation.outcome = toldBy(answer);
    const positions = decodePositions(clusterId, answer.token);
    if (typeof positions === 'string') violated('token', `${positions}: ${answer.token}`);
    for (const { index, group } of positions) history.acknowledged(requests.time.now, index, group);
    trace.add(this.name, `${id} ${answer.result} at offset ${answer.offset}`);
  }

  /** Makes a linearizable read of one balance, on whichever node the library chooses. */
  private async readBalance(): Promise<void> {
    const { history, accounts, requests, trace, clusterId } = this.world;
    const account = accounts[this.random.below(accounts.length)]!;
    const called = history.moment();
    const partition = partitionOfKey(account, this.world.partitions);
    const floor = history.floorAt(requests.time.now, partition);
    const answer = await this.answered(this.client.balance(account));
    if (!answer) return;
    const positions = decodePositions(clusterId, answer.position.token);
    const position = typeof positions === 'string' ? positions : positions.find(({ group }) => group === partition);
    if (typeof position !== 'object' || position.index < floor) {
      violated('freshness', `a read of ${account} shows ${JSON.stringify(position)}; ${floor} was acknowledged before`);
    }
    const posted = BigInt(answer.posted.replace('.', ''));
    history.read(account, called, posted);
    trace.add(this.name, `read ${account} = ${posted}`);
  }

  /** Checks that any node reflects this client's own writes when given its consistency token. */
  private async readOwnWrite(): Promise<void> {
    const { transfers } = this.world.history;
    const written = transfers.findLast(
      ({ id, outcome }) => outcome?.offset !== undefined && id.startsWith(`${this.name}-`),
    );
    if (!written?.outcome || written.outcome.offset < 0) return;
    const { offset } = written.outcome;
    const answer = await this.answered(this.client.getTransfer(written.id, { consistency: 'at-least' }));
    if (answer && answer.offset !== offset) {
      violated(
        'read your writes',
        `${written.id} was acknowledged at offset ${offset}, and is shown at ${answer.offset}`,
      );
    }
  }

  /** Returns undefined if the library gave up. */
  private async answered<T>(
    call: Promise<T>,
    gaveUp: (error: LedgerError) => void = () => undefined,
  ): Promise<T | undefined> {
    try {
      return await call;
    } catch (error) {
      if (!(error instanceof LedgerError) || !this.isTemporary(error)) throw error;
      this.world.trace.add(this.name, `gives up: ${error.reason}`);
      gaveUp(error);
      return undefined;
    }
  }

  /**
   * A restarted node returns GROUP_NOT_FOUND for a partition until it has applied the entry that creates the partition.
   */
  private isTemporary({ code, reason }: LedgerError): boolean {
    return GIVEN_UP.has(code) || (this.world.partitions > 1 && reason === 'GROUP_NOT_FOUND');
  }
}

const GIVEN_UP = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED', 'ABORTED']);

export function environmentIn(world: ConnectionWorld): ClientEnvironment {
  const { time, random } = world;
  const every = (ms: number, task: () => void): (() => void) => repeat(time, ms, task);
  return {
    now: () => time.now / MILLISECOND,
    random: () => random.next(),
    timers: {
      after: (ms, task) => time.after(ms * MILLISECOND, task),
      every,
      everyInBackground: every,
      soon: (task) => {
        time.after(0, task);
      },
    },
    warn: (code, message) => violated('warnings of the client', `${code}: ${message}`),
    connect: (address, events) => new SimConnection(address, events, world),
  };
}

function repeat(time: VirtualTime, ms: number, task: () => void): () => void {
  let cancel = (): void => undefined;
  const next = (): void => {
    cancel = time.after(ms * MILLISECOND, () => {
      next();
      task();
    });
  };
  next();
  return () => cancel();
}

function toldBy({ result, offset, timestamp, amountMoved }: TransferOutcome): TransferOperation['outcome'] {
  const code = resultCodeByName(result);
  if (code === undefined) violated('results', `the client was told "${result}", which is no result`);
  return { result: code, offset, timestamp, amountMoved: BigInt(amountMoved.replace('.', '') || 0) };
}

function decimal(minor: bigint): string {
  const digits = minor.toString().padStart(3, '0');
  return `${digits.slice(0, -2)}.${digits.slice(-2)}`;
}

import type { Committed } from '../../src/group/node-port';
import { encodeCommand, type Command, type TransferCommand } from '../../src/ledger/codecs/command-codec';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { ResultCode, resultName } from '../../src/ledger/commands/result-codes';
import type { PackedTransfer } from '../../src/ledger/codecs/packed-rows';
import { encodeRows, encodeValues } from '../../src/log/chunk';
import { ReadBarrier } from '../../src/group/read-barrier';
import { encodeToken } from '../../src/placement/consistency-token';
import { nodeErrorOf } from '../../src/group/write';
import { EntryKind } from '../../src/raft/core';
import { ReplicaError } from '../../src/raft/replica/errors';
import { encodePackedRows } from '../support/record-bytes';
import type { SeededRandom } from '../support/seeded-random';
import type { ClientHistory, TransferOperation } from './client-history';
import { BANK, drawTransfer } from './draw-transfer';
import { contentsOf, uuidOf } from './transfer-contents';
import type { Requests } from './requests';
import type { Running, SimNode } from './sim-node';
import type { Trace } from './trace';
import { MILLISECOND } from './virtual-time';
import { violated } from './violation';
import { Deadline } from '../../src/platform/deadline';

const LEDGER_RECORD = 1;
const ATTEMPT_MS = 1_500;
const MAX_ATTEMPTS = 20;
/** The rows of the first this many transfers have been evicted from memory once there are twice as many transfers. */
const OLD_TRANSFERS = 150;
const SHORT_TIMEOUT_SHARE = 0.15;
const NOTHING = Buffer.alloc(0);

export interface ClientWorld {
  readonly clusterId: string;
  readonly partitions: number;
  readonly nodes: readonly SimNode[];
  readonly requests: Requests;
  readonly history: ClientHistory;
  readonly trace: Trace;
  /** The names of the open accounts, and their handles. */
  readonly accounts: string[];
  readonly handles: Map<string, number>;
}

/**
 * A client that moves money. It sends its requests to any node, and retries with the same id if it gets no response,
 * and sometimes before.
 */
export class SimClient {
  private ids = 0;
  private token = '';
  private written: TransferOperation | undefined;

  constructor(
    private readonly world: ClientWorld,
    readonly name: string,
    private readonly random: SeededRandom,
    /**
     * Probability of giving up after each further attempt, once several have failed. It is 0 in phases without faults.
     */
    private readonly impatience = SHORT_TIMEOUT_SHARE,
  ) {}

  /** Runs until `stopped` returns true, and finishes the operation in progress. */
  async run(stopped: () => boolean): Promise<void> {
    while (!stopped()) {
      await this.world.requests.time.sleep(this.random.below(60 * MILLISECOND));
      const dice = this.random.next();
      if (dice < 0.33) await this.transfer(1);
      else if (dice < 0.4) await this.transferTwiceAtOnce();
      else if (dice < 0.5) await this.transfer(2 + this.random.below(20));
      else if (dice < 0.55) await this.openAccount(`${this.name}-${(this.ids += 1)}`, 0n, 5_000n);
      else if (dice < 0.6) await this.repeat();
      else if (dice < 0.85) await this.readBalance();
      else if (dice < 0.9) await this.readAroundWrite();
      else if (dice < 0.95) await this.readOwnWrite();
      else await this.readStale(1 + this.random.below(2_000));
    }
  }

  /**
   * Sends one batch of transfers between random accounts. Resolves when the batch gets a response or the client gives
   * up.
   */
  async transfer(count: number): Promise<boolean> {
    const hasUuids = this.random.chance(0.4);
    const operations = Array.from({ length: count }, () => this.drawTransfer(hasUuids));
    return this.submit(operations);
  }

  /**
   * Opens an account with limits in minor units.
   * @param shared true if any client may use the account; otherwise a different history tracks it
   */
  async openAccount(name: string, min: bigint | undefined, max: bigint | undefined, shared = true): Promise<boolean> {
    const limit = (value: bigint | undefined) =>
      value === undefined ? ({ kind: 'none' } as const) : ({ kind: 'given', text: decimal(value) } as const);
    const [low, high] = [limit(min), limit(max)];
    const command: Command = {
      kind: 'open_account',
      name,
      ledger: 'USD',
      min: low,
      max: high,
      userData: 0n,
      metadata: NOTHING,
    };
    const answer = await this.write([command], () => undefined);
    if (!answer) return false;
    const { result, creditHandle } = decodeOutcomeRow(answer.outcomes);
    if (result !== ResultCode.OK) violated('opening', `account ${name} was refused: ${resultName(result)}`);
    this.world.handles.set(name, creditHandle);
    if (!shared) {
      this.world.history.apart.add(name);
      return true;
    }
    this.world.history.accountOpened(name);
    this.world.accounts.push(name);
    return true;
  }

  /** Pays an account from the bank with a packed row, which identifies the accounts only by handle. */
  async payByHandle(account: string): Promise<boolean> {
    this.ids += 1;
    const operation = this.world.history.call(uuidOf(`${this.name}-${this.ids}`), BANK, account, 1n);
    return this.submit([operation], true);
  }

  /** Makes a linearizable read of one balance, by default on a node that is likely to be the leader. */
  async readBalance(node = this.likelyNode()): Promise<boolean> {
    const { history, requests, accounts } = this.world;
    const account = accounts[this.random.below(accounts.length)]!;
    const called = history.moment();
    const floor = history.floorAt(requests.time.now);
    const attempt = await requests.attempt(node, ATTEMPT_MS, async (running) => {
      await this.barrier(running).wait({ level: 'LINEARIZABLE' }, ATTEMPT_MS);
      this.expectAtLeast(node, running, floor, 'a linearizable read');
      return balanceOf(running, account);
    });
    if (attempt.kind !== 'answer') return false;
    history.read(account, called, attempt.value);
    this.world.trace.add(this.name, `read ${account} = ${attempt.value} at ${node.name}`);
    return true;
  }

  /**
   * Checks that a read that starts while another is in flight on the same node does not reuse that read's older state.
   */
  private async readAroundWrite(): Promise<void> {
    const node = this.random.chance(0.5) ? this.likelyNode() : this.anyNode();
    const first = this.readBalance(node);
    await this.transfer(1);
    if (this.random.chance(0.5)) await this.readBalance(node);
    await first;
    await this.readStale(1 + this.random.below(40), node);
  }

  /** Sends a transfer again before its answer has arrived, with another transfer between the two copies. */
  private async transferTwiceAtOnce(): Promise<void> {
    const { time } = this.world.requests;
    const operation = this.drawTransfer(this.random.chance(0.4));
    // Either copy may be the one that has the effect.
    operation.doubtful = true;
    const first = this.submit([operation]);
    await time.sleep(this.random.below(MILLISECOND));
    const between = this.transfer(1);
    await time.sleep(this.random.below(MILLISECOND));
    const copy = this.write([command(operation)], () => undefined, this.random.chance(0.5));
    const [answer] = await Promise.all([copy, first, between]);
    if (!answer || !operation.outcome) return;
    const { result, offset } = decodeOutcomeRow(answer.outcomes);
    if (result !== operation.outcome.result || offset !== operation.outcome.offset)
      violated('idempotency', `two copies of ${operation.id} got different answers`);
  }

  private drawTransfer(hasUuid = false): TransferOperation {
    const { accounts, history } = this.world;
    this.ids += 1;
    const id = `${this.name}-${this.ids}`;
    return drawTransfer(this.random, accounts, history, hasUuid ? uuidOf(id) : id);
  }

  private async submit(operations: readonly TransferOperation[], packed = this.random.chance(0.5)): Promise<boolean> {
    const inDoubt = (): void => {
      for (const operation of operations) operation.doubtful = true;
    };
    const answer = await this.write(operations.map(command), inDoubt, packed);
    if (!answer) {
      for (const operation of operations) operation.refused = !operation.doubtful;
      return false;
    }
    this.answered(operations, answer.outcomes);
    this.written = operations.at(-1);
    return true;
  }

  private answered(operations: readonly TransferOperation[], outcomes: Buffer): void {
    const answered = this.world.history.moment();
    for (const [i, operation] of operations.entries()) {
      operation.outcome = decodeOutcomeRow(outcomes, i * OUTCOME_ROW_BYTES);
      operation.answered = answered;
    }
  }

  /**
   * Resends a transfer that was acknowledged long ago, as a client would after a crash, and expects the original
   * result. Sometimes it flips one bit of the user data, which makes it a different transfer with a known id.
   */
  private async repeat(): Promise<void> {
    const { transfers } = this.world.history;
    const old = transfers[this.random.below(transfers.length)];
    if (!old?.outcome) return;
    const isChanged = this.random.chance(0.3);
    const bit = isChanged ? 1n << BigInt(this.random.below(64)) : 0n;
    const again = command(old);
    const repeated = [{ ...again, userData: again.userData ^ bit }];
    const answer = await this.write(repeated, () => undefined, this.random.chance(0.5));
    if (!answer) return;
    const { result, offset, replayed } = decodeOutcomeRow(answer.outcomes);
    const isSame = replayed && result === old.outcome.result && offset === old.outcome.offset;
    if (isChanged ? result === ResultCode.EXISTS_WITH_DIFFERENT_USER_DATA : isSame) return;
    const what = isChanged ? 'with other user data' : 'again';
    violated('idempotency', `${old.id} was ${resultName(old.outcome.result)}, and ${what} is ${resultName(result)}`);
  }

  /** True if some transfer was acknowledged so long ago that its row may have been evicted from memory. */
  get hasOldTransfer(): boolean {
    return this.oldTransfer() !== undefined;
  }

  /** Like `propose`, but resends an old transfer, so that nodes must read from disk to detect the duplicate. */
  async proposeAgain(node: SimNode, timeoutMs: number): Promise<boolean> {
    const chunk = encodeValues(LEDGER_RECORD, [encodeCommand(command(this.oldTransfer()!))]);
    const attempt = await this.world.requests.attempt(node, timeoutMs + 50, ({ replica }) =>
      replica.submit(EntryKind.records, chunk, 1, timeoutMs).catch((error: unknown) => {
        throw error instanceof ReplicaError ? nodeErrorOf(error) : error;
      }),
    );
    return attempt.kind === 'answer';
  }

  private oldTransfer(): TransferOperation | undefined {
    const { transfers } = this.world.history;
    return transfers.length < 2 * OLD_TRANSFERS
      ? undefined
      : transfers.slice(0, OLD_TRANSFERS).find(({ outcome }) => outcome?.result === ResultCode.OK);
  }

  /**
   * Proposes one batch of transfers directly to this node's replica if it is the leader. No layer in between retries,
   * so the result is exactly what the replica reports.
   * @returns true if there was a response
   */
  async propose(node: SimNode, count: number, timeoutMs: number): Promise<boolean> {
    const operations = Array.from({ length: count }, () => this.drawTransfer());
    const chunk = encodeValues(LEDGER_RECORD, operations.map(command).map(encodeCommand));
    const { requests, trace, history } = this.world;
    const attempt = await requests.attempt(node, timeoutMs + 50, ({ replica }) =>
      replica.submit(EntryKind.records, chunk, count, timeoutMs).catch((error: unknown) => {
        throw error instanceof ReplicaError ? nodeErrorOf(error) : error;
      }),
    );
    if (attempt.kind !== 'answer') {
      for (const operation of operations) {
        operation.doubtful = attempt.kind === 'unknown';
        operation.refused = attempt.kind === 'refused';
      }
      trace.add(this.name, `proposal ${attempt.kind === 'unknown' ? 'in doubt' : attempt.reason} at ${node.name}`);
      return false;
    }
    history.acknowledged(requests.time.now, attempt.value.index);
    this.answered(operations, attempt.value.outcomes);
    return true;
  }

  /** Sends the same bytes to one node after another until there is a response. */
  async write(commands: readonly Command[], inDoubt: () => void, packed = false): Promise<Committed | undefined> {
    const { requests, trace, history, clusterId } = this.world;
    const chunk = this.encode(commands, packed);
    const request = { type: 1, kind: 'records', chunk, count: commands.length, subject: '' } as const;
    for (let attempts = 0; attempts < MAX_ATTEMPTS; attempts += 1) {
      const node = this.likelyNode();
      const timeout = this.random.chance(0.7) ? 20 + this.random.below(200) : this.random.below(ATTEMPT_MS);
      const attempt = await requests.attempt(node, timeout + 50, ({ service, writes }) =>
        writes.submit(request, new Deadline(service.ledger.time, timeout)),
      );
      if (attempt.kind === 'answer') {
        const { index, term } = attempt.value;
        trace.add(this.name, `${commands.length} written at ${index}.${term} through ${node.name}`);
        history.acknowledged(requests.time.now, index);
        this.token = encodeToken(clusterId, { group: 0, index });
        return attempt.value;
      }
      if (attempt.kind === 'unknown') inDoubt();
      trace.add(this.name, `write ${attempt.kind === 'unknown' ? 'in doubt' : attempt.reason} at ${node.name}`);
      await requests.time.sleep(this.random.below(100 * MILLISECOND));
      if (attempts >= 3 && this.random.chance(this.impatience)) return undefined;
    }
    return undefined;
  }

  /** @param packed true to encode the commands as packed rows, if all of them fit that format */
  private encode(commands: readonly Command[], packed: boolean): Buffer {
    const rows = commands.map((one) => packedRow(one, this.world.handles));
    const allFit = rows.every((row) => row !== undefined);
    if (allFit && packed) return encodeRows(encodePackedRows(rows));
    return encodeValues(LEDGER_RECORD, commands.map(encodeCommand));
  }

  /** Checks read-your-writes: given the consistency token of a write, any node must reflect that write. */
  private async readOwnWrite(): Promise<void> {
    const { written, token } = this;
    if (!written) return;
    const node = this.anyNode();
    await this.world.requests.attempt(node, ATTEMPT_MS, async (running) => {
      await this.barrier(running).wait({ level: 'AT_LEAST', token }, ATTEMPT_MS);
      const found = running.storage.machine.reader.transferById(normaliseId(written.id)!);
      if (!found) violated('read your writes', `${node.name} does not show ${written.id}`);
    });
  }

  /**
   * Staleness is measured from the time of the call, so a node that had to ask the leader first is at least that
   * recent.
   */
  private async readStale(maxStalenessMs: number, node = this.anyNode()): Promise<void> {
    const { requests, history } = this.world;
    const floor = history.floorAt(requests.time.now - maxStalenessMs * MILLISECOND - 1);
    await requests.attempt(node, ATTEMPT_MS, async (running) => {
      await this.barrier(running).wait({ level: 'STALE', maxStalenessMs }, ATTEMPT_MS);
      this.expectAtLeast(node, running, floor, `a read that may be ${maxStalenessMs} ms old`);
    });
  }

  private expectAtLeast(node: SimNode, { replica }: Running, floor: number, what: string): void {
    if (replica.appliedIndex >= floor) return;
    violated(
      'freshness',
      `${what} at ${node.name} shows index ${replica.appliedIndex}; ${floor} was acknowledged before`,
    );
  }

  private barrier({ replica }: Running): ReadBarrier {
    return new ReadBarrier(replica, 0, () => this.world.clusterId);
  }

  private anyNode(): SimNode {
    return this.pick(this.world.nodes)!;
  }

  /**
   * Often picks a node that believes it is the leader, so that deposed leaders get requests that they must not serve.
   */
  private likelyNode(): SimNode {
    const leaders = this.world.nodes.filter(({ running }) => running?.replica.isLeader);
    return (this.random.chance(0.6) ? this.pick(leaders) : undefined) ?? this.anyNode();
  }

  private pick(nodes: readonly SimNode[]): SimNode | undefined {
    return nodes[this.random.below(nodes.length)];
  }
}

function balanceOf({ storage }: Running, account: string): bigint {
  const { reader } = storage.machine;
  const found = reader.account(account);
  return (found && reader.balance(found.handle)?.posted) ?? 0n;
}

function packedRow(one: Command, handles: ReadonlyMap<string, number>): PackedTransfer | undefined {
  if (one.kind !== 'transfer' || one.id.kind !== 'uuid' || one.group || one.timeoutMs !== undefined) return undefined;
  const [debitHandle, creditHandle] = [one.debit, one.credit].map((party) =>
    'name' in party ? handles.get(party.name) : party.handle,
  );
  if (debitHandle === undefined || creditHandle === undefined || !('minor' in one.amount)) return undefined;
  const { userData, code, flags } = one;
  return { id: one.id.bytes, debitHandle, creditHandle, amount: one.amount.minor, userData, code, flags };
}

function command({ id, debit, credit, amount }: TransferOperation): TransferCommand {
  return {
    kind: 'transfer',
    id: normaliseId(id)!,
    debit: { name: debit },
    credit: { name: credit },
    amount: { minor: amount },
    ledger: '',
    code: 0,
    ...contentsOf(id),
    flags: 0,
  };
}

function decimal(minor: bigint): string {
  const digits = minor.toString().padStart(3, '0');
  return `${digits.slice(0, -2)}.${digits.slice(-2)}`;
}

/**
 * A single in-memory node: the real ledger behind the real port interface, without Raft or a disk. Submitted commands
 * are applied immediately. Tests can delay calls, make them fail, or discard the oldest records.
 */
import { decidedRecord } from '../../src/ledger/splits/leg-records';
import { type SignedSeal, signSeal } from '../../src/proof/balance-proof';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { resolve } from 'node:path';
import { formatMinor } from '../../src/ledger/commands/amounts';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { type HoldView } from '../../src/ledger/reader';
import { recordValue } from '../../src/ledger/records/record-value';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { type LedgerBatch, LedgerState } from '../../src/ledger/state';
import { encodeValues, iterateChunks, RecordType, withSubject } from '../../src/log/chunk';
import { decodeProducedRecord } from '../../src/log/produced-record';
import { groupNotFound, NodeError } from '../../src/errors/node-error';
import { ReconciliationLocks } from '../../src/node/peers/reconciliation-locks';
import { type MemberView, type ServerView } from '../../src/group/member-views';
import {
  type Committed,
  type Consistency,
  type ConsumerChange,
  type ConsumerMembership,
  type LogRecordView,
  type NodePosition,
  type RecordPage,
  type DryRun,
  type DryRunStart,
  type ServedMember,
  type SubmitRequest,
  type GroupPort,
  type RunningBackup,
} from '../../src/group/node-port';
import { type Readiness, type StatusView } from '../../src/group/status-views';
import { type TargetRules } from '../../src/security/allowed-targets';
import { type ConsumerFilter } from '../../src/ledger/commands/commands';
import { ConsumerCoordinator } from '../../src/streams/consumer-coordinator';
import { ChangeSignal } from '../../src/platform/change-signal';
import { DryRunManager, type DryRunOptions } from '../../src/group/dry-run/dry-run-manager';
import { PartitionedLedger } from '../../src/partitions/ledger-partitions';
import { type Backend, type Cluster, type Streams } from '../../src/service/backend';
import { type Deadline } from '../../src/platform/deadline';

/** The compiled program of the dry run thread, which is needed because worker threads cannot load TypeScript. */
export const DRY_RUN_PROGRAM = resolve(__dirname, '../../dist/api/grpc/dry-run-program.js');

const FIRST_TIME = 1_700_000_000_000_000;
const RPC_ADDR = '127.0.0.1:8300';
const GOSSIP_ADDR = '127.0.0.1:8301';
const NODE_ID = '00000000000000a1';

/** Puts the real ledger of one partition on top of an in-memory node. */
export function backendOf(port: SingleNodePort, otherPartitions: readonly SingleNodePort[] = []): Backend {
  const noProjection = (): Promise<never> =>
    Promise.reject(new NodeError('NO_PROJECTION', 'This node keeps no history; ask another one.'));
  const ledger = new PartitionedLedger({
    source: {
      partitionCount: 1 + otherPartitions.length,
      clusterId: port.info.clusterId,
      port: (number) => (number === 0 ? port : (otherPartitions[number - 1] ?? port.group(number))),
      reader: (number) => (otherPartitions[number - 1] ?? port).reader,
    },
    history: noProjection,
    readRows: noProjection,
    beginDryRun: (request) => port.beginDryRun(request),
  });
  return { ledger, streams: port, cluster: port };
}

export class SingleNodePort implements GroupPort, Streams, Cluster {
  readonly info = { clusterId: '0'.repeat(31) + '1', nodeName: 'node-1', nodeId: NODE_ID, version: '0.0.0-test' };
  /** Awaited before a chunk is committed. Throw to reject the chunk, or return a promise to delay it. */
  beforeCommit: (request: SubmitRequest) => Promise<void> | void = () => undefined;
  /** Awaited before a read. */
  beforeRead: (consistency: Consistency) => Promise<void> | void = () => undefined;
  /** Chunks that were submitted, in order. */
  readonly submitted: SubmitRequest[] = [];
  /** The batches that were applied, in order. */
  readonly batches: (LedgerBatch & { payload: Buffer; outcomes: Buffer })[] = [];
  leader: string | undefined = 'node-1';
  ready: Readiness = { ready: true, reason: '' };
  firstOffset = 0;
  webhookTargets: TargetRules | undefined;

  readonly backend = backendOf(this);

  readonly reconciliationLocks = new ReconciliationLocks({
    replica: {
      id: NODE_ID,
      leaderId: NODE_ID,
      isLeader: true,
      status: () => ({ term: 1 }) as never,
      linearizable: async () => undefined,
    },
    livePeers: () => [],
    fence: async () => undefined,
    activeRules: () => this.reader.rulesVersion(),
    describe: (name) => ({ name, rulesVersion: undefined }),
    call: () => Promise.reject(new Error('A single node has no peers.')),
    now: () => performance.now(),
  });

  /** Milliseconds by which the consumer coordinator's clock is ahead. */
  ahead = 0;

  /** Runs dry runs. Replacing it changes the limits for subsequent dry runs. */
  dryRuns = new DryRunManager({ program: DRY_RUN_PROGRAM });

  private readonly state = new LedgerState();
  private readonly groups = new Map<number, SingleNodePort>();
  private readonly records: LogRecordView[] = [];
  private readonly waiting = new Set<() => void>();
  private readonly consumers = new ConsumerCoordinator({
    replica: {
      id: NODE_ID,
      leaderId: NODE_ID,
      isLeader: true,
      status: () => ({ term: 1 }),
      linearizable: async () => undefined,
      submit: async (_kind, chunk, count) => this.commit({ type: 1, kind: 'system', chunk, count, subject: '' }),
    },
    rulesVersion: () => this.state.rulesVersion,
    catalog: () => this.ledger.catalog,
    call: () => Promise.reject(new Error('There is no other node.')),
    now: () => performance.now() + this.ahead,
    after: (ms, task) => void setTimeout(task, ms).unref(),
    signal: () => new ChangeSignal(),
    newName: () => randomUUID(),
    others: () => [],
    hasEnded: () => false,
    sessionTimeoutMs: 6_000,
  });
  /** Whether the group is one of several partitions of a ledger. */
  isPartitioned = false;
  private index = 1;
  private time = FIRST_TIME;

  constructor(rulesVersion = RULES_VERSIONS.length) {
    this.switchRules(rulesVersion);
  }

  switchRules(version: number): void {
    this.state.switchRules(version, { isPartitioned: this.isPartitioned });
  }

  group(number: number): SingleNodePort {
    if (number === 0) return this;
    if (!this.ledger.catalog.group(number)) throw groupNotFound(number);
    let group = this.groups.get(number);
    if (!group) this.groups.set(number, (group = new SingleNodePort()));
    return group;
  }

  joinConsumer(
    consumer: string,
    stream: string,
    timeoutMs: number,
    filter?: ConsumerFilter,
  ): Promise<ConsumerMembership> {
    return this.consumers.join(consumer, stream, timeoutMs, filter);
  }

  consumerMembers(): Promise<readonly ServedMember[]> {
    return this.consumers.allMembers();
  }

  changeConsumer(change: ConsumerChange, timeoutMs: number): Promise<void> {
    return this.consumers.change(change, timeoutMs);
  }

  get ledger(): LedgerState['reader'] {
    return this.state.reader;
  }

  get reader(): LedgerState['reader'] {
    return this.ledger;
  }

  /** Creates the `USD` ledger as a bootstrap does: with a system record, which occupies no offset. */
  createUsd(options: { autoOpen?: boolean; halfUp?: boolean; noMinimum?: boolean; dedupAgeMs?: number } = {}): void {
    const { autoOpen = false, halfUp = false, noMinimum = false, dedupAgeMs } = options;
    const bound = dedupAgeMs === undefined ? [] : [encodeCommand({ kind: 'set_dedup_age', ageMs: dedupAgeMs })];
    const command = encodeCommand({
      kind: 'create_ledger',
      code: 'USD',
      scale: 2,
      autoOpen,
      rounding: halfUp ? 1 : 0,
      defaultMinBalance: noMinimum ? undefined : 0n,
      defaultMaxBalance: undefined,
    });
    const records = [...bound, command];
    const chunk = encodeValues(RecordType.Ledger, records);
    this.commit({ type: 1, kind: 'system', chunk, count: records.length, subject: '' });
  }

  async submit(request: SubmitRequest, _deadline: Deadline): Promise<Committed> {
    this.submitted.push(request);
    await this.beforeCommit(request);
    const { chunk, subject } = request;
    return this.commit(subject === '' ? request : { ...request, chunk: withSubject(chunk, subject) });
  }

  runDryRun<T>(work: (apply: (chunk: Buffer) => Buffer) => T): T {
    return this.state.dryRunSteps(this.time + 1000, work);
  }

  /** Changes the limits for dry runs. */
  boundDryRuns(options: Partial<DryRunOptions>): void {
    this.dryRuns = new DryRunManager({ program: DRY_RUN_PROGRAM, ...options });
  }

  beginDryRun(request: DryRunStart): Promise<DryRun> {
    const noSpillStore = (): never => {
      throw new Error('This node has no spilled transfers.');
    };
    const nothing = {
      spilled: 0,
      chain: new Uint8Array(0),
      lookUp: noSpillStore,
      readRow: noSpillStore,
      readExtras: noSpillStore,
    };
    return this.dryRuns.begin(request, {
      barrier: () => this.barrier(request.consistency, request.timeoutMs),
      sources: async () => [{ hashSeed: 0, frames: this.state.snapshot(), close: () => undefined, ...nothing }],
      position: () => this.position(),
    });
  }

  private commit(request: SubmitRequest): Committed {
    const baseOffset = this.state.nextOffset;
    const time = (this.time += 1000);
    const batch = { time, baseOffset, kind: request.kind, isOnlyPartition: !this.isPartitioned };
    const outcomes = this.state.apply(batch, request.chunk);
    this.batches.push({ ...batch, payload: request.chunk, outcomes: Buffer.from(outcomes) });
    this.index++;
    if (request.kind === 'records') this.keep(request.chunk, outcomes, baseOffset, time);
    for (const wake of [...this.waiting]) wake();
    const own = request.type === 1 ? outcomes : Buffer.alloc(0);
    return { index: this.index, term: 1, baseOffset, time, outcomes: own, leader: 'node-1' };
  }

  private keep(chunk: Buffer, outcomes: Buffer, baseOffset: number, timestamp: number): void {
    let offset = baseOffset;
    for (const part of iterateChunks(chunk)) {
      for (let i = 0; i < part.count; i++, offset++) {
        const signed = part.subject === '' ? {} : { subject: part.subject };
        const place = { offset, term: 1, timestamp, ...signed };
        if (part.type === RecordType.Produced) {
          const { value, key } = decodeProducedRecord(part.record(i));
          this.records.push({ ...place, type: RecordType.Value, value, ...(key.length > 0 && { key }) });
          continue;
        }
        const at = 64 * (offset - baseOffset);
        const code = (number: number): string | undefined => this.ledger.ledgerByNumber(number)?.code;
        const holds = (number: number): HoldView | undefined => this.ledger.hold(number);
        const names = (handle: number): string | undefined => this.ledger.accountByHandle(handle)?.name;
        const value = recordValue(
          part.type,
          part.width,
          decidedRecord(part, i, outcomes, at),
          outcomes,
          at,
          code,
          holds,
          names,
        );
        this.records.push({ ...place, type: part.type, value });
      }
    }
  }

  async barrier(consistency: Consistency, _timeoutMs: number): Promise<void> {
    await this.beforeRead(consistency);
    if (consistency.level !== 'AT_LEAST') return;
    const index = /^t(\d+)$/.exec(consistency.token)?.[1];
    if (index === undefined) throw new NodeError('TOKEN_INVALID', 'This is no token of an answer.');
    if (Number(index) > this.index) throw new NodeError('STALE_READ', 'This node is behind the token.');
  }

  position(): NodePosition {
    return { appliedIndex: this.index, offset: this.state.nextOffset - 1, token: this.tokenFor(this.index) };
  }

  tokenFor(index: number): string {
    return `t${index}`;
  }

  async readRecords(from: number, maxBytes: number, _timeoutMs: number): Promise<RecordPage> {
    const page: LogRecordView[] = [];
    const nextOffset = this.state.nextOffset;
    if (from >= this.firstOffset) {
      for (let bytes = 0, at = from; at < nextOffset && (page.length === 0 || bytes < maxBytes); at++) {
        const record = this.records[at]!;
        page.push(record);
        bytes += record.value.length;
      }
    }
    return { records: page, firstOffset: this.firstOffset, nextOffset };
  }

  waitForOffset(offset: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const check = (): void => {
        if (signal.aborted) reject(new Error('The wait was given up.'));
        else if (this.state.nextOffset > offset) resolve();
        else return;
        this.waiting.delete(check);
        signal.removeEventListener('abort', check);
      };
      this.waiting.add(check);
      signal.addEventListener('abort', check);
      check();
    });
  }

  /** Number of waitForOffset calls that are still waiting. */
  get waiters(): number {
    return this.waiting.size;
  }

  async leaderOffset(_timeoutMs: number): Promise<number> {
    return this.state.nextOffset;
  }

  leaderId(): string {
    return this.leader === undefined ? '' : NODE_ID;
  }

  servers(): readonly ServerView[] {
    return [{ id: 'node-1', rpcAddr: RPC_ADDR, isLeader: this.leader === 'node-1' }];
  }

  members(): readonly MemberView[] {
    const where = { rpcAddr: RPC_ADDR, gossipAddr: GOSSIP_ADDR };
    return [{ name: 'node-1', nodeId: NODE_ID, ...where, suffrage: 'voter', liveness: 'alive', isLeader: true }];
  }

  stateHash(): string {
    return this.state.hash();
  }

  async stateHashes(): Promise<ReadonlyMap<number, string>> {
    return new Map([[0, this.stateHash()]]);
  }

  status(): StatusView {
    const group = {
      group: 0,
      role: 'leader',
      term: 1,
      leader: this.leader ?? '',
      firstIndex: 1,
      lastIndex: this.index,
      commitIndex: this.index,
      appliedIndex: this.index,
      snapshotIndex: 0,
      nextOffset: this.state.nextOffset,
      rulesVersion: this.state.rulesVersion,
      rulesKnown: RULES_VERSIONS.length,
    };
    return { groups: [group], projectionLagRecords: 0, projection: 'off', disk: { full: false, freeBytes: 5 << 20 } };
  }

  async transferLeadership(name: string, _timeoutMs: number): Promise<string> {
    if (name === '' || name === 'node-1') return 'node-1';
    throw new NodeError('MEMBER_NOT_FOUND', `The cluster has no voter named ${JSON.stringify(name)}.`);
  }

  async addMember(name: string): Promise<void> {
    throw new NodeError('MEMBER_NOT_FOUND', `No node named ${JSON.stringify(name)} is waiting to join.`);
  }

  async removeMember(name: string): Promise<void> {
    throw new NodeError('MEMBER_NOT_FOUND', `The cluster has no other member named ${JSON.stringify(name)}.`);
  }

  /** Returns the index that a snapshot would have. Nothing is stored, because this node has no disk. */
  async takeSnapshot(): Promise<number> {
    return this.index;
  }

  backup(_timeoutMs: number): Promise<RunningBackup> {
    return Promise.reject(
      new NodeError('NOT_READY', 'This node has no files to back up.', { code: 'FAILED_PRECONDITION' }),
    );
  }

  readiness(): Readiness {
    return this.ready;
  }

  leaderName(): string | undefined {
    return this.leader;
  }

  signSeal(seal: Parameters<Cluster['signSeal']>[0]): SignedSeal {
    const { clusterId, nodeId } = this.info;
    return signSeal({ ...seal, clusterId, nodeId }, generateKeyPairSync('ed25519').privateKey);
  }

  async health(): Promise<never[]> {
    return [];
  }

  async metricsText(): Promise<string> {
    return `# TYPE ledger_raft_applied_index gauge\nledger_raft_applied_index{group="0"} ${this.index}\n`;
  }

  /** Returns the posted balance of an account as text, or undefined if the account does not exist. */
  posted(name: string): string | undefined {
    const account = this.ledger.account(name);
    if (account === undefined) return undefined;
    return formatMinor(this.ledger.balance(account.handle)!.posted, account.ledger.scale);
  }
}

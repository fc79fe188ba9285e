import { NodeError } from '../../errors/node-error';
import { type LedgerReader } from '../../ledger/reader';
import { Deadline } from '../../platform/deadline';
import { type FetchResult } from '../../log/fetched-batches';
import { type Continuation } from '../../proof/consistency-proof';
import { type SignedHead } from '../../proof/signed-head';
import { type ProofKind, type TransferProof } from '../../proof/transfer-proof';
import { type NodeId } from '../../raft/core';
import { decodeToken } from '../../placement/consistency-token';
import { type GroupRuntime } from '../group-runtime';
import { type Consistency, type NodePosition } from '../node-port';
import { QueryReader } from '../queries/query-reader';
import { type MemberPosition } from './member-position';
import { type CallName, type CallReplica, type ReplicaInterface } from '../queries/call-replica';
import { callDirectly } from '../queries/replica-calls';
import { decodeValue, encodeValue } from '../queries/value-codec';
import {
  type SetupProgress,
  setupProgressOf,
  replicaCallError,
  type ReplicaRequest,
  type ReplicaResponse,
} from './peer-replica';
import { PEER_CALLS } from './peer-calls';
import { RemoteGroup, type RemoteGroupOptions } from './remote-group';

const CALL_TIMEOUT_MS = 10_000;
const REFRESH_TIMEOUT_MS = 2_000;
/** How long a report about the accounts counts as recent. A node asks for one every second. */
const MAX_REPORT_AGE_MS = 1_500;

/**
 * A partition of the ledger that this node does not hold. This class tracks the partition's highest log index that this
 * node has heard of, and behaves like a replica that has applied the log up to that index. Every answer comes from a
 * state that is at least that recent.
 */
export class RemotePartition extends RemoteGroup {
  /**
   * This node's own replica of the partition, while the replica is catching up or being removed. The reference is kept
   * until the replica's last position has been recorded.
   */
  private lastOpen: GroupRuntime | undefined;
  private isRefreshing = false;
  private accountsReport = { changedAt: Infinity, askedAt: -Infinity };
  private setup: SetupProgress = { rulesVersion: 0, hasLedgers: false };
  private readonly unavailableReader: LedgerReader;

  /**
   * Creates the proxy of one partition.
   * @param firstPartitionReader returns this node's state of partition 0
   */
  constructor(
    options: RemoteGroupOptions,
    private readonly firstPartitionReader: () => LedgerReader,
  ) {
    super(options);
    const throwUnavailable = (): never => {
      const message = `Partition ${options.group} of the ledger is not on this node; try again, or ask another one.`;
      throw new NodeError('NOT_READY', message, { retryAfterMs: 200 });
    };
    this.unavailableReader = new QueryReader(
      options.group,
      { answer: throwUnavailable, rulesVersion: () => this.setup.rulesVersion },
      firstPartitionReader,
    );
  }

  /**
   * A reader that throws a NodeError when it is asked about accounts or transfers. Use `withReplica` to read accounts
   * and transfers.
   */
  override get reader(): LedgerReader {
    return this.unavailableReader;
  }

  /** The highest index that another member has reported. A local replica must reach this index before serving reads. */
  get reportedIndex(): number {
    return this.lastPosition.appliedIndex;
  }

  /** The members that the partition had when it last reported its position. */
  get membership(): Pick<MemberPosition, 'members' | 'learners'> {
    return this.lastPosition;
  }

  get hasLedgers(): boolean {
    return this.setup.hasLedgers;
  }

  override position(): NodePosition {
    this.noteLocalPosition();
    return super.position();
  }

  override async barrier(consistency: Consistency, timeoutMs: number): Promise<void> {
    const deadline = new Deadline({ now: () => this.now() }, timeoutMs);
    const requiredPosition =
      consistency.level === 'AT_LEAST' ? decodeToken(this.options.clusterId(), consistency.token) : '';
    const isTokenForThisGroup = typeof requiredPosition !== 'string' && requiredPosition.group === this.options.group;
    if (!isTokenForThisGroup || requiredPosition.index > this.lastPosition.appliedIndex)
      await super.barrier(consistency, timeoutMs);
    await this.learnSetup(deadline.remainingMs());
  }

  /** Registers a local replica. Must be called whenever this node has opened a replica of the partition. */
  onOpen(group: GroupRuntime): void {
    this.noteLocalPosition();
    this.lastOpen = group;
  }

  /** Asks a member for the partition's leader and position. It is called periodically, and never rejects. */
  async refresh(): Promise<void> {
    this.noteLocalPosition();
    if (this.isRefreshing) return;
    this.isRefreshing = true;
    try {
      const askedAt = this.now();
      const { accountsChangedAt: changedAt } = await this.queryMembers({}, REFRESH_TIMEOUT_MS);
      this.accountsReport = { changedAt, askedAt };
      await this.learnSetup(REFRESH_TIMEOUT_MS);
    } catch (error) {
      this.lastPosition = { ...this.lastPosition, leader: '' };
      this.options.events.debug({ group: this.options.group, err: error }, 'no member reported its log position');
    } finally {
      this.isRefreshing = false;
    }
  }

  hasSameAccountsAs(nextOffset: number): boolean {
    const { changedAt, askedAt } = this.accountsReport;
    return changedAt <= nextOffset && this.now() - askedAt <= MAX_REPORT_AGE_MS;
  }

  withReplica<T>(timeoutMs: number, work: (call: CallReplica, timeoutMs: number) => Promise<T>): Promise<T> {
    return this.withRetries(timeoutMs, (remainingMs) => {
      const local = this.options.local();
      if (local) return work(callDirectly(local.calls), remainingMs);
      return this.tryMembers(remainingMs, true, (member, attemptMs) => work(this.callerOf(member), attemptMs));
    });
  }

  head(): Promise<SignedHead> {
    return this.callAnyMember('head', []);
  }

  checkpoint(): Promise<string> {
    return this.callAnyMember('checkpoint', []);
  }

  prove(id: string, offset: number, kind: ProofKind): Promise<TransferProof> {
    return this.callAnyMember('prove', [id, offset, kind]);
  }

  continuation(from: number, to: number): Promise<Continuation> {
    return this.callAnyMember('continuation', [from, to]);
  }

  /** Fetches batches for this node's projection. */
  fetch(fromIndex: number, maxBytes: number): Promise<FetchResult> {
    return this.callAnyMember('batches', [fromIndex, maxBytes]);
  }

  private callAnyMember<Name extends CallName>(
    name: Name,
    args: Parameters<ReplicaInterface[Name]>,
  ): Promise<Awaited<ReturnType<ReplicaInterface[Name]>>> {
    return this.withReplica(CALL_TIMEOUT_MS, (call, timeoutMs) => call(name, args, timeoutMs));
  }

  private callerOf(member: NodeId): CallReplica {
    const call = async (name: CallName, args: readonly unknown[], timeoutMs: number): Promise<unknown> => {
      const request: ReplicaRequest = { name, args, minIndex: this.position().appliedIndex };
      try {
        const body = await this.options.call(member, PEER_CALLS.replica, encodeValue(request), timeoutMs);
        const { value, setup, ...position } = decodeValue(body) as ReplicaResponse;
        this.updatePosition({ ...this.lastPosition, ...position });
        this.noteSetup(setup);
        return value;
      } catch (error) {
        throw replicaCallError(error, this.options.group);
      }
    };
    return call as CallReplica;
  }

  /**
   * Fetches the partition's setup state, unless the partition is already known to have ledgers and the rules version of
   * partition 0. A request without queries is enough, because every response includes that state.
   */
  private async learnSetup(timeoutMs: number): Promise<void> {
    const { rulesVersion, hasLedgers } = this.setup;
    if (hasLedgers && rulesVersion >= this.firstPartitionReader().rulesVersion()) return;
    const script = { queries: [], steps: [], withBalances: false };
    await this.withReplica(timeoutMs, (call, attemptMs) => call('ask', [script], attemptMs));
  }

  private noteSetup({ rulesVersion, hasLedgers }: SetupProgress): void {
    this.setup = {
      rulesVersion: Math.max(rulesVersion, this.setup.rulesVersion),
      hasLedgers: hasLedgers || this.setup.hasLedgers,
    };
  }

  /** Records the position of this node's own replica, so that later remote reads do not return older state. */
  private noteLocalPosition(): void {
    const { lastOpen } = this;
    if (!lastOpen) return;
    const { replica, machine } = lastOpen;
    const { appliedIndex } = replica;
    if (appliedIndex > this.lastPosition.appliedIndex) {
      this.lastPosition = { ...this.lastPosition, appliedIndex, nextOffset: machine.nextOffset };
      this.noteSetup(setupProgressOf(machine.reader));
    }
    if (lastOpen.isStopped) this.lastOpen = undefined;
  }
}

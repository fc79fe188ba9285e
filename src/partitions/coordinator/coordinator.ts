import { NodeError } from '../../errors/node-error';
import { type LeaderWrite } from '../../group/write';
import { accessOf } from '../../ledger/commands/definitions';
import { type TransferId, formatId } from '../../ledger/commands/identifiers';
import { invariant } from '../../ledger/invariant';
import { ReplicaError } from '../../raft/replica/errors';
import { waitAtMostOn } from '../../platform/timers';
import { IdClaims } from '../id-claims';
import { Epoch } from './epoch';
import { type CoordinatorOptions, EpochEnded } from './epoch-writer';
import { type Call, RequestQueue } from './request-queue';
import { ScratchLedger } from './scratch-ledger';
import { COORDINATOR_VERSION } from '../../ledger/commands/versions';

const POLL_INTERVAL_MS = 250;
const CHECK_TIMEOUT_MS = 2_000;
/** A new leader looks this many times for what its predecessor has left, because that node's records may arrive late. */
const CLEAN_POLLS = 120;
/** A call is answered this long before its deadline, so that the answer still reaches the caller. */
const ANSWER_MARGIN_MS = 50;
/** How long a busy request may hold up the other requests of a combined call. */
const COMBINED_WAIT_MS = 500;

type CoordinatorState =
  /** No call is open, and this node writes nothing. A call or an earlier epoch's leftovers begin an epoch on the leader. */
  | { readonly name: 'standby' }
  /** The epoch owns the queue and the scratch ledger. No other epoch begins here until its last step has returned. */
  | { readonly name: 'coordinating'; readonly epoch: Epoch }
  /** The node is shutting down, and no epoch begins again. */
  | { readonly name: 'stopped' };

/**
 * Runs on the leader of partition 0, and decides every request that no partition can decide alone. See
 * docs/internals/cross-partition.md.
 */
export class Coordinator {
  private readonly queue = new RequestQueue();
  private readonly claims: IdClaims;
  private scratch: ScratchLedger | undefined;
  private state: CoordinatorState = { name: 'standby' };
  /** The next epoch has a higher number than this, and than any in the log of partition 0. */
  private highestEpoch = 0;
  private cleanPolls = 0;
  private cancelPoll = (): void => undefined;

  constructor(private readonly options: CoordinatorOptions) {
    this.claims = new IdClaims(options.partitions);
  }

  start(): void {
    if (this.state.name === 'stopped') return;
    void this.prepareClaims();
    this.cancelPoll = this.options.partitions.time.after(
      POLL_INTERVAL_MS,
      () => void this.recover().then(() => this.start()),
    );
  }

  stop(): void {
    this.cancelPoll();
    if (this.state.name === 'coordinating') this.state.epoch.end();
    this.state = { name: 'stopped' };
  }

  /** Decides the commands of a write of the kind `request`. The outcomes are answers; see answers.ts. */
  readonly decide: LeaderWrite = async (write, deadline) => {
    const timeoutMs = deadline.remainingMs();
    if (!this.isActive) throw new ReplicaError('NOT_LEADER', 'This node does not coordinate cross-partition requests.');
    if (this.state.name === 'coordinating' && this.state.epoch.isOverloaded(timeoutMs)) throw overloadedError();
    const call = this.queue.open(write, this.options.partitions.time.now() + timeoutMs);
    this.currentEpoch().wake();
    await this.untilAnswered(call, timeoutMs - Math.min(ANSWER_MARGIN_MS, timeoutMs / 4));
    const queued = this.queue.roundsAhead > 0 && call.isUntouched ? [...call.unanswered] : undefined;
    this.close(call);
    if (queued?.every(({ isInDoubt }) => !isInDoubt)) throw overloadedError();
    const others = Array.from(call.positions, ([group, index]) => ({ group, index }));
    return { index: 0, term: 0, baseOffset: 0, leader: '', time: call.time, outcomes: call.outcomes, others };
  };

  /**
   * Waits until every request whose call has ended is committed, or never will be. The caller must have confirmed that
   * this node leads partition 0 and has applied its log.
   */
  async finishRound(timeoutMs: number): Promise<void> {
    const { partitions } = this.options;
    // Nothing is decided before an epoch is in the log.
    if (partitions.reader(0).rounds.decisions().epoch === 0) return;
    // The commit of an earlier epoch may still be on its way, and only the beginning of a new one rules it out.
    if (!this.isActive || !(await waitAtMostOn(partitions.time, timeoutMs, this.currentEpoch().betweenRounds())))
      throw new ReplicaError('NO_LEADER', 'A round of cross-partition requests is still under way.');
  }

  /** A combined call with a busy request ends early. Its node then sends each undecided request again by itself. */
  private async untilAnswered(call: Call, timeoutMs: number): Promise<void> {
    const { time } = this.options.partitions;
    const end = time.now() + timeoutMs;
    let leftMs = timeoutMs;
    for (; call.mayBeCombined && leftMs > 2 * COMBINED_WAIT_MS; leftMs = Math.max(0, end - time.now())) {
      await waitAtMostOn(time, COMBINED_WAIT_MS, call.answered);
      if (call.unanswered.size === 0 || call.isBusy) return;
    }
    await waitAtMostOn(time, leftMs, call.answered);
  }

  private get isActive(): boolean {
    const { isLeader, partitions } = this.options;
    return this.state.name !== 'stopped' && isLeader() && partitions.reader(0).rulesVersion() >= COORDINATOR_VERSION;
  }

  /** A caller must not be told that nothing was done if an earlier attempt is committed and has only not arrived. */
  private close(call: Call): void {
    const { partitions } = this.options;
    const isCommitted = (id: TransferId): boolean =>
      partitions.all.some((partition) => partitions.reader(0).rounds.lastChanges(partition)?.ids.has(formatId(id)));
    for (const request of call.unanswered) request.isInDoubt ||= accessOf(request.commands).ids.some(isCommitted);
    this.queue.close(call);
  }

  /** An epoch begins only when it is needed, so a ledger without such requests has no records of the coordinator. */
  private currentEpoch(): Epoch {
    if (this.state.name === 'coordinating') return this.state.epoch;
    invariant(this.state.name === 'standby', 'A stopped coordinator must not begin an epoch.');
    const epoch = new Epoch(this.options, this.queue, (this.scratch ??= new ScratchLedger()));
    this.state = { name: 'coordinating', epoch };
    void this.run(epoch);
    return epoch;
  }

  private async run(epoch: Epoch): Promise<void> {
    const { events, partitions } = this.options;
    try {
      await epoch.run(Math.max(this.highestEpoch, partitions.reader(0).rounds.decisions().epoch) + 1, this.claims);
    } catch (error) {
      if (!(error instanceof EpochEnded))
        events.error({ err: error }, 'the coordinator of cross-partition requests failed; it starts again');
    }
    epoch.end();
    this.highestEpoch = epoch.highestSeen;
    if (this.state.name === 'coordinating') this.state = { name: 'standby' };
    this.cleanPolls = 0;
    for (const call of this.queue.calls) this.close(call);
  }

  /**
   * An epoch may need every partition once; see `Epoch.begin`. Each node does that ahead of time, because it may become
   * the coordinator while a partition is down. Never rejects.
   */
  private async prepareClaims(): Promise<void> {
    const { events, partitions } = this.options;
    try {
      if (!partitions.servedRules.obstacle([0]) && !partitions.hasOnlyClaimedIds)
        await this.claims.prepare(() => CHECK_TIMEOUT_MS);
    } catch (error) {
      events[error instanceof NodeError ? 'debug' : 'error'](
        { err: error },
        'the coordinator has not caught up; trying again',
      );
    }
  }

  /** Completes the rounds of an earlier epoch and releases its locks. Never rejects. */
  private async recover(): Promise<void> {
    const { events, partitions } = this.options;
    if (!this.isActive) this.cleanPolls = 0;
    if (!this.isActive || this.cleanPolls++ >= CLEAN_POLLS) return;
    const { epoch, deliveries } = partitions.reader(0).rounds.decisions();
    const needsCleanUp = async (partition: number): Promise<boolean> => {
      const status = await partitions.lookUp(CHECK_TIMEOUT_MS, () => partitions.reader(partition).rounds.status());
      const isBehind = deliveries.some((one) => one.partition === partition && one.number > status.applied);
      const isInUse = this.state.name === 'coordinating' && status.epoch === epoch;
      return this.isActive && !isInUse && (status.hasLocks || isBehind);
    };
    const check = async (partition: number): Promise<void> => {
      if (!(await needsCleanUp(partition))) return;
      // After a restart, this node may only be replaying a round that has ended long ago.
      await partitions.barrier([partition], { level: 'LINEARIZABLE' }, CHECK_TIMEOUT_MS);
      if (!(await needsCleanUp(partition)) || !this.isActive) return;
      this.cleanPolls = 0;
      this.currentEpoch().cleanUp(partition);
    };
    for (const result of await Promise.allSettled(epoch === 0 ? [] : partitions.all.map(check))) {
      if (result.status === 'fulfilled') continue;
      this.cleanPolls = 0;
      events[result.reason instanceof NodeError ? 'debug' : 'error'](
        { err: result.reason },
        'a partition was not checked for old locks; trying again',
      );
    }
  }
}

function overloadedError(): ReplicaError {
  return new ReplicaError(
    'OVERLOADED',
    'Too many cross-partition requests are waiting to answer this one in time. It was not done; try again.',
  );
}

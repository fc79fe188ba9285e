/** Keeps the late writes of an import or a reconciliation out of a partition; see docs/internals/imports.md. */
import { NodeError } from '../errors/node-error';
import { type Deadline } from '../platform/deadline';
import { type Timeouts, waitAtMostOn } from '../platform/timers';
import { ReplicaError } from '../raft/replica/errors';
import type { Replica } from '../raft/replica/replica';
import { type LeaderWrite } from './write';
import { type Committed, NOTHING_COMMITTED, type SubmitRequest } from './node-port';

type FencedReplica = Pick<Replica, 'isLeader' | 'term' | 'status' | 'waitApplied' | 'linearizable'>;

interface TurnFenceOptions {
  readonly replica: () => FencedReplica | undefined;
  /** Asks the leader of group 0 whether the turn with this key still lasts. Resolves to undefined without an answer. */
  readonly confirm: (key: string) => Promise<boolean | undefined>;
  /** Waits for the steps that the partition's applied writes still need in other partitions. */
  readonly finishSteps?: ((deadline: Deadline) => Promise<void>) | undefined;
  readonly time: Timeouts;
}

export class TurnFence {
  /** The writes in a turn that have no answer yet, from before their confirmation. */
  private readonly underWay = new Set<Promise<unknown>>();
  private lastConfirmation: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: TurnFenceOptions) {}

  /**
   * Takes fences and the writes that have a turn.
   * @param write must queue its request before it returns, so that the term cannot change in between
   */
  guard(write: LeaderWrite): LeaderWrite {
    return (request, deadline) => {
      if (request.kind === 'fence') return this.awaitEarlierWrites(deadline);
      const writing = this.writeInTurn(request.turn as string, request, deadline, write);
      this.underWay.add(writing);
      return writing.finally(() => this.underWay.delete(writing));
    };
  }

  private async writeInTurn(
    key: string,
    request: SubmitRequest,
    deadline: Deadline,
    write: LeaderWrite,
  ): Promise<Committed> {
    const { requireSameTerm } = this.leadership();
    const confirmation = this.options.confirm(key);
    // The answers can arrive in any order, but the writes of a stream must keep theirs.
    await (this.lastConfirmation = Promise.allSettled([this.lastConfirmation, confirmation]).then(() => undefined));
    const isHeld = await confirmation;
    if (isHeld === undefined) throw new ReplicaError('NO_LEADER', 'No leader has confirmed the turn of the write.');
    if (!isHeld) throw new NodeError('IMPORT_TURN_LOST', 'The import has lost its turn, so this was not done.');
    requireSameTerm();
    return write(request, deadline);
  }

  /** Afterwards, every write whose confirmation was requested before this call is applied, or never will be. */
  private async awaitEarlierWrites(deadline: Deadline): Promise<Committed> {
    const { time, finishSteps } = this.options;
    const { replica, requireSameTerm } = this.leadership();
    if (!(await waitAtMostOn(time, deadline.remainingMs(), Promise.allSettled(this.underWay))))
      throw new ReplicaError('NO_LEADER', 'An earlier write is still under way.');
    // A write that has timed out may be in the log.
    await replica.waitApplied(replica.status().lastIndex, deadline.remainingMs());
    await replica.linearizable(deadline.remainingMs());
    requireSameTerm();
    await finishSteps?.(deadline);
    return NOTHING_COMMITTED;
  }

  /** A leader of another term neither knows this one's writes nor waits for them. */
  private leadership(): { readonly replica: FencedReplica; readonly requireSameTerm: () => void } {
    const replica = this.options.replica();
    const notLeader = (): ReplicaError => new ReplicaError('NOT_LEADER', 'This node is not the leader.');
    if (!replica?.isLeader) throw notLeader();
    const { term } = replica;
    const requireSameTerm = (): void => {
      if (!replica.isLeader || replica.term !== term) throw notLeader();
    };
    return { replica, requireSameTerm };
  }
}

/** The admission of one write: when it may start, and when it may be handed over. See docs/internals/overload.md. */
import { tooLateError } from '../../errors/node-error';
import { type Command } from '../../ledger/commands/commands';
import { type EndWrite } from '../../partitions/backlog';
import { type Ledger } from '../../partitions/ledger';
import { type CallContext } from '../call-context';

export interface WriteCost {
  /** Set if every item is invalid, so that nothing reaches a log. */
  readonly isEmpty?: boolean;
  /** The room that the write needs in the `WriteWindow`. The encoded forms are cheap to route, and need none. */
  readonly commandCount?: number;
  /** Returns enough of the request to name it in the log of slow calls, and all of it if `commandCount` is set. */
  describe(): readonly Command[];
}

/** The methods return a promise only if the write has to wait. They throw or reject with OVERLOADED if it is too late. */
export class WriteTicket {
  private leave: EndWrite | undefined;

  constructor(
    private readonly ledger: Ledger,
    private readonly write: WriteCost,
    private readonly context: CallContext,
  ) {}

  /** Waits until the node may work on the write. */
  room(): Promise<unknown> | undefined {
    const { ledger, write } = this;
    const { budget, quotaOwner: caller, turn } = this.context;
    const { deadline, progress, timeline } = budget;
    const commands = write.commandCount;
    // A refusal would leave the outcome of a call unknown once it has written something.
    if (!deadline || !commands || progress?.hasWritten) return undefined;
    const room = ledger.writeWindow?.enter({
      caller,
      route: ledger.routeOf(write.describe()),
      commands,
      deadline,
      turn,
    });
    if (typeof room !== 'object') {
      this.leave = room;
      return undefined;
    }
    timeline?.record('order', room);
    return room.then((leave) => (this.leave = leave));
  }

  /** Waits until the write may be handed over. Ask again after each wait, because this is the last chance to refuse it. */
  turn(): Promise<void> | undefined {
    const { budget, turn } = this.context;
    const predecessors = this.predecessors();
    if (predecessors || this.write.isEmpty || !budget.deadline) return predecessors;
    if (budget.deadline.hasPassed || turn?.isBehindRefusal) throw tooLateError();
    return this.ledger.partitionCount === 1 ? this.ledger.admit(budget.deadline) : undefined;
  }

  /** Lets the later writes of the connection go on. A refused write keeps its turn until its stream has noted the refusal. */
  handedOver(): void {
    this.context.turn?.end();
  }

  /** Frees the write's room, whatever has become of it. */
  end(): void {
    this.leave?.(this.context.budget.progress?.hasWritten);
  }

  /** With one partition, a write must not lose its place because its predecessors wait for room. */
  private predecessors(): Promise<void> | undefined {
    const { budget, turn } = this.context;
    if (turn === undefined || this.ledger.partitionCount > 1) return turn?.wait(budget);
    // Each predecessor has a time limit of its own.
    if (budget.deadline === undefined) return turn.wait({ ...budget, graceMs: Infinity });
    // The wait fails only by running out of time.
    return turn.wait(budget)?.catch(() => Promise.reject(tooLateError()));
  }
}

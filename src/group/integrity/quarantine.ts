import { NodeError } from '../../errors/node-error';
import { CallError } from '../../raft/transport';

/** Isolates a node whose state differs from that of its peers. The node refuses all calls until it is restarted. */
export class Quarantine {
  private currentReason: string | undefined;
  private readonly listeners: (() => void)[] = [];

  /** The reason, in one sentence; undefined if the node is not in quarantine. */
  get reason(): string | undefined {
    return this.currentReason;
  }

  onEnter(listener: () => void): void {
    this.listeners.push(listener);
  }

  enter(reason: string): void {
    if (this.currentReason !== undefined) return;
    this.currentReason = reason;
    for (const listener of this.listeners) listener();
  }

  /** Throws a NodeError if the node is in quarantine. */
  assertNotQuarantined(): void {
    if (this.currentReason === undefined) return;
    throw new NodeError('STATE_DIVERGED', `${this.currentReason} Ask another node.`);
  }

  /** Wraps a peer call handler so that it refuses calls while the node is in quarantine. */
  guardHandler<C>(handler: (call: C) => Promise<Buffer>): (call: C) => Promise<Buffer> {
    return async (call) => {
      if (this.currentReason === undefined) return handler(call);
      throw new CallError('UNAVAILABLE', 'STATE_DIVERGED', this.currentReason, { sent: true });
    };
  }
}

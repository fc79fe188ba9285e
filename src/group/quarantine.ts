import { NodeError } from './node-port';
import { CallError } from '../raft/transport';

/** Isolates a node whose state differs from that of its peers. The node refuses all calls until it is restarted. */
export class Quarantine {
  private because: string | undefined;
  private readonly listeners: (() => void)[] = [];

  /** The reason, in one sentence; undefined if the node is not in quarantine. */
  get why(): string | undefined {
    return this.because;
  }

  onEnter(listener: () => void): void {
    this.listeners.push(listener);
  }

  enter(why: string): void {
    if (this.because !== undefined) return;
    this.because = why;
    for (const listener of this.listeners) listener();
  }

  /** Throws a NodeError if the node is in quarantine. */
  assertClear(): void {
    if (this.because === undefined) return;
    throw new NodeError('UNAVAILABLE', 'STATE_DIVERGED', `${this.because} Ask another node.`);
  }

  /** Wraps a peer call handler so that it refuses calls while the node is in quarantine. */
  guarded<C>(handler: (call: C) => Promise<Buffer>): (call: C) => Promise<Buffer> {
    return async (call) => {
      if (this.because === undefined) return handler(call);
      throw new CallError('UNAVAILABLE', 'STATE_DIVERGED', this.because, { sent: true });
    };
  }
}

import type { NodeId } from '../../src/raft/core';
import { CallError, type AddressResponse, type CallHandler } from '../../src/raft/transport';
import type { Network } from './network';
import type { ProcessLife } from './process-life';
import { MILLISECOND, type VirtualTime } from './virtual-time';

/** A process that handles calls for as long as it is alive. */
export interface Callee {
  readonly life: ProcessLife;
  readonly name: string;
  readonly id: NodeId;
  /** Returns the handler of a method. Throws a CallError if there is none. */
  readonly handlerOf: (group: number, method: number) => CallHandler;
}

export interface Caller {
  readonly life: ProcessLife;
  readonly name: string;
  readonly id: NodeId;
}

/** The target of a call: either any node at the address, or only the node with the given id. */
export interface Called {
  readonly address: string;
  readonly id: NodeId | undefined;
  readonly group: number;
}

interface CallHead {
  readonly from: NodeId;
  readonly group: number;
  readonly method: number;
}

const REFUSED_MICROS = 300;

/** Simulates calls between nodes with the semantics of the peer transport: at most once, and with a deadline. */
export class Calls {
  constructor(
    private readonly time: VirtualTime,
    private readonly network: Network,
    private readonly machineAt: (address: string) => string,
    private readonly calleeAt: (address: string) => Callee | undefined,
  ) {}

  call(caller: Caller, to: Called, method: number, body: Buffer, timeoutMs: number): Promise<AddressResponse> {
    const machine = this.machineAt(to.address);
    const { life, name } = caller;
    return new Promise((resolve, reject) => {
      const copy = Buffer.from(body);
      const cancelTimeout = life.after(timeoutMs * MILLISECOND, () => reject(noAnswer()));
      const finish = (settle: () => void): void => {
        cancelTimeout();
        settle();
      };
      if (!this.calleeFor(to) && this.network.passes(name, machine)) {
        life.after(REFUSED_MICROS, () => finish(() => reject(refused())));
        return;
      }
      const arrive = (): void => {
        const callee = this.calleeFor(to);
        if (!callee) return;
        const back = (settle: () => void): void => {
          // A process that exited during this step sends no response.
          if (callee.life.isAlive) this.network.transmit(machine, name, () => life.run(() => finish(settle)), true);
        };
        callee.life.run(() => {
          const peer = { clusterId: '', nodeId: callee.id, nodeName: callee.name };
          this.serve(callee, { from: caller.id, group: to.group, method }, copy, timeoutMs).then(
            (answer) => back(() => resolve({ peer, body: Buffer.from(answer) })),
            (error: unknown) => back(() => reject(remote(error))),
          );
        });
      };
      this.network.transmit(name, machine, arrive, true);
    });
  }

  private calleeFor({ address, id }: Called): Callee | undefined {
    const callee = this.calleeAt(address);
    return id === undefined || callee?.id === id ? callee : undefined;
  }

  private async serve(
    callee: Callee,
    { from, group, method }: CallHead,
    body: Buffer,
    timeoutMs: number,
  ): Promise<Buffer> {
    return callee.handlerOf(
      group,
      method,
    )({
      from,
      peer: { clusterId: '', nodeId: from, nodeName: '' },
      group,
      body,
      deadline: this.time.now / MILLISECOND + timeoutMs,
    });
  }
}

function noAnswer(): CallError {
  return new CallError('DEADLINE_EXCEEDED', 'NO_ANSWER', 'no answer in time', { sent: true });
}

function refused(): CallError {
  return new CallError('UNAVAILABLE', 'PEER_UNREACHABLE', 'the connection was refused', { sent: false });
}

/**
 * Converts a peer's error to the form that the caller sees. Any error other than a CallError is a bug in the server.
 */
function remote(error: unknown): CallError {
  const { code, reason, message } =
    error instanceof CallError
      ? error
      : { code: 'INTERNAL', reason: 'HANDLER_FAILED', message: error instanceof Error ? error.message : String(error) };
  return new CallError(code, reason, message, { sent: true, remote: true });
}

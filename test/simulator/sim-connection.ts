import { EventEmitter } from 'node:events';
import { Readable } from 'node:stream';
import { Metadata, status, type ClientReadableStream, type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import type { ConnectionEvents } from '../../src/client/transport/connection';
import type { BytesDuplex, ServerConnection } from '../../src/client/environment';
import { fromServiceError, LedgerError } from '../../src/client/errors';
import type { CallFailure } from '../../src/api/grpc/grpc-api';
import type { SeededRandom } from '../support/seeded-random';
import type { ProcessLife } from './process-life';
import type { Answer, SimServer, SimServerStream } from './sim-server';
import { MILLISECOND, type VirtualTime } from './virtual-time';

/** A process that serves clients. */
export interface Served {
  readonly life: ProcessLife;
  readonly door: SimServer;
}

export interface ConnectionWorld {
  readonly time: VirtualTime;
  readonly random: SeededRandom;
  /** Returns the probability that the connection breaks when a message is sent. */
  readonly loss: () => number;
  readonly servedAt: (address: string) => Served | undefined;
}

const WATCH_MICROS = 50 * MILLISECOND;

/** Replaces the gRPC channel. Bytes arrive in order or not at all, and connections break when their process ends. */
export class SimConnection implements ServerConnection {
  /** In a simulation, the server at an address always belongs to the same cluster, so no handshake is needed. */
  readonly isReady = true;
  private closed = false;

  constructor(
    readonly address: string,
    private readonly events: ConnectionEvents,
    private readonly world: ConnectionWorld,
  ) {}

  async unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response> {
    const body = Buffer.from(method.requestSerialize(request));
    return new Promise((resolve, reject) => {
      const fail = (code: number, details: string): void =>
        reject(fromServiceError(errorOf({ code, details, metadata: new Metadata() }), this.address));
      this.world.time.after(timeoutMs * MILLISECOND, () => {
        wire.end();
        fail(status.DEADLINE_EXCEEDED, 'Deadline exceeded');
      });
      const wire = new Wire(this.world, this.address, {
        answered: (answer) => {
          if (answer.kind === 'leader') this.events.leaderNamed(answer.name);
          else wire.end();
          if (answer.kind === 'message') resolve(method.responseDeserialize(answer.bytes));
          else if (answer.kind === 'failed') reject(fromServiceError(errorOf(answer.failure), this.address));
        },
        broken: fail,
      });
      if (this.closed) fail(status.UNAVAILABLE, 'No connection established.');
      else wire.send((door, back) => door.unary(method.path, body, timeoutMs, back));
    });
  }

  openDuplex(path: string): BytesDuplex {
    this.assertOpen();
    return new SimClientStream(path, this.address, this.events, this.world);
  }

  async clusterId(): Promise<string> {
    await this.untilReady();
    return 'simulated';
  }

  async untilReady(): Promise<void> {
    if (this.world.servedAt(this.address)) return;
    throw new LedgerError('UNAVAILABLE', 'NOT_CONNECTED', `${this.address}: no connection.`);
  }

  openTypedDuplex(): never {
    throw new LedgerError('UNIMPLEMENTED', 'NOT_SIMULATED', 'Streams of values are not simulated.');
  }

  openServerStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): ClientReadableStream<Response> {
    this.assertOpen();
    const stream = new SimAnswers(method, request, this.address, this.world);
    return stream as unknown as ClientReadableStream<Response>;
  }

  close(): void {
    this.closed = true;
  }

  private assertOpen(): void {
    if (this.closed) throw new LedgerError('UNAVAILABLE', 'NOT_CONNECTED', `${this.address}: left the cluster.`);
  }
}

/** The client's side of a server stream. */
class SimAnswers<Request, Response> extends Readable {
  private readonly wire: Wire;
  private server: SimServerStream | undefined;

  constructor(method: MethodDefinition<Request, Response>, request: Request, address: string, world: ConnectionWorld) {
    super({ objectMode: true });
    const failed = (failure: CallFailure): void => {
      this.destroy(errorOf(failure));
    };
    this.wire = new Wire(world, address, {
      answered: (answer) => {
        if (answer.kind === 'leader') this.emit('metadata');
        else if (answer.kind === 'message') this.push(method.responseDeserialize(answer.bytes));
        else if (answer.kind === 'ended') this.push(null);
        else failed(answer.failure);
      },
      broken: (code, details) => failed({ code, details, metadata: new Metadata() }),
    });
    const body = Buffer.from(method.requestSerialize(request));
    this.wire.send((door, back) => (this.server = door.serverStream(method.path, body, back)));
  }

  override _read(): void {
    // Responses are pushed when they arrive.
  }

  cancel(): void {
    this.wire.send(() => this.server?.abandon());
    this.wire.end();
    this.destroy();
  }
}

class SimClientStream extends EventEmitter implements BytesDuplex {
  private readonly wire: Wire;
  private server: SimServerStream | undefined;
  private over = false;

  constructor(path: string, address: string, events: ConnectionEvents, world: ConnectionWorld) {
    super();
    this.wire = new Wire(world, address, {
      answered: (answer) => this.take(answer, events),
      broken: (code, details) =>
        this.take({ kind: 'failed', failure: { code, details, metadata: new Metadata() } }, events),
    });
    this.wire.send((door, back) => (this.server = door.duplex(path, back)));
  }

  write(bytes: Buffer): void {
    const copy = Buffer.from(bytes);
    this.wire.send(() => this.server?.arrive(copy));
  }

  end(): void {
    this.wire.send(() => this.server?.emit('end'));
  }

  cancel(): void {
    this.over = true;
    this.wire.send(() => this.server?.abandon());
  }

  private take(answer: Answer, events: ConnectionEvents): void {
    if (answer.kind === 'leader') events.leaderNamed(answer.name);
    if (this.over || answer.kind === 'leader') return;
    if (answer.kind === 'message') {
      this.emit('data', answer.bytes);
      return;
    }
    this.over = true;
    this.wire.end();
    if (answer.kind === 'ended') this.emit('end');
    else this.emit('error', errorOf(answer.failure));
  }
}

interface WireEvents {
  answered(answer: Answer): void;
  /** Called when the call fails. No more messages follow. */
  broken(code: number, details: string): void;
}

/** Carries the messages of one call to a process and back, in order. */
class Wire {
  private served: Served | undefined;
  private isOpen = true;
  private readonly arrivals = { there: 0, back: 0 };

  constructor(
    private readonly world: ConnectionWorld,
    private readonly address: string,
    private readonly events: WireEvents,
  ) {}

  send(work: (door: SimServer, back: (answer: Answer) => void) => void): void {
    this.travel('there', () => {
      if (!this.served) {
        this.served = this.world.servedAt(this.address);
        if (!this.served) return this.break('No connection established.');
        this.watch(this.served);
      }
      const { life, door } = this.served;
      life.run(() =>
        work(door, (answer) => {
          // A process that exited during this step sends no response.
          if (life.isAlive) this.travel('back', () => this.arrived(answer));
        }),
      );
    });
  }

  end(): void {
    this.isOpen = false;
  }

  private arrived(answer: Answer): void {
    if (answer.kind === 'failed' || answer.kind === 'ended') this.isOpen = false;
    this.events.answered(answer);
  }

  private travel(way: 'there' | 'back', arrive: () => void): void {
    const { time, random, loss } = this.world;
    if (!this.isOpen) return;
    if (random.chance(loss())) {
      this.isOpen = false;
      time.after(random.below(500 * MILLISECOND), () => this.events.broken(status.UNAVAILABLE, 'Connection dropped'));
      return;
    }
    const at = Math.max(this.arrivals[way], time.now + 100 + random.below(800));
    this.arrivals[way] = at;
    time.after(at - time.now, () => {
      if (this.isOpen) arrive();
    });
  }

  private break(details: string): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.events.broken(status.UNAVAILABLE, details);
  }

  /** Breaks the call when the process ends, as the operating system would by closing its connections. */
  private watch({ life }: Served): void {
    if (!this.isOpen) return;
    if (life.isAlive) this.world.time.after(WATCH_MICROS, () => this.watch({ life } as Served));
    else this.break('Connection dropped');
  }
}

function errorOf({ code, details, metadata }: CallFailure): ServiceError {
  return Object.assign(new Error(details), { code, details, metadata });
}

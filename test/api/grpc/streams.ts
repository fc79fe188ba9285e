/** The client side of a gRPC stream, for tests. */
import {
  type Client,
  type ClientDuplexStream,
  type MethodDefinition,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { describeFailure } from '../../support/api-servers';

export type Ending = ReturnType<typeof describeFailure> | 'OK';

export class StreamUnderTest<Request, Response> {
  readonly received: Response[] = [];
  private ended: Ending | undefined;
  private readonly watchers = new Set<() => void>();

  constructor(readonly call: ClientDuplexStream<Request, Response>) {
    call.on('data', (response: Response) => {
      this.received.push(response);
      this.notify();
    });
    call.on('error', (error: ServiceError) => {
      this.ended = describeFailure(error);
      this.notify();
    });
    call.on('end', () => {
      // A failed call also emits `end`, and reports its error only afterwards.
      setImmediate(() => {
        this.ended ??= 'OK';
        this.notify();
      });
    });
  }

  private notify(): void {
    for (const watcher of [...this.watchers]) watcher();
  }

  /** Resolves once `condition` is true of the messages received. The only deadline is the test's own timeout. */
  private when(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (!condition()) return;
        this.watchers.delete(check);
        resolve();
      };
      this.watchers.add(check);
      check();
    });
  }

  async first(count: number): Promise<Response[]> {
    await this.when(() => this.received.length >= count || this.ended !== undefined);
    return this.received.slice(0, count);
  }

  async ending(): Promise<Ending> {
    await this.when(() => this.ended !== undefined);
    return this.ended!;
  }
}

export function openStream<Request, Response>(
  client: Client,
  method: MethodDefinition<Request, Response>,
  metadata = new Metadata(),
): StreamUnderTest<Request, Response> {
  const call = client.makeBidiStreamRequest(
    method.path,
    method.requestSerialize,
    method.responseDeserialize,
    metadata,
    { deadline: Date.now() + 100_000 },
  );
  return new StreamUnderTest(call);
}

/** Opens a server-streaming call. */
export function follow<Request, Response>(
  client: Client,
  method: MethodDefinition<Request, Response>,
  request: Request,
): StreamUnderTest<Request, Response> {
  const stream = openStream(client, method);
  stream.call.write(request);
  stream.call.end();
  return stream;
}

/** A producer of @platformatic/kafka that keeps working while some partitions of its topic have no leader. */
import type * as Kafka from '@platformatic/kafka' with { 'resolution-mode': 'import' };

/** The property of the client's error that has the broker's whole answer to a request for metadata. */
interface MetadataError {
  readonly response?: { readonly topics: readonly { readonly errorCode: number }[] };
}

type Answer = (error: Error | null, response?: unknown) => void;

/**
 * The client rejects all metadata if any partition has an error, and no option changes that. This producer overrides
 * two of the methods that the client exports for subclasses.
 * @param kafka the client's module, which is loaded on demand
 */
export function createProducer(
  kafka: typeof Kafka,
  options: Kafka.ProducerOptions<Buffer, Buffer, Buffer, Buffer>,
): Kafka.Producer {
  const kGetApi: typeof Kafka.kGetApi = kafka.kGetApi;
  const kGetConnection: typeof Kafka.kGetConnection = kafka.kGetConnection;

  class TolerantProducer extends kafka.Producer {
    override [kGetApi]<Arguments extends unknown[], Response>(
      name: string,
      callback: Kafka.Callback<Kafka.API<Arguments, Response>>,
    ): void {
      super[kGetApi]<Arguments, Response>(name, (error, api) =>
        callback(error, api && name === 'Metadata' ? ignoringPartitionErrors(api) : api),
      );
    }

    /** The client's own retry may find that the leader has gone, and would then throw where nothing can catch it. */
    override [kGetConnection](broker: Kafka.Broker | undefined, callback: Kafka.Callback<Kafka.Connection>): void {
      if (broker) super[kGetConnection](broker, callback);
      else callback(new kafka.ProtocolError('LEADER_NOT_AVAILABLE'));
    }
  }

  return new TolerantProducer(options);
}

/** Wraps the request for metadata, so that it fails only for an error of a whole topic. */
function ignoringPartitionErrors<Arguments extends unknown[], Response>(
  api: Kafka.API<Arguments, Response>,
): Kafka.API<Arguments, Response> {
  return new Proxy(api, {
    apply(request, self, args: unknown[]): void {
      const answer = args.at(-1) as Answer;
      const tolerantAnswer: Answer = (error, response) => {
        const rejected = (error as MetadataError | null)?.response;
        if (rejected?.topics.every(({ errorCode }) => errorCode === 0)) answer(null, rejected);
        else answer(error, response);
      };
      Reflect.apply(request, self, args.with(-1, tolerantAnswer));
    },
  });
}

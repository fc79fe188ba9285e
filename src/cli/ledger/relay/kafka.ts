import type { MessageToProduce, Producer, ProducerOptions } from '@platformatic/kafka' with {
  'resolution-mode': 'import',
};
import { definedFields } from '../../../platform/values';
import { type Broker, type BrokerSettings, RefusedMessage } from './broker';
import { type Batch, BatchSizes } from './kafka-batches';
import { createProducer } from './kafka-producer';
import { adviceFor, isLeaderChange, partitionResultsOf, reasonsOf } from './kafka-results';
import { type RelayedMessage } from './relayed-message';

/** How long a leader waits for its replicas. It is below the timeout of a request, so that the answer still arrives. */
const REPLICATION_TIMEOUT_MS = 8_000;
const REQUEST_TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 5_000;
/** Maximum age of the topic's metadata. New partitions are picked up within this time, as in Kafka's own clients. */
const MAX_METADATA_AGE_MS = 300_000;
/**
 * The client's own retries repeat the sequence numbers, so Kafka drops a batch that it has already stored. They are few,
 * because they send all of a broker's partitions to one leader. The relay's retries group the partitions again.
 */
const CLIENT_RETRIES = 2;
const CLIENT_RETRY_DELAY_MS = 100;

const SASL_MECHANISMS = { plain: 'PLAIN', 'scram-sha-256': 'SCRAM-SHA-256', 'scram-sha-512': 'SCRAM-SHA-512' } as const;

type KafkaMessage = MessageToProduce<Buffer, Buffer, Buffer, Buffer>;
/** The messages that wait for each partition of the topic. */
type Queues = Map<number, RelayedMessage[]>;

/** Connects to Kafka. Rejects if no broker can be reached, the user is refused or the topic does not exist. */
export async function openKafka(settings: BrokerSettings, topic: string): Promise<Broker> {
  const kafka = await import('@platformatic/kafka');
  const producer = createProducer(kafka, producerOptionsOf(settings));
  try {
    await producer.metadata({ topics: [topic] });
  } catch (error) {
    // A topic that has no leaders yet only delays the first batch.
    if (!isLeaderChange(error)) {
      await producer.close();
      throw refusalOf(error, topic) ?? new Error(startFailureText(error, topic), { cause: error });
    }
  }
  // The client's default partitioner keeps the sign bit of the hash, and so differs from Kafka's own clients.
  return new KafkaBroker(producer, topic, (key) => kafka.compatibilityPartitioner({ topic }, key));
}

function producerOptionsOf(settings: BrokerSettings): ProducerOptions<Buffer, Buffer, Buffer, Buffer> {
  const { servers, ca, cert, key, user: username, password = '', sasl } = settings;
  return {
    clientId: 'ledger-relay',
    bootstrapBrokers: [...servers],
    // This also makes a leader wait for all its in-sync replicas before it acknowledges.
    idempotent: true,
    autocreateTopics: false,
    timeout: REPLICATION_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    connectTimeout: CONNECT_TIMEOUT_MS,
    metadataMaxAge: MAX_METADATA_AGE_MS,
    retries: CLIENT_RETRIES,
    retryDelay: CLIENT_RETRY_DELAY_MS,
    // That repetition discards the first response, and with it the acknowledgements of the other partitions.
    repeatOnStaleMetadata: false,
    ...(ca !== undefined && { tls: { ...(ca !== 'system' && { ca }), ...definedFields({ cert, key }) } }),
    ...(username !== undefined && { sasl: { mechanism: SASL_MECHANISMS[sasl], username, password } }),
  };
}

function startFailureText(error: unknown, topic: string): string {
  const reasons = reasonsOf(error);
  // The client replaces Kafka's error code with this message.
  if (reasons.startsWith('Unknown topic')) return `Kafka has no topic "${topic}". Create it first.`;
  return `Kafka can't be reached or refuses the user: ${reasons}`;
}

function refusalOf(error: unknown, topic: string): RefusedMessage | undefined {
  const advice = adviceFor(error);
  if (advice === undefined) return undefined;
  return new RefusedMessage(`Kafka refused the relay to "${topic}": ${reasonsOf(error)}. ${advice}`, { cause: error });
}

/**
 * Sends one request at a time, with at most one batch for each partition. A partition's next batch follows only after
 * the previous one was acknowledged, so a retry cannot change the order. A partition that fails is left for the retry,
 * while the others continue.
 */
class KafkaBroker implements Broker {
  private readonly sizes = new BatchSizes();
  private readonly storedMessages = new WeakSet<RelayedMessage>();

  constructor(
    private readonly producer: Producer,
    private readonly topic: string,
    private readonly hashOf: (key: Buffer) => number,
  ) {}

  async send(messages: readonly RelayedMessage[], deadline?: AbortSignal): Promise<void> {
    try {
      const { queues, leaderless } = await this.groupByPartition(
        messages.filter((message) => !this.hasStored(message)),
      );
      const failures = leaderless.length > 0 ? [new Error(`no leader for partition ${leaderless.join(', ')}`)] : [];
      for (let batches = this.sizes.nextRequest(queues); batches.length > 0; batches = this.sizes.nextRequest(queues)) {
        const failure = await this.sendRequest(batches, queues);
        if (failure) failures.push(failure);
        if (deadline?.aborted) break;
      }
      if (failures.length > 0) throw new AggregateError(failures);
    } catch (error) {
      if (error instanceof RefusedMessage) throw error;
      // The next attempt looks up the leaders again.
      this.producer.clearMetadata();
      throw refusalOf(error, this.topic) ?? new Error(reasonsOf(error), { cause: error });
    }
  }

  hasStored(message: RelayedMessage): boolean {
    return this.storedMessages.has(message);
  }

  async close(): Promise<void> {
    await this.producer.close();
  }

  /**
   * Removes the acknowledged batches from their queues. A batch that was too large stays there, and is split by the
   * next request. If any other batch was not acknowledged, its whole queue is removed, and the result says why.
   */
  private async sendRequest(batches: readonly Batch[], queues: Queues): Promise<Error | undefined> {
    const messages = batches.flatMap((batch) => kafkaMessages(this.topic, batch));
    const { acknowledged, tooLarge, error } = await partitionResultsOf(this.producer.send({ messages }));
    const missing: number[] = [];
    for (const batch of batches) {
      const { partition } = batch;
      if (acknowledged.has(partition)) {
        for (const message of queues.get(partition)!.splice(0, batch.messages.length)) this.storedMessages.add(message);
      } else if (!tooLarge.has(partition)) missing.push(partition);
      else if (!this.sizes.shrink(batch)) throw tooLargeRefusal(batch.messages[0]!);
    }
    if (missing.length === 0) return undefined;
    for (const partition of missing) queues.delete(partition);
    return new Error(`no acknowledgement for partition ${missing.join(', ')}`, { cause: error });
  }

  /** Returns the queues of the partitions that have a leader, and the other partitions for which there are messages. */
  private async groupByPartition(
    messages: readonly RelayedMessage[],
  ): Promise<{ queues: Queues; leaderless: number[] }> {
    const { topics, brokers } = await this.producer.metadata({ topics: [this.topic] });
    const { partitions, partitionsCount } = topics.get(this.topic)!;
    const queues = Map.groupBy(
      messages,
      ({ key, partition }) => (key.length > 0 ? this.hashOf(key) : partition) % partitionsCount,
    );
    const leaderless = [...queues.keys()].filter((partition) => !brokers.has(partitions[partition]!.leader));
    for (const partition of leaderless) queues.delete(partition);
    return { queues, leaderless };
  }
}

function tooLargeRefusal({ id, value }: RelayedMessage): RefusedMessage {
  return new RefusedMessage(
    `Kafka refused the record ${id} of ${value.length} bytes as too large. Raise max.message.bytes of the topic.`,
  );
}

/**
 * Converts a batch to Kafka messages. No timestamp is set, so each message gets the time at which it is sent. Kafka's
 * retention uses the timestamp, so Kafka could immediately delete a message that carried an old record's time.
 */
function kafkaMessages(topic: string, { partition, messages }: Batch): KafkaMessage[] {
  return messages.map(({ key, value, headers }) => ({
    topic,
    partition,
    ...(key.length > 0 && { key }),
    value,
    headers: new Map(Object.entries(headers).map(([name, text]) => [Buffer.from(name), Buffer.from(text)])),
  }));
}

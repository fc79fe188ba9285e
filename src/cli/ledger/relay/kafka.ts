import {
  type Admin,
  Kafka,
  logLevel,
  type Message,
  type PartitionMetadata,
  Partitioners,
  type Producer,
  type SASLOptions,
} from 'kafkajs';
import { errorText } from '../../../platform/error-text';
import { groupBy, definedFields } from '../../../platform/values';
import { type Broker, type BrokerSettings, RefusedMessage } from './broker';
import { type Batch, BatchSizes } from './kafka-batches';
import { type RelayedMessage } from './relayed-message';

const REQUEST_TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 5_000;
/** Maximum age of the topic's metadata. New partitions are picked up within this time, as in Kafka's own clients. */
const MAX_METADATA_AGE_MS = 300_000;

/** The errors for a batch that exceeds the topic's `max.message.bytes` or `segment.bytes`. */
const TOO_LARGE_ERRORS: ReadonlySet<string> = new Set(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']);
/** Kafka protocol errors for which a retry would fail in the same way. */
const PERMANENT_ERRORS: ReadonlySet<string> = new Set([
  'INVALID_RECORD',
  'INVALID_TOPIC_EXCEPTION',
  'TOPIC_AUTHORIZATION_FAILED',
  'CLUSTER_AUTHORIZATION_FAILED',
  'UNSUPPORTED_FOR_MESSAGE_FORMAT',
]);

/** Connects to Kafka. Rejects if no broker can be reached or the topic does not exist. */
export async function openKafka(settings: BrokerSettings, topic: string): Promise<Broker> {
  const kafka = new Kafka({
    clientId: 'ledger-relay',
    brokers: [...settings.servers],
    connectionTimeout: CONNECT_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    logLevel: logLevel.NOTHING,
    retry: { retries: 3 },
    ...(settings.ca !== undefined && { ssl: tlsOf(settings) }),
    ...(settings.user !== undefined && { sasl: saslOf(settings) }),
  });
  const metadata = await withAdmin(kafka, async (admin) => {
    // List all topics, because requesting the topic by name could auto-create it.
    if ((await admin.listTopics()).includes(topic)) return readMetadata(admin, topic);
    throw new Error(`Kafka has no topic "${topic}", or hides it from this user. Create it first.`);
  });
  return new KafkaBroker(kafka, topic, metadata);
}

interface TopicMetadata {
  readonly partitions: PartitionMetadata[];
  readonly readAt: number;
}

async function readMetadata(admin: Admin, topic: string): Promise<TopicMetadata> {
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
  return { partitions: topics[0]!.partitions, readAt: performance.now() };
}

async function withAdmin<T>(kafka: Kafka, use: (admin: Admin) => Promise<T>): Promise<T> {
  const admin = kafka.admin();
  await admin.connect().catch((error: unknown) => {
    throw new Error(`Kafka can't be reached or refuses the user: ${errorText(error)}`, { cause: error });
  });
  try {
    return await use(admin);
  } finally {
    await admin.disconnect();
  }
}

class KafkaBroker implements Broker {
  private producer: Producer | undefined;
  private readonly sizes = new BatchSizes();
  /** Messages that the broker has acknowledged. A retry skips them. */
  private readonly storedMessages = new WeakSet<RelayedMessage>();
  /** Kafka's default partitioner, so that a key lands in the same partition as with Kafka's own clients. */
  private readonly partitionByKey = Partitioners.DefaultPartitioner();

  constructor(
    private readonly kafka: Kafka,
    private readonly topic: string,
    private metadata: TopicMetadata,
  ) {}

  async send(messages: readonly RelayedMessage[]): Promise<void> {
    if (performance.now() - this.metadata.readAt > MAX_METADATA_AGE_MS) {
      this.metadata = await withAdmin(this.kafka, (admin) => readMetadata(admin, this.topic));
    }
    const queues = this.groupByPartition(messages.filter((message) => !this.storedMessages.has(message)));
    for (;;) {
      const batches = this.sizes.nextRequest(queues);
      if (batches.length === 0) return;
      if (!(await this.sendRequest(batches))) continue;
      for (const batch of batches) {
        for (const message of queues.get(batch.partition)!.splice(0, batch.messages.length))
          this.storedMessages.add(message);
      }
    }
  }

  async close(): Promise<void> {
    const { producer } = this;
    this.producer = undefined;
    await producer?.disconnect();
  }

  /**
   * Sends one request.
   * @returns false if a batch was too large, in which case the next request will be smaller
   */
  private async sendRequest(batches: readonly Batch[]): Promise<boolean> {
    const producer = (this.producer ??= await this.openProducer());
    try {
      await producer.send({ topic: this.topic, acks: -1, messages: batches.flatMap(kafkaMessages) });
    } catch (error) {
      // Close the producer, because its sequence numbers may no longer match those of the broker.
      await this.close();
      const type = typeOf(error);
      if (PERMANENT_ERRORS.has(type)) throw new RefusedMessage(`Kafka refused a record: ${errorText(error)}`);
      if (!TOO_LARGE_ERRORS.has(type)) throw error;
      if (this.sizes.shrink(batches)) return false;
      const { id, value } = batches[0]!.messages[0]!;
      throw new RefusedMessage(
        `Kafka refused the record ${id} of ${value.length} bytes as too large. Raise max.message.bytes of the topic.`,
      );
    }
    this.sizes.accept(batches);
    return true;
  }

  private groupByPartition(messages: readonly RelayedMessage[]): Map<number, RelayedMessage[]> {
    const { topic } = this;
    const partitionMetadata = this.metadata.partitions;
    return groupBy(messages, ({ key, value, partition }) =>
      key.length === 0
        ? partition % partitionMetadata.length
        : this.partitionByKey({ topic, partitionMetadata, message: { key, value } }),
    );
  }

  private async openProducer(): Promise<Producer> {
    const producer = this.kafka.producer({
      idempotent: true,
      // With more than one request in flight, a retry could reorder messages.
      maxInFlightRequests: 1,
      allowAutoTopicCreation: false,
      createPartitioner: Partitioners.DefaultPartitioner,
    });
    await producer.connect();
    return producer;
  }
}

/**
 * Converts a batch to Kafka messages. No timestamp is set, so each message gets the time at which it is sent. Kafka's
 * retention uses the timestamp, so Kafka could immediately delete a message that carried an old record's time.
 */
function kafkaMessages({ partition, messages }: Batch): Message[] {
  return messages.map(({ key, value, headers }) => ({
    partition,
    key: key.length > 0 ? key : null,
    value,
    headers: { ...headers },
  }));
}

function tlsOf({ ca, cert, key }: BrokerSettings): object {
  return { ...(ca !== 'system' && { ca }), ...definedFields({ cert, key }) };
}

function saslOf({ user: username = '', password = '', sasl }: BrokerSettings): SASLOptions {
  return { mechanism: sasl, username, password };
}

/** Returns the Kafka protocol name of an error, unwrapping the error that the client throws after its last retry. */
function typeOf(error: unknown): string {
  const { type, cause } = (error ?? {}) as { readonly type?: unknown; readonly cause?: unknown };
  if (typeof type === 'string') return type;
  return cause === undefined ? '' : typeOf(cause);
}

/** Resolves the stream partition that a call reads or writes. */
import { type CatalogReader } from '../../ledger/reader';
import { type CatalogStream } from '../../ledger/metadata/catalog-table';
import { type GroupPort } from '../../group/node-port';
import { partitionOfKey } from '../../placement/key-partition';
import { type Budget } from '../deadline';
import { type ApiError, invalid, notFound } from '../errors';
import { type Backend } from '../backend';
import { type FeedOptions } from '../follow/record-feed';
import { catchUp } from '../ledger/reads';

export interface StreamPartition {
  readonly partition: number;
  /** Number of the partition's Raft group. */
  readonly group: number;
  /** Access to the partition's log. */
  readonly port: GroupPort;
}

/** A partition as one reader sees it. Its offsets mean nothing in another stream of the same name. */
export interface ReadPartition {
  readonly port: GroupPort;
  readonly source?: FeedOptions['source'];
  /** When the stream was created, or 0 for the default stream. */
  readonly createdAt: number;
  /** Returns the error with which a failed read ends. If the stream was deleted, the reader must not resume. */
  readonly explain: (error: unknown) => unknown;
}

/** The fields that determine which partition a record goes to. */
export interface RecordDestination {
  /** The stream's name. Empty for the default stream. */
  readonly stream: string;
  /** The partition that the caller chose. If undefined, the key selects the partition. */
  readonly partition: number | undefined;
  /** The record's key, or else its idempotency key. If empty, the partition is chosen round-robin. */
  readonly key: Buffer;
}

/** Maximum number of streams for which a round-robin counter is kept. */
const MAX_ROUND_ROBIN_STREAMS = 10_000;

export class Partitions {
  /** Round-robin counter of each stream. */
  private readonly roundRobinCounters = new Map<string, number>();
  private cached = new Map<string, CatalogStream>();
  private cachedCatalog: CatalogReader | undefined;
  private cachedRevision = -1;

  /**
   * The only writable partition of the default stream. It is cached because thousands of records go there at a time.
   */
  private readonly defaultPartition: StreamPartition;

  constructor(private readonly node: Backend) {
    this.defaultPartition = { partition: 0, group: 0, port: node.streams.group(0) };
  }

  /** Returns the port of a stream's partition. Rejects with NOT_FOUND if there is no such stream or partition. */
  async find(name: string, partition: number, budget: Budget): Promise<GroupPort> {
    // The default stream has one readable partition for each partition of the ledger. Produced records go only to
    // partition 0.
    if (name === '' && partition > 0) {
      const count = this.node.ledger.partitionCount;
      if (partition >= count) throw partitionNotFound(undefined, partition, count);
      return this.node.streams.group(partition);
    }
    return this.portOf(name === '' ? undefined : await this.stream(name, budget), partition);
  }

  /**
   * Like `find`, for a reader that may resume.
   * @param partition may be left out only if there is one, because the reader would otherwise miss the others' records
   * @param createdAt when the stream that the reader has read so far was created; 0 accepts any stream of that name
   */
  async findToRead(name: string, partition: number | undefined, budget: Budget, createdAt = 0): Promise<ReadPartition> {
    if (name === '') {
      const { ledger } = this.node;
      const source = { ledger, partition: partition ?? onlyPartition('The ledger', ledger.partitionCount) };
      return { port: await this.find(name, source.partition, budget), source, createdAt: 0, explain: (error) => error };
    }
    // This node may not know the reader's stream yet.
    if (createdAt !== 0 && this.lookUp(name)?.createdAt !== createdAt) await catchUp(this.node.ledger, budget);
    const stream = await this.stream(name, budget);
    if (createdAt !== 0 && stream.createdAt !== createdAt) throw streamDeleted(name);
    return {
      port: this.portOf(stream, partition ?? onlyPartition(`The stream "${name}"`, partitionCountOf(stream))),
      createdAt: stream.createdAt,
      explain: (error) => (this.wasDeleted(stream) ? streamDeleted(name) : error),
    };
  }

  /**
   * Returns the partition for each record, in order. All records that have neither a key nor a chosen partition go to
   * the same partition, because committing a hundred records there takes no longer than committing one.
   */
  async choose(destinations: readonly RecordDestination[], budget: Budget): Promise<readonly StreamPartition[]> {
    const streams = new Map<string, CatalogStream>();
    for (const { stream } of destinations) {
      if (stream !== '' && !streams.has(stream)) streams.set(stream, await this.stream(stream, budget));
    }
    const roundRobinCounters = new Map<string, number>();
    return destinations.map(({ stream: name, partition: requestedPartition, key }) => {
      const stream = streams.get(name);
      if (!stream && (requestedPartition ?? 0) === 0) return this.defaultPartition;
      const partition =
        requestedPartition ??
        (key.length > 0
          ? partitionOfKey(key, partitionCountOf(stream))
          : this.nextRoundRobinPartition(stream, roundRobinCounters));
      return { partition, group: stream?.partitions[partition]?.group ?? 0, port: this.portOf(stream, partition) };
    });
  }

  /** Looks up a stream. Rejects with NOT_FOUND if it does not exist. */
  async stream(name: string, budget: Budget): Promise<CatalogStream> {
    const cached = this.lookUp(name);
    if (cached) return cached;
    // The stream may have just been created through another node.
    await catchUp(this.node.ledger, budget);
    const createdStream = this.lookUp(name);
    if (createdStream) return createdStream;
    throw streamNotFound(name);
  }

  /** A catalog that is still being loaded lacks the stream too, but has not used its group numbers yet. */
  private wasDeleted({ partitions }: CatalogStream): boolean {
    const { catalog } = this.node.ledger.reader;
    return partitions.some(({ group }) => group < catalog.nextGroup && !catalog.group(group));
  }

  private lookUp(name: string): CatalogStream | undefined {
    const { catalog } = this.node.ledger.reader;
    // Check the catalog's identity as well as its revision, because a snapshot may have replaced the catalog.
    if (this.cachedCatalog !== catalog || this.cachedRevision !== catalog.revision) {
      this.cached = new Map();
      this.cachedCatalog = catalog;
      this.cachedRevision = catalog.revision;
    }
    const cached = this.cached.get(name) ?? catalog.stream(name);
    if (cached) this.cached.set(name, cached);
    return cached;
  }

  /**
   * Returns the port of one partition of a stream.
   * @param stream undefined for the default stream
   */
  private portOf(stream: CatalogStream | undefined, partition: number): GroupPort {
    if (partition >= partitionCountOf(stream)) throw partitionNotFound(stream, partition);
    const group = stream?.partitions[partition]?.group;
    return this.node.streams.group(group ?? 0);
  }

  /**
   * Chooses the partition for records that have no key.
   * @param chosen the round-robin counter values that this call has already used, by stream
   */
  private nextRoundRobinPartition(stream: CatalogStream | undefined, chosen: Map<string, number>): number {
    if (!stream) return 0;
    const { name } = stream;
    let counter = chosen.get(name);
    if (counter === undefined) {
      counter = this.roundRobinCounters.get(name) ?? 0;
      if (this.roundRobinCounters.size >= MAX_ROUND_ROBIN_STREAMS) this.roundRobinCounters.clear();
      this.roundRobinCounters.set(name, counter + 1);
      chosen.set(name, counter);
    }
    return counter % partitionCountOf(stream);
  }
}

/**
 * Returns the number of partitions of a stream. If `stream` is undefined, it means the default stream, which has one
 * partition.
 */
function partitionCountOf(stream: CatalogStream | undefined): number {
  return stream?.partitions.length ?? 1;
}

function onlyPartition(description: string, count: number): 0 {
  if (count === 1) return 0;
  const message =
    `${description} has ${count} partitions, each with its own offsets. ` +
    `Read each of the partitions 0 to ${count - 1}, or join a named consumer, which gets all of them.`;
  throw invalid('partition', 'PARTITION_REQUIRED', message);
}

export function streamNotFound(name: string): ApiError {
  return notFound('STREAM_NOT_FOUND', `There is no stream ${JSON.stringify(name)}.`);
}

function streamDeleted(name: string): ApiError {
  const message =
    `The stream ${JSON.stringify(name)} was deleted while it was being read. ` +
    'A new stream of that name has other records, so read it from its beginning.';
  return notFound('STREAM_NOT_FOUND', message);
}

function partitionNotFound(
  stream: CatalogStream | undefined,
  partition: number,
  count = partitionCountOf(stream),
): ApiError {
  const description = stream ? `The stream "${stream.name}"` : 'The default stream';
  const partitionsText = count === 1 ? 'only partition 0' : `the partitions 0 to ${count - 1}`;
  return notFound('PARTITION_NOT_FOUND', `${description} has ${partitionsText}, and no partition ${partition}.`);
}

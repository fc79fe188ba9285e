/** Resolves the stream partition that a call reads or writes. */
import { type CatalogReader } from '../ledger/reader';
import { type CatalogStream } from '../ledger/tables/catalog-table';
import { type GroupPort, type NodePort } from '../group/node-port';
import { partitionOfKey } from '../partitions/key-partition';
import { type Budget, within } from './deadline';
import { type Fault, notFound } from './errors';

export interface StreamPartition {
  readonly partition: number;
  /** Number of the partition's Raft group. */
  readonly group: number;
  /** Access to the partition's log. */
  readonly port: GroupPort;
}

/** The fields that determine which partition a record goes to. */
export interface RecordPlace {
  /** Empty for the default stream. */
  readonly stream: string;
  /** If undefined, the key selects the partition. */
  readonly partition: number | undefined;
  /** The record's key, or else its idempotency key. If empty, the partition is chosen round-robin. */
  readonly key: Buffer;
}

/** Maximum number of streams for which a round-robin counter is kept. */
const MOST_TURNS = 10_000;

export class Partitions {
  /** Round-robin counter of each stream. */
  private readonly turns = new Map<string, number>();
  private known = new Map<string, CatalogStream>();
  private knownIn: CatalogReader | undefined;
  private knownAt = -1;

  /**
   * The only writable partition of the default stream. It is cached because thousands of records go there at a time.
   */
  private readonly home: StreamPartition;

  constructor(private readonly port: NodePort) {
    this.home = { partition: 0, group: 0, port };
  }

  /** Rejects with NOT_FOUND if there is no such stream or partition. */
  async find(name: string, partition: number, budget: Budget): Promise<GroupPort> {
    // Reading the default stream reads the logs of the ledger's partitions. Produced records go only to partition 0.
    if (name === '' && partition > 0 && this.port.partitions) {
      const { count } = this.port.partitions;
      if (partition >= count) throw partitionNotFound(undefined, partition, count);
      return this.port.group(partition);
    }
    return this.portOf(name === '' ? undefined : await this.stream(name, budget), partition);
  }

  /**
   * Returns the partition for each record, in order. Records without a key or a partition all go to the same one,
   * because a partition commits a hundred records as fast as one.
   */
  async choose(places: readonly RecordPlace[], budget: Budget): Promise<readonly StreamPartition[]> {
    const streams = new Map<string, CatalogStream>();
    for (const { stream } of places) {
      if (stream !== '' && !streams.has(stream)) streams.set(stream, await this.stream(stream, budget));
    }
    const turns = new Map<string, number>();
    return places.map(({ stream: name, partition: wanted, key }) => {
      const stream = streams.get(name);
      if (!stream && (wanted ?? 0) === 0) return this.home;
      const partition = wanted ?? (key.length > 0 ? partitionOfKey(key, countOf(stream)) : this.turnOf(stream, turns));
      return { partition, group: stream?.partitions[partition]?.group ?? 0, port: this.portOf(stream, partition) };
    });
  }

  /** Looks up a stream. Rejects with NOT_FOUND if it does not exist. */
  async stream(name: string, { workMs, patienceMs }: Budget): Promise<CatalogStream> {
    const known = this.lookUp(name);
    if (known) return known;
    // The stream may have just been created through another node.
    await within(this.port.barrier({ level: 'LINEARIZABLE' }, workMs), patienceMs, 'read');
    const created = this.lookUp(name);
    if (created) return created;
    throw streamNotFound(name);
  }

  private lookUp(name: string): CatalogStream | undefined {
    const { catalog } = this.port.ledger;
    // A snapshot may have replaced the catalog.
    if (this.knownIn !== catalog || this.knownAt !== catalog.revision) {
      this.known = new Map();
      this.knownIn = catalog;
      this.knownAt = catalog.revision;
    }
    const known = this.known.get(name) ?? catalog.stream(name);
    if (known) this.known.set(name, known);
    return known;
  }

  /** @param stream undefined for the default stream */
  private portOf(stream: CatalogStream | undefined, partition: number): GroupPort {
    if (partition >= countOf(stream)) throw partitionNotFound(stream, partition);
    const group = stream?.partitions[partition]?.group;
    return group === undefined ? this.port : this.port.group(group);
  }

  /** @param taken the round-robin counter values that this call has already used, by stream */
  private turnOf(stream: CatalogStream | undefined, taken: Map<string, number>): number {
    if (!stream) return 0;
    const { name } = stream;
    let turn = taken.get(name);
    if (turn === undefined) {
      turn = this.turns.get(name) ?? 0;
      if (this.turns.size >= MOST_TURNS) this.turns.clear();
      this.turns.set(name, turn + 1);
      taken.set(name, turn);
    }
    return turn % countOf(stream);
  }
}

/** The default stream has one partition. */
function countOf(stream: CatalogStream | undefined): number {
  return stream?.partitions.length ?? 1;
}

export function streamNotFound(name: string): Fault {
  return notFound('STREAM_NOT_FOUND', `There is no stream ${JSON.stringify(name)}.`);
}

function partitionNotFound(stream: CatalogStream | undefined, partition: number, count = countOf(stream)): Fault {
  const which = stream ? `The stream "${stream.name}"` : 'The default stream';
  const numbers = count === 1 ? 'only partition 0' : `the partitions 0 to ${count - 1}`;
  return notFound('PARTITION_NOT_FOUND', `${which} has ${numbers}, and no partition ${partition}.`);
}

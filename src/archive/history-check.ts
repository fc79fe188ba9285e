import { type GroupRuntime } from '../group/group-runtime';
import { readHeader } from '../log/batch';
import { ReplicaError } from '../raft/replica/errors';
import { isObjectError, returnObjectError, UnknownHistoryError } from './archive-error';
import { type ArchivedLog } from './archived-log';
import { type LogObjectName } from './log-object';

/** The last archived entry of a ledger partition. The hash is hexadecimal. */
export interface ArchivedEnd {
  readonly partition: number;
  readonly index: number;
  readonly hash: string;
}

export interface PeerComparison {
  /** The partitions whose archived end a peer has applied. */
  readonly matchingPartitions: readonly number[];
  /** Whether a peer makes no comparison, because it has an older release. */
  readonly hasUncheckedPeer: boolean;
}

export interface HistoryCheckOptions {
  /** The archived logs of all ledger partitions. */
  readonly logs: readonly ArchivedLog[];
  /** The groups that are open on this node. */
  readonly groups: () => Iterable<GroupRuntime>;
  readonly askPeers: (ends: readonly ArchivedEnd[]) => Promise<PeerComparison>;
  /** Makes the peers call `addConfirmed` with the index of each partition. */
  readonly tellPeers: (confirmedIndexes: readonly number[]) => Promise<unknown>;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

/** A comparison that began at `startedAt` allows the upload of a group's entries up to `index`. */
export interface UploadLimit {
  readonly index: number;
  readonly startedAt: number;
}

const BARRIER_TIMEOUT_MS = 2_000;
/** Listing a folder takes longer as it grows, so early uploads pause for this multiple of a comparison's duration. */
const PAUSE_FACTOR = 10;

/**
 * Confirms that the cluster continues the archived log of every ledger partition. After it was set back to an image, the
 * partitions that were idle since the image still continue their archived logs. If they uploaded, a restore would combine
 * their new history with the old history of the others.
 *
 * An image of memory can resume anywhere, even between a comparison and its upload. A comparison therefore covers only
 * the entries that were applied before it began. Either those precede the image and belong to both histories, or the
 * comparison has seen everything that the first history uploaded. It must use listings, because a resumed node can
 * overwrite the copy of a head.
 */
export class HistoryCheck {
  hasPassed = false;
  /** For each partition, the index up to which the archive is known to have this cluster's history. */
  private readonly confirmed = new Map<number, number>();
  private limits = new Map<number, UploadLimit>();
  private running: Promise<void> | undefined;
  private pausedUntil = -Infinity;

  constructor(private readonly options: HistoryCheckOptions) {}

  get isRunning(): boolean {
    return this.running !== undefined;
  }

  /** Whether an upload before the end of the interval should wait. */
  isPaused(group: number): boolean {
    return this.appliesTo(group) && this.options.now() < this.pausedUntil;
  }

  /** Compares all partitions, or joins the comparison in flight. Rejects unless all are known to match. */
  run(): Promise<void> {
    return (this.running ??= this.compare().finally(() => (this.running = undefined)));
  }

  /**
   * Returns how far a group may upload. Rejects like `run`.
   * @param isEnough must accept the limit of any comparison that begins after this call
   */
  async limitFor({ id, replica }: GroupRuntime, isEnough: (limit: UploadLimit) => boolean): Promise<UploadLimit> {
    if (!this.appliesTo(id)) return { index: replica.appliedIndex, startedAt: this.options.now() };
    // The first comparison may have begun before this call.
    for (let comparisons = 0; ; comparisons++) {
      const limit = this.limits.get(id);
      if (limit && isEnough(limit)) return limit;
      if (comparisons === 2) throw new UnknownHistoryError(`Partition ${id} was closed during its upload.`);
      await this.run();
    }
  }

  /** Answers a peer: returns the partitions whose archived end this node has applied. */
  async matchingPartitions(ends: readonly ArchivedEnd[]): Promise<number[]> {
    const matches = async (end: ArchivedEnd): Promise<number[]> => {
      const group = this.groupOf(end.partition);
      return group && (await appliedHash(group, end.index)) === end.hash ? [end.partition] : [];
    };
    // The peer reports a partition that no node confirms, and this node's own comparison reports the cause.
    const results = await Promise.allSettled(ends.map(matches));
    return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  }

  /** Records that a node of this cluster has uploaded or compared a partition up to `index`. */
  addConfirmed(partition: number, index: number): void {
    if (this.appliesTo(partition)) this.confirmed.set(partition, Math.max(index, this.confirmed.get(partition) ?? 0));
  }

  /** Call this after the last upload, because the nodes that stop later may have nobody left to ask about it. */
  async tellPeers(): Promise<void> {
    const { logs, tellPeers } = this.options;
    if (this.confirmed.size > 0) await tellPeers(logs.map(({ group }) => this.confirmed.get(group) ?? 0));
  }

  /** The hash chain is enough for a stream or a single partition, because no other log depends on it. */
  private appliesTo(group: number): boolean {
    const { length } = this.options.logs;
    return length > 1 && group < length;
  }

  private groupOf(partition: number): GroupRuntime | undefined {
    for (const group of this.options.groups()) if (group.id === partition) return group;
    return undefined;
  }

  private async compare(): Promise<void> {
    const { logs, groups, now } = this.options;
    const startedAt = now();
    const limits = new Map(Array.from(groups(), ({ id, replica }) => [id, { index: replica.appliedIndex, startedAt }]));
    try {
      const ends = await Promise.all(logs.map((log) => endAfter(log, this.confirmed.get(log.group))));
      this.pausedUntil = now() + PAUSE_FACTOR * (now() - startedAt);
      await this.confirm(ends.filter((end) => end !== undefined));
    } catch (error) {
      this.limits.clear();
      throw error;
    }
    this.limits = limits;
    this.hasPassed = true;
  }

  private async confirm(ends: readonly ArchivedEnd[]): Promise<void> {
    const applied = await this.matchingPartitions(ends);
    // A peer may have confirmed an end and stopped while the archive was being read.
    const isOpen = ({ partition, index }: ArchivedEnd): boolean => index > (this.confirmed.get(partition) ?? 0);
    const others = ends.filter((end) => !applied.includes(end.partition) && isOpen(end));
    const peers = others.length > 0 ? await this.options.askPeers(others) : undefined;
    const matching = [...applied, ...(peers?.matchingPartitions ?? [])];
    for (const { partition, index } of ends) if (matching.includes(partition)) this.addConfirmed(partition, index);
    let unknown: ArchivedLog | undefined;
    const compare = async (end: ArchivedEnd): Promise<void> => {
      const [log, group] = [this.options.logs[end.partition]!, this.groupOf(end.partition)];
      // A partition on other nodes is taken on trust while the cluster is half upgraded, so that it keeps archiving.
      if (!(group ? await isContinued(log, group, end) : peers?.hasUncheckedPeer)) unknown ??= log;
    };
    await Promise.all(others.filter((end) => !matching.includes(end.partition) && isOpen(end)).map(compare));
    if (!unknown) return;
    throw new UnknownHistoryError(
      `The ledger is not uploaded until partition ${unknown.group} is known to match ${unknown.archive.url}. Start the ` +
        'nodes that have this partition, and see what they report.',
    );
  }
}

/** Returns false if this node cannot tell yet. Rejects with ArchiveError if the histories differ. */
async function isContinued(log: ArchivedLog, group: GroupRuntime, end: ArchivedEnd): Promise<boolean> {
  try {
    if (group.replica.appliedIndex < end.index) await group.replica.linearizable(BARRIER_TIMEOUT_MS);
  } catch (error) {
    if (error instanceof ReplicaError) return false;
    throw error;
  }
  const { appliedIndex } = group.replica;
  if (appliedIndex < end.index) throw log.mismatch(`it ends with entry ${end.index}, this log with ${appliedIndex}`);
  const hash = await appliedHash(group, end.index);
  if (hash !== undefined && hash !== end.hash) throw log.mismatch('its last entry differs');
  return hash !== undefined;
}

async function appliedHash(group: GroupRuntime, index: number): Promise<string | undefined> {
  const { appliedIndex } = group.replica;
  if (appliedIndex < index) return undefined;
  // Retention may have deleted the last archived entry, but not the one after it.
  const [entry] = await group.storedEntries(Math.min(index + 1, appliedIndex), 1);
  const header = entry && readHeader(entry.batch);
  return (header?.index === index ? header.hash : header?.previousHash)?.toString('hex');
}

/**
 * Returns the last archived entry, unless it is confirmed already. An intact object beyond the head counts, because a
 * restore would use it.
 */
async function endAfter(log: ArchivedLog, confirmedIndex = 0): Promise<ArchivedEnd | undefined> {
  let last: { readonly index: number; readonly hash: Buffer } | undefined = (await log.heads.recent())?.last;
  const names: LogObjectName[] = [];
  for await (const name of log.objects(Math.max(last?.index ?? 0, confirmedIndex) + 1)) names.push(name);
  for (const name of names.reverse()) {
    const object = await log.load(name).catch(returnObjectError);
    if (isObjectError(object)) continue;
    last = object.entries.at(-1)!.header;
    break;
  }
  if (!last || last.index <= confirmedIndex) return undefined;
  return { partition: log.group, index: last.index, hash: last.hash.toString('hex') };
}

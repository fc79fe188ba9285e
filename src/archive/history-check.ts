import { type GroupRuntime } from '../group/group-runtime';
import { readHeader } from '../log/batch';
import { type LogBoundary } from '../log/log-store';
import { ReplicaError } from '../raft/replica/errors';
import { type PeerAnswers } from './archive-guard';
import { HistoryMismatchError, isObjectError, returnObjectError } from './archive-error';
import { type ArchivedLog } from './archived-log';

export interface HistoryCheckOptions {
  /** The archived logs of all ledger partitions. */
  readonly logs: readonly ArchivedLog[];
  /** The groups that are open on this node. */
  readonly groups: () => Iterable<GroupRuntime>;
  readonly askPeers: () => Promise<Pick<PeerAnswers, 'matchingPartitions' | 'hasUncheckedPeer'>>;
}

const BARRIER_TIMEOUT_MS = 2_000;

/**
 * Confirms that the cluster continues the archived log of every ledger partition, before a node uploads anything. After
 * a start from an old disk image, the partitions that were idle since the image still continue their archived logs. If
 * they uploaded, a restore would combine their new history with the old history of the others.
 */
export class HistoryCheck {
  readonly matching = new Set<number>();
  /** Partitions on other nodes that are taken on trust, so that a half-upgraded cluster keeps archiving. */
  private readonly trusted = new Set<number>();
  private recheck: Promise<void> | undefined;

  constructor(private readonly options: HistoryCheckOptions) {}

  get pending(): readonly ArchivedLog[] {
    return this.options.logs.filter(({ group }) => !this.matching.has(group) && !this.trusted.has(group));
  }

  /** Compares the pending partitions. Rejects if one differs or cannot be read. One without a leader stays pending. */
  async run(): Promise<void> {
    if (this.pending.length === 0) return;
    const groups = new Map(Array.from(this.options.groups(), (group) => [group.id, group] as const));
    const failures = new Map<number, unknown>();
    const compare = async (log: ArchivedLog): Promise<void> => {
      if (await isContinued(log, groups.get(log.group))) this.matching.add(log.group);
    };
    await Promise.all(
      this.pending.map((log) => compare(log).catch((error: unknown) => failures.set(log.group, error))),
    );
    if (this.pending.length === 0) return;
    const { matchingPartitions = [], hasUncheckedPeer = false } = await this.options.askPeers();
    for (const partition of matchingPartitions) this.matching.add(partition);
    for (const { group } of this.pending) {
      if (failures.has(group)) throw failures.get(group);
      if (hasUncheckedPeer && !groups.has(group)) this.trusted.add(group);
    }
  }

  /** Compares this node's partitions again, and rejects if one differs. Concurrent calls share one comparison. */
  assertNoneDiffers(): Promise<void> {
    if (this.options.logs.length === 1) return Promise.resolve();
    return (this.recheck ??= this.compareLocalPartitions().finally(() => (this.recheck = undefined)));
  }

  private async compareLocalPartitions(): Promise<void> {
    const { groups, logs } = this.options;
    const partitions = [...groups()].filter(({ id }) => id < logs.length);
    // A partition's own jobs report any other failure, which must not stop the uploads of the rest.
    for (const result of await Promise.allSettled(partitions.map((group) => isContinued(logs[group.id]!, group))))
      if (result.status === 'rejected' && result.reason instanceof HistoryMismatchError) throw result.reason;
  }
}

/** Returns false if this node cannot tell yet. Rejects with ArchiveError if the histories differ. */
async function isContinued(log: ArchivedLog, group: GroupRuntime | undefined): Promise<boolean> {
  const last = await lastArchivedEntry(log);
  if (!last) return true;
  if (!group) return false;
  try {
    if (group.replica.appliedIndex < last.index) await group.replica.linearizable(BARRIER_TIMEOUT_MS);
  } catch (error) {
    if (error instanceof ReplicaError) return false;
    throw error;
  }
  const { appliedIndex } = group.replica;
  if (appliedIndex < last.index) throw log.mismatch(`it ends with entry ${last.index}, this log with ${appliedIndex}`);
  // Retention may have deleted the last archived entry, but not the one after it.
  const [entry] = await group.storedEntries(Math.min(last.index + 1, appliedIndex), 1);
  if (!entry) return false;
  const { index, hash, previousHash } = readHeader(entry.batch);
  if (!last.hash.equals(index === last.index ? hash : previousHash)) throw log.mismatch('its last entry differs');
  return true;
}

/** An intact object beyond the head counts, because a restore would use it. */
async function lastArchivedEntry(log: ArchivedLog): Promise<Pick<LogBoundary, 'index' | 'hash'> | undefined> {
  let last: Pick<LogBoundary, 'index' | 'hash'> | undefined = (await log.heads.newest())?.last;
  if (!last) return undefined;
  for await (const name of log.objects(last.index + 1)) {
    const object = await log.load(name).catch(returnObjectError);
    if (!isObjectError(object)) last = object.entries.at(-1)!.header;
  }
  return last;
}

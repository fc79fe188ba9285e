import type { GroupRuntime } from '../../group/group-runtime';
import type { GroupBackup, PreparedBackup } from '../../group/storage/group-backup';
import { NodeError } from '../../errors/node-error';
import { type RunningBackup } from '../../group/node-port';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { consistentCut, dependentEntry, type DependentEntry, type PartitionEnd } from '../../partitions/consistent-cut';

const RETRY_DELAY_MS = 100;

interface NodeToBackUp {
  /** The partitions of the ledger. The first partition contains the catalog. */
  readonly ledger: readonly [
    Pick<GroupRuntime, 'backup' | 'machine'>,
    ...{ readonly backup: Pick<GroupBackup, 'prepare'> }[],
  ];
  /**
   * Returns a stream's group, or undefined if it is not open on this node. If the stream was deleted or moved, the
   * group may be closing.
   */
  readonly get: (group: number) => Pick<GroupRuntime, 'backup'> | undefined;
  /** Gets the backup of a group from another node. Rejects with NodeError. */
  readonly remoteBackup: (group: number, timeoutMs: number) => Promise<RunningBackup>;
  /** Starts the copy of the rows that the logs cannot rebuild, if the node has such rows. */
  readonly history?: () => Promise<RunningBackup | undefined>;
}

/**
 * Backs up the ledger first and the streams second, so that every stream in the backed-up catalog already exists when
 * the streams are read. Rejects with a NodeError.
 */
export async function backupOfNode(node: NodeToBackUp, timeoutMs: number): Promise<RunningBackup> {
  const { ledger } = node;
  const { partitions, history } = await ledgerBackups(node, timeoutMs);
  const runningBackups = new Set([...partitions, ...(history ? [history] : [])]);
  const close = async (item: RunningBackup): Promise<void> => {
    if (runningBackups.delete(item)) await item.close();
  };
  const streams = placedStreams(ledger[0]);
  async function* bytes(): AsyncGenerator<Buffer, void, undefined> {
    for (const partition of partitions) {
      yield* partition.bytes;
      await close(partition);
    }
    for (const group of streams) {
      const stream = await streamBackup(node, group, timeoutMs);
      if (!stream) continue;
      runningBackups.add(stream);
      yield* stream.bytes;
      await close(stream);
    }
    if (history) yield* history.bytes;
  }
  const localStreamBytes = streams.flatMap((group) => node.get(group)?.backup.logBytes ?? 0);
  const expectedBytes = [...Array.from(runningBackups, (item) => item.expectedBytes), ...localStreamBytes].reduce(
    (a, b) => a + b,
    0,
  );
  return {
    expectedBytes,
    bytes: bytes(),
    close: () => Promise.all([...runningBackups].map(close)).then(() => undefined),
  };
}

/** Returns the numbers of all placed stream groups, in ascending order. */
function placedStreams({ machine }: NodeToBackUp['ledger'][0]): readonly number[] {
  const placedGroups = machine.reader.catalog.groups().filter(({ members }) => members.length > 0);
  const groups = placedGroups.map(({ group }) => group).filter((group) => group >= FIRST_STREAM_GROUP);
  return groups.sort((a, b) => a - b);
}

/**
 * Starts the backup of a stream's group. The group is not closed while the backup runs. A failed start is retried,
 * because the group may have only just been created or may be moving to another node. Resolves to undefined if the
 * stream has been deleted.
 */
async function streamBackup(
  { ledger, get, remoteBackup }: NodeToBackUp,
  group: number,
  timeoutMs: number,
): Promise<RunningBackup | undefined> {
  const deadline = performance.now() + timeoutMs;
  while (ledger[0].machine.reader.catalog.group(group) !== undefined) {
    const remainingMs = Math.max(1, deadline - performance.now());
    try {
      return await (get(group)?.backup.begin(remainingMs) ?? remoteBackup(group, remainingMs));
    } catch (error) {
      const hasTimedOut = performance.now() + RETRY_DELAY_MS >= deadline;
      if (!(error instanceof NodeError) || error.reason === 'BACKUP_UNDER_WAY' || hasTimedOut) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
  }
  return undefined;
}

/** Starts one backup per partition. The end positions of these backups form a consistent cut. */
async function ledgerBackups(
  node: NodeToBackUp,
  timeoutMs: number,
): Promise<{ partitions: readonly RunningBackup[]; history: RunningBackup | undefined }> {
  let history: RunningBackup | undefined;
  const preparedBackups: PreparedBackup[] = [];
  const currentEnds = (): Promise<PartitionEnd[]> => Promise.all(preparedBackups.map((item) => item.end(timeoutMs)));
  try {
    for (const { backup } of node.ledger) preparedBackups.push(await backup.prepare());
    history = await node.history?.();
    const acknowledgedEnds = await currentEnds();
    const ends =
      node.ledger.length === 1
        ? acknowledgedEnds
        : await findConsistentEnds(preparedBackups, acknowledgedEnds, await currentEnds());
    return { partitions: preparedBackups.map((item, partition) => item.run(ends[partition] as PartitionEnd)), history };
  } catch (error) {
    await Promise.all([...preparedBackups.map((item) => item.close()), history?.close()]);
    throw error;
  }
}

/**
 * Finds a consistent cut that lies between two sets of log ends, `from` and `to`.
 * @param from the earlier log ends. No entry up to `from` depends on an entry after `to`
 */
async function findConsistentEnds(
  preparedBackups: readonly PreparedBackup[],
  from: readonly PartitionEnd[],
  to: readonly PartitionEnd[],
): Promise<readonly PartitionEnd[]> {
  const logs = preparedBackups.map(async (item, partition) => {
    const end = to[partition] as PartitionEnd;
    const dependents: DependentEntry[] = [];
    for await (const batches of item.entries((from[partition] as PartitionEnd).lastIndex + 1, end.lastIndex)) {
      dependents.push(...batches.flatMap((batch) => dependentEntry(batch) ?? []));
    }
    return { ...end, dependents };
  });
  const ends = consistentCut(await Promise.all(logs));
  for (const [partition, { lastIndex }] of ends.entries()) {
    if (lastIndex >= (from[partition] as PartitionEnd).lastIndex) continue;
    throw new Error(`Partition ${partition} follows from records that were not committed at entry ${lastIndex + 1}.`);
  }
  return ends;
}

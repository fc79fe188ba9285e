import type { GroupRuntime } from '../../group/group-runtime';
import type { Moment } from '../../group/moments';
import type { GroupBackup, PreparedBackup } from '../../group/storage/group-backup';
import { NodeError } from '../../errors/node-error';
import { type RunningBackup } from '../../group/node-port';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { consistentCut, dependentEntry, type DependentEntry, type PartitionEnd } from '../../partitions/consistent-cut';

const RETRY_DELAY_MS = 100;
const MAX_MOMENTS = 10;

/** A node of release 0.8.0 or earlier chooses the end of a stream's backup by itself, when that backup begins. */
export type StreamBackup = PreparedBackup | { readonly beginOnOlderNode: () => Promise<RunningBackup> };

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
  /** Prepares the backup of a stream's group on another node. Rejects with NodeError. */
  readonly remoteBackup: (group: number, timeoutMs: number) => Promise<StreamBackup>;
  /** See `Moments.take`. */
  readonly takeMoment: (timeoutMs: number) => Promise<Moment | undefined>;
  /** Starts the copy of the rows that the logs cannot rebuild, if the node has such rows. */
  readonly history?: () => Promise<RunningBackup | undefined>;
}

/** Backs up the ledger and all streams as they were at one moment. Rejects with a NodeError. */
export async function backupOfNode(node: NodeToBackUp, timeoutMs: number): Promise<RunningBackup> {
  const open = new Set<Pick<RunningBackup, 'close'>>();
  const close = (): Promise<void> => Promise.all([...open].map((item) => item.close())).then(() => open.clear());
  try {
    const parts = await startParts(node, timeoutMs, open);
    async function* bytes(): AsyncGenerator<Buffer, void, undefined> {
      for (const part of parts) {
        const running = typeof part === 'function' ? await part() : part;
        open.add(running);
        yield* running.bytes;
        open.delete(running);
        await running.close();
      }
    }
    const expectedBytes = parts.reduce((sum, part) => sum + (typeof part === 'function' ? 0 : part.expectedBytes), 0);
    return { expectedBytes, bytes: bytes(), close };
  } catch (error) {
    await close();
    throw error;
  }
}

type Part = RunningBackup | (() => Promise<RunningBackup>);

/**
 * Returns the parts of a backup in their order. Every snapshot is chosen before the moment, so that none goes beyond it.
 * @param open gets everything that has to be closed
 */
async function startParts(
  node: NodeToBackUp,
  timeoutMs: number,
  open: Set<Pick<RunningBackup, 'close'>>,
): Promise<Part[]> {
  const partitions: PreparedBackup[] = [];
  for (const { backup } of node.ledger) open.add(partitions[partitions.push(await backup.prepare()) - 1]!);
  const history = await node.history?.();
  if (history) open.add(history);
  const streams = new Map<number, StreamBackup | undefined>();
  const prepareNew = async (groups: readonly number[]): Promise<boolean> => {
    const added = groups.filter((group) => group >= FIRST_STREAM_GROUP && !streams.has(group));
    for (const group of added) {
      const prepare = (ms: number): Promise<StreamBackup> =>
        node.get(group)?.backup.prepare() ?? node.remoteBackup(group, ms);
      const stream = await whileStreamExists(node, group, timeoutMs, prepare);
      streams.set(group, stream);
      if (stream && 'close' in stream) open.add(stream);
    }
    return added.length > 0;
  };
  await partitions[0]!.end(timeoutMs);
  await prepareNew(placedStreams(node.ledger[0]));
  let moment = await node.takeMoment(timeoutMs);
  for (let attempts = 1; moment && (await prepareNew(moment.ends.map(({ group }) => group))); attempts++) {
    if (attempts === MAX_MOMENTS)
      throw new NodeError('NOT_READY', 'Streams keep being created; begin the backup again.');
    moment = await node.takeMoment(timeoutMs);
  }
  const ends = new Map(moment?.ends.map(({ group, lastIndex, nextOffset }) => [group, { lastIndex, nextOffset }]));
  // This also waits until the replicas that are read have reached the moment.
  const currentEnds = (): Promise<PartitionEnd[]> => Promise.all(partitions.map((item) => item.end(timeoutMs)));
  let ledgerEnds: readonly PartitionEnd[] = await currentEnds();
  // Without a moment, the ledger ends before the streams, so that no position is ahead of what it stands for.
  if (!moment && partitions.length > 1)
    ledgerEnds = await findConsistentEnds(partitions, ledgerEnds, await currentEnds());
  if (!moment) await prepareNew(placedStreams(node.ledger[0]));
  const run = (item: PreparedBackup, end: Parameters<PreparedBackup['run']>[0]): RunningBackup => {
    const running = item.run(end);
    open.delete(item);
    open.add(running);
    return running;
  };
  const parts: Part[] = [];
  for (const [group, stream] of [...streams].sort(([a], [b]) => a - b)) {
    if (!stream || (moment && !ends.has(group))) continue;
    if ('beginOnOlderNode' in stream) parts.push(stream.beginOnOlderNode);
    else {
      const reached = await whileStreamExists(node, group, timeoutMs, (ms) => stream.end(ms));
      if (reached) parts.push(run(stream, ends.get(group) ?? reached));
    }
  }
  if (history) parts.push(history);
  const sections = partitions.length + parts.length;
  const endOf = (group: number): PartitionEnd => ends.get(group) ?? ledgerEnds[group]!;
  return [
    ...partitions.map((item, group) => run(item, { ...endOf(group), ...(group === 0 && { sections }) })),
    ...parts,
  ];
}

/** Returns the numbers of all placed stream groups, in ascending order. */
function placedStreams({ machine }: NodeToBackUp['ledger'][0]): readonly number[] {
  const placedGroups = machine.reader.catalog.groups().filter(({ members }) => members.length > 0);
  const groups = placedGroups.map(({ group }) => group).filter((group) => group >= FIRST_STREAM_GROUP);
  return groups.sort((a, b) => a - b);
}

/**
 * Repeats a step of the backup of a stream's group, which may have only just been created or may be moving to another
 * node. Resolves to undefined if the stream has been deleted.
 */
async function whileStreamExists<T>(
  { ledger }: NodeToBackUp,
  group: number,
  timeoutMs: number,
  step: (remainingMs: number) => Promise<T>,
): Promise<T | undefined> {
  const deadline = performance.now() + timeoutMs;
  while (ledger[0].machine.reader.catalog.group(group) !== undefined) {
    const remainingMs = Math.max(1, deadline - performance.now());
    try {
      return await step(remainingMs);
    } catch (error) {
      const hasTimedOut = performance.now() + RETRY_DELAY_MS >= deadline;
      if (!(error instanceof NodeError) || error.reason === 'BACKUP_UNDER_WAY' || hasTimedOut) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
  }
  return undefined;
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

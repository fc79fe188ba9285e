/**
 * Deletes old snapshots. The log is kept, so every restore point stays available and only takes longer to reach. Runs and
 * pages are kept too, because later snapshots share them. All functions reject with ArchiveError.
 */
import { type ArchivedLog } from './archived-log';
import { ArchivedSnapshots, type ExpiredRange, isInRange, type SnapshotManifest } from './archived-snapshots';

export interface ExpiryPlan {
  readonly log: ArchivedLog;
  /** The log time before which objects expire. */
  readonly before: number;
  /** The range that this run declares as expired, if there is a new one. */
  readonly range: ExpiredRange | undefined;
  /** The snapshots to delete, including those that an interrupted run has left. */
  readonly snapshots: readonly SnapshotManifest[];
}

/** Chooses the snapshots of a group that no restore to the log time `before` or later would use. Writes nothing. */
export async function planExpiry(log: ArchivedLog, before: number): Promise<ExpiryPlan> {
  const head = await log.extent();
  if (!head) return { log, before, range: undefined, snapshots: [] };
  const store = new ArchivedSnapshots(log);
  const earlierRange = await store.expiredRange();
  const leftovers: SnapshotManifest[] = [];
  const old: SnapshotManifest[] = [];
  for await (const index of store.storedIndexes()) {
    // Before rules version 9, each manifest lists every run. Thousands of them would not fit into memory.
    const manifest = { ...(await store.manifest(index)), attachments: [] };
    if (isInRange(index, earlierRange)) leftovers.push(manifest);
    // A snapshot can be uploaded before the log that leads to it, and a restore cannot use it until then.
    else if (manifest.last.time >= before || index > head.last.index) break;
    else if (index + 1 >= head.first.index) old.push(manifest);
  }
  // If the log does not begin with the first entry, the oldest snapshot is the only way to the early restore points.
  const base = head.first.index > 1 ? old.shift() : undefined;
  const successor = old.pop();
  if (!successor || old.length === 0) return { log, before, range: undefined, snapshots: leftovers };
  // The older snapshots are the fallback for a damaged one, so they are deleted only if their successor is intact.
  for await (const part of store.readFiles(await store.manifest(successor.last.index))) void part;
  await assertNoGap(log, head.first.index, successor.last.index);
  const range = { after: earlierRange?.after ?? base?.last.index ?? 0, before: successor.last.index };
  // If the original base is lost, the range would cover the snapshot that has taken its place.
  if (base && isInRange(base.last.index, range)) throw store.missing(range.after);
  return { log, before, range, snapshots: [...leftovers, ...old] };
}

/** After a gap in the log, the old snapshots would be the only way to their restore points. */
async function assertNoGap(log: ArchivedLog, firstIndex: number, lastIndex: number): Promise<void> {
  let next = firstIndex;
  for await (const name of log.objects(firstIndex)) {
    while (next <= Math.min(name.lastIndex, lastIndex))
      next = (name.firstIndex <= next ? name : await log.objectWith(next)).lastIndex + 1;
    if (next > lastIndex) return;
  }
  throw log.missing(next, lastIndex);
}

/** Carries out a plan. If it is interrupted, the archive is intact and the next run finishes the work. */
export async function expire({ log, before, range, snapshots }: ExpiryPlan): Promise<void> {
  const store = new ArchivedSnapshots(log);
  if (range) await store.markExpired(range);
  for (const manifest of snapshots) await store.delete(manifest);
  // The intent of the last upload stays, because a copy of the cluster may have listed the log before that upload.
  const archivedIndex = await log.heads.indexAt(before, Number.MAX_SAFE_INTEGER);
  for await (const key of log.intents.keysBefore(archivedIndex)) await log.archive.store.delete(key);
  for await (const key of log.heads.supersededKeys(before)) await log.archive.store.delete(key);
}

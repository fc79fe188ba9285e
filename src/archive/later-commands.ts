import { systemCommandsOf } from '../group/storage/system-commands';
import type { Command } from '../ledger/commands/commands';
import type { Archive } from './archive';
import { type ArchiveError, returnObjectError } from './archive-error';
import type { Head } from './archived-heads';
import { ArchivedLog } from './archived-log';
import type { GroupPlan } from './restore-source';

/**
 * Yields the system commands that a restore leaves out. A damaged object may be the very reason for the restore point,
 * so it is reported and skipped. Rejects with ArchiveError if the archive cannot be reached.
 */
export async function* laterSystemCommands(
  { log, end, head }: GroupPlan,
  onUnreadable: (error: ArchiveError) => void,
): AsyncGenerator<Command, void, undefined> {
  let next = end.lastIndex + 1;
  for await (const name of log.objects(next)) {
    if (next > head.last.index) return;
    if (name.lastIndex < next) continue;
    if (name.firstIndex > next) onUnreadable(log.missing(next, name.firstIndex - 1));
    const object = await log.load(name).catch(returnObjectError);
    if (object instanceof Error) onUnreadable(object);
    else for (const { header, batch } of object.entries) if (header.index >= next) yield* systemCommandsOf(batch);
    next = name.lastIndex + 1;
  }
  if (next <= head.last.index) onUnreadable(log.missing(next, head.last.index));
}

/** Whether another cluster, such as that of an earlier restore, has gone on after `head`, with its own changes of access. */
export async function hasLaterCluster(
  archive: Archive,
  clusterId: string,
  head: Pick<Head, 'completeUntil'>,
): Promise<boolean> {
  for (const other of await archive.clusters()) {
    if (other === clusterId) continue;
    const newest = await new ArchivedLog(archive, other, 0).heads.newest().catch(returnObjectError);
    if (newest instanceof Error || (newest && newest.completeUntil > head.completeUntil)) return true;
  }
  return false;
}

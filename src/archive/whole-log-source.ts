import { readHeader } from '../log/batch';
import { boundaryAfter, continuityViolation, INITIAL_BOUNDARY } from '../log/continuity';
import { type BackedUpEntries, type BackupSource } from '../raft/backup';
import { type Archive } from './archive';
import { ArchiveError } from './archive-error';
import { ArchivedHistory } from './archived-history';
import { ArchivedLog } from './archived-log';

const READ_BYTES = 1 << 20;

/**
 * Extends the log of each ledger partition in a backup back to its first entry. The entries come from the archive of the
 * backup's cluster, and of the clusters from which it was restored. Reads reject with ArchiveError.
 */
export function withWholeLog(
  source: BackupSource,
  archive: Archive,
  partitions = source.header.partitions,
): BackupSource {
  if (source.header.group >= Math.max(partitions, 1)) return source;
  return {
    header: { ...source.header, before: INITIAL_BOUNDARY },
    snapshot: () => source.snapshot(),
    async *entries() {
      yield* entriesBefore(source, archive);
      yield* source.entries();
    },
    async next() {
      const next = await source.next?.();
      return next && withWholeLog(next, archive, partitions);
    },
  };
}

async function* entriesBefore(
  { header }: BackupSource,
  archive: Archive,
): AsyncGenerator<BackedUpEntries, void, undefined> {
  const { clusterId, group, before } = header;
  const history = new ArchivedHistory(new ArchivedLog(archive, clusterId, group), () => before);
  const failure = (problem: string): ArchiveError =>
    new ArchiveError(
      `${archive.url} does not have the whole log of partition ${group} of cluster ${clusterId}: ${problem}.`,
    );
  let end = INITIAL_BOUNDARY;
  while (end.index < before.index) {
    const batches = await history.batches(end.index + 1, READ_BYTES);
    if (batches.length === 0) throw failure(`entry ${end.index + 1} is missing`);
    for (const { batch, outcomes } of batches.slice(0, before.index - end.index)) {
      const entry = readHeader(batch);
      const problem = continuityViolation(end, entry, group);
      if (problem) throw failure(problem);
      end = boundaryAfter(entry);
      yield { batches: [batch], outcomes };
    }
  }
  if (!end.hash.equals(before.hash)) throw failure(`entry ${end.index} differs from the one in the backup`);
}

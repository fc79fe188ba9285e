import { ArchiveUnavailableError } from '../../archive/archive-error';
import { timeText } from '../../archive/restore-point';
import { chooseCluster } from '../../archive/restore-source';
import { type ArchivedGroupReport, verifyArchive } from '../../archive/verify-archive';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { type ArchiveOptions, withArchive } from './archive-options';
import type { Printer } from './printer';

/** Checks an archive and prints the result. Resolves to true if it is intact. */
export function printArchiveCheck(from: string, options: ArchiveOptions, printer: Printer): Promise<boolean> {
  return withArchive('--from', from, options, async (archive) => {
    const clusterId = await chooseCluster(archive, options.cluster);
    const damage = new Set<string>();
    const notes: string[] = [];
    const doubts: string[] = [];
    const gaps: string[] = [];
    const groups = await verifyArchive(archive, clusterId, {
      onDamage: (description) => {
        if (!damage.has(description)) printer.print({ type: 'damage', what: description }, `damage: ${description}`);
        damage.add(description);
      },
      onNote: (description) => notes.push(description),
      onGap: (description) => gaps.push(description),
      onDoubt: (description) => doubts.push(description),
      onProgress: printer.progress,
    }).catch((cause: unknown) => {
      if (!(cause instanceof ArchiveUnavailableError)) throw cause;
      throw new ArchiveUnavailableError(`${cause.message} The check is incomplete; run it again.`, { cause });
    });
    notes.push(...gaps, ...doubts);
    const isClean = damage.size === 0 && gaps.length === 0 && doubts.length === 0;
    const lack = gaps.length > 0 ? 'INCOMPLETE: it lacks older history' : 'UNCERTAIN: it may mix two histories';
    const failure = damage.size > 0 ? `DAMAGED: ${damage.size} faults` : lack;
    const range = damage.size === 0 ? restorableRange(groups) : undefined;
    const lines = [
      `cluster ${clusterId} in ${archive.url}`,
      ...groups.map(groupLine),
      ...notes.map((note) => `note: ${note}`),
      ...(range ? [rangeLine(range)] : []),
      isClean ? 'clean' : failure,
    ];
    printer.print(
      { type: 'summary', clean: isClean, damaged: damage.size, clusterId, ...range, groups, notes },
      lines.join('\n'),
    );
    return isClean;
  });
}

/** In a young archive, one partition can end before another begins. */
function rangeLine({ from, until }: Record<'from' | 'until', string>): string {
  return from <= until
    ? `it can be restored to any time from ${from} until ${until}`
    : 'no time is archived in all partitions yet, so it can be restored only without --until';
}

function restorableRange(groups: readonly ArchivedGroupReport[]): Record<'from' | 'until', string> {
  const partitions = groups.filter(({ group }) => group < FIRST_STREAM_GROUP);
  // A restore keeps only the entries before the given time, so the earliest possible time is just after the first
  // entry.
  const from = Math.max(...partitions.map((partition) => partition.from ?? 0)) + 1;
  return { from: timeText(from), until: timeText(Math.min(...partitions.map(({ until }) => until ?? 0))) };
}

function groupLine({ group, firstIndex, lastIndex, nextOffset, objects, snapshots }: ArchivedGroupReport): string {
  return `group ${group}: entries ${firstIndex} to ${lastIndex} in ${objects} objects, next offset ${nextOffset}, ${snapshots} snapshots`;
}

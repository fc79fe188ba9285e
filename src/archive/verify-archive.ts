/** Checks every object of a cluster's archive, without writing anything. */
import { type BatchHeader } from '../log/batch';
import { boundaryAfter, continuityViolation } from '../log/continuity';
import { type LogBoundary } from '../log/log-store';
import { type Archive } from './archive';
import { ArchiveError, MissingKeyError } from './archive-error';
import { ArchivedLog, type Head, streamGroupsOf } from './archived-log';
import { ArchivedSnapshots } from './archived-snapshots';
import { type LogObjectName } from './log-object';
import { requireHead } from './restore-source';

export interface ArchivedGroupReport {
  readonly group: number;
  readonly objects: number;
  readonly snapshots: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly nextOffset: number;
  /** The earliest and the latest log time at which a restore can end, in microseconds. Undefined if unknown. */
  readonly from: number | undefined;
  readonly until: number | undefined;
}

export interface ArchiveObserver {
  readonly onDamage: (description: string) => void;
  readonly onProgress: (done: number, total: number, description: string) => void;
}

export async function verifyArchive(
  archive: Archive,
  clusterId: string,
  observer: ArchiveObserver,
): Promise<readonly ArchivedGroupReport[]> {
  const groups = new Set([0, ...(await archive.groups(clusterId))]);
  const reports: ArchivedGroupReport[] = [];
  for (const group of groups) {
    const verifier = new GroupVerifier(new ArchivedLog(archive, clusterId, group), observer);
    reports.push(await verifier.run());
    // Check every partition, so that a partition is reported even if its whole folder is missing.
    for (let partition = 0; partition < (verifier.head?.partitions ?? 0); partition++) groups.add(partition);
    for (const stream of verifier.head ? streamGroupsOf(verifier.head) : []) groups.add(stream);
  }
  return reports.sort((a, b) => a.group - b.group);
}

class GroupVerifier {
  head: Head | undefined;
  /** The last entry of each snapshot, by index. */
  private readonly snapshotEnds = new Map<number, LogBoundary>();
  private readonly snapshots: ArchivedSnapshots;
  /** The last entry that was read intact. */
  private end: LogBoundary | undefined;

  constructor(
    private readonly log: ArchivedLog,
    private readonly observer: ArchiveObserver,
  ) {
    this.snapshots = new ArchivedSnapshots(log);
  }

  async run(): Promise<ArchivedGroupReport> {
    const { log } = this;
    await this.check(async () => void (this.head = (await requireHead(log)).head));
    await this.verifySnapshots();
    const objects = await this.verifyLog();
    const { first, last, completeUntil } = this.head ?? {};
    const baseSnapshot = [...this.snapshotEnds.values()].find(({ index }) => index + 1 >= (first?.index ?? 0));
    const from = first?.index === 1 ? first.time : baseSnapshot?.time;
    if (first && from === undefined) {
      this.report(
        log.archive.error(log.folder, `begins with entry ${first.index}, and has no snapshot to restore from`),
      );
    }
    return {
      group: log.group,
      objects,
      snapshots: this.snapshotEnds.size,
      firstIndex: first?.index ?? 0,
      lastIndex: last?.index ?? 0,
      nextOffset: last?.nextOffset ?? 0,
      from,
      until: completeUntil,
    };
  }

  private async verifySnapshots(): Promise<void> {
    const checkedFileNames = new Set<string>();
    const listedIndexes = new Set([0]);
    const expectedIndexes = new Set([this.head?.snapshotIndex ?? 0]);
    for await (const index of this.snapshots.indexes()) {
      listedIndexes.add(index);
      await this.check(async () => {
        const { last, file, attachments, previous } = await this.snapshots.manifest(index);
        expectedIndexes.add(previous);
        this.snapshotEnds.set(index, last);
        for (const next of [file, ...attachments].filter(({ name }) => !checkedFileNames.has(name))) {
          checkedFileNames.add(next.name);
          await this.check(async () => {
            for await (const part of this.snapshots.readFile(next)) void part;
          });
        }
      });
    }
    for (const index of expectedIndexes) if (!listedIndexes.has(index)) this.report(this.snapshots.missing(index));
  }

  /**
   * Verifies all log objects.
   * @returns the number of log objects
   */
  private async verifyLog(): Promise<number> {
    const { log, head } = this;
    let objects = 0;
    let lastCoveredIndex = head && head.first.index - 1;
    for await (const name of log.objects(0)) {
      objects += 1;
      const next = (lastCoveredIndex ?? Infinity) + 1;
      // An overlapping object that is listed later may close the gap.
      if (name.firstIndex > next) await this.check(async () => this.verifyObject(await log.objectWith(next)));
      await this.check(() => this.verifyObject(name));
      lastCoveredIndex = Math.max(lastCoveredIndex ?? 0, name.lastIndex);
      this.observer.onProgress(lastCoveredIndex, head?.last.index ?? 0, `group ${log.group}`);
    }
    if (head && (lastCoveredIndex ?? 0) < head.last.index)
      this.report(log.missing((lastCoveredIndex ?? 0) + 1, head.last.index));
    return objects;
  }

  private async verifyObject(name: LogObjectName): Promise<void> {
    const { log } = this;
    for (const { header } of (await log.load(name)).entries) {
      const problem = this.findContradiction(header);
      if (header.index > (this.end?.index ?? 0)) this.end = boundaryAfter(header);
      if (problem) this.report(log.archive.error(log.keyOf(name), `has an entry ${header.index} that ${problem}`));
    }
  }

  private findContradiction(header: BatchHeader): string | undefined {
    const { end, head } = this;
    const differsFromBoundary = (other: LogBoundary | undefined): boolean =>
      other?.index === header.index && !other.hash.equals(header.hash);
    if (differsFromBoundary(end)) return 'differs from that in another object';
    if (differsFromBoundary(head?.last)) return 'differs from that in the head';
    if (differsFromBoundary(this.snapshotEnds.get(header.index))) return 'differs from that in the snapshot';
    const problem = end?.index === header.index - 1 ? continuityViolation(end, header, this.log.group) : undefined;
    return problem && `does not continue the log: ${problem}`;
  }

  private async check(step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      // Nothing can be checked without the encryption key, but a missing key is not damage to the archive.
      if (!(error instanceof ArchiveError) || (error instanceof MissingKeyError && !this.head)) throw error;
      this.report(error);
    }
  }

  private report({ message }: ArchiveError): void {
    this.observer.onDamage(message);
  }
}

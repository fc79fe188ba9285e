/** Checks every object of a cluster's archive, and the log that it inherits from earlier clusters, without writing anything. */
import { FIRST_STREAM_GROUP } from '../ledger/metadata/catalog-table';
import { type BatchHeader, BatchKind } from '../log/batch';
import { boundaryAfter, continuityViolation } from '../log/continuity';
import { type LogBoundary } from '../log/log-store';
import { BackupError, readHistory } from '../raft/backup';
import { type Attachment } from '../raft/snapshot';
import { type Archive } from './archive';
import {
  type ArchiveError,
  ArchiveUnavailableError,
  isObjectError,
  MissingKeyError,
  returnObjectError,
} from './archive-error';
import { ArchiveIdentity } from './archive-identity';
import { findSpanBefore, type Span } from './archived-history';
import { ArchivedLog, type Extent, streamGroupsOf } from './archived-log';
import { ArchivedSnapshots, isInRange } from './archived-snapshots';
import { type LogObjectName } from './log-object';
import { OlderHistory } from './older-history';
import { timeText } from './restore-point';
import { planRestore, requireHead } from './restore-source';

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
  /** Reports a limit of the archive that is not damage. */
  readonly onNote?: (description: string) => void;
  /** Reports that a restore would lack a part of the ledger's history. */
  readonly onGap?: (description: string) => void;
  /** Reports that the partitions may have different histories, although a restore would accept them. */
  readonly onDoubt?: (description: string) => void;
  readonly onProgress: (done: number, total: number, description: string) => void;
}

export async function verifyArchive(
  archive: Archive,
  clusterId: string,
  observer: ArchiveObserver,
): Promise<readonly ArchivedGroupReport[]> {
  const groups = new Set([0, ...(await archive.groups(clusterId))]);
  const reports: ArchivedGroupReport[] = [];
  const damage = new Set<string>();
  const gaps: string[] = [];
  const onDamage = (description: string): void => {
    damage.add(description);
    observer.onDamage(description);
  };
  for (const group of groups) {
    const log = new ArchivedLog(archive, clusterId, group);
    const verifier = new GroupVerifier(log, { ...observer, onDamage, onGap: (gap) => gaps.push(gap) });
    reports.push(await verifier.run());
    // Check every partition, so that a partition is reported even if its whole folder is missing.
    for (let partition = 0; partition < (verifier.head?.partitions ?? 0); partition++) groups.add(partition);
    for (const stream of verifier.head ? streamGroupsOf(verifier.head) : []) groups.add(stream);
  }
  if (gaps.length > 0) await verifyOlderHistory(new OlderHistory(archive, clusterId), gaps, { ...observer, onDamage });
  const momentTime = damage.size === 0 ? await verifyRestorePlan(archive, clusterId, observer) : undefined;
  const withinMoment = (report: ArchivedGroupReport): ArchivedGroupReport =>
    report.group === 0 && momentTime !== undefined
      ? { ...report, until: Math.min(report.until ?? 0, momentTime) }
      : report;
  return reports.map(withinMoment).sort((a, b) => a.group - b.group);
}

/** Checks the rows that stand in for the missing start of the ledger's log. */
async function verifyOlderHistory(
  history: OlderHistory,
  gaps: readonly string[],
  observer: ArchiveObserver,
): Promise<void> {
  try {
    const manifest = await history.manifest();
    if (manifest) await readHistory(history.read(manifest));
    for (const gap of gaps) {
      if (manifest) observer.onNote?.(`${gap} The embedded Postgres of ${timeText(manifest.time)} has their history.`);
      else
        observer.onGap?.(
          `${gap} Nor does it have their history, so a restored cluster has no statements or reports without the original's database.`,
        );
    }
  } catch (error) {
    if (!isObjectError(error) && !(error instanceof BackupError)) throw error;
    observer.onDamage(error.message);
  }
}

/**
 * Intact groups may still not fit together. The check is the restore's own, so that the two cannot disagree.
 * @returns the time of the moment at which a restore would end
 */
async function verifyRestorePlan(
  archive: Archive,
  clusterId: string,
  observer: ArchiveObserver,
): Promise<number | undefined> {
  const plan = await planRestore(archive, clusterId, undefined).catch(returnObjectError);
  if (isObjectError(plan)) observer.onDamage(plan.message);
  else if (plan.historyWarning !== undefined) observer.onDoubt?.(plan.historyWarning);
  return isObjectError(plan) ? undefined : plan.momentTime;
}

class GroupVerifier {
  head: Extent | undefined;
  /** The last entry of each snapshot, by index. */
  private readonly snapshotEnds = new Map<number, LogBoundary>();
  private readonly snapshots: ArchivedSnapshots;
  /** The last entry that was read intact. */
  private end: LogBoundary | undefined;
  /** Whether the log has the entry with which a restore or a recovery begins a new cluster. */
  private isRestored = false;

  constructor(
    private readonly log: ArchivedLog,
    private readonly observer: ArchiveObserver,
  ) {
    this.snapshots = new ArchivedSnapshots(log);
  }

  async run(): Promise<ArchivedGroupReport> {
    const { log } = this;
    await this.check(async () => void (this.head = (await requireHead(log)).head));
    for (const key of [log.heads.copyKey, ...(await log.heads.usedKeys())]) await this.check(() => log.heads.find(key));
    if (log.group === 0) await this.verifyIdentity();
    await this.verifySnapshots();
    const objects = await this.verifyLog(this.head?.first.index);
    if (this.head) await this.verifyEarlierClusters(this.head.first);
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

  /** Returns whether the archive is known to have been empty when this cluster began to use it. */
  private async verifyIdentity(): Promise<boolean> {
    const identity = new ArchiveIdentity(this.log.archive, this.log.clusterId);
    let wasEmpty = false;
    for (const id of await identity.ids()) wasEmpty = (await this.check(() => identity.read(id)))?.wasEmpty || wasEmpty;
    return wasEmpty;
  }

  /** Follows the hash chain back through the clusters from which this one was restored. */
  private async verifyEarlierClusters(first: Span['first']): Promise<void> {
    if (first.index === 1) return;
    const { log, observer } = this;
    const span = await findSpanBefore(log, first).catch(returnObjectError);
    if (span && !isObjectError(span)) {
      const earlier = new GroupVerifier(span.log, observer);
      await earlier.verifyLog(span.first.index, span.lastIndex);
      return earlier.verifyEarlierClusters(span.first);
    }
    const gap = `begins with entry ${first.index}, and the archive does not have the entries before it`;
    // The records that a stream has dropped before the archive began were meant to go.
    const onMissing = log.group < FIRST_STREAM_GROUP ? observer.onGap : observer.onNote;
    if (!this.isRestored || (await this.verifyIdentity()))
      return onMissing?.(log.archive.error(log.folder, gap).message);
    if (span) this.report(span);
    this.report(
      log.archive.error(log.folder, `${gap}. Put back the folder of the cluster from which this one was restored`),
    );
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
        await this.verifyFiles([file, ...attachments], checkedFileNames);
      });
    }
    const expired = await this.snapshots.expiredRange();
    if (expired) expectedIndexes.add(expired.after).add(expired.before);
    for (const index of expectedIndexes)
      if (!listedIndexes.has(index) && !isInRange(index, expired)) this.report(this.snapshots.missing(index));
  }

  private async verifyFiles(files: readonly Attachment[], checkedNames: Set<string>): Promise<void> {
    for (const file of files.filter(({ name }) => !checkedNames.has(name))) {
      checkedNames.add(file.name);
      await this.check(async () => {
        for await (const part of this.snapshots.readFile(file)) void part;
        await this.verifyFiles(await this.snapshots.listedIn(file), checkedNames);
      });
    }
  }

  /**
   * Verifies the log objects up to the one that contains `lastIndex`.
   * @returns the number of log objects
   */
  private async verifyLog(firstIndex: number | undefined, lastIndex = Infinity): Promise<number> {
    const { log, head } = this;
    let objects = 0;
    let lastCoveredIndex = firstIndex === undefined ? undefined : firstIndex - 1;
    for await (const name of log.objects(0)) {
      objects += 1;
      const next = (lastCoveredIndex ?? Infinity) + 1;
      // An overlapping object that is listed later may close the gap.
      if (name.firstIndex > next) await this.check(async () => this.verifyObject(await log.objectWith(next)));
      await this.check(() => this.verifyObject(name));
      lastCoveredIndex = Math.max(lastCoveredIndex ?? 0, name.lastIndex);
      this.observer.onProgress(lastCoveredIndex, head?.last.index ?? 0, `group ${log.group}`);
      if (lastCoveredIndex >= lastIndex) break;
    }
    if (head && (lastCoveredIndex ?? 0) < head.last.index)
      this.report(log.missing((lastCoveredIndex ?? 0) + 1, head.last.index));
    return objects;
  }

  private async verifyObject(name: LogObjectName): Promise<void> {
    const { log } = this;
    for (const { header } of (await log.load(name)).entries) {
      const problem = this.findContradiction(header);
      this.isRestored ||= this.beginsNewCluster(header);
      if (header.index > (this.end?.index ?? 0)) this.end = boundaryAfter(header);
      if (problem) this.report(log.archive.error(log.keyOf(name), `has an entry ${header.index} that ${problem}`));
    }
  }

  /** An elected leader begins its term with an empty entry. Only a restore begins a term with a configuration. */
  private beginsNewCluster({ kind, term, index }: BatchHeader): boolean {
    return kind === BatchKind.Configuration && term > ((this.end ?? this.snapshotEnds.get(index - 1))?.term ?? 0);
  }

  private findContradiction(header: BatchHeader): string | undefined {
    const { end, head } = this;
    const differsFromBoundary = (other: Extent['last'] | undefined): boolean =>
      other?.index === header.index && other.hash?.equals(header.hash) === false;
    if (differsFromBoundary(end)) return 'differs from that in another object';
    if (differsFromBoundary(head?.last)) return 'differs from that in the head';
    if (differsFromBoundary(this.snapshotEnds.get(header.index))) return 'differs from that in the snapshot';
    const problem = end?.index === header.index - 1 ? continuityViolation(end, header, this.log.group) : undefined;
    return problem && `does not continue the log: ${problem}`;
  }

  private async check<T>(step: () => Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      // Nothing can be checked without the encryption key, but a missing key is not damage to the archive.
      if (!isObjectError(error) || (error instanceof MissingKeyError && !this.head)) throw error;
      const { archive, clusterId } = this.log;
      if (!(await archive.clusters()).includes(clusterId))
        throw new ArchiveUnavailableError(`${archive.url}${clusterId}/ disappeared during the check. Mount it again.`);
      this.report(error);
      return undefined;
    }
  }

  private report({ message }: ArchiveError): void {
    this.observer.onDamage(message);
  }
}

import { readHeader } from '../../log/batch';
import { LogDamageError, LogRangeError } from '../../log/log-errors';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';
import { checkAt, type Pace, pacedFile, type ScrubPass } from '../../log/repair/scrub';
import { OUTCOMES_SUFFIX } from '../../log/segment-files';
import type { SegmentView } from '../../log/segmented-log';
import { SnapshotError, SnapshotReader, type StoredSnapshot } from '../../raft/snapshot';
import type { StableStore } from '../../raft/stable';
import { withOutcomes } from './batch-outcomes';
import type { GroupStorage } from './group-storage';
import { LogRepair, type LogRepairOptions } from './log-repair';
import { firstMissingOutcome, OutcomeDamageError, type OutcomeManager } from './outcome-manager';

export interface GroupScrubOptions extends LogRepairOptions {
  readonly storage: GroupStorage;
  readonly stable: StableStore;
  readonly outcomes: OutcomeManager;
  readonly appliedIndex: () => number;
}

const READ_BYTES = 256 << 10;
/** Replication and applying wait for this many attempts to repair the entries that they need, or about ten seconds. */
const AWAITED_LOG_ATTEMPTS = 9;

/** Checks each kind of file of an open group, and repairs what the scrub or a reader finds damaged. */
export class GroupScrub {
  constructor(private readonly options: GroupScrubOptions) {
    const { log, repairs } = options.storage;
    log.damage.subscribe((_, error) => this.repairSegment(error));
    log.damage.awaitRepair = (file) => repairs.wait(file, AWAITED_LOG_ATTEMPTS);
  }

  passes(): ScrubPass[] {
    const { log, ids, pages, snapshots } = this.options.storage;
    return [
      (pace) => log.scrubPass(pace),
      ...ids.scrubPasses(),
      (pace) =>
        snapshots.list().map((snapshot) => checkAt(snapshot.meta.index, () => this.checkSnapshot(snapshot, pace))),
      (pace) =>
        log.segmentViews().map((segment) => checkAt(segment.firstIndex, () => this.checkOutcomes(segment, pace))),
      () => [() => this.checkOpenFiles(), () => this.replaceLostSnapshot()],
      ...pages.scrubPasses(),
    ];
  }

  private repairSegment(error: LogDamageError): void {
    const { log, repairs } = this.options.storage;
    const { file } = error.damage;
    const repair = new LogRepair(this.options, error);
    repairs.start(file, error.message, () =>
      log.replaceSegment(file, async (replacement) => {
        // A truncation may have removed the entries that were missing.
        const isKnown = repair.missing !== error.damage && repair.missing.toIndex <= replacement.end.index;
        if (!isKnown && (await repair.locally(replacement))) return;
        if ((await repair.fromPeers(replacement)) !== 'repaired')
          throw new LogDamageError(repair.missing, 'No peer has sent a good copy.');
      }),
    );
  }

  /** A snapshot is repaired by taking a new one, because the state in memory is intact. */
  private async checkSnapshot(snapshot: StoredSnapshot, pace: Pace): Promise<void> {
    const { snapshots, snapshotter, repairs } = this.options.storage;
    const path = snapshots.pathOf(snapshot.file);
    try {
      const open = () => Promise.resolve(pacedFile(this.options.files, path, pace));
      await SnapshotReader.use({ open }, path, (reader) => {
        snapshots.checkIdentity(snapshot, reader);
        return reader.verify();
      });
    } catch (error) {
      if (!(error instanceof SnapshotError) || (error.code !== 'DAMAGED' && error.code !== 'MISSING')) throw error;
      if (!snapshots.has(snapshot)) return;
      repairs.start(path, error.message, async () => {
        await snapshots.check(snapshot);
        if (snapshotter.newestIndex < snapshot.meta.index) await snapshotter.take();
      });
    }
  }

  /** After a start without its newest snapshot, a node takes a new one as soon as it has replayed that far. */
  private async replaceLostSnapshot(): Promise<void> {
    const { storage, stable, group, appliedIndex } = this.options;
    const { snapshots, snapshotter, repairs } = storage;
    const { index = 0, file = '' } = stable.snapshot(group) ?? {};
    if (index === 0 || appliedIndex() < index || snapshots.list().some((snapshot) => snapshot.file === file)) return;
    const take = async (): Promise<void> => void (await snapshotter.take());
    // With a newer snapshot, only the pointer is outdated, which a crash can cause too.
    if (snapshotter.newestIndex >= index) await take();
    else repairs.start(snapshots.pathOf(file), 'The snapshot was missing or unusable when the node started.', take);
  }

  /** The node writes to these files through descriptors, so it would notice their loss only at its next start. */
  private async checkOpenFiles(): Promise<void> {
    const { outcomes, repairs } = this.options.storage;
    for (const file of outcomes.deletedFiles())
      repairs.start(file, 'The file is missing.', () => outcomes.restoreDeletedFile(file));
    const votes = this.options.stable.voteFile(this.options.group);
    const file = await votes.damagedFile();
    if (file !== undefined)
      repairs.start(file, 'The file does not have the votes that were written to it.', () => votes.restoreFile());
  }

  private async checkOutcomes(segment: SegmentView, pace: Pace): Promise<void> {
    const { repairs } = this.options.storage;
    const { value: first } = await this.damagedOutcomes(segment, pace).next();
    if (!first) return;
    repairs.start(segment.path + OUTCOMES_SUFFIX, first.message, async () => {
      for await (const damage of this.damagedOutcomes(segment, () => Promise.resolve())) {
        if (repairs.isStopped || !(await this.options.outcomes.repair(damage))) throw damage;
      }
      await this.options.storage.outcomes.sync();
    });
  }

  /** Yields an error for each applied batch of the segment that has a corrupt or missing outcome. */
  private async *damagedOutcomes(
    { firstIndex, lastIndex }: SegmentView,
    pace: Pace,
  ): AsyncGenerator<OutcomeDamageError, undefined> {
    const { storage, appliedIndex } = this.options;
    const end = Math.min(lastIndex, appliedIndex()) + 1;
    try {
      for (let index = firstIndex; index < end;) {
        const batches = (await storage.log.read(index, READ_BYTES)).slice(0, end - index);
        if (batches.length === 0) return;
        index += batches.length;
        for (const batch of (await this.findDamagedOutcome(batches)) ? batches : []) {
          const damage = await this.findDamagedOutcome([batch]);
          if (damage) yield damage;
        }
        await pace(batches.reduce((sum, batch) => sum + batch.length + readHeader(batch).count * OUTCOME_ROW_BYTES, 0));
      }
    } catch (error) {
      // Dropped entries need no outcomes. A damaged segment has been reported, and the next pass checks its outcomes.
      if (!(error instanceof LogRangeError) && !(error instanceof LogDamageError)) throw error;
    }
  }

  private async findDamagedOutcome(batches: readonly Buffer[]): Promise<OutcomeDamageError | undefined> {
    const { outcomes: manager } = this.options;
    try {
      for await (const { batch, header, outcomes } of withOutcomes(batches, manager.read.bind(manager))) {
        const missing = header.count === 0 ? -1 : firstMissingOutcome(batch, outcomes);
        if (missing >= 0) return manager.damageAt(header.baseOffset + missing);
      }
      return undefined;
    } catch (error) {
      if (error instanceof OutcomeDamageError) return error;
      throw error;
    }
  }
}

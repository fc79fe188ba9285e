/** Runs the checks of the audit one after another, and remembers what each has found. See docs/audit.md. */
import { NodeError } from '../errors/node-error';
import { type ScannedBooks } from '../ledger/audit/books-scan';
import { type AuditContext, partitionsOf } from './audit-context';
import { type Difference } from './difference';
import { checkHistory } from './history/history-check';
import { checkInTransit } from './in-transit-check';
import { type LossGuard } from './loss-guard';
import { checkProgress } from './progress-check';
import { differencesIn, scanPartition } from './partition-check';
import { ProjectionCheck } from './projection-check';

/** The steps of one run. */
export interface AuditSteps {
  /** Receives the name of the audit's next step, such as `the books of partition 2`. */
  onStep(name: string): void;
  /** Gets a step that could not be done, and the reason. */
  onUnchecked(name: string, error: NodeError): void;
}

export type AuditRun = AuditContext & AuditSteps;

/** The results of the scans that the later checks need, by partition. */
export type Scans = ReadonlyMap<number, ScannedBooks>;

const MAX_DIFFERENCES_PER_STEP = 20;
const MAX_DIFFERENCES = 100;
/**
 * After a restart, a projection is paused until its partitions are open and it has tried again. While it is starting, one
 * partition can reach its position before the last one has created the views that every read needs.
 */
const MAX_PAUSE_WAIT_MS = 30_000;
const PAUSE_POLL_MS = 200;

/** A step that cannot be done keeps its earlier result, so that an outage neither raises nor ends an alarm. */
export class Audit {
  private readonly found = new Map<string, readonly Difference[]>();
  private readonly projection = new ProjectionCheck();

  /** @param guard undefined if the ledger has one partition */
  constructor(private readonly guard: Pick<LossGuard, 'check' | 'losses'> | undefined) {}

  get differences(): Difference[] {
    const all = [...(this.guard?.losses ?? []), ...[...this.found.values()].flat(), ...this.projection.differences];
    // Both partitions of a pair find the same difference.
    return [...new Map(all.map((difference) => [difference.message, difference])).values()].slice(0, MAX_DIFFERENCES);
  }

  /** Checks the money: lost entries, the partitions that this node holds, and their in-transit accounts. */
  async checkBooks(run: AuditRun): Promise<Scans> {
    const { ledger } = run;
    const { guard } = this;
    const scans = new Map<number, ScannedBooks>();
    for (const partition of partitionsOf(ledger)) {
      const [books, inTransit] = [
        `the books of partition ${partition}`,
        `what has passed through partition ${partition}`,
      ];
      if (guard) await attempt(run, `what partition ${partition} builds on`, () => guard.check(partition, run.isFull));
      if (!ledger.holds(partition)) {
        for (const name of [books, inTransit]) this.found.delete(name);
        continue;
      }
      await this.step(run, books, async () => {
        const scanned = await scanPartition(run, partition);
        scans.set(partition, scanned);
        return differencesIn(scanned, partition, ledger.readerOf(partition));
      });
      const handles = scans.get(partition)?.inTransit;
      if (handles) await this.step(run, inTransit, () => checkInTransit(run, partition, handles));
    }
    return scans;
  }

  /** The partitions are watched at the same time, because each may take many seconds. */
  async checkProgress(run: AuditRun, scans: Scans): Promise<void> {
    // Nothing can make progress while writes are refused.
    if (this.guard?.losses.length) return;
    const check = (partition: number): Promise<void> =>
      this.step(run, `the progress of partition ${partition}`, () =>
        checkProgress(run, partition, scans.get(partition)?.firstExpiry),
      );
    await Promise.all(partitionsOf(run.ledger).map(check));
  }

  checkProjection(run: AuditRun): Promise<void> {
    return attempt(run, 'the balances in Postgres', async () => {
      const deadline = run.time.now() + (run.isFull ? MAX_PAUSE_WAIT_MS : 0);
      const isReady = (): boolean => (run.projection()?.state ?? 'available') === 'available';
      while (!isReady() && run.time.now() < deadline) await run.pause(PAUSE_POLL_MS);
      await this.projection.run(run);
    });
  }

  /** Call this after `checkProjection`, because the history is added up against the balances. */
  async checkHistory(run: AuditRun): Promise<void> {
    if (run.projection() === undefined || this.projection.differences.length > 0) return;
    for (const partition of partitionsOf(run.ledger))
      await this.step(run, `the history of partition ${partition} in Postgres`, () => checkHistory(run, partition));
  }

  private step(run: AuditRun, name: string, check: () => Promise<readonly Difference[]>): Promise<void> {
    return attempt(
      run,
      name,
      async () => void this.found.set(name, (await check()).slice(0, MAX_DIFFERENCES_PER_STEP)),
    );
  }
}

async function attempt(run: AuditRun, name: string, work: () => Promise<void>): Promise<void> {
  run.onStep(name);
  try {
    await work();
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    run.onUnchecked(name, error);
  }
}

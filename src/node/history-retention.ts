/** Applies `--history-retention`: tells the projection which closed periods may leave its database. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { normaliseId } from '../ledger/commands/identifiers';
import { type Labels } from '../ledger/labels/labels';
import { readHeader } from '../log/batch';
import { type FetchSource } from '../log/fetched-batches';
import { type Ledger } from '../partitions/ledger';
import { type EventLog, systemClock } from '../platform/environment';
import { messageOf } from '../platform/error-text';
import { repeatWithoutOverlap } from '../platform/maintenance-timers';
import { LogSearch } from '../projection/adoption/log-search';
import { type LabelHeir, type RetiredClose } from '../projection/retirement/retirer';
import { retirableCloses, sealedCloses } from '../service/accounting/retirable-closes';

const CHECK_INTERVAL_MS = 5_000;
/** A refusal can take a report or a read of the archive, so it is repeated rarely unless there is a new close. */
const RETRY_INTERVAL_MS = 600_000;
const FETCH_BYTES = 1024 * 1024;
const LOOKUP_TIMEOUT_MS = 10_000;
/** The node does nothing else while it looks up this many transfers, which may be on disk. */
const TRANSFERS_PER_TURN = 128;

/** A partition whose rows this node writes. */
export interface WrittenPartition {
  readonly log: FetchSource;
  /** The first entry that is on this node's disk. */
  readonly firstLocalIndex: number;
  readonly retiredBefore: number;
  retire(closes: readonly RetiredClose[]): void;
}

interface RetentionParts {
  readonly ledger: Ledger;
  readonly retentionMs: number;
  readonly writtenPartitions: () => readonly WrittenPartition[];
  readonly events: EventLog;
}

export class HistoryRetention {
  private last = { key: '', retryAt: -Infinity };
  private isStopped = false;

  constructor(private readonly parts: RetentionParts) {}

  /** Returns a function that stops it. */
  start(): () => void {
    const stop = repeatWithoutOverlap(CHECK_INTERVAL_MS, () => this.check());
    return () => {
      this.isStopped = true;
      stop();
    };
  }

  async check(): Promise<void> {
    const why = await this.retireDueCloses().catch(messageOf);
    if (why !== undefined && !this.isStopped) this.parts.events.warn({ why }, 'closed periods cannot be retired yet');
  }

  /** Resolves to the reason why a period that is due has to stay. */
  private async retireDueCloses(): Promise<string | undefined> {
    const { ledger, retentionMs, writtenPartitions } = this.parts;
    const due = sealedCloses(ledger, systemClock.wallMicros() - retentionMs * 1_000);
    const end = due.at(-1)?.before ?? 0;
    const partitions = writtenPartitions().filter(({ retiredBefore }) => retiredBefore < end);
    const key = [end, sealedCloses(ledger, Infinity).length, partitions.length].join();
    if (partitions.length === 0 || (key === this.last.key && performance.now() < this.last.retryAt)) return undefined;
    this.last = { key, retryAt: performance.now() + RETRY_INTERVAL_MS };
    const { closes, obstacle } = await retirableCloses(ledger, due);
    const before = closes.at(-1)?.before ?? 0;
    for (const partition of partitions.filter(({ retiredBefore }) => retiredBefore < before)) {
      await this.readTrimmedLog(partition, before).catch((cause: unknown) => {
        throw new Error(`the database may have the only copy of their history: ${messageOf(cause)}`, { cause });
      });
      partition.retire(closes);
    }
    return obstacle;
  }

  /** Reads the entries to retire that are no longer on this node's disk, because an archive can have gaps. */
  private async readTrimmedLog(
    { log, firstLocalIndex, retiredBefore }: WrittenPartition,
    before: number,
  ): Promise<void> {
    if (firstLocalIndex === 1) return;
    const search = new LogSearch(log);
    const last = Math.min(firstLocalIndex - 1, await search.commitIndex());
    const start = retiredBefore === 0 ? 1 : (await search.first(last, ({ time }) => time >= retiredBefore)) - 1;
    for (let index = Math.max(1, start); index <= last;) {
      if (this.isStopped) throw new Error('the node is stopping');
      const { batches } = await log.fetch(index, FETCH_BYTES);
      if (batches.length === 0) throw new Error(`entry ${index} is not applied yet`);
      if (readHeader(batches.at(-1)!.batch).time >= before) return;
      index += batches.length;
    }
  }
}

/** Resolves to the labels with which these transfers were created. The projection needs them if it has retired their source. */
export async function inheritedLabels(
  ledger: Ledger,
  partition: number,
  heirs: readonly LabelHeir[],
): Promise<Labels[]> {
  const labelsOf = ({ offset, id }: LabelHeir): Labels | undefined => {
    const [reader, key, parts] = [ledger.readerOf(partition), normaliseId(id), { limit: 0, withOrigin: true }];
    const view = key && reader.transferById(key, parts);
    return (view?.offset === offset ? view : reader.transferAtOffset(offset, parts))?.origin?.labels;
  };
  const found: Labels[] = [];
  for (let at = 0; at < heirs.length; at += TRANSFERS_PER_TURN) {
    const page = heirs.slice(at, at + TRANSFERS_PER_TURN);
    for (const labels of await ledger.lookUp(LOOKUP_TIMEOUT_MS, () => page.map(labelsOf))) {
      if (!labels) throw new Error(`The ledger has no transfer at offset ${heirs[found.length]?.offset} yet.`);
      found.push(labels);
    }
    await nextTurn();
  }
  return found;
}

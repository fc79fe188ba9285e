import { BatchKind } from '../../../src/log/batch';
import { type OldEntry, readOldData } from '../../old-data/old-data';
import { History } from '../history';

/** The rules of the recording. Every release that the tests upgrade from knows them. */
const RULES = 4;

function newLog(partition: number): History {
  const log = new History(partition);
  log['time'] = 0;
  log.pollTimeoutMs = 500;
  log.switchRules(RULES);
  return log;
}

function append(log: History, entries: readonly OldEntry[]): void {
  for (const [partition, kind, count, text, time] of entries) {
    if (partition !== log.group) continue;
    const payload = [Buffer.from(text, 'base64')];
    if (kind === 'system') log.append(BatchKind.System, payload, 0, time);
    else log.append(BatchKind.Records, payload, count, time);
  }
}

/**
 * A ledger whose every day changes rows of the day before. Eight shops each make a sale and adjust a hold, and from the
 * second day on refund, post and label those of the day before. Each day also has a fee and a refused transaction.
 */
export class Marketplace {
  readonly logs: readonly History[];
  private readonly days: readonly OldEntry[][];
  private day = 0;

  /** @param count the number of partitions, which is 1 or 4 */
  constructor(count: number) {
    this.days = readOldData<Record<number, OldEntry[][]>>('marketplace')[count]!;
    this.logs = Array.from({ length: count }, (_, partition) => newLog(partition));
  }

  /** Adds the next of the three days to the logs. */
  trade(): void {
    const entries = this.days[this.day++]!;
    for (const log of this.logs) append(log, entries);
  }

  /** Returns a function that restores the logs as they are now. */
  backUp(): () => History[] {
    const entries = this.days.slice(0, this.day).flat();
    return () =>
      this.logs.map((old, partition) => {
        const log = newLog(partition);
        append(log, entries);
        log.appendRestore(old);
        return log;
      });
  }
}

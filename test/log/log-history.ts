import { readHeader } from '../../src/log/batch';
import type { LogBoundary, LogStore } from '../../src/log/log-store';
import { BatchChain, boundaryAfter, readWholeLog } from '../support/batch-chain';

/** The expected state of the log at one point in time. */
interface LogState {
  /** The boundary before `entries`. */
  readonly base: LogBoundary;
  readonly entries: readonly Buffer[];
  /** Entries up to this index may have been dropped. */
  readonly droppable: number;
}

const EMPTY: LogState = { base: new BatchChain().end, entries: [], droppable: 0 };

/**
 * A model of the operations on a log, as the sequence of states that the log may be in after a power loss. Each state
 * is one step after the previous one. States before the last acknowledged one are not allowed.
 */
export class LogHistory {
  private readonly moments: LogState[];

  constructor(
    moments: readonly LogState[] = [EMPTY],
    private acknowledged = 0,
    /** Index of the state that follows the most recent suffix truncation. */
    private cut = 0,
  ) {
    this.moments = [...moments];
  }

  /** Returns an independent copy, for exploring several continuations. */
  copy(): LogHistory {
    return new LogHistory(this.moments, this.acknowledged, this.cut);
  }

  get now(): LogState {
    return this.moments.at(-1)!;
  }

  get end(): LogBoundary {
    const last = this.now.entries.at(-1);
    return last ? boundaryAfter(last) : this.now.base;
  }

  append(batch: Buffer): void {
    this.moments.push({ ...this.now, entries: [...this.now.entries, batch] });
  }

  truncateSuffix(from: number): void {
    while (this.end.index >= from) this.moments.push({ ...this.now, entries: this.now.entries.slice(0, -1) });
    this.cut = this.moments.length - 1;
  }

  /**
   * The files may be removed before earlier appends are durable, so this also applies to unacknowledged earlier states.
   */
  truncatePrefix(upTo: number): void {
    this.moments.push(this.now);
    for (let at = Math.max(this.acknowledged, this.cut); at < this.moments.length; at++) {
      const moment = this.moments[at]!;
      this.moments[at] = { ...moment, droppable: Math.max(upTo, moment.droppable) };
    }
  }

  reset(base: LogBoundary): void {
    this.moments.push({ base, entries: [], droppable: base.index });
    this.cut = this.moments.length - 1;
  }

  /** @returns a function to call once all operations so far have been acknowledged as durable */
  acknowledgement(): () => void {
    const moment = this.moments.length - 1;
    return () => {
      this.acknowledged = Math.max(this.acknowledged, moment);
    };
  }

  /** Fails unless the log is in one of the allowed states. The history then continues from that state. */
  async expectFound(log: LogStore): Promise<void> {
    const found = await readWholeLog(log);
    const may = this.moments.slice(this.acknowledged);
    const moment = may.find((m) => isFoundAs(m, log, found));
    if (!moment) {
      const wanted = may.map((m) => describeEntries(m.entries)).join(' | ');
      throw new Error(`Found: ${log.firstIndex}… ${describeEntries(found)}. It may be one of: ${wanted}`);
    }
    this.moments.push(moment);
    this.acknowledged = this.moments.length - 1;
  }
}

function isFoundAs(moment: LogState, log: LogStore, found: readonly Buffer[]): boolean {
  const { base, entries, droppable } = moment;
  const last = entries.at(-1);
  if (log.lastIndex !== (last ? readHeader(last).index : base.index)) return false;
  if (log.firstIndex <= base.index || log.firstIndex - 1 > Math.max(droppable, base.index)) return false;
  const skipped = log.firstIndex - 1 - base.index;
  if (found.length !== entries.length - skipped || !found.every((batch, i) => batch.equals(entries[skipped + i]!)))
    return false;
  const before = skipped === 0 ? base : boundaryAfter(entries[skipped - 1]!);
  const end = last ? boundaryAfter(last) : base;
  return (
    log.termAt(before.index) === before.term &&
    log.firstOffset === before.nextOffset &&
    log.lastTerm === end.term &&
    log.nextOffset === end.nextOffset &&
    log.lastTime === end.time &&
    log.lastHash.equals(end.hash) &&
    log.durableIndex === end.index
  );
}

function describeEntries(entries: readonly Buffer[]): string {
  return entries.map((batch) => `${readHeader(batch).index}@${readHeader(batch).term}`).join(' ') || 'nothing';
}

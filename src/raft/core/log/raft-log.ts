import { invariant } from '../errors';
import type { LogView } from '../options';
import type { Entry, LogPosition } from '../types';

/** The changes that one Ready makes to the log. */
interface LogChanges {
  readonly truncateFrom: number | undefined;
  readonly entries: readonly Entry[];
}

/**
 * The core's view of the log: the replica's log, followed by the pending entries (etcd's `raftLog` and `unstable`).
 * Pending entries are the entries that were created or received since the last Ready. The class tracks the indexes
 * `applied` <= `handedOver` <= `commit`, and the index `durable`. `handedOver` never exceeds `durable`, so that after a
 * crash neither the state nor a snapshot is ahead of this node's own log.
 */
export class RaftLog {
  commit: number;
  applied: number;
  /** Entries up to this index were passed to the replica in Ready.committed. */
  handedOver: number;
  /** Entries up to this index are on this node's disk. */
  durable: number;
  /** Entries for the next Ready. */
  private pendingEntries: Entry[] = [];
  private truncateFrom: number | undefined;
  /** The last index that the replica's log must have after the replica has executed the last Ready. */
  private expectedLastIndex: number | undefined;

  constructor(
    private readonly view: LogView,
    snapshot: LogPosition,
  ) {
    this.commit = this.applied = this.handedOver = snapshot.index;
    this.durable = view.lastIndex;
    invariant(
      view.firstIndex <= snapshot.index + 1 && view.lastIndex >= snapshot.index,
      () =>
        `The log holds entries ${view.firstIndex} to ${view.lastIndex}, which does not continue the snapshot at ${snapshot.index}.`,
    );
    const term = view.termAt(snapshot.index);
    invariant(
      term === snapshot.term,
      () => `The snapshot at ${snapshot.index} has term ${snapshot.term}, but the log has term ${term} there.`,
    );
  }

  get firstIndex(): number {
    return this.view.firstIndex;
  }

  get lastIndex(): number {
    return this.pendingEntries.at(-1)?.index ?? this.view.lastIndex;
  }

  get lastTerm(): number {
    return this.termOf(this.lastIndex);
  }

  get hasPending(): boolean {
    return this.pendingEntries.length > 0;
  }

  /**
   * Returns the term of an entry, or undefined if the index is before the snapshot's last entry or after the end of the
   * log.
   */
  termAt(index: number): number | undefined {
    const first = this.pendingEntries[0];
    if (first === undefined || index < first.index) return this.view.termAt(index);
    return this.pendingEntries[index - first.index]?.term;
  }

  /** Like termAt, for an entry that must exist. */
  termOf(index: number): number {
    const term = this.termAt(index);
    invariant(
      term !== undefined,
      () => `The log has no entry ${index}; it holds ${this.firstIndex} to ${this.lastIndex}.`,
    );
    return term;
  }

  has(index: number, term: number): boolean {
    return this.termAt(index) === term;
  }

  /** Whether the candidate's log is at least as up to date as this one (3.6.1). */
  isUpToDate(candidate: LogPosition): boolean {
    return isAtLeastAsUpToDate(candidate, { index: this.lastIndex, term: this.lastTerm });
  }

  /** Appends a leader's own entry. Leaders never overwrite their log (Leader Append-Only, figure 3.2). */
  append(entry: Entry): void {
    invariant(
      entry.index === this.lastIndex + 1,
      () => `Entry ${entry.index} cannot be appended to a log that ends at ${this.lastIndex}.`,
    );
    this.pendingEntries.push(entry);
  }

  /** Replaces the end of a follower's log with `entries`, starting at the index of `entries[0]`. */
  replaceFrom(entries: readonly Entry[]): void {
    const from = entries[0]?.index ?? Number.NaN;
    invariant(
      from > this.commit && from <= this.lastIndex + 1,
      () =>
        `Cannot replace the log from entry ${from} on: it ends at ${this.lastIndex} and is committed up to ${this.commit}.`,
    );
    const first = this.pendingEntries[0]?.index ?? this.view.lastIndex + 1;
    if (from < first) this.truncateFrom = from;
    this.pendingEntries = [...this.pendingEntries.slice(0, Math.max(0, from - first)), ...entries];
    this.durable = Math.min(this.durable, from - 1);
  }

  /**
   * Removes and returns the pending changes. The replica must make these changes to its log before it calls the core
   * again.
   */
  takeChanges(): LogChanges {
    if (this.pendingEntries.length > 0) this.expectedLastIndex = this.lastIndex;
    const changes = { truncateFrom: this.truncateFrom, entries: this.pendingEntries };
    this.pendingEntries = [];
    this.truncateFrom = undefined;
    return changes;
  }

  /** Throws if the replica calls the core again before it has appended the entries of the last Ready. */
  checkHandedOver(): void {
    invariant(
      this.expectedLastIndex === undefined || this.view.lastIndex === this.expectedLastIndex,
      () =>
        `The last Ready's entries end at ${this.expectedLastIndex}, but the log ends at ${this.view.lastIndex}: ` +
        'the replica has to append them before it calls the core again.',
    );
  }

  /**
   * Returns entries starting at index `from`, or undefined if they are not in memory. The result has at least one
   * entry, and is otherwise limited to `maxCount` entries and `maxBytes` bytes. One result never mixes pending entries
   * with entries from the replica's log.
   */
  entries(from: number, maxBytes: number, maxCount: number): readonly Entry[] | undefined {
    const first = this.pendingEntries[0];
    if (first === undefined || from < first.index) {
      // The replica's log may still show entries that a pending truncation removes.
      const countLimit = first === undefined ? maxCount : Math.min(maxCount, first.index - from);
      const cached = this.view.cachedEntries(from, maxBytes, countLimit);
      invariant(
        cached === undefined || (cached[0]?.index === from && cached.length <= countLimit),
        () => `Entries from ${from} on were requested, but the log returned entries from ${cached?.[0]?.index} on.`,
      );
      return cached;
    }
    const start = from - first.index;
    let end = start;
    for (let bytes = 0; end < this.pendingEntries.length && end - start < maxCount; end++) {
      bytes += this.pendingEntries[end]?.data.length ?? 0;
      if (bytes > maxBytes && end > start) break;
    }
    return this.pendingEntries.slice(start, end);
  }

  commitTo(index: number): void {
    if (index <= this.commit) return;
    invariant(
      index <= this.lastIndex,
      () =>
        `Entry ${index} is committed, but this log ends at ${this.lastIndex}: acknowledged entries are lost. ` +
        'Stop this node and let it join again with an empty data directory.',
    );
    this.commit = index;
  }

  /**
   * Records that the log is durable up to the entry with this `index` and `term`. Does nothing if that entry was
   * replaced after it was written. The caller has checked that the current term has not changed since the write. Within
   * one term, an entry is replaced at most once, by the leader's entry. So the entry cannot have been replaced and then
   * restored (the ABA problem).
   */
  durableTo(index: number, term: number): void {
    if (index > this.durable && this.has(index, term)) this.durable = index;
  }

  /** Called after the replica's log was emptied and set to continue after the last entry of a snapshot. */
  resetTo(snapshot: LogPosition): void {
    invariant(
      this.pendingEntries.length === 0 &&
        this.view.lastIndex === snapshot.index &&
        this.has(snapshot.index, snapshot.term),
      () =>
        `A snapshot at ${snapshot.index} (term ${snapshot.term}) was installed, but the log ends at ${this.view.lastIndex}` +
        ` (term ${this.view.termAt(this.view.lastIndex)}) with ${this.pendingEntries.length} entries waiting.`,
    );
    this.commit = this.applied = this.handedOver = this.durable = snapshot.index;
    this.expectedLastIndex = undefined;
  }

  /**
   * Finds the last entry, at or before `index`, whose term is at most `term`, and returns that entry's index. That is
   * the highest index at which this log can match a log that has `term` at `index`. Terms never decrease along a log,
   * so a binary search works. The search does not go below the last entry of the snapshot.
   */
  lastIndexUpToTerm(index: number, term: number): number {
    let low = this.firstIndex - 1;
    let high = Math.min(index, this.lastIndex);
    if (high < low) return high;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.termOf(middle) <= term) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** Whether a log that ends at position `a` is at least as up to date as a log that ends at position `b` (3.6.1). */
export function isAtLeastAsUpToDate(a: LogPosition, b: LogPosition): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index);
}

import { lastIndexWhere } from './binary-search';

export interface TermRun {
  readonly from: number;
  readonly term: number;
}

/**
 * The terms of all entries, run-length encoded. Memory use therefore grows with the number of elections, not with the
 * number of entries.
 */
export class TermRuns {
  private readonly runs: TermRun[];

  /**
   * Creates the term list of an empty log.
   * @param boundary index of the entry just before the log's first entry. That entry's term is stored too.
   */
  constructor(
    boundary: number,
    term: number,
    private lastIndex = boundary,
  ) {
    this.runs = [{ from: boundary, term }];
  }

  /** Index of the oldest entry whose term is known. */
  get boundary(): number {
    return this.runs[0]!.from;
  }

  append(index: number, term: number): void {
    if (this.runs.at(-1)!.term !== term) this.runs.push({ from: index, term });
    this.lastIndex = index;
  }

  termAt(index: number): number | undefined {
    if (index < this.boundary || index > this.lastIndex) return undefined;
    return this.runs[this.runAt(index)]!.term;
  }

  /** Returns the runs that begin with an entry from `first` to `last`. */
  beginningIn(first: number, last: number): TermRun[] {
    return this.runs.slice(this.runAt(first - 1) + 1, this.runAt(last) + 1);
  }

  /** Removes the entries at or after `from`. The entry at `boundary` is always kept. */
  truncateSuffix(from: number): void {
    if (from > this.lastIndex) return;
    this.lastIndex = from - 1;
    this.runs.length = this.runAt(this.lastIndex) + 1;
  }

  /** Removes everything and starts with the entry at `boundary`. */
  restart(boundary: number, term: number): void {
    this.runs.splice(0, this.runs.length, { from: boundary, term });
    this.lastIndex = boundary;
  }

  /** Removes the entries before `boundary`. */
  truncatePrefix(boundary: number): void {
    const at = this.runAt(boundary);
    const { term } = this.runs[at]!;
    this.runs.splice(0, at + 1, { from: boundary, term });
  }

  /**
   * Finds the last run of equal terms that begins at or before `index`. If there is no such run, returns the first run.
   */
  private runAt(index: number): number {
    return Math.max(
      0,
      lastIndexWhere(this.runs, ({ from }) => from <= index),
    );
  }
}

import { invariant } from '../ledger/invariant';
import { FIRST_NUMBER } from '../ledger/tables/first-number';
import { chainStart } from '../ledger/tables/row-chain';
import { IdRun } from './id-run';
import { PackedNames } from './packed-names';
import type { RunName } from './run-format';
import type { RunFolder } from './run-writer';

/** A run that has been read keeps its checksums in memory, which take 128 KiB for 2^20 rows. */
const MAX_OPEN_RUNS = 256;

/**
 * The consecutive runs of a spill store. Only their names are in memory. The object that reads a run is made on first
 * use, without any I/O, and is dropped when enough other runs have been used since.
 */
export class RunList implements Iterable<IdRun> {
  /** The recently used runs by their number, least recently used first. */
  private readonly openRuns = new Map<number, IdRun>();
  private readonly closing = new Set<Promise<unknown>>();
  private closeFailure: { readonly error: unknown } | undefined;

  constructor(
    private readonly folder: RunFolder,
    readonly packed = new PackedNames(),
    /** See RunHeader. The value is the same in all runs that have extras. */
    private lengthsFrom = Infinity,
  ) {}

  get length(): number {
    return this.packed.length;
  }

  /** The number of the row after the last run. */
  get rows(): number {
    return this.length === 0 ? FIRST_NUMBER : this.packed.endAt(this.length - 1);
  }

  /** The hash of all rows. */
  get chain(): Buffer {
    return chainBefore(this.packed, this.length);
  }

  nameAt(number: number): RunName {
    return this.packed.at(number);
  }

  /** Returns the first run that ends after `row`. */
  nameFrom(row: number): RunName | undefined {
    return this.length > 0 && row < this.rows ? this.nameAt(Math.max(0, this.packed.find(row))) : undefined;
  }

  names(): Generator<RunName, void, undefined> {
    return this.packed.values();
  }

  /** A negative number counts from the end. */
  at(number: number): IdRun | undefined {
    const position = number < 0 ? this.length + number : number;
    return position >= 0 && position < this.length ? this.use(position) : undefined;
  }

  runOf(row: number): IdRun {
    const number = this.packed.find(row);
    invariant(number >= 0 && row < this.rows, `Row ${row} is not in the spill store, which has ${this.rows} rows.`);
    return this.use(number);
  }

  has(name: RunName): boolean {
    return numberOfRun(this.packed, name) >= 0;
  }

  runNamed(name: RunName): IdRun | undefined {
    const number = numberOfRun(this.packed, name);
    return number < 0 ? undefined : this.use(number);
  }

  /** Returns the run whose last row is the one before `row`. */
  endingAt(row: number): IdRun | undefined {
    const number = this.packed.find(row - 1);
    return number >= 0 && this.packed.endAt(number) === row ? this.use(number) : undefined;
  }

  /** Yields the runs that have any of the rows from `first` up to, but excluding, `end`. */
  *between(first: number, end: number): Generator<IdRun, void, undefined> {
    const { packed } = this;
    for (let number = Math.max(0, packed.find(first)); number < packed.length; number++) {
      if (packed.firstAt(number) >= end) return;
      if (packed.endAt(number) > first) yield this.use(number);
    }
  }

  [Symbol.iterator](): Generator<IdRun, void, undefined> {
    return this.between(0, Infinity);
  }

  push(run: IdRun): void {
    if (run.name.extras > 0) this.lengthsFrom = run.header.lengthsFrom;
    this.packed.push(run.name);
    this.remember(this.length - 1, run);
  }

  /** Closes the files. The next read opens a path again, which may then be a repaired file. */
  async close(): Promise<void> {
    for (const run of [...this.openRuns.values()]) await run.close();
    await Promise.all(this.closing);
    if (this.closeFailure) throw this.closeFailure.error;
  }

  private use(number: number): IdRun {
    return this.remember(number, this.openRuns.get(number) ?? this.makeRun(number));
  }

  private makeRun(number: number): IdRun {
    const name = this.nameAt(number);
    const { first, count, extras } = name;
    return IdRun.unopened(this.folder, name, {
      first,
      count,
      extras,
      chainBefore: chainBefore(this.packed, number),
      chainAfter: chainBefore(this.packed, number + 1),
      lengthsFrom: extras === 0 ? Infinity : this.lengthsFrom,
    });
  }

  private remember(number: number, run: IdRun): IdRun {
    const { openRuns } = this;
    openRuns.delete(number);
    openRuns.set(number, run);
    if (openRuns.size <= MAX_OPEN_RUNS) return run;
    const [oldestNumber, oldest] = openRuns.entries().next().value!;
    openRuns.delete(oldestNumber);
    // The caller may be a synchronous read, so `close` waits for this and reports its failure.
    const closing: Promise<unknown> = oldest
      .close()
      .catch((error: unknown) => (this.closeFailure ??= { error }))
      .finally(() => this.closing.delete(closing));
    this.closing.add(closing);
    return run;
  }
}

/** Returns -1 if the run is not among the names. */
export function numberOfRun(names: PackedNames, { first, chain }: RunName): number {
  const number = names.find(first);
  return number >= 0 && names.firstAt(number) === first && names.hashAt(number).toString('hex') === chain ? number : -1;
}

/** Returns the hash of the rows before the run with this number. */
export function chainBefore(names: PackedNames, number: number): Buffer {
  return number === 0 ? chainStart() : Buffer.from(names.hashAt(number - 1));
}

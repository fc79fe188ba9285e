/** Sorting this many names blocks the event loop for a few milliseconds. */
const RUN_LENGTH = 8_192;
const SEPARATOR = '/';

/** A merge sort for a year's file names, which works in short steps and keeps the names outside the JavaScript heap. */
export class SortedNames implements Iterable<string> {
  private readonly runs: Buffer[] = [];
  private readonly unsorted: string[] = [];

  add(name: string): void {
    if (this.unsorted.push(name) === RUN_LENGTH) this.endRun();
  }

  [Symbol.iterator](): Iterator<string> {
    if (this.unsorted.length > 0) this.endRun();
    return merged(this.runs);
  }

  private endRun(): void {
    this.runs.push(Buffer.from(this.unsorted.splice(0).sort().join(SEPARATOR) + SEPARATOR));
  }
}

function* merged(runs: readonly Buffer[]): Generator<string, void, undefined> {
  if (runs.length <= 1) return yield* namesIn(runs[0] ?? Buffer.alloc(0));
  const middle = runs.length >> 1;
  const others = merged(runs.slice(middle));
  let other = others.next();
  for (const name of merged(runs.slice(0, middle))) {
    for (; !other.done && other.value < name; other = others.next()) yield other.value;
    yield name;
  }
  for (; !other.done; other = others.next()) yield other.value;
}

function* namesIn(run: Buffer): Generator<string, void, undefined> {
  for (let start = 0; start < run.length;) {
    const end = run.indexOf(SEPARATOR, start);
    yield run.toString('utf8', start, end);
    start = end + 1;
  }
}

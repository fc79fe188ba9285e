import { createHash } from 'node:crypto';
import { SECOND } from './virtual-time';

const KEPT = 60;
/** Hashing many lines at once costs far less than hashing each. */
const HASHED_CHARACTERS = 16_384;

/** Records every event as one line. It keeps a hash of all lines and the text of the most recent ones. */
export class Trace {
  private readonly digest = createHash('sha256');
  private readonly last: string[] = [];
  private next = 0;
  private unhashed = '';

  /** @param all if given, is called with every line */
  constructor(
    private readonly now: () => number,
    private readonly all: (line: string) => void = () => undefined,
  ) {}

  add(who: string, what: string): void {
    const now = this.now();
    // This is several times faster than `toFixed`.
    const line = `${Math.floor(now / SECOND)}.${String(SECOND + (now % SECOND)).slice(1)} ${who} ${what}`;
    this.unhashed += `${line}\n`;
    if (this.unhashed.length >= HASHED_CHARACTERS) {
      this.digest.update(this.unhashed);
      this.unhashed = '';
    }
    this.last[this.next % KEPT] = line;
    this.next += 1;
    this.all(line);
  }

  /** Returns the SHA-256 of all lines so far. Two runs with the same hash behaved identically. */
  hash(): string {
    return this.digest.copy().update(this.unhashed).digest('hex');
  }

  lastLines(): string[] {
    const from = this.next % KEPT;
    return this.next <= KEPT ? [...this.last] : [...this.last.slice(from), ...this.last.slice(0, from)];
  }
}

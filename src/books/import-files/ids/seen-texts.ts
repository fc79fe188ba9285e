import { UsageError } from '../../../errors/command-errors';

const HYPHEN = 0x2d;
const OPENING_BRACE = 0x7b;
const CLOSING_BRACE = 0x7d;
const CAPITAL_A = 0x41;
const CAPITAL_Z = 0x5a;
const INITIAL_SLOTS = 1 << 10;
/** Maximum number of texts. At this size, the table uses 384 MiB of memory. */
const MAX_TEXTS = 16_000_000;

/**
 * A hash table that maps strings to positive numbers. A string is identified by its 64-bit hash. The table stops adding
 * strings once it holds 16 million.
 */
export class SeenTexts {
  private high = new Uint32Array(INITIAL_SLOTS);
  private low = new Uint32Array(INITIAL_SLOTS);
  private lines = new Uint32Array(INITIAL_SLOTS);
  private size = 0;
  /** Hash of the most recently looked-up string. */
  private lastHigh = 0;
  private lastLow = 0;

  /** @param counted what the texts of `count` stand for */
  constructor(private readonly counted = 'rows without ids') {}

  /**
   * Records that a text was seen on a line.
   * @param isUuid whether to treat different spellings of a UUID as equal
   * @returns the line on which the text was first seen, or undefined if it is new
   */
  add(text: string, line: number, isUuid = false): number | undefined {
    const slot = this.find(text, isUuid);
    if (this.lines[slot] !== 0) return this.lines[slot];
    if (this.size < MAX_TEXTS) this.insert(slot, line);
    return undefined;
  }

  get(text: string): number | undefined {
    return this.lines[this.find(text, false)] || undefined;
  }

  /** Increments and returns the count of the text. Throws a UsageError if the table is full. */
  count(text: string): number {
    const slot = this.find(text, false);
    if (this.lines[slot] !== 0) return ++(this.lines[slot] as number);
    if (this.size >= MAX_TEXTS)
      throw new UsageError(`import: a file can have at most ${MAX_TEXTS} ${this.counted}; split the file`);
    this.insert(slot, 1);
    return 1;
  }

  private insert(slot: number, value: number): void {
    this.put(slot, this.lastHigh, this.lastLow, value);
    if (++this.size * 2 > this.lines.length) this.grow();
  }

  private find(text: string, isUuid: boolean): number {
    let high = 0x811c9dc5;
    let low = 0x9e3779b9;
    for (let i = 0; i < text.length; i++) {
      let codeUnit = text.charCodeAt(i);
      if (isUuid) {
        if (codeUnit === HYPHEN || codeUnit === OPENING_BRACE || codeUnit === CLOSING_BRACE) continue;
        if (codeUnit >= CAPITAL_A && codeUnit <= CAPITAL_Z) codeUnit |= 0x20;
      }
      high = Math.imul(high ^ codeUnit, 0x01000193);
      low = Math.imul(low ^ codeUnit, 0x85ebca6b);
      low ^= low >>> 13;
    }
    this.lastHigh = Math.imul(high ^ (high >>> 16), 0xc2b2ae35) >>> 0;
    this.lastLow = low >>> 0;
    return this.slotOf(this.lastHigh, this.lastLow);
  }

  private slotOf(high: number, low: number): number {
    const mask = this.lines.length - 1;
    let slot = (high ^ low) & mask;
    while (this.lines[slot] !== 0 && (this.high[slot] !== high || this.low[slot] !== low)) slot = (slot + 1) & mask;
    return slot;
  }

  private put(slot: number, high: number, low: number, line: number): void {
    this.high[slot] = high;
    this.low[slot] = low;
    this.lines[slot] = line;
  }

  private grow(): void {
    const { high, low, lines } = this;
    this.high = new Uint32Array(lines.length * 2);
    this.low = new Uint32Array(lines.length * 2);
    this.lines = new Uint32Array(lines.length * 2);
    for (let i = 0; i < lines.length; i++) {
      const [hashHigh, hashLow, line] = [high[i] ?? 0, low[i] ?? 0, lines[i] ?? 0];
      if (line !== 0) this.put(this.slotOf(hashHigh, hashLow), hashHigh, hashLow, line);
    }
  }
}

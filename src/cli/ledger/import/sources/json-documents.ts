import { UsageError } from '../../terminal';
import { type InputRecord, MAX_RECORD_BYTES, type RecordSource } from '../input-records';

const LINE_FEED = 0x0a;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPENING: ReadonlySet<number> = new Set([0x7b, 0x5b]);
const CLOSING: ReadonlySet<number> = new Set([0x7d, 0x5d]);
/** Bytes allowed between objects: space, tab, line breaks, commas, and the bytes of a byte-order mark. */
const BETWEEN: ReadonlySet<number> = new Set([0x20, 0x09, 0x0a, 0x0d, 0x2c, 0xef, 0xbb, 0xbf]);
const BRACE = 0x7b;
const ARRAY_START = 0x5b;
const ARRAY_END = 0x5d;

/**
 * Splits a JSON stream into objects. The objects may be in an array or simply concatenated, and each may span any
 * number of lines.
 */
export class JsonDocuments implements RecordSource {
  private rest: Buffer = Buffer.alloc(0);
  /** Number of bytes of `rest` that have been scanned. */
  private seen = 0;
  private line = 1;
  /** Start of the object that is being read. */
  private start = { at: -1, line: 0 };
  private depth = 0;
  private text: 'none' | 'open' | 'escaped' = 'none';
  private array: 'none' | 'open' | 'closed' = 'none';

  push(part: Buffer): InputRecord[] {
    this.rest = this.rest.length === 0 ? part : Buffer.concat([this.rest, part]);
    const records: InputRecord[] = [];
    const { rest } = this;
    let taken = 0;
    for (let i = this.seen; i < rest.length; i++) {
      const byte = rest[i] as number;
      if (byte === LINE_FEED) this.line++;
      if (this.depth === 0) this.between(byte, i);
      else if (this.within(byte)) {
        const bytes = rest.subarray(this.start.at, i + 1);
        records.push({ line: this.start.line, bytes, raw: rest.subarray(taken, i + 1) });
        taken = i + 1;
      }
    }
    this.rest = rest.subarray(taken);
    this.seen = this.rest.length;
    this.start.at -= taken;
    if (this.rest.length > MAX_RECORD_BYTES) {
      const line = this.depth > 0 ? this.start.line : this.line;
      const why = 'maybe a quote or a brace is not closed';
      throw new UsageError(`import: the object at line ${line} has more than ${MAX_RECORD_BYTES} bytes: ${why}`);
    }
    return records;
  }

  end(): InputRecord[] {
    if (this.depth > 0)
      throw new UsageError(`import: the file ends within the object that begins in line ${this.start.line}`);
    if (this.array === 'open') throw new UsageError('import: the file ends within the JSON array: it is not complete');
    // Trailing bytes after the last object are returned as an empty record: they count as input, but are not a row.
    return this.rest.length === 0 ? [] : [{ line: this.line, bytes: Buffer.alloc(0), raw: this.rest }];
  }

  private between(byte: number, at: number): void {
    if (BETWEEN.has(byte)) return;
    if (byte === BRACE && this.array !== 'closed') {
      this.start = { at, line: this.line };
      this.depth = 1;
    } else if (byte === ARRAY_START && this.array === 'none') this.array = 'open';
    else if (byte === ARRAY_END && this.array === 'open') this.array = 'closed';
    else {
      const found = JSON.stringify(this.rest.subarray(at, at + 20).toString('utf8'));
      throw new UsageError(`import: line ${this.line} has ${found} where a JSON object is expected`);
    }
  }

  /** Scans a byte inside an object. Returns true if it ends the object. */
  private within(byte: number): boolean {
    if (this.text === 'escaped') this.text = 'open';
    else if (this.text === 'open') {
      if (byte === BACKSLASH) this.text = 'escaped';
      else if (byte === QUOTE) this.text = 'none';
    } else if (byte === QUOTE) this.text = 'open';
    else if (OPENING.has(byte)) this.depth++;
    else if (CLOSING.has(byte)) return --this.depth === 0;
    return false;
  }
}

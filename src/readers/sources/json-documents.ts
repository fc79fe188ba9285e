import { UsageError } from '../../errors/command-errors';
import { type InputRecord, MAX_RECORD_BYTES, type RecordSource } from '../input-records';

const LINE_FEED = 0x0a;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPENING_BRACKETS: ReadonlySet<number> = new Set([0x7b, 0x5b]);
const CLOSING_BRACKETS: ReadonlySet<number> = new Set([0x7d, 0x5d]);
/** Bytes allowed between objects: space, tab, line breaks, commas, and the bytes of a byte-order mark. */
const SEPARATOR_BYTES: ReadonlySet<number> = new Set([0x20, 0x09, 0x0a, 0x0d, 0x2c, 0xef, 0xbb, 0xbf]);
const OPENING_BRACE = 0x7b;
const ARRAY_START = 0x5b;
const ARRAY_END = 0x5d;

/**
 * Splits a JSON stream into objects. The objects may be in an array or simply concatenated, and each may span any
 * number of lines.
 */
export class JsonDocuments implements RecordSource {
  private rest: Buffer = Buffer.alloc(0);
  /** Number of bytes of `rest` that have been scanned. */
  private scanned = 0;
  private line = 1;
  /** Start of the object that is being read. */
  private start = { at: -1, line: 0 };
  private depth = 0;
  private stringState: 'none' | 'open' | 'escaped' = 'none';
  private array: 'none' | 'open' | 'closed' = 'none';

  push(part: Buffer): InputRecord[] {
    this.rest = this.rest.length === 0 ? part : Buffer.concat([this.rest, part]);
    const records: InputRecord[] = [];
    const { rest } = this;
    let consumed = 0;
    for (let i = this.scanned; i < rest.length; i++) {
      const byte = rest[i] as number;
      if (byte === LINE_FEED) this.line++;
      if (this.depth === 0) this.scanBetweenObjects(byte, i);
      else if (this.scanInsideObject(byte)) {
        const bytes = rest.subarray(this.start.at, i + 1);
        records.push({ line: this.start.line, bytes, raw: rest.subarray(consumed, i + 1) });
        consumed = i + 1;
      }
    }
    this.rest = rest.subarray(consumed);
    this.scanned = this.rest.length;
    this.start.at -= consumed;
    if (this.rest.length > MAX_RECORD_BYTES) {
      const line = this.depth > 0 ? this.start.line : this.line;
      const hint = 'maybe a quote or a brace is not closed';
      throw new UsageError(`import: the object at line ${line} has more than ${MAX_RECORD_BYTES} bytes: ${hint}`);
    }
    return records;
  }

  end(): InputRecord[] {
    if (this.depth > 0)
      throw new UsageError(`import: the file ends within the object that begins in line ${this.start.line}`);
    if (this.array === 'open') throw new UsageError('import: the file ends within the JSON array: it is not complete');
    // Any bytes after the last object are returned as an empty record. The bytes count as input, but are not a row.
    return this.rest.length === 0 ? [] : [{ line: this.line, bytes: Buffer.alloc(0), raw: this.rest }];
  }

  private scanBetweenObjects(byte: number, at: number): void {
    if (SEPARATOR_BYTES.has(byte)) return;
    if (byte === OPENING_BRACE && this.array !== 'closed') {
      this.start = { at, line: this.line };
      this.depth = 1;
    } else if (byte === ARRAY_START && this.array === 'none') this.array = 'open';
    else if (byte === ARRAY_END && this.array === 'open') this.array = 'closed';
    else {
      const found = JSON.stringify(this.rest.subarray(at, at + 20).toString('utf8'));
      throw new UsageError(`import: line ${this.line} has ${found} where a JSON object is expected`);
    }
  }

  /** Scans a byte inside an object. Returns true if the byte ends the object. */
  private scanInsideObject(byte: number): boolean {
    if (this.stringState === 'escaped') this.stringState = 'open';
    else if (this.stringState === 'open') {
      if (byte === BACKSLASH) this.stringState = 'escaped';
      else if (byte === QUOTE) this.stringState = 'none';
    } else if (byte === QUOTE) this.stringState = 'open';
    else if (OPENING_BRACKETS.has(byte)) this.depth++;
    else if (CLOSING_BRACKETS.has(byte)) return --this.depth === 0;
    return false;
  }
}

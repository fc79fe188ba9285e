import { UsageError } from '../../../errors/command-errors';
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
  private unconsumedBytes: Buffer = Buffer.alloc(0);
  /** Number of bytes of `rest` that have been scanned. */
  private scannedBytes = 0;
  private line = 1;
  /** Start of the object that is being read. */
  private start = { at: -1, line: 0 };
  private depth = 0;
  private stringState: 'none' | 'open' | 'escaped' = 'none';
  private arrayState: 'none' | 'open' | 'closed' = 'none';

  push(part: Buffer): InputRecord[] {
    this.unconsumedBytes = this.unconsumedBytes.length === 0 ? part : Buffer.concat([this.unconsumedBytes, part]);
    const records: InputRecord[] = [];
    const { unconsumedBytes } = this;
    let consumedBytes = 0;
    for (let i = this.scannedBytes; i < unconsumedBytes.length; i++) {
      const byte = unconsumedBytes[i] as number;
      if (byte === LINE_FEED) this.line++;
      if (this.depth === 0) this.scanBetweenObjects(byte, i);
      else if (this.scanInsideObject(byte)) {
        const bytes = unconsumedBytes.subarray(this.start.at, i + 1);
        records.push({ line: this.start.line, bytes, raw: unconsumedBytes.subarray(consumedBytes, i + 1) });
        consumedBytes = i + 1;
      }
    }
    this.unconsumedBytes = unconsumedBytes.subarray(consumedBytes);
    this.scannedBytes = this.unconsumedBytes.length;
    this.start.at -= consumedBytes;
    if (this.unconsumedBytes.length > MAX_RECORD_BYTES) {
      const line = this.depth > 0 ? this.start.line : this.line;
      const hint = 'maybe a quote or a brace is not closed';
      throw new UsageError(`import: the object at line ${line} has more than ${MAX_RECORD_BYTES} bytes: ${hint}`);
    }
    return records;
  }

  end(): InputRecord[] {
    if (this.depth > 0)
      throw new UsageError(`import: the file ends within the object that begins in line ${this.start.line}`);
    if (this.arrayState === 'open')
      throw new UsageError('import: the file ends within the JSON array: it is not complete');
    // Any bytes after the last object are returned as an empty record. The bytes count as input, but are not a row.
    return this.unconsumedBytes.length === 0
      ? []
      : [{ line: this.line, bytes: Buffer.alloc(0), raw: this.unconsumedBytes }];
  }

  private scanBetweenObjects(byte: number, at: number): void {
    if (SEPARATOR_BYTES.has(byte)) return;
    if (byte === OPENING_BRACE && this.arrayState !== 'closed') {
      this.start = { at, line: this.line };
      this.depth = 1;
    } else if (byte === ARRAY_START && this.arrayState === 'none') this.arrayState = 'open';
    else if (byte === ARRAY_END && this.arrayState === 'open') this.arrayState = 'closed';
    else {
      const unexpectedText = JSON.stringify(this.unconsumedBytes.subarray(at, at + 20).toString('utf8'));
      throw new UsageError(`import: line ${this.line} has ${unexpectedText} where a JSON object is expected`);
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

import { UsageError } from '../../errors/command-errors';

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const QUOTE = 0x22;
const SPACE = 0x20;
const BYTE_ORDER_MARK = Buffer.from('\ufeff');
/**
 * Maximum size of a record. It is far above the size of any valid row. Without a limit, an unclosed quote would turn
 * the rest of the input into one record.
 */
export const MAX_RECORD_BYTES = 64 * 1024;

/** One line of the input, or several lines if a quoted field contains line breaks. */
export interface InputRecord {
  /** The 1-based line number at which the record starts. */
  readonly line: number;
  /** The record without a byte-order mark and its trailing line break. */
  readonly bytes: Buffer;
  /** The record including its line break. Concatenating `raw` of all records reproduces the input. */
  readonly raw: Buffer;
}

/** Splits an input into records. Buffers at most one incomplete record. */
export interface RecordSource {
  /** Adds a part of the input and returns the records that it completes. */
  push(part: Buffer): InputRecord[];
  /** Returns any record that remains at the end of the input. */
  end(): InputRecord[];
}

/** For each part of the input, yields the records that are complete once that part has been read. */
export async function* splitRecords(input: AsyncIterable<Buffer>, source: RecordSource): AsyncGenerator<InputRecord[]> {
  for await (const part of input) yield source.push(part);
  yield source.end();
}

/**
 * State of the CSV scanner: at the start of a field, in an unquoted field, in a quoted field, or just after a quote in
 * a quoted field.
 */
type ScanState = 'start' | 'bare' | 'quoted' | 'behind';

/** Splits a byte stream into records: CSV (RFC 4180), or one JSON document per line. */
export class RecordSplitter implements RecordSource {
  private unconsumedBytes: Buffer = Buffer.alloc(0);
  private line = 1;
  private readonly separator: number;

  /**
   * @param hasQuotes whether a line break between quotes is part of a field, as in CSV
   * @param countsRows whether each row counts as one line even if it contains line breaks, so that line numbers match
   * the rows of the source sheet
   */
  constructor(
    private readonly hasQuotes: boolean,
    separator = ',',
    private readonly countsRows = false,
  ) {
    this.separator = separator.charCodeAt(0);
  }

  push(part: Buffer): InputRecord[] {
    this.unconsumedBytes = this.unconsumedBytes.length === 0 ? part : Buffer.concat([this.unconsumedBytes, part]);
    const { unconsumedBytes } = this;
    const records: InputRecord[] = [];
    let start = 0;
    let lines = 0;
    let lineStart = 0;
    let state: ScanState = 'start';
    let quote = this.hasQuotes ? unconsumedBytes.indexOf(QUOTE) : -1;
    for (let end = unconsumedBytes.indexOf(LINE_FEED); end >= 0; end = unconsumedBytes.indexOf(LINE_FEED, end + 1)) {
      lines++;
      if (quote >= 0 && quote < end) {
        state = this.scan(lineStart, end, state);
        quote = unconsumedBytes.indexOf(QUOTE, end);
      }
      lineStart = end + 1;
      if (state === 'quoted') continue;
      state = 'start';
      records.push(recordOf(this.line, unconsumedBytes.subarray(start, end + 1)));
      this.line += this.countsRows ? 1 : lines;
      lines = 0;
      start = end + 1;
    }
    this.unconsumedBytes = unconsumedBytes.subarray(start);
    if (this.unconsumedBytes.length > MAX_RECORD_BYTES) {
      const hint = this.hasQuotes ? ': maybe a quote is not closed' : '';
      throw new UsageError(`import: the row at line ${this.line} has more than ${MAX_RECORD_BYTES} bytes${hint}`);
    }
    return records;
  }

  private scan(from: number, to: number, initialState: ScanState): ScanState {
    const { unconsumedBytes, separator } = this;
    let state = initialState;
    for (let i = from; i < to; i++) {
      const byte = unconsumedBytes[i];
      if (state === 'quoted') {
        if (byte === QUOTE) state = 'behind';
      } else if (byte === separator) state = 'start';
      else if (byte === QUOTE && state !== 'bare') state = 'quoted';
      else if (byte !== SPACE) state = 'bare';
    }
    return state;
  }

  end(): InputRecord[] {
    return this.unconsumedBytes.length === 0 ? [] : [recordOf(this.line, this.unconsumedBytes)];
  }
}

function recordOf(line: number, raw: Buffer): InputRecord {
  let end = raw.length;
  if (raw[end - 1] === LINE_FEED) end--;
  if (raw[end - 1] === CARRIAGE_RETURN) end--;
  const hasMark = line === 1 && raw.subarray(0, BYTE_ORDER_MARK.length).equals(BYTE_ORDER_MARK);
  return { line, raw, bytes: raw.subarray(hasMark ? BYTE_ORDER_MARK.length : 0, end) };
}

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

const PREFIX_BYTES = 8;

export function encodeNumberedRecord(line: number, bytes: Buffer): Buffer {
  const framedRecord = Buffer.allocUnsafe(PREFIX_BYTES + bytes.length);
  framedRecord.writeUInt32LE(line, 0);
  framedRecord.writeUInt32LE(bytes.length, 4);
  bytes.copy(framedRecord, PREFIX_BYTES);
  return framedRecord;
}

/**
 * Format of a temporary file whose records keep their original line numbers. Each record is prefixed with its line
 * number and its length.
 */
export class NumberedRecords implements RecordSource {
  private unconsumedBytes: Buffer = Buffer.alloc(0);

  push(part: Buffer): InputRecord[] {
    const bytes = this.unconsumedBytes.length === 0 ? part : Buffer.concat([this.unconsumedBytes, part]);
    const records: InputRecord[] = [];
    let at = 0;
    while (at + PREFIX_BYTES <= bytes.length) {
      const end = at + PREFIX_BYTES + bytes.readUInt32LE(at + 4);
      if (end > bytes.length) break;
      const raw = bytes.subarray(at, end);
      records.push({ line: raw.readUInt32LE(0), bytes: raw.subarray(PREFIX_BYTES), raw });
      at = end;
    }
    this.unconsumedBytes = bytes.subarray(at);
    return records;
  }

  end(): InputRecord[] {
    if (this.unconsumedBytes.length > 0) throw new Error('A temporary file of the import ends within a record.');
    return [];
  }
}

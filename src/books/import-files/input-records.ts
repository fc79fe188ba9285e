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

/**
 * How an input is split into records: by lines, into the objects of a JSON document, into sheet rows, or by length
 * prefixes.
 */
export type RecordForm = 'lines' | 'documents' | 'sheet' | 'numbered';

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

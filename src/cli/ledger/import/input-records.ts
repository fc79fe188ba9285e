import { UsageError } from '../terminal';

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const QUOTE = 0x22;
const BLANK = 0x20;
/** No row that the ledger takes is nearly as long; a quote that is never closed would otherwise take in the whole input. */
export const MAX_RECORD_BYTES = 64 * 1024;

/** A line of the input, or several where a quoted field holds line breaks. */
export interface InputRecord {
  /** Of the input, from 1 on: where the record begins. */
  readonly line: number;
  /** Without the line break. */
  readonly bytes: Buffer;
  /** With it. All of them together are the input. */
  readonly raw: Buffer;
}

/** How an input is cut into records: by lines, as the objects of a JSON document, as the rows of a sheet, or by stated lengths. */
export type RecordForm = 'lines' | 'documents' | 'sheet' | 'numbered';

/** Cuts an input into records. Keeps at most one of them in memory. */
export interface RecordSource {
  /** The records that are complete with this part of the input. */
  push(part: Buffer): InputRecord[];
  /** What is left behind the last one. */
  end(): InputRecord[];
}

/** Where a scan of CSV stands: at the start of a field, in a field, in a quoted one, or behind a quote in it. */
type Place = 'start' | 'bare' | 'quoted' | 'behind';

/** Cuts a stream of bytes into records: CSV (RFC 4180), or one JSON document a line. */
export class RecordSplitter implements RecordSource {
  private rest: Buffer = Buffer.alloc(0);
  private line = 1;
  private readonly separator: number;

  /**
   * @param hasQuotes CSV: a line break between quotes is part of a field
   * @param countsRows a row counts as one line, as in the sheet that it is from, whatever line breaks it has
   */
  constructor(
    private readonly hasQuotes: boolean,
    separator = ',',
    private readonly countsRows = false,
  ) {
    this.separator = separator.charCodeAt(0);
  }

  push(part: Buffer): InputRecord[] {
    this.rest = this.rest.length === 0 ? part : Buffer.concat([this.rest, part]);
    const { rest } = this;
    const records: InputRecord[] = [];
    let start = 0;
    let lines = 0;
    let lineStart = 0;
    let place: Place = 'start';
    let quote = this.hasQuotes ? rest.indexOf(QUOTE) : -1;
    for (let end = rest.indexOf(LINE_FEED); end >= 0; end = rest.indexOf(LINE_FEED, end + 1)) {
      lines++;
      if (quote >= 0 && quote < end) {
        place = this.scan(lineStart, end, place);
        quote = rest.indexOf(QUOTE, end);
      }
      lineStart = end + 1;
      if (place === 'quoted') continue;
      place = 'start';
      records.push(recordOf(this.line, rest.subarray(start, end + 1)));
      this.line += this.countsRows ? 1 : lines;
      lines = 0;
      start = end + 1;
    }
    this.rest = rest.subarray(start);
    if (this.rest.length > MAX_RECORD_BYTES) {
      const why = this.hasQuotes ? ': maybe a quote is not closed' : '';
      throw new UsageError(`import: the row at line ${this.line} has more than ${MAX_RECORD_BYTES} bytes${why}`);
    }
    return records;
  }

  private scan(from: number, to: number, before: Place): Place {
    const { rest, separator } = this;
    let place = before;
    for (let i = from; i < to; i++) {
      const byte = rest[i];
      if (place === 'quoted') {
        if (byte === QUOTE) place = 'behind';
      } else if (byte === separator) place = 'start';
      else if (byte === QUOTE && place !== 'bare') place = 'quoted';
      else if (byte !== BLANK) place = 'bare';
    }
    return place;
  }

  end(): InputRecord[] {
    return this.rest.length === 0 ? [] : [recordOf(this.line, this.rest)];
  }
}

function recordOf(line: number, raw: Buffer): InputRecord {
  let end = raw.length;
  if (raw[end - 1] === LINE_FEED) end--;
  if (raw[end - 1] === CARRIAGE_RETURN) end--;
  return { line, raw, bytes: raw.subarray(0, end) };
}

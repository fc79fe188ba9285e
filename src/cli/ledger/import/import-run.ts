import { addAbortListener } from 'node:events';
import { createReadStream, existsSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { type Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { csvFields } from '../../../books/import-files/formats/csv-fields';
import { describeInferredFormats } from '../../../books/import-files/formats/file-header';
import { type TableOptions } from '../../../books/import-files/formats/table-options';
import { type ImportFile } from '../../../books/import-files/import-input';
import { columnName, REFUSED_ROW_COLUMNS, withOccurrence } from '../../../books/import-files/profiles/column-mapping';
import { fateOfResult, type RowCounts } from '../../../books/import-files/row-fates';
import { type ImportFormat, RowReader } from '../../../books/import-files/row-reader';
import { LedgerError } from '../../../client';
import { csvCell } from '../../../text/csv-cell';
import { escapeUnlessNumber, unescapeCellStart, unescapeFormula } from '../../../text/spreadsheet-text';
import { ProgressBar } from '../../offline/progress-bar';
import { type Session } from '../session';
import { UsageError } from '../terminal';
import { type CheckedFile } from './checked-file';
import { type ImportProgress, type ImportState } from './import-state';
import { type Chunk, chunksOf, type InputPosition, withReadAhead } from './input-chunks';
import { type RowResult, type RowSink } from './row-sender';

/** Row counts of an import, by result. */
export interface ImportTally {
  readonly results: Readonly<Record<string, number>>;
  /** Number of rows whose result was replayed from an earlier request. */
  readonly repeats: number;
  readonly rows: number;
  readonly refused: number;
  /** Rows that the mapping excludes or that move no money. They are not included in `rows`. */
  readonly skipped: number;
}

interface ImportRunOptions {
  /** When its signal is aborted, the run stops after the chunk that is in flight. */
  readonly session: Session;
  readonly isJson: boolean;
  readonly checked: CheckedFile;
  readonly sink: RowSink;
  readonly refused: RefusedRows | undefined;
  readonly onResult: (result: RowResult) => void;
  /** Where progress is saved. If undefined, an interrupted run cannot be resumed. */
  readonly state: ImportState | undefined;
  readonly progress: Omit<ImportProgress, 'place' | 'results' | 'repeats' | 'refusedBytes'>;
  /** Progress saved by an earlier run, if this run resumes it. */
  readonly from: ImportProgress | undefined;
}

/** Interval between machine-readable progress lines. */
const LINE_INTERVAL_MS = 1000;
const START_POSITION: InputPosition = { bytes: 0, line: 1, sha256: '' };

/** One run of an import. For each chunk in turn, it reads the rows, sends them and saves the progress. */
export class ImportRun {
  private readonly reader: RowReader;
  private readonly results: Map<string, number>;
  private repeats: number;
  private readonly bar: ProgressBar | undefined;
  private lastLineAt = performance.now();
  private hasSaved = false;

  constructor(private readonly options: ImportRunOptions) {
    const { stderr } = options.session.terminal;
    const isTerminal = (stderr as { readonly isTTY?: boolean }).isTTY === true;
    this.bar = isTerminal && !options.isJson ? new ProgressBar(stderr) : undefined;
    this.reader = new RowReader(options.checked.passes.reader);
    this.results = new Map(Object.entries(options.from?.results ?? {}));
    this.repeats = options.from?.repeats ?? 0;
  }

  /**
   * Runs the import.
   * @returns false if the run was interrupted and can be resumed
   */
  async run(): Promise<boolean> {
    const { signal } = this.options.session.terminal;
    const { stream: input, bytes } = this.options.checked.passes.file.open();
    using _stop = addAbortListener(signal, () => input.destroy());
    try {
      await this.processAll(input, bytes, signal);
    } catch (error) {
      // An interrupt destroys the input stream, so the resulting stream error is expected.
      if (!signal.aborted || error instanceof LedgerError) throw error;
    } finally {
      input.destroy();
      this.bar?.clear();
    }
    if (signal.aborted) return false;
    this.options.state?.remove();
    return true;
  }

  private async processAll(input: Readable, totalBytes: number, signal: AbortSignal): Promise<void> {
    const { from, checked } = this.options;
    let isInputVerified = from === undefined || from.place.bytes === 0;
    for await (const chunk of withReadAhead(chunksOf(input, checked.passes.reader, this.reader))) {
      if (!isInputVerified && from && chunk.place.bytes <= from.place.bytes) {
        // Chunk boundaries depend only on the content, so the same input gives the same chunks.
        isInputVerified = chunk.place.bytes === from.place.bytes;
        if (isInputVerified && chunk.place.sha256 !== from.place.sha256) throw inputChangedError();
        continue;
      }
      if (!isInputVerified) throw inputChangedError();
      if (signal.aborted) return;
      await this.processChunk(chunk);
      this.showProgress(chunk.place.bytes, totalBytes);
    }
    if (!isInputVerified) throw inputChangedError();
  }

  get tally(): ImportTally {
    const results = Object.fromEntries([...this.results].sort(([, a], [, b]) => b - a));
    const rows = [...this.results.values()].reduce((sum, count) => sum + count, 0);
    const refused = rows - (this.results.get('ok') ?? 0);
    return { results, repeats: this.repeats, rows, refused, skipped: this.options.checked.skipped };
  }

  /** Returns what became of each row of a file that was read to its end, unless it was converted from another format. */
  fileRowsOf({ table, omissions }: ImportFile): { readonly fileRows?: RowCounts } {
    const { fates, recordCount } = this.reader;
    return omissions || table?.statement?.isBankFile ? {} : { fileRows: fates.countsOf(recordCount) };
  }

  private async processChunk(chunk: Chunk): Promise<void> {
    const { sink, from, refused, onResult } = this.options;
    // Save this run's decisions before any row can be applied, but only after the first chunk was read successfully.
    if (!this.hasSaved) this.save(from?.place ?? START_POSITION);
    const outcomes = await sink.submit(chunk.units, chunk.isWholeInput);
    for (const outcome of outcomes) {
      const { row, result, replayed } = outcome;
      // The import adds rows of its own, such as an opening balance.
      if (row.record.raw.length > 0) this.reader.fates.add(fateOfResult(outcome));
      this.results.set(result, (this.results.get(result) ?? 0) + 1);
      if (replayed) this.repeats++;
      onResult(outcome);
    }
    refused?.add(
      outcomes.filter(({ result }) => result !== 'ok'),
      this.reader.headerBytes,
    );
    this.save(chunk.place);
  }

  /** Shows a progress bar on a terminal, and otherwise one JSON line per second. */
  private showProgress(bytes: number, totalBytes: number): void {
    const [{ session, isJson }, { rows, refused }] = [this.options, this.tally];
    if (session.isQuiet) return;
    if (this.bar) return this.bar.show(bytes, totalBytes, `${rows} rows, ${refused} refused`);
    if (performance.now() - this.lastLineAt < LINE_INTERVAL_MS) return;
    this.lastLineAt = performance.now();
    const lines = isJson ? session.terminal.stdout : session.terminal.stderr;
    lines.write(`${JSON.stringify({ progress: { bytes, totalBytes, rows, refused } })}\n`);
  }

  private save(place: InputPosition): void {
    const { progress, refused, state } = this.options;
    const { results, repeats } = this.tally;
    state?.write({ ...progress, place, results, repeats, refusedBytes: 0, ...refused?.progress });
    this.hasSaved = true;
  }
}

function inputChangedError(): UsageError {
  return new UsageError(
    'import: the input is not the one that the earlier import read; run without --resume to start over',
  );
}

/**
 * The file of refused rows. Each entry has the row's line number in the input, the reason for the refusal, and the row
 * itself. The file is created when the first row is refused.
 */
export class RefusedRows {
  private length = 0;
  private crc = 0;
  /** Whether the input is itself a file of refused rows, whose cells are fully escaped already. */
  private isInputEscaped = false;

  private readonly separator: string;
  private readonly hasQuotes: boolean;

  /**
   * @param table the format of the input, if it is CSV
   * @param hasByteOrderMark whether to start the file with a byte-order mark. On re-import, the mark overrides
   * `--encoding`, which describes the original input.
   */
  constructor(
    readonly path: string,
    private readonly format: ImportFormat,
    private readonly table: TableOptions | undefined,
    private readonly hasByteOrderMark: boolean,
  ) {
    this.separator = table?.layout.separator ?? ',';
    this.hasQuotes = table?.hasQuotes !== false;
  }

  get progress(): Pick<ImportProgress, 'refusedBytes' | 'refusedCrc'> {
    return { refusedBytes: this.length, refusedCrc: this.crc };
  }

  /** Starts the file for a new import. Throws a UsageError if the file exists, so that it is not overwritten. */
  begin(): void {
    if (!existsSync(this.path)) return;
    throw new UsageError(
      `import: ${this.path} is left from an earlier import: move it away, or choose another file with --refused`,
    );
  }

  /**
   * Continues the file when an import is resumed. Rows that were added after the state was saved are cut off, so the file
   * must be the import's own, and not one that the user has corrected or named by mistake.
   */
  async resume({ refusedBytes: bytes, refusedCrc }: ImportProgress): Promise<void> {
    if (bytes === 0) return this.begin();
    if (!existsSync(this.path) || statSync(this.path).size < bytes)
      throw new UsageError(`import: ${this.path} is shorter than it was; the complete file is needed to resume`);
    for await (const piece of createReadStream(this.path, { end: bytes - 1 }))
      this.crc = crc32(piece as Buffer, this.crc);
    if (refusedCrc !== undefined && refusedCrc !== this.crc) {
      throw new UsageError(
        `import: ${this.path} is not the file of refused rows as the earlier import left it. ` +
          'Name that file with --refused, or remove the state file and run the import again without --resume',
      );
    }
    truncateSync(this.path, bytes);
    this.length = bytes;
  }

  /**
   * Appends refused rows to the file.
   * @param header the header of the input, if it has one
   */
  add(refused: readonly RowResult[], header: Buffer | undefined): void {
    if (refused.length === 0) return;
    const titles = header?.toString('utf8').replaceAll('"', '').split(this.separator) ?? [];
    this.isInputEscaped = REFUSED_ROW_COLUMNS.every((name, i) => columnName(titles[i]?.trim() ?? '') === name);
    const leadingText = this.length === 0 ? this.preamble(header) : '';
    const bytes = Buffer.from(leadingText + refused.map((refusedRow) => this.lineOf(refusedRow)).join(''), 'utf8');
    writeFileSync(this.path, bytes, { flag: this.length === 0 ? 'w' : 'a' });
    this.length += bytes.length;
    this.crc = crc32(bytes, this.crc);
  }

  private preamble(header: Buffer | undefined): string {
    const byteOrderMark = this.hasByteOrderMark ? '\ufeff' : '';
    if (!header || !this.table) return byteOrderMark;
    const refusalColumnsHeader = [...REFUSED_ROW_COLUMNS, ''].join(this.separator);
    return `${byteOrderMark}${describeInferredFormats(this.table)}${refusalColumnsHeader}${this.escapeFormulas(header.toString('utf8'))}\n`;
  }

  /**
   * Escapes cells that look like formulas, because users open this file in a spreadsheet to correct it. The import
   * unescapes these cells again.
   */
  private escapeFormulas(row: string): string {
    const { separator, hasQuotes } = this;
    // Most rows contain nothing that could start a formula, and are kept byte for byte.
    if (!/[=+\-@\t\r]/.test(row)) return row;
    const parsed = hasQuotes ? csvFields(row, separator) : row.split(separator);
    const isParsed = typeof parsed !== 'string';
    const cells = isParsed ? parsed : row.split(separator);
    const unescape = this.isInputEscaped ? unescapeFormula : unescapeCellStart;
    const escapedCells = cells.map((cell) => escapeUnlessNumber(unescape(cell)));
    if (escapedCells.every((cell, i) => cell === cells[i])) return row;
    return escapedCells.map((cell) => (isParsed ? this.cell(cell) : cell)).join(separator);
  }

  private cell(text: string): string {
    return this.hasQuotes ? csvCell(text, this.separator) : text.replaceAll(this.separator, ' ');
  }

  private lineOf({ row, result, message: reason }: RowResult): string {
    const message = withOccurrence(reason, row.origin?.occurrence);
    const { line } = row;
    const { bytes } = row.record;
    const text = bytes.toString('utf8');
    if (this.format === 'csv') {
      const messageCell = this.hasQuotes ? `"${message.replaceAll('"', '""')}"` : this.cell(message);
      return `${[line, result, messageCell, this.escapeFormulas(text)].join(this.separator)}\n`;
    }
    return `${JSON.stringify({ line, result, message, row: text })}\n`;
  }
}

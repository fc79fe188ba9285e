import { type Readable } from 'node:stream';
import { LedgerError } from '../../../client';
import { UsageError } from '../terminal';
import { type Chunk, chunksOf, type InputPosition, withReadAhead } from './input-chunks';
import { type ImportProgress, type ImportState } from './import-state';
import { type RefusedRows } from './refused-rows';
import { type ImportFile } from '../../../books/import-files/import-input';
import { fateOfResult, type RowCounts } from '../../../books/import-files/row-fates';
import { RowReader, type ReaderOptions } from '../../../books/import-files/row-reader';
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

export interface ImportRunOptions {
  readonly sink: RowSink;
  readonly reader: ReaderOptions;
  /** Number of rows in the whole file that produce no transfer. */
  readonly skipped: number;
  readonly refused: RefusedRows | undefined;
  readonly onResult: (result: RowResult) => void;
  /** Where progress is saved. If undefined, an interrupted run cannot be resumed. */
  readonly state: ImportState | undefined;
  readonly progress: Omit<ImportProgress, 'place' | 'results' | 'repeats' | 'refusedBytes'>;
  /** Progress saved by an earlier run, if this run resumes it. */
  readonly from: ImportProgress | undefined;
  /** Called after each chunk with the number of input bytes processed so far. */
  readonly onProgress: (bytes: number, tally: ImportTally) => void;
  /** When aborted, the run stops after the chunk that is in flight. */
  readonly signal: AbortSignal;
}

const START_POSITION: InputPosition = { bytes: 0, line: 1, sha256: '' };

/** One run of an import. For each chunk in turn, it reads the rows, sends them and saves the progress. */
export class ImportRun {
  private readonly reader: RowReader;
  private readonly results = new Map<string, number>();
  private repeats = 0;
  private hasSaved = false;

  constructor(private readonly options: ImportRunOptions) {
    this.reader = new RowReader(options.reader);
    for (const [result, count] of Object.entries(options.from?.results ?? {})) this.results.set(result, count);
    this.repeats = options.from?.repeats ?? 0;
  }

  /**
   * Runs the import.
   * @returns false if the run was interrupted and can be resumed
   */
  async run(input: Readable): Promise<boolean> {
    const { signal } = this.options;
    const stop = (): void => void input.destroy();
    signal.addEventListener('abort', stop, { once: true });
    try {
      await this.processAll(input);
    } catch (error) {
      // An interrupt destroys the input stream, so the resulting stream error is expected.
      if (!signal.aborted || error instanceof LedgerError) throw error;
    } finally {
      signal.removeEventListener('abort', stop);
      input.destroy();
    }
    if (signal.aborted) return false;
    this.options.state?.remove();
    return true;
  }

  private async processAll(input: Readable): Promise<void> {
    const { from, signal } = this.options;
    let isInputVerified = from === undefined || from.place.bytes === 0;
    for await (const chunk of withReadAhead(chunksOf(input, this.options.reader, this.reader))) {
      if (!isInputVerified && from && chunk.place.bytes <= from.place.bytes) {
        isInputVerified = chunk.place.bytes === from.place.bytes && this.verifySameInput(chunk.place, from);
        continue;
      }
      if (!isInputVerified) throw inputChangedError();
      if (signal.aborted) return;
      await this.processChunk(chunk);
    }
    if (!isInputVerified) throw inputChangedError();
  }

  get tally(): ImportTally {
    const results = Object.fromEntries([...this.results].sort(([, a], [, b]) => b - a));
    const rows = [...this.results.values()].reduce((sum, count) => sum + count, 0);
    const refused = rows - (this.results.get('ok') ?? 0);
    return { results, repeats: this.repeats, rows, refused, skipped: this.options.skipped };
  }

  /** Returns what became of each row of a file that was read to its end, unless it was converted from another format. */
  fileRowsOf({ table, omissions }: ImportFile): { readonly fileRows?: RowCounts } {
    const { fates, recordCount } = this.reader;
    return omissions || table?.statement?.isBankFile ? {} : { fileRows: fates.countsOf(recordCount) };
  }

  private async processChunk(chunk: Chunk): Promise<void> {
    const { sink, from, refused, onResult, onProgress } = this.options;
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
    onProgress(chunk.place.bytes, this.tally);
  }

  /**
   * Checks that the input matches the earlier run. Chunk boundaries depend only on the content, so the same input gives
   * the same chunks.
   */
  private verifySameInput(place: InputPosition, from: ImportProgress): boolean {
    if (place.sha256 === from.place.sha256) return true;
    throw inputChangedError();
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

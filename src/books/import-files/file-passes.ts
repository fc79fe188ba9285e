import { CommandRefusedError } from '../../errors/command-errors';
import { Calendar } from '../../text/calendar';
import { type ImportFile } from './import-input';
import { type ImportRow } from './import-row';
import { type InputRecord } from './input-records';
import { type ReaderOptions, recordsOf, RowReader } from './row-reader';

type Defaults = Pick<ReaderOptions, 'kind' | 'ledger' | 'namespace'>;

export interface PassControl {
  readonly signal: AbortSignal;
  readonly progress?: { show(done: number, total: number, label: string): void; clear(): void };
}

/** Reads a file from the start as many times as the checks need, and shows the progress of each pass. */
export class FilePasses {
  readonly reader: ReaderOptions;
  /** The calendar of `--time-zone`. */
  readonly calendar: Calendar;

  constructor(
    private readonly control: PassControl,
    readonly file: ImportFile,
    private readonly defaults: Defaults,
  ) {
    const { format, hasExactIds = false, records, table, zone } = file;
    this.calendar = table?.dates.zone ?? zone ?? new Calendar();
    this.reader = { ...defaults, format, hasExactIds, records, zone, ...(table ? { table } : {}) };
  }

  with(file: ImportFile): FilePasses {
    return new FilePasses(this.control, file, this.defaults);
  }

  async *records(): AsyncGenerator<readonly InputRecord[]> {
    const { progress, signal } = this.control;
    const { stream, bytes } = this.file.open();
    let done = 0;
    try {
      for await (const records of recordsOf(stream, this.reader)) {
        if (signal.aborted) throw interruptedError();
        yield records;
        for (const { raw } of records) done += raw.length;
        progress?.show(done, bytes, 'checked');
      }
    } finally {
      progress?.clear();
    }
  }

  async *rows(): AsyncGenerator<readonly ImportRow[]> {
    const reader = new RowReader(this.reader);
    for await (const records of this.records()) yield records.flatMap((record) => reader.read(record) ?? []);
  }
}

export function interruptedError(): CommandRefusedError {
  return new CommandRefusedError('interrupted', 'stopped while the file was checked; nothing was done');
}

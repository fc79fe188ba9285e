/** The transactions of a journal, in temporary files. Each is known by the line of its first row. */
import { appendFileSync, createReadStream, statSync } from 'node:fs';
import { type Calendar } from '../../../text/calendar';
import { grownFor } from '../grown-array';
import { type ImportFile } from '../import-input';
import { encodeNumberedRecord, NumberedRecords, splitRecords } from '../input-records';
import { type Need } from '../needs';

const RECORDS_PER_WRITE = 1000;

/** A transaction that moves no money, because it was voided or its entries cancel out. */
export interface EmptyTransaction {
  readonly line: number;
  readonly id: string;
}

export class PairedTransactions {
  /** The transfers, as rows of JSON. */
  readonly file: ImportFile;
  /** See `ImportFile`. */
  readonly dateNeeds: Need[] = [];
  private readonly emptyPath: string;
  private transfers: Buffer[] = [];
  private emptyIds: Buffer[] = [];
  private entryCounts = new Uint16Array(1024);
  private otherTimes = new Float64Array(0);

  constructor(
    private readonly path: string,
    zone: Calendar | undefined,
  ) {
    const open: ImportFile['open'] = () => ({ stream: createReadStream(path), bytes: statSync(path).size });
    const { dateNeeds } = this;
    this.file = { format: 'ndjson', records: 'numbered', table: undefined, zone, hasExactIds: true, dateNeeds, open };
    this.emptyPath = `${path}.empty`;
  }

  /** @param entries the number of rows that the transfers stand for */
  add(line: number, entries: number, transfers: readonly string[]): void {
    this.entryCounts = grownFor(this.entryCounts, line);
    this.entryCounts[line] = entries;
    for (const json of transfers) this.transfers.push(encodeNumberedRecord(line, Buffer.from(json)));
    if (this.transfers.length >= RECORDS_PER_WRITE) this.flush();
  }

  /** @param time when the transaction would begin with the other choice of `--clearing-account` */
  setOtherTime(line: number, time: number): void {
    this.otherTimes = grownFor(this.otherTimes, line);
    this.otherTimes[line] = time;
  }

  otherTimeAt(line: number): number | undefined {
    return this.otherTimes[line] || undefined;
  }

  addEmpty(line: number, id: string): void {
    if (this.emptyIds.push(encodeNumberedRecord(line, Buffer.from(id))) >= RECORDS_PER_WRITE) this.flush();
  }

  /** Must be called after the last transaction. */
  flush(): void {
    appendFileSync(this.path, Buffer.concat(this.transfers));
    appendFileSync(this.emptyPath, Buffer.concat(this.emptyIds));
    this.transfers = [];
    this.emptyIds = [];
  }

  entriesAt(line: number): number {
    return this.entryCounts[line] ?? 0;
  }

  async *emptyTransactions(): AsyncGenerator<readonly EmptyTransaction[]> {
    for await (const records of splitRecords(createReadStream(this.emptyPath), new NumberedRecords()))
      yield records.map(({ line, bytes }) => ({ line, id: bytes.toString('utf8') }));
  }
}

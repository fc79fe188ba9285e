import { BatchKind, NO_HASH, payloadOf, readHeader, sealBatch } from '../../src/log/batch';
import { encodeRows, encodeValues, RecordType } from '../../src/log/chunk';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { type PackedTransfer, writePackedRow, PACKED_ROW_BYTES } from '../../src/ledger/codecs/packed-rows';
import { LedgerState } from '../../src/ledger/state';
import { type FetchResult, type FetchedBatch, type FetchSource } from '../../src/log/fetched-batches';

const ROWS_PER_BATCH = 8_190;
const BATCH_MICROS = 40_000;
const START_TIME_MICROS = 1_700_000_000_000_000;
const LEDGER = 'BENCH';
/** How long a fetch at the end of the log waits before it returns nothing. */
const LONG_POLL_MS = 20;

export const accountName = (number: number): string => `account ${number}`;

/** `v7` ids are ordered by time, like those that this package's client generates. */
export type IdOrder = 'v7' | 'random';

/** Generates a log in memory: packed transfers between random accounts, with outcomes from the real state machine. */
export class GeneratedLog {
  readonly batches: FetchedBatch[] = [];
  private readonly state = new LedgerState();
  private hash = NO_HASH;
  private index = 0;
  private transferCount = 0;
  private time = START_TIME_MICROS;

  /** Takes about 2 µs and 128 bytes per transfer. */
  constructor(
    transfers: number,
    private readonly accounts: number,
    private readonly ids: IdOrder,
  ) {
    this.batches.push(this.openingBatch());
    while (this.transferCount < transfers)
      this.batches.push(this.batch(Math.min(ROWS_PER_BATCH, transfers - this.transferCount)));
  }

  get nextOffset(): number {
    return this.state.nextOffset;
  }

  /** Time of the last batch, in microseconds since the Unix epoch. */
  get lastTime(): number {
    return this.time;
  }

  /** Returns the offset that follows the batch at `index`. */
  offsetAfter(index: number): number {
    const { baseOffset, count } = readHeader(this.batches[index - 1]!.batch);
    return baseOffset + count;
  }

  private openingBatch(): FetchedBatch {
    const ledger = { kind: 'create_ledger', code: LEDGER, scale: 2, autoOpen: false, rounding: 0 } as const;
    const limits = { defaultMinBalance: undefined, defaultMaxBalance: undefined };
    const opened = Array.from({ length: this.accounts }, (_, i) =>
      encodeCommand({
        kind: 'open_account',
        name: accountName(i + 1),
        ledger: LEDGER,
        min: { kind: 'none' },
        max: { kind: 'none' },
        userData: 0n,
        metadata: Buffer.alloc(0),
      }),
    );
    const records = [encodeCommand({ ...ledger, ...limits }), ...opened];
    return this.seal(encodeValues(RecordType.Ledger, records), records.length);
  }

  private batch(count: number): FetchedBatch {
    const rows = Buffer.alloc(count * PACKED_ROW_BYTES);
    const id = Buffer.alloc(16);
    for (let i = 0; i < count; i++) writePackedRow(rows, i * PACKED_ROW_BYTES, this.transfer(id));
    return this.seal(encodeRows(rows), count);
  }

  private transfer(id: Buffer): PackedTransfer {
    const number = ++this.transferCount;
    for (let word = 0; word < 4; word++) id.writeUInt32LE(mix32(number * 4 + word), word * 4);
    // RFC 9562, 5.7: milliseconds, then the version in four bits.
    if (this.ids === 'v7') {
      id.writeUIntBE(Math.floor(this.time / 1000), 0, 6);
      id[6] = 0x70 | (id[6]! & 0x0f);
    }
    const debitHandle = 1 + Math.floor(Math.random() * this.accounts);
    const other = 1 + Math.floor(Math.random() * (this.accounts - 1));
    const creditHandle = other < debitHandle ? other : other + 1;
    return { id, debitHandle, creditHandle, amount: BigInt(1 + (number % 100_000)), userData: 0n, code: 0, flags: 0 };
  }

  private seal(payload: Buffer, count: number): FetchedBatch {
    const { state } = this;
    this.time += BATCH_MICROS;
    const header = { index: ++this.index, term: 1, baseOffset: state.nextOffset, count, time: this.time, group: 0 };
    const batch = sealBatch(
      { ...header, kind: BatchKind.Records, commitIndex: this.index - 1, previousHash: this.hash },
      [payload],
    );
    this.hash = Buffer.from(readHeader(batch).hash);
    const { baseOffset, time } = header;
    return {
      batch,
      outcomes: Buffer.from(state.apply({ kind: 'records', time, baseOffset, count }, payloadOf(batch))),
    };
  }
}

/** Serves a generated log to the projection, as a node does. */
export class GeneratedSource implements FetchSource {
  /** Time of the first request. */
  firstFetchAt: number | undefined;

  /**
   * @param last index of the last committed batch
   * @param isBehind if true, the whole log already exists and the projection is catching up; otherwise the log grows as
   * fast as it is read
   */
  constructor(
    private readonly log: GeneratedLog,
    private readonly last: number,
    private readonly isBehind: boolean,
  ) {}

  async fetch(fromIndex: number, maxBytes: number): Promise<FetchResult> {
    this.firstFetchAt ??= performance.now();
    let index = fromIndex - 1;
    for (let bytes = 0; bytes < maxBytes && index < this.last; index++) bytes += this.log.batches[index]!.batch.length;
    const batches = this.log.batches.slice(fromIndex - 1, index);
    if (batches.length === 0) await new Promise((resolve) => setTimeout(resolve, LONG_POLL_MS));
    const nextOffset = this.log.offsetAfter(this.isBehind ? this.last : index);
    return { batches, commitIndex: this.last, nextOffset };
  }
}

/** Maps 32-bit numbers to distinct pseudo-random ones (the finalizer of MurmurHash3, by Austin Appleby). */
function mix32(number: number): number {
  let mixed = number >>> 0;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

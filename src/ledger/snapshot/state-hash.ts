import { bufferOf } from '../../platform/values';
import { encodeBooks } from '../accounting/accounting-frames';
import { createHash } from 'node:crypto';
import { WEBHOOK_CODEC } from '../metadata/webhook-frames';
import { encodeCleanup } from './cleanup-frame';
import { crossTransferFrames } from './cross-transfer-frames';
import { type CapturedRows, FrozenTables, type PagedRows } from '../containers/paged-rows';
import { type Tables } from '../tables/tables';
import { encodeCatalog } from '../metadata/catalog-frames';
import { encodeConsumer } from '../metadata/consumer-frames';
import { encodeProducers } from '../metadata/producer-frames';
import { encodeAccessKey, encodeHead, encodeLedger, encodeSubjects } from './snapshot-format';

/** Each call of `next` hashes about a megabyte, and the last returns the hash in hexadecimal. */
export type HashSteps = Generator<void, string, void>;

/** Bytes for the hash, or pieces whose own SHA-256 goes into the hash. Pages are read only when they are hashed. */
type Part = Iterable<Uint8Array> | { readonly digestOf: Iterable<Uint8Array> };

/** Computes the SHA-256 hash of the whole state: everything in a snapshot except the digests in IdempotencyKeyTable. */
export class StateHasher {
  private readonly cachedPartHashes: readonly CachedHash[];

  constructor(private readonly tables: Tables) {
    this.cachedPartHashes = cachedHashes(tables);
  }

  hash(): string {
    const steps = hashOf(this.parts((table) => table.capture()));
    for (;;) {
      const step = steps.next();
      if (step.done) return step.value;
    }
  }

  /**
   * Like `hash`, but batches may be applied between the steps. The first step captures the state. The caller must go on
   * to the end or call `return`, which releases that state.
   */
  *steps(): HashSteps {
    const frozen = new FrozenTables();
    try {
      return yield* hashOf(this.parts((table) => frozen.viewOf(table)));
    } finally {
      frozen.thaw();
    }
  }

  /** @param viewOf captures a table whose rows can change */
  private parts(viewOf: (table: PagedRows) => CapturedRows): Part[] {
    const { tables } = this;
    const { accounts, holds, notes, producers, subjects, transactions } = tables;
    const changing = (table: PagedRows): Part => pagesOf(table, viewOf(table));
    const fixed = (table: PagedRows): Part => ({ digestOf: pagesOf(table, table.capture()) });
    const { pages, lastUsed } = tables.arena.capture();
    // Whatever is empty adds nothing, so that the states of older rules versions keep their hashes.
    return [
      [encodeHead(tables), ...Array.from(tables.ledgers.all(), encodeLedger)],
      ...[tables.limits.rows, accounts.hot, accounts.cold].map(changing),
      { digestOf: pages.map((page, i) => (i + 1 < pages.length ? page : page.subarray(0, lastUsed))) },
      [tables.transfers.chain.digest()],
      ...[holds.rows, tables.reversals.rows].map(changing),
      fixed(transactions.rows),
      accessBytes(tables),
      subjects.count === 0 ? [] : { digestOf: encodeSubjects(subjects, 1, subjects.count) },
      this.cachedPartHashes.flatMap((part) => part.current()),
      positionBytes(tables),
      [...encodeProducers(producers), ...producers.keys.capture()],
      Array.from(crossTransferFrames(tables), ([, body]) => body),
      notes.rows.rows === 0 ? [] : fixed(notes.rows),
      ...[holds.numbers, tables.spending.rows, tables.chains.rows].map(changing),
      tables.hasWideNumbers ? changing(holds.completeUppers()) : [],
      [encodeCleanup(tables)],
    ];
  }
}

const STEP_BYTES = 1 << 20;

function* hashOf(parts: readonly Part[]): HashSteps {
  const total = createHash('sha256');
  let bytes = 0;
  for (const part of parts) {
    const [hash, pieces] = 'digestOf' in part ? [createHash('sha256'), part.digestOf] : [total, part];
    for (const piece of pieces) {
      hash.update(piece);
      bytes += piece.length;
      if (bytes < STEP_BYTES) continue;
      bytes = 0;
      yield;
    }
    if (hash !== total) total.update(hash.digest());
  }
  return total.digest('hex');
}

function* pagesOf(table: PagedRows, view: CapturedRows): Generator<Uint8Array> {
  const rowsPerPage = 1 << table.pageShift;
  for (let row = 0; row < view.rows; row += rowsPerPage) {
    const bytes = Math.min(rowsPerPage, view.rows - row) * bytesPerRow(table);
    yield bufferOf(view.page(row / rowsPerPage)).subarray(0, bytes);
  }
}

/** Caches the hash of frames that are large and rarely change. */
class CachedHash {
  private digest: Buffer | undefined;
  private revision = 0;

  constructor(
    private readonly currentRevision: () => number,
    private readonly encode: () => readonly Buffer[],
  ) {}

  /** Returns the hash, unless there are no frames. */
  current(): Buffer[] {
    if (this.revision !== this.currentRevision()) {
      const frames = this.encode();
      this.digest = frames.length === 0 ? undefined : createHash('sha256').update(Buffer.concat(frames)).digest();
      this.revision = this.currentRevision();
    }
    return this.digest ? [this.digest] : [];
  }
}

function cachedHashes({ catalog, accounting }: Tables): readonly CachedHash[] {
  return [
    new CachedHash(
      () => catalog.revision,
      () => encodeCatalog(catalog),
    ),
    new CachedHash(
      () => accounting.changes,
      () => encodeBooks(accounting),
    ),
  ];
}

function accessBytes({ access }: Tables): Buffer[] {
  const revoked = access.revokedNames.size > 0 ? JSON.stringify([...access.revokedNames]) : '';
  return [...access.keys().map(encodeAccessKey), Buffer.from(access.policy + revoked)];
}

function positionBytes({ positions, webhooks }: Tables): Buffer[] {
  return [...positions.all().map(encodeConsumer), ...webhooks.all().map(WEBHOOK_CODEC.encode)];
}

/**
 * Hashes the state one slice at a time, so that nodes can compare their memory in small steps without a long pause. The
 * rows in a slice depend only on the slice number and the tables, so every node hashes the same rows. Texts and
 * transfers are left out because they never change. `StateHasher` covers both, and the outcomes show the effects of
 * transfers.
 */
export class StateSlices {
  private readonly cachedPartHashes: readonly CachedHash[];

  constructor(
    private readonly tables: Tables,
    /** Approximate size of a slice. */
    private readonly sliceBytes: number,
  ) {
    this.cachedPartHashes = cachedHashes(tables);
  }

  /** Returns the SHA-256 of the current rows in the given slice, together with all state that is not in a table. */
  digest(number: number): Buffer {
    const hash = createHash('sha256').update(encodeHead(this.tables));
    const tables = this.mutableTables();
    const total = tables.reduce((sum, table) => sum + table.rows * bytesPerRow(table), 0);
    const slices = Math.max(1, Math.ceil(total / this.sliceBytes));
    const from = (number % slices) * this.sliceBytes;
    hash.update(encodeCleanup(this.tables));
    const digests = this.cachedPartHashes.flatMap((part) => part.current());
    for (const bytes of [...accessBytes(this.tables), ...digests, ...positionBytes(this.tables)]) hash.update(bytes);
    const { producers } = this.tables;
    // Only the counts are hashed. Hashing all producers would take too long, and producer data is simply copied from
    // the log, without any rules being applied.
    if (!producers.isEmpty) hash.update(`${producers.count} ${producers.keys.count}`);
    for (const [, body] of crossTransferFrames(this.tables)) hash.update(body);
    // Include the position, so that two slices with identical rows have different hashes.
    hash.update(String(from));
    let precedingBytes = 0;
    for (const table of tables) {
      const first = Math.ceil((from - precedingBytes) / bytesPerRow(table));
      const end = Math.ceil((from + this.sliceBytes - precedingBytes) / bytesPerRow(table));
      for (const bytes of rowBytes(table, Math.max(0, first), Math.min(table.rows, end))) hash.update(bytes);
      precedingBytes += table.rows * bytesPerRow(table);
    }
    return hash.digest();
  }

  /** Tables whose rows can change, beginning with the balances. */
  private mutableTables(): readonly PagedRows[] {
    const { accounts, chains, limits, holds, reversals, spending } = this.tables;
    return [
      accounts.hot,
      accounts.cold,
      limits.rows,
      holds.rows,
      reversals.rows,
      holds.numbers,
      spending.rows,
      chains.rows,
      ...(this.tables.hasWideNumbers ? [holds.completeUppers()] : []),
    ];
  }
}

function bytesPerRow(table: PagedRows): number {
  return table.wordsPerRow * 4;
}

/** Yields the rows from `first` to `end` - 1, as one view per page. */
function* rowBytes(table: PagedRows, first: number, end: number): Generator<Uint8Array> {
  for (let row = first; row < end;) {
    const stop = Math.min(end, ((row >>> table.pageShift) + 1) << table.pageShift);
    const page = table.pageOf(row);
    yield new Uint8Array(page.buffer, page.byteOffset + table.startOf(row) * 4, (stop - row) * bytesPerRow(table));
    row = stop;
  }
}

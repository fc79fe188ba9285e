import { encodeBooks } from '../accounting/accounting-frames';
import { invariant } from '../invariant';
import { WEBHOOK_CODEC } from '../metadata/webhook-frames';
import { ARENA_PAGE_BYTES } from '../containers/byte-arena';
import { encodeCleanup } from './cleanup-frame';
import { crossTransferFrames } from './cross-transfer-frames';
import { type CapturedRows, FrozenTables, type PagedRows } from '../containers/paged-rows';
import { encodeCatalog } from '../metadata/catalog-frames';
import { encodeConsumer } from '../metadata/consumer-frames';
import { encodeProducers } from '../metadata/producer-frames';
import {
  encodeAccessKey,
  encodeHead,
  encodeLedger,
  encodeSubjects,
  FRAME_HEADER_BYTES,
  FrameKind,
  MAX_FRAME_BYTES,
} from './snapshot-format';
import { type Tables } from '../tables/tables';
import { KEY_DIGESTS_VERSION } from '../commands/versions';

/**
 * Returns the state at the time of the call as a sequence of frames. Nothing is copied in advance: immutable rows are
 * read in place, and other rows are copied on their first write (see FrozenRows). The caller must read to the end or
 * call `return()` on the iterator. Otherwise, copy-on-write stays active forever.
 */
export function writeSnapshot(tables: Tables): Iterable<Buffer> {
  const { accounts, limits, transfers, arena, holds, reversals, transactions } = tables;
  const { spilled } = transfers;
  const head = [frame(FrameKind.HEAD, encodeHead(tables, spilled))];
  for (const ledger of tables.ledgers.all()) head.push(frame(FrameKind.LEDGER, encodeLedger(ledger)));
  const frozen = new FrozenTables();
  const limitRows = frozen.viewOf(limits.rows);
  const hotAccountRows = frozen.viewOf(accounts.hot);
  const coldAccountRows = frozen.viewOf(accounts.cold);
  const transferRows = transfers.rows.capture();
  const extras = transfers.extras.table.capture(spilled);
  const texts = arena.capture();
  const holdRows = frozen.viewOf(holds.rows);
  const holdNumbers = frozen.viewOf(holds.numbers);
  const holdUppers = tables.hasWideNumbers ? frozen.viewOf(holds.completeUppers()) : undefined;
  const spendingRows = frozen.viewOf(tables.spending.rows);
  const chainRows = frozen.viewOf(tables.chains.rows);
  const cleanup = encodeCleanup(tables);
  const reversalRows = frozen.viewOf(reversals.rows);
  const transactionRows = transactions.rows.capture();
  const noteRows = tables.notes.rows.capture();
  const access = accessFrames(tables);
  const catalog = encodeCatalog(tables.catalog);
  const producers = encodeProducers(tables.producers);
  const keys = tables.producers.keys.capture();
  const digests = tables.rulesVersion >= KEY_DIGESTS_VERSION ? tables.producers.keys.captureDigests() : [];
  const consumers = tables.positions.all().map(encodeConsumer);
  const webhooks = tables.webhooks.all().map(WEBHOOK_CODEC.encode);
  // Subject names never change, so the subjects that exist now can be encoded lazily.
  const subjects = encodeSubjects(tables.subjects, 1, tables.subjects.count);
  const crossTransfers = Array.from(crossTransferFrames(tables), ([kind, body]) => frame(kind, body));
  const books = encodeBooks(tables.accounting);
  function* frames(): Generator<Buffer> {
    yield* head;
    yield* rowFrames(FrameKind.LIMITS, limitRows, limits.rows);
    yield* rowFrames(FrameKind.HOT, hotAccountRows, accounts.hot);
    yield* rowFrames(FrameKind.COLD, coldAccountRows, accounts.cold);
    for (const [i, page] of texts.pages.entries()) {
      const usedBytes = i + 1 === texts.pages.length ? texts.lastUsed : ARENA_PAGE_BYTES;
      yield* pageFrame(FrameKind.ARENA, page.buffer as ArrayBuffer, 0, usedBytes);
    }
    yield* rowFrames(FrameKind.TRANSFERS, transferRows, transfers.rows, spilled);
    for (const page of extras)
      yield* pageFrame(FrameKind.EXTRAS, page.buffer as ArrayBuffer, page.byteOffset, page.length);
    yield* rowFrames(FrameKind.HOLDS, holdRows, holds.rows);
    yield* rowFrames(FrameKind.REVERSALS, reversalRows, reversals.rows);
    yield* rowFrames(FrameKind.TRANSACTIONS, transactionRows, transactions.rows);
    yield* access;
    for (const piece of subjects) yield frame(FrameKind.SUBJECTS, piece);
    for (const piece of catalog) yield frame(FrameKind.CATALOG, piece);
    for (const piece of producers) yield frame(FrameKind.PRODUCERS, piece);
    for (const page of keys) yield frame(FrameKind.PRODUCER_KEYS, page);
    for (const consumer of consumers) yield frame(FrameKind.CONSUMER, consumer);
    for (const webhook of webhooks) yield frame(FrameKind.WEBHOOK, webhook);
    for (const page of digests) yield frame(FrameKind.KEY_DIGESTS, page);
    yield* crossTransfers;
    yield* rowFrames(FrameKind.NOTES, noteRows, tables.notes.rows);
    if (cleanup.length > 0) yield frame(FrameKind.CLEANUP, cleanup);
    yield* rowFrames(FrameKind.HOLD_NUMBERS, holdNumbers, holds.numbers);
    yield* rowFrames(FrameKind.SPENDING, spendingRows, tables.spending.rows);
    yield* rowFrames(FrameKind.CHAINS, chainRows, tables.chains.rows);
    if (holdUppers) yield* rowFrames(FrameKind.HOLD_UPPERS, holdUppers, holds.uppers);
    for (const piece of books) yield frame(FrameKind.BOOKS, piece);
    yield frame(FrameKind.END, Buffer.alloc(0));
  }
  return withCleanup(frames(), () => frozen.thaw());
}

function accessFrames({ access }: Tables): readonly Buffer[] {
  const keys = access.keys().map((key) => frame(FrameKind.ACCESS_KEY, encodeAccessKey(key)));
  const policy = access.policy === '' ? [] : [frame(FrameKind.ACCESS_POLICY, Buffer.from(access.policy, 'utf8'))];
  const revoked = Array.from(access.revokedNames, (name) => frame(FrameKind.REVOKED_NAME, Buffer.from(name, 'utf8')));
  return [...keys, ...policy, ...revoked];
}

/**
 * Yields `pieces`, and calls `cleanup` once when iteration ends. This function starts the generator, because a
 * generator that is closed before it has started skips its `finally` block.
 */
export function withCleanup(pieces: Generator<Buffer>, cleanup: () => void): Iterable<Buffer> {
  function* piecesWithCleanup(): Generator<Buffer> {
    try {
      yield NO_BYTES;
      yield* pieces;
    } finally {
      cleanup();
    }
  }
  const startedGenerator = piecesWithCleanup();
  startedGenerator.next();
  return startedGenerator;
}

const NO_BYTES = Buffer.alloc(0);

/**
 * Yields the frames of a table's rows, one frame per page.
 * @param first the first row to write
 */
function* rowFrames(kind: number, captured: CapturedRows, table: PagedRows, first = 0): Generator<Buffer> {
  const rowsPerPage = 1 << table.pageShift;
  const bytesPerRow = table.wordsPerRow * 4;
  for (let row = first; row < captured.rows;) {
    const rowInPage = row % rowsPerPage;
    const rows = Math.min(rowsPerPage - rowInPage, captured.rows - row);
    const page = captured.page(Math.floor(row / rowsPerPage)).buffer as ArrayBuffer;
    yield* pageFrame(kind, page, rowInPage * bytesPerRow, rows * bytesPerRow);
    row += rows;
  }
}

function frame(kind: number, body: Buffer): Buffer {
  return Buffer.concat([frameHeader(kind, body.length), body]);
}

/**
 * Yields the frame of one page. The frame's content is a view of the page and not a copy, because captured rows don't
 * change.
 */
function* pageFrame(kind: number, page: ArrayBuffer, from: number, bytes: number): Generator<Buffer> {
  yield frameHeader(kind, bytes);
  yield Buffer.from(page, from, bytes);
}

function frameHeader(kind: number, length: number): Buffer {
  invariant(length <= MAX_FRAME_BYTES, 'A frame of a snapshot must not be longer than its reader accepts.');
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32LE(kind, 0);
  header.writeUInt32LE(length, 4);
  return header;
}

/** Entry point of the worker thread that writes runs and indexes. See RunThread. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { join } from 'node:path';
import { NodeFiles } from '../platform/node-files';
import { CHAIN_ROWS } from '../ledger/tables/row-chain';
import { extrasBytes, TRANSFER_WORDS } from '../ledger/tables/transfer-row';
import { FiledIndex } from './id-index';
import { indexFile } from './index-format';
import { mergeIndexes } from './index-merge';
import { IdFileDamageError, type RunName } from './run-format';
import { type MadeIndex, RunsInPlace } from './run-maker';
import type { RunSource, RunUnit } from './run-writer';
import { failureOf, type FromThread, type RunThreadData, type ToThread } from './run-thread-protocol';

/** Number of chunks of rows that are requested in advance. */
const REQUESTED_AHEAD = 2;
const UNIT_WORDS = CHAIN_ROWS * TRANSFER_WORDS;

/** Requests more rows from the main thread. `used` is a buffer that is no longer needed and can be reused for them. */
interface RowsDesk {
  request(used?: Uint32Array): void;
}

/** Receives the rows of one run. */
class ArrivingRows implements RunSource {
  readonly first: number;
  readonly count: number;
  readonly chainBefore: Buffer;
  readonly lengthsFrom: number;
  private readonly pieces: RunUnit[] = [];
  private at = 0;
  private extrasAt = 0;
  /** The buffer of a chunk whose last unit has been returned. It can be reused once the next unit is requested. */
  private used: Uint32Array | undefined;
  private wanted: ((unit: RunUnit) => void) | undefined;
  private row: number;

  constructor(
    { first, count, chainBefore, lengthsFrom }: ToThread & { readonly type: 'write' },
    private readonly desk: RowsDesk,
  ) {
    this.first = this.row = first;
    this.count = count;
    this.chainBefore = Buffer.from(chainBefore);
    this.lengthsFrom = lengthsFrom;
    for (let i = 0; i < REQUESTED_AHEAD; i++) desk.request();
  }

  arrived(piece: RunUnit): void {
    this.pieces.push(piece);
    const { wanted } = this;
    this.wanted = undefined;
    wanted?.(this.next());
  }

  /** Returns the next unit. Must not be called again until the previous result has resolved. */
  unit(): RunUnit | Promise<RunUnit> {
    if (this.used) this.desk.request(this.used);
    this.used = undefined;
    return this.pieces.length > 0 ? this.next() : new Promise((resolve) => (this.wanted = resolve));
  }

  private next(): RunUnit {
    const { words, extras } = this.pieces[0]!;
    const bytes = extrasBytes(words, this.at, this.row, CHAIN_ROWS, this.lengthsFrom);
    const unit = {
      words: words.subarray(this.at, this.at + UNIT_WORDS),
      extras: extras.subarray(this.extrasAt, this.extrasAt + bytes),
    };
    this.row += CHAIN_ROWS;
    this.at += UNIT_WORDS;
    this.extrasAt += bytes;
    if (this.at === words.length) {
      this.used = this.pieces.shift()?.words;
      this.at = this.extrasAt = 0;
    }
    return unit;
  }
}

class RunThreadMain implements RowsDesk {
  private readonly folder: RunThreadData & { readonly files: NodeFiles };
  private readonly maker: RunsInPlace;
  private arriving: ArrivingRows | undefined;

  constructor(
    private readonly port: MessagePort,
    data: RunThreadData,
  ) {
    this.folder = { ...data, files: new NodeFiles() };
    this.maker = new RunsInPlace(this.folder);
  }

  take(message: ToThread): void {
    switch (message.type) {
      case 'write':
        this.arriving = new ArrivingRows(message, this);
        this.answer(this.maker.write(this.arriving));
        break;
      case 'rows':
        this.arriving?.arrived(message);
        break;
      case 'merge':
        this.answer(this.merge(message.names));
        break;
    }
  }

  request(used?: Uint32Array): void {
    if (used) this.send({ type: 'more', used }, [used]);
    else this.send({ type: 'more' });
  }

  private async merge(names: readonly RunName[]): Promise<MadeIndex> {
    const indexes: FiledIndex[] = [];
    try {
      for (const name of names) {
        const index = await FiledIndex.open(this.folder, name);
        if (!index) throw new IdFileDamageError(join(this.folder.directory, indexFile(name)), 0, 'it cannot be used');
        indexes.push(index);
      }
      return await mergeIndexes(this.folder, indexes);
    } finally {
      for (const index of indexes) await index.close();
    }
  }

  private answer(work: Promise<MadeIndex>): void {
    work.then(
      ({ name, filter: { bits, starts, remainders, more, marks, least, greatest } }) => {
        const filter = { bits, starts, remainders, more, marks, least, greatest };
        this.send({ type: 'done', name, filter }, [starts, remainders, more, marks]);
      },
      (error: unknown) => this.send({ type: 'failed', failure: failureOf(error) }),
    );
  }

  /** @param moved arrays whose memory is transferred instead of copied */
  private send(message: FromThread, moved: readonly { readonly buffer: ArrayBufferLike }[] = []): void {
    this.port.postMessage(
      message,
      moved.map(({ buffer }) => buffer as ArrayBuffer),
    );
  }
}

if (parentPort) {
  const main = new RunThreadMain(parentPort, workerData as RunThreadData);
  parentPort.on('message', (message: ToThread) => main.take(message));
}

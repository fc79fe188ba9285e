import { idDamageError } from '../../src/group/storage/group-storage';
import { CHAIN_ROWS, chainStart } from '../../src/ledger/tables/row-chain';
import { Row, TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import type { RunCopies } from '../../src/row-store/run-copies';
import { IdStore, type IdStoreOptions } from '../../src/row-store/id-store';
import { writeIndex } from '../../src/row-store/index-writer';
import { runBytes, runFile } from '../../src/row-store/run-format';
import { writeRun } from '../../src/row-store/run-writer';
import type { Attachment } from '../../src/raft/snapshot';
import { FaultyFiles } from '../support/faulty-files';
import { SeededRandom } from '../support/seeded-random';
import { recordedEvents } from '../node/recorded-events';

export const DIRECTORY = '/ids';
const SEED = 11;
/** The first row that stores the length of its extras. It is deliberately in the middle of a unit. */
const LENGTHS_FROM = 40;

/**
 * Rows with random ids, half of them with extras, written as runs to an in-memory disk. The first rows use the older
 * format, in which extras are not stored in runs.
 */
export class WrittenRuns {
  readonly files = new FaultyFiles();
  readonly events = recordedEvents();
  readonly attachments: Attachment[] = [];
  /** Errors that would have terminated the process. */
  /** The places from which damaged runs are repaired. */
  readonly copies: RunCopies[] = [];
  /** The words of every row, by row number. */
  readonly rows: Uint32Array[] = [];
  /** The extras of every row. */
  readonly extras: Uint8Array[] = [];

  private constructor(
    private readonly random: SeededRandom,
    private readonly duplicateIds: ReadonlyMap<number, number>,
    private readonly givenId: (row: number) => Uint32Array | undefined,
  ) {}

  /**
   * @param sizes sizes of the runs, in units of CHAIN_ROWS
   * @param duplicateIds maps a row number to an earlier row with the same id words, since a text id may collide with
   * another id
   * @param givenId returns the id of a row that is not to have a random one
   */
  static async make(
    seed: number,
    sizes: readonly number[],
    duplicateIds: ReadonlyMap<number, number> = new Map(),
    givenId: (row: number) => Uint32Array | undefined = () => undefined,
  ): Promise<WrittenRuns> {
    const made = new WrittenRuns(new SeededRandom(seed), duplicateIds, givenId);
    await made.files.makeDirectory(DIRECTORY);
    let chain = chainStart();
    for (const size of sizes) chain = await made.write(size * CHAIN_ROWS, chain);
    return made;
  }

  /** @param runs how many of the runs the snapshot has */
  async open(options: Partial<IdStoreOptions> = {}, runs = this.attachments.length): Promise<IdStore> {
    const { files, events } = this;
    const store = await IdStore.open({
      files,
      directory: DIRECTORY,
      seed: SEED,
      events,
      copies: () => this.copies,
      queryError: idDamageError,
      ...options,
    });
    await store.restore(this.attachments.slice(0, runs)).catch(async (error: unknown) => {
      await store.stop();
      throw error;
    });
    return store;
  }

  idOf(row: number): Uint32Array {
    return (this.rows[row] as Uint32Array).slice(0, 4);
  }

  idsOf(rows: readonly number[]): Uint32Array {
    return Uint32Array.from(rows.flatMap((row) => [...this.idOf(row)]));
  }

  newId(): Uint32Array {
    return Uint32Array.from({ length: 4 }, () => this.random.below(2 ** 32));
  }

  path(name: string): string {
    return `${DIRECTORY}/${name}`;
  }

  private async write(count: number, chainBefore: Buffer): Promise<Buffer> {
    const folder = { files: this.files, directory: DIRECTORY, seed: SEED };
    const first = this.rows.length;
    for (let i = 0; i < count; i++) {
      const row = Uint32Array.from({ length: TRANSFER_WORDS }, () => this.random.below(2 ** 32));
      row.set(this.givenId(this.rows.length) ?? []);
      const twin = this.duplicateIds.get(this.rows.length);
      if (twin !== undefined) row.set(this.idOf(twin));
      const isOld = this.rows.length < LENGTHS_FROM;
      const pattern = Buffer.from(Array.from({ length: 5 }, () => this.random.below(256)));
      const extras = Buffer.alloc(isOld ? 0 : this.random.below(2) * this.random.below(90), pattern);
      if (!isOld) row[Row.EXTRAS] = extras.length;
      this.rows.push(row);
      this.extras.push(extras);
    }
    const unit = new Uint32Array(CHAIN_ROWS * TRANSFER_WORDS);
    const { name, hashes } = await writeRun(folder, {
      first,
      count,
      chainBefore,
      lengthsFrom: LENGTHS_FROM,
      unit: (row) => {
        for (let i = 0; i < CHAIN_ROWS; i++) unit.set(this.rows[row + i] as Uint32Array, i * TRANSFER_WORDS);
        return { words: unit, extras: Buffer.concat(this.extras.slice(row, row + CHAIN_ROWS)) };
      },
    });
    await writeIndex(folder, name, hashes);
    this.attachments.push({ name: runFile(name), bytes: runBytes(name) });
    return Buffer.from(name.chain, 'hex');
  }
}

/** Converts the words of an id to a key for a plain Map. */
export function keyOf(words: Uint32Array, at = 0): string {
  return words.slice(at, at + 4).join(' ');
}

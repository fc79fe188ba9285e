import { join } from 'node:path';
import { messageOf } from '../platform/error-text';
import { readBytes, unlinkIfExists, withFile } from '../platform/files';
import { bufferOf } from '../platform/values';
import { BlockChecksums } from './block-checksums';
import { readRunRows, type RunBytes, verifyRun } from './run-checks';
import type { RunCopies } from './run-copies';
import {
  BLOCK_ROWS,
  blockPosition,
  decodeRunHeader,
  extrasPosition,
  IdFileDamageError,
  RUN_HEADER_BYTES,
  runFile,
  type RunName,
  undefinedIfDamaged,
} from './run-format';
import { type RunFolder, type RunRows, type RunSource, TEMPORARY_SUFFIX, writeRunAt } from './run-writer';

const READ_AHEAD_BYTES = 256 << 10;
const ROWS_PER_LISTING = 1 << 16;

/** Returns a copy of the block that begins with `row`, if there is one. */
type BlockChoice = (row: number) => Promise<RunRows | undefined>;

/**
 * Writes a damaged or missing run again. Each block comes from the first place that has it with its recorded checksums,
 * so no place needs an intact file. The damaged file is replaced only when the new one is durable and has the hash in
 * its name.
 *
 * Without recorded checksums, only that hash reveals a block of another file, and it does not say which one. The repair
 * then prefers each place in turn, and finally takes each block as most places have it.
 */
export class RunRepair {
  private readonly path: string;
  /** The first row of the block that the last attempt found nowhere. */
  private lostRow: number | undefined;

  constructor(
    private readonly folder: RunFolder,
    private readonly name: RunName,
    private readonly chainBefore: Buffer,
    /** See RunHeader. If it is unknown, it is read from a copy of the header. */
    private lengthsFrom = name.extras === 0 ? Infinity : undefined,
  ) {
    this.path = join(folder.directory, runFile(name));
  }

  /** Rejects with an IdFileDamageError that names the block if none of the places has a good copy of it. */
  async attempt(places: readonly RunCopies[], isStopped: () => boolean): Promise<void> {
    const { folder, name } = this;
    const search = new CopySearch(places, name, isStopped);
    const lengthsFrom = (this.lengthsFrom ??= await this.findLengthsFrom(search));
    const known = await BlockChecksums.read(folder, name);
    const rowsAt = (row: number) => (copy: RunCopy) => readRunRows(copy, copy.name, row, lengthsFrom, known);
    const choices: BlockChoice[] = places.map((place) => (row) => search.find(row, rowsAt(row), place));
    if (places.length > 2) choices.push(async (row) => mostFrequent(await search.findAll(row, rowsAt(row))));
    for (const choose of known ? choices.slice(0, 1) : choices) {
      const unit = async (row: number): Promise<RunRows> => (await choose(row)) ?? this.failAt(row, search);
      // As long as that block is lost, writing the blocks before it would be in vain.
      if (this.lostRow !== undefined) await unit(this.lostRow);
      if (
        await this.replaceWith({
          first: name.first,
          count: name.count,
          chainBefore: this.chainBefore,
          lengthsFrom,
          unit,
        })
      )
        return;
    }
    const problem = `no copy of its rows has the hash in its name ${search.describe()}`;
    throw new IdFileDamageError(this.path, RUN_HEADER_BYTES, problem);
  }

  /** Resolves to false, and changes nothing, if the rows do not have the hash in the run's name. */
  private async replaceWith(source: RunSource): Promise<boolean> {
    const { folder, name, path } = this;
    const { files, directory } = folder;
    const temporaryPath = path + TEMPORARY_SUFFIX;
    await files.makeDirectory(directory);
    try {
      const written = await writeRunAt(temporaryPath, folder, source);
      if (runFile(written.name) !== runFile(name)) return false;
      await withFile(files, temporaryPath, 'read', (file) => verifyRun(file, name, { known: written.checksums }));
      await written.checksums.save(folder, name);
      await files.rename(temporaryPath, path);
    } finally {
      await unlinkIfExists(files, temporaryPath);
    }
    await files.syncDirectory(directory);
    return true;
  }

  private async findLengthsFrom(search: CopySearch): Promise<number> {
    const { first, count } = this.name;
    // The value is the same in all runs that have extras, so the neighbours can provide it too.
    for (const row of [first, first + count - 1, first + count, Math.max(0, first - 1)]) {
      const header = await search.find(row, async (copy) =>
        decodeRunHeader(copy.path, await readBytes(copy, 0, RUN_HEADER_BYTES), copy.name),
      );
      if (header && header.extras > 0) return header.lengthsFrom;
    }
    throw new IdFileDamageError(this.path, 0, `no good copy of its header was found ${search.describe()}`);
  }

  private failAt(row: number, search: CopySearch): never {
    this.lostRow = row;
    const problem = `no good copy of rows ${row} to ${row + BLOCK_ROWS - 1} was found ${search.describe()}`;
    throw new IdFileDamageError(this.path, blockPosition(row - this.name.first), problem);
  }
}

function mostFrequent(copies: readonly RunRows[]): RunRows | undefined {
  const isSame = (a: RunRows, b: RunRows): boolean =>
    bufferOf(a.words).equals(bufferOf(b.words)) && Buffer.compare(a.extras, b.extras) === 0;
  const votes = copies.map((copy) => copies.filter((other) => isSame(copy, other)).length);
  return copies[votes.indexOf(Math.max(...votes))];
}

/** The copies that one attempt reads. A place that fails is not asked again during the attempt. */
class CopySearch {
  private readonly copies: RunCopy[];
  /** For each place, the rows for which its list of runs has been read. */
  private readonly listings = new Map<RunCopies, { readonly from: number; readonly to: number }>();
  private readonly failures = new Map<RunCopies, string>();

  constructor(
    private readonly places: readonly RunCopies[],
    name: RunName,
    private readonly isStopped: () => boolean,
  ) {
    this.copies = places.map((place) => new RunCopy(place, name));
  }

  /** Returns the first result of `read` for a copy that contains the row and is not damaged there. */
  async find<T>(row: number, read: (copy: RunCopy) => Promise<T>, preferred?: RunCopies): Promise<T | undefined> {
    const others = this.places.filter((place) => place !== preferred);
    for (const place of preferred ? [preferred, ...others] : others) {
      const found = await this.findAt(place, row, read);
      if (found !== undefined) return found;
    }
    // A run may begin at this row in a place whose list was not read again.
    this.listings.clear();
    return (await this.findAll(row, read))[0];
  }

  /** Like `find`, but returns one result from each place that has one. */
  async findAll<T>(row: number, read: (copy: RunCopy) => Promise<T>): Promise<T[]> {
    const results: T[] = [];
    for (const place of this.places) {
      const found = await this.findAt(place, row, read);
      if (found !== undefined) results.push(found);
    }
    return results;
  }

  private async findAt<T>(place: RunCopies, row: number, read: (copy: RunCopy) => Promise<T>): Promise<T | undefined> {
    const known = this.copies.filter((copy) => copy.place === place);
    const found = await this.findIn(known, row, read);
    if (found !== undefined) return found;
    const listed = this.listings.get(place);
    // A place that lacks the file would otherwise be asked for its list of runs once for every block.
    if (listed && row >= listed.from && row < listed.to) return undefined;
    const names = (await this.ask(place, () => place.runsWith(row))) ?? [];
    const ends = names.map(({ first, count }) => first + count);
    this.listings.set(place, { from: row, to: Math.min(row + ROWS_PER_LISTING, ...ends) });
    const added = names
      .filter((name) => !known.some((copy) => copy.path === runFile(name)))
      .map((name) => new RunCopy(place, name));
    this.copies.push(...added);
    return this.findIn(added, row, read);
  }

  describe(): string {
    const results = this.places.map((place) => `${place.place}: ${this.failures.get(place) ?? 'damaged or missing'}`);
    return `(${results.join('; ')})`;
  }

  private async findIn<T>(
    copies: readonly RunCopy[],
    row: number,
    read: (copy: RunCopy) => Promise<T>,
  ): Promise<T | undefined> {
    for (const copy of copies) {
      if (row < copy.name.first || row >= copy.name.first + copy.name.count) continue;
      const result = await this.ask(copy.place, () => read(copy).catch(undefinedIfDamaged));
      if (result !== undefined) return result;
    }
    return undefined;
  }

  private async ask<T>(place: RunCopies, request: () => Promise<T>): Promise<T | undefined> {
    if (this.failures.has(place) || this.isStopped()) return undefined;
    try {
      return await request();
    } catch (error) {
      this.failures.set(place, messageOf(error));
      return undefined;
    }
  }
}

/** Reads one copy of a run. The reads alternate between the blocks and their extras, so each part has its own buffer. */
class RunCopy implements RunBytes {
  readonly path: string;
  private readonly buffers = new Map<boolean, { readonly from: number; readonly to: number; readonly bytes: Buffer }>();

  constructor(
    readonly place: RunCopies,
    readonly name: RunName,
  ) {
    this.path = runFile(name);
  }

  async read(into: Buffer, position: number): Promise<number> {
    const isExtras = position >= extrasPosition(this.name);
    let buffer = this.buffers.get(isExtras);
    if (!buffer || position < buffer.from || position + into.length > buffer.to) {
      const length = Math.max(into.length, READ_AHEAD_BYTES);
      const bytes = await this.place.read(this.name, position, length);
      buffer = { from: position, to: position + Math.max(length, bytes.length), bytes };
      this.buffers.set(isExtras, buffer);
    }
    return buffer.bytes.subarray(position - buffer.from).copy(into);
  }
}

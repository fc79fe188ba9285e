import { join } from 'node:path';
import { messageOf } from '../platform/error-text';
import { readBytes, unlinkIfExists, withFile } from '../platform/files';
import { readRunRows, type RunBytes, verifyRun } from './id-run';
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
import { type RunFolder, type RunRows, TEMPORARY_SUFFIX, writeRunAt } from './run-writer';

const READ_AHEAD_BYTES = 256 << 10;

/**
 * Writes a damaged or missing run again. Each block comes from the first place where its checksums match, so no place
 * needs an intact file. The damaged file is replaced only when the new one is durable and has the hash in its name.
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
    const { folder, name, path, chainBefore } = this;
    const { files, directory } = folder;
    const search = new CopySearch(places, name, isStopped);
    const lengthsFrom = (this.lengthsFrom ??= await this.findLengthsFrom(search));
    const unit = (row: number): Promise<RunRows> => this.findRows(search, row, lengthsFrom);
    // As long as that block is lost, writing the blocks before it would be in vain.
    if (this.lostRow !== undefined) await unit(this.lostRow);
    const temporaryPath = path + TEMPORARY_SUFFIX;
    await files.makeDirectory(directory);
    try {
      await writeRunAt(temporaryPath, folder, { first: name.first, count: name.count, chainBefore, lengthsFrom, unit });
      await withFile(files, temporaryPath, 'read', (file) => verifyRun(file, name));
      await files.rename(temporaryPath, path);
    } finally {
      await unlinkIfExists(files, temporaryPath);
    }
    await files.syncDirectory(directory);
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

  private async findRows(search: CopySearch, row: number, lengthsFrom: number): Promise<RunRows> {
    const rows = await search.find(row, (copy) => readRunRows(copy, copy.name, row, lengthsFrom));
    if (rows) return rows;
    this.lostRow = row;
    const problem = `no good copy of rows ${row} to ${row + BLOCK_ROWS - 1} was found ${search.describe()}`;
    throw new IdFileDamageError(this.path, blockPosition(row - this.name.first), problem);
  }
}

/** The copies that one attempt reads. A place that fails is not asked again during the attempt. */
class CopySearch {
  private readonly copies: RunCopy[];
  private readonly failures = new Map<RunCopies, string>();

  constructor(
    private readonly places: readonly RunCopies[],
    name: RunName,
    private readonly isStopped: () => boolean,
  ) {
    this.copies = places.map((place) => new RunCopy(place, name));
  }

  /** Returns the first result of `read` for a copy that contains the row and is not damaged there. */
  async find<T>(row: number, read: (copy: RunCopy) => Promise<T>): Promise<T | undefined> {
    const found = await this.findIn(this.copies, row, read);
    if (found !== undefined) return found;
    const { length } = this.copies;
    for (const place of this.places) {
      for (const name of (await this.ask(place, () => place.runsWith(row))) ?? []) {
        const isKnown = this.copies.some((copy) => copy.place === place && copy.path === runFile(name));
        if (!isKnown) this.copies.push(new RunCopy(place, name));
      }
    }
    return this.findIn(this.copies.slice(length), row, read);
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

import { dirname } from 'node:path';
import {
  type FileSystem,
  isUnreadable,
  type RandomAccessFile,
  readBytes,
  replaceFile,
  rewrite,
  undefinedIfMissing,
} from '../../platform/files';
import { readSalvaged, SalvagedFile } from '../../platform/salvaged-file';
import { decodeSlot, encodeSlot, SLOT_BYTES, type Slot, type SlotRecord } from './vote-slot';

const TEMPORARY_SUFFIX = '.tmp';

export type Slots = readonly [Slot, Slot];

/**
 * Stores the term and vote of one group in two slots that are written alternately, so that a torn write leaves the
 * previous record intact. The file is preallocated, so that votes can be recorded on a full disk.
 */
export class VoteFile {
  private constructor(
    private readonly files: FileSystem,
    private file: RandomAccessFile,
    /** What each slot should contain. */
    private readonly records: (SlotRecord | undefined)[],
  ) {}

  /** Durably creates the vote file, with `first` as its only record. An existing file is replaced. */
  static async create(files: FileSystem, path: string, first: SlotRecord): Promise<VoteFile> {
    const temporaryPath = path + TEMPORARY_SUFFIX;
    if (await files.exists(temporaryPath)) await files.unlink(temporaryPath);
    const file = await files.open(temporaryPath, 'create');
    try {
      await file.write([Buffer.alloc(2 * SLOT_BYTES)], 0);
      await file.write([encodeSlot(first)], positionOf(first.sequence));
      await file.sync();
    } finally {
      await file.close();
    }
    await files.rename(temporaryPath, path);
    await files.syncDirectory(dirname(path));
    return new VoteFile(
      files,
      await files.open(path, 'update'),
      first.sequence % 2 === 0 ? [first, undefined] : [undefined, first],
    );
  }

  /** Opens a vote file. Returns undefined if there is none. */
  static async open(
    files: FileSystem,
    path: string,
  ): Promise<{ readonly file: VoteFile; readonly slots: Slots } | undefined> {
    const openedFile = await files.open(path, 'update').catch(undefinedIfMissing);
    if (!openedFile) return undefined;
    // After the process was killed or a sync failed, the slots may be readable but not durable, so write and sync the
    // slots again. Do this one slot at a time, so that the other slot stays intact if this write is torn.
    for (const slot of [0, 1])
      await rewrite(openedFile, slot * SLOT_BYTES, (slot + 1) * SLOT_BYTES).catch((error: unknown) => {
        // The slot is then reported as damaged.
        if (!isUnreadable(error)) throw error;
      });
    await files.syncDirectory(dirname(path));
    const slots: Slots = [await readSlot(openedFile, 0), await readSlot(openedFile, 1)];
    const records = slots.map((slot) => (slot.kind === 'valid' ? slot.record : undefined));
    return { file: new VoteFile(files, openedFile, records), slots };
  }

  /** Writes a record to the next slot, and resolves when it is durable. */
  async write(record: SlotRecord): Promise<void> {
    await this.file.write([encodeSlot(record)], positionOf(record.sequence));
    await this.file.datasync();
    this.records[record.sequence % 2] = record;
  }

  /** Whether the file at the path has what was written to it. */
  async isIntact(): Promise<boolean> {
    return this.expectedBytes().equals(await readSalvaged(this.files, this.file.path, 0, 2 * SLOT_BYTES));
  }

  /** Replaces the file with the records in memory. */
  async restore(): Promise<void> {
    const { files, file } = this;
    try {
      await replaceFile(files, file.path, this.expectedBytes());
    } finally {
      // Even after a failure, the path may lead to the new file.
      this.file = await files.open(file.path, 'update');
      await file.close();
    }
  }

  private expectedBytes(): Buffer {
    return Buffer.concat(this.records.map((record) => (record ? encodeSlot(record) : Buffer.alloc(SLOT_BYTES))));
  }

  async close(): Promise<void> {
    await this.file.close();
  }
}

function positionOf(sequence: number): number {
  return (sequence % 2) * SLOT_BYTES;
}

async function readSlot(file: RandomAccessFile, slot: number): Promise<Slot> {
  const decodedSlot = decodeSlot(await readBytes(new SalvagedFile(file.path, file), slot * SLOT_BYTES, SLOT_BYTES));
  if (decodedSlot.kind !== 'valid' || decodedSlot.record.sequence % 2 === slot) return decodedSlot;
  return { kind: 'damaged', reason: `it holds vote ${decodedSlot.record.sequence}, which belongs in the other slot` };
}

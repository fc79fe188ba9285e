import { dirname } from 'node:path';
import { type FileSystem, type RandomAccessFile, readBytes, rewrite, undefinedIfMissing } from '../../platform/files';
import { decodeSlot, encodeSlot, SLOT_BYTES, type Slot, type SlotRecord } from './vote-slot';

const TEMPORARY_SUFFIX = '.tmp';

export type Slots = readonly [Slot, Slot];

/**
 * Stores the term and vote of one group in two slots that are written alternately, so that a torn write leaves the
 * previous record intact. The file is preallocated, so that votes can be recorded on a full disk.
 */
export class VoteFile {
  private constructor(private readonly file: RandomAccessFile) {}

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
    return new VoteFile(await files.open(path, 'update'));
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
    for (const slot of [0, 1]) await rewrite(openedFile, slot * SLOT_BYTES, (slot + 1) * SLOT_BYTES);
    await files.syncDirectory(dirname(path));
    const slots: Slots = [await readSlot(openedFile, 0), await readSlot(openedFile, 1)];
    return { file: new VoteFile(openedFile), slots };
  }

  /** Writes a record to the next slot, and resolves when it is durable. */
  async write(record: SlotRecord): Promise<void> {
    await this.file.write([encodeSlot(record)], positionOf(record.sequence));
    await this.file.datasync();
  }

  async close(): Promise<void> {
    await this.file.close();
  }
}

function positionOf(sequence: number): number {
  return (sequence % 2) * SLOT_BYTES;
}

async function readSlot(file: RandomAccessFile, slot: number): Promise<Slot> {
  const decodedSlot = decodeSlot(await readBytes(file, slot * SLOT_BYTES, SLOT_BYTES));
  if (decodedSlot.kind !== 'valid' || decodedSlot.record.sequence % 2 === slot) return decodedSlot;
  return { kind: 'damaged', reason: `it holds vote ${decodedSlot.record.sequence}, which belongs in the other slot` };
}

import { type FileHandle, open } from 'node:fs/promises';
import type { BackedUpEntries, BackupHeader, BackupSource } from '../../raft/backup';

const HEADER_BYTES = 8;
const PART_BYTES = 1 << 20;

/**
 * A log in a temporary file. A new partition needs such a file because its backup header is known only when the
 * partition is complete. The old partitions need such files because they are read side by side, whereas a backup stores
 * them one after the other.
 */
export class SpooledLog {
  private buffered: Buffer[] = [];
  private bufferedBytes = 0;

  private constructor(private readonly file: FileHandle) {}

  static async open(path: string): Promise<SpooledLog> {
    return new SpooledLog(await open(path, 'wx+', 0o600));
  }

  append(batch: Buffer, outcomes: Buffer): void {
    const header = Buffer.alloc(HEADER_BYTES);
    header.writeUInt32LE(batch.length, 0);
    header.writeUInt32LE(outcomes.length, 4);
    this.buffered.push(header, batch, outcomes);
    this.bufferedBytes += HEADER_BYTES + batch.length + outcomes.length;
  }

  async flushIfFull(): Promise<void> {
    if (this.bufferedBytes >= PART_BYTES) await this.flush();
  }

  /** Returns the log as a backup source. Call this after the last entry has been appended. */
  async toBackupSource(header: BackupHeader): Promise<BackupSource> {
    await this.flush();
    return { header, snapshot: emptySnapshot, entries: () => this.entries() };
  }

  close(): Promise<void> {
    return this.file.close();
  }

  private async flush(): Promise<void> {
    await this.file.appendFile(Buffer.concat(this.buffered));
    this.buffered = [];
    this.bufferedBytes = 0;
  }

  private async *entries(): AsyncGenerator<BackedUpEntries, void, undefined> {
    const { size } = await this.file.stat();
    for (let at = 0; at < size;) {
      const header = await this.read(at, HEADER_BYTES);
      const [length, outcomesLength] = [header.readUInt32LE(0), header.readUInt32LE(4)];
      const bytes = await this.read(at + HEADER_BYTES, length + outcomesLength);
      yield { batches: [bytes.subarray(0, length)], outcomes: bytes.subarray(length) };
      at += HEADER_BYTES + bytes.length;
    }
  }

  private async read(at: number, length: number): Promise<Buffer> {
    const bytes = Buffer.alloc(length);
    const { bytesRead } = await this.file.read(bytes, 0, length, at);
    if (bytesRead !== length) throw new Error(`The temporary file of a partition ends at byte ${at + bytesRead}.`);
    return bytes;
  }
}

async function* emptySnapshot(): AsyncGenerator<Buffer, void, undefined> {
  // A spooled log has no snapshot.
}

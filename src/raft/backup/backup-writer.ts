import { createHash } from 'node:crypto';
import { readHeader } from '../../log/batch';
import {
  encodeBackupHeader,
  encodeEnd,
  encodeFrameHeader,
  encodeOutcomes,
  encodePreface,
  FrameType,
} from './backup-format';
import type { BackupSource } from './backup-source';

/** Streams a backup in chunks of at most a few MiB. Only one chunk is in memory at a time. */
export async function* writeBackup(first: BackupSource): AsyncGenerator<Buffer, void, undefined> {
  for (let source: BackupSource | undefined = first; source; source = await source.next?.()) yield* writeGroup(source);
}

/** Encodes the frames of one section, and ends it with their totals. */
export class SectionWriter {
  private readonly hash = createHash('sha256');
  private frames = 0;
  private bytes = 0;

  count(part: Buffer): Buffer {
    this.hash.update(part);
    this.bytes += part.length;
    return part;
  }

  frame(type: number, data: Buffer): Buffer[] {
    this.frames += 1;
    return [this.count(encodeFrameHeader(type, data)), this.count(data)];
  }

  end(): [header: Buffer, data: Buffer] {
    const end = encodeEnd({ frames: this.frames, bytes: this.bytes, hash: this.hash.digest() });
    return [encodeFrameHeader(FrameType.END, end), end];
  }
}

/** Like `writeBackup`, without the groups that follow. */
export async function* writeGroup(source: BackupSource): AsyncGenerator<Buffer, void, undefined> {
  const section = new SectionWriter();
  yield section.count(encodePreface(source.header));
  yield* section.frame(FrameType.HEADER, encodeBackupHeader(source.header));
  for await (const piece of source.snapshot()) yield* section.frame(FrameType.SNAPSHOT, piece);
  for await (const { batches, outcomes } of source.entries()) {
    yield* section.frame(FrameType.LOG, Buffer.concat(batches));
    if (outcomes.length === 0) continue;
    const { baseOffset } = readHeader(batches[0]!);
    yield* section.frame(FrameType.OUTCOMES, encodeOutcomes(baseOffset, outcomes));
  }
  yield* section.end();
}

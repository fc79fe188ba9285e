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

async function* writeGroup(source: BackupSource): AsyncGenerator<Buffer, void, undefined> {
  const hash = createHash('sha256');
  let frameCount = 0;
  let bytes = 0;
  const hashAndCount = (part: Buffer): Buffer => {
    hash.update(part);
    bytes += part.length;
    return part;
  };
  function* frame(type: number, data: Buffer): Generator<Buffer, void, undefined> {
    frameCount += 1;
    yield hashAndCount(encodeFrameHeader(type, data));
    yield hashAndCount(data);
  }
  yield hashAndCount(encodePreface(source.header));
  yield* frame(FrameType.HEADER, encodeBackupHeader(source.header));
  for await (const piece of source.snapshot()) yield* frame(FrameType.SNAPSHOT, piece);
  for await (const { batches, outcomes } of source.entries()) {
    yield* frame(FrameType.LOG, Buffer.concat(batches));
    if (outcomes.length === 0) continue;
    const { baseOffset } = readHeader(batches[0]!);
    yield* frame(FrameType.OUTCOMES, encodeOutcomes(baseOffset, outcomes));
  }
  const end = encodeEnd({ frames: frameCount, bytes, hash: hash.digest() });
  yield encodeFrameHeader(FrameType.END, end);
  yield end;
}

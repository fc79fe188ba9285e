import { dirname } from 'node:path';
import type { FileSystem, RandomAccessFile } from '../platform/files';

interface FilePart {
  readonly path: string;
  readonly bytes: number;
}

/** Durably writes a stream of concatenated files as separate files. A chunk of the stream may span a file boundary. */
export async function splitIntoFiles(
  files: FileSystem,
  parts: readonly FilePart[],
  stream: AsyncIterable<Buffer>,
  onBytes: (bytes: number) => void,
): Promise<void> {
  const writer = new FilesWriter(files, parts);
  try {
    for await (const piece of stream) {
      await writer.write(piece);
      onBytes(piece.length);
    }
    await writer.finish();
  } finally {
    await writer.close();
  }
}

class FilesWriter {
  private next = 0;
  private file: RandomAccessFile | undefined;
  private at = 0;

  constructor(
    private readonly files: FileSystem,
    private readonly parts: readonly FilePart[],
  ) {}

  async write(piece: Buffer): Promise<void> {
    for (let from = 0; from < piece.length;) {
      const part = await this.openPart();
      if (!part || !this.file)
        throw new Error(`There are ${piece.length - from} bytes after the last of ${this.parts.length} files.`);
      const count = Math.min(piece.length - from, part.bytes - this.at);
      await this.file.write([piece.subarray(from, from + count)], this.at);
      this.at += count;
      from += count;
      if (this.at === part.bytes) await this.endPart();
    }
  }

  async finish(): Promise<void> {
    if (this.next < this.parts.length || this.file)
      throw new Error('The stream ended before the last file was complete.');
    for (const directory of new Set(this.parts.map(({ path }) => dirname(path))))
      await this.files.syncDirectory(directory);
  }

  async close(): Promise<void> {
    await this.file?.close();
    this.file = undefined;
  }

  private async openPart(): Promise<FilePart | undefined> {
    const part = this.parts[this.next];
    if (!part || this.file) return part;
    await this.files.makeDirectory(dirname(part.path));
    this.file = await this.files.open(part.path, 'create');
    this.at = 0;
    return part;
  }

  private async endPart(): Promise<void> {
    await this.file?.sync();
    await this.close();
    this.next += 1;
  }
}

/**
 * The file in which a group's scrub remembers how far it has come. It has a CRC-32 as a u32, followed by the JSON that
 * the checksum covers. The file is overwritten in place and never synced, because losing it only repeats some reads.
 */
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { type FileSystem, readFileStart, withFile } from '../../platform/files';

export const SCRUB_PROGRESS_FILE = 'scrub';
const CHECKSUM_BYTES = 4;
const MAX_FILE_BYTES = 4_096;

const PASS_SCHEMA = z.object({
  /** When the last full pass ended, or else when the first one began, in milliseconds since the Unix epoch. */
  completedAt: z.number(),
  /** The file that an unfinished pass is reading, and whether that pass has failed to read an earlier one. */
  current: z.object({ position: z.number(), bytes: z.number(), hasFailed: z.boolean() }).optional(),
});
export type PassProgress = z.infer<typeof PASS_SCHEMA>;

export class ScrubProgressFile {
  constructor(
    private readonly files: FileSystem,
    private readonly path: string,
  ) {}

  /** Resolves to an empty list if there is no file. Rejects if the file is damaged. */
  async load(): Promise<PassProgress[]> {
    if (!(await this.files.exists(this.path))) return [];
    const bytes = await readFileStart(this.files, this.path, MAX_FILE_BYTES);
    const json = bytes.subarray(CHECKSUM_BYTES);
    if (json.length === 0 || crc32(json) !== bytes.readUInt32LE(0))
      throw new Error(`${this.path} is incomplete or damaged.`);
    return z.array(PASS_SCHEMA).parse(JSON.parse(json.toString()));
  }

  async save(passes: readonly PassProgress[]): Promise<void> {
    const json = Buffer.from(JSON.stringify(passes));
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32LE(crc32(json));
    const mode = (await this.files.exists(this.path)) ? 'update' : 'create';
    await withFile(this.files, this.path, mode, async (file) => {
      await file.write([checksum, json], 0);
      await file.truncate(CHECKSUM_BYTES + json.length);
    });
  }
}

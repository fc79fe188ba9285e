import { join } from 'node:path';
import { z } from 'zod';
import { type FileSystem, readFileStart, replaceFile } from '../platform/files';
import { ArchiveError } from './archive-error';
import { ARCHIVE_ID_PATTERN } from './archive-identity';

const KNOWN_ARCHIVE_SCHEMA = z.object({
  /** See `Archive.address`. */
  address: z.string(),
  id: z.string().regex(ARCHIVE_ID_PATTERN).optional(),
  /** The cluster in this archive from which the data directory was restored. */
  restoredFrom: z.string().optional(),
  /** The cluster name, the location and the interval with which this node was last allowed to write. */
  writer: z
    .object({
      clusterName: z.string(),
      machine: z.string(),
      directory: z.string().optional(),
      intervalMs: z.number().optional(),
    })
    .optional(),
  /** Only release 0.8.0 writes the last three fields. This is a later location, at which a member has vouched. */
  vouchedAt: z.object({ machine: z.string(), directory: z.string() }).optional(),
  /** Whether the node has seen another cluster write. */
  isClone: z.boolean().optional(),
  /** The confirmation that the node has asked for. */
  takeoverCode: z.string().optional(),
});

export type KnownArchive = z.output<typeof KNOWN_ARCHIVE_SCHEMA>;

export const KNOWN_ARCHIVES_FILE = 'archives.json';
/** The address that was used longest ago is forgotten first. */
const MAX_ADDRESSES = 16;

/** The file in a data directory that says which archive the node expects at each address. */
export class KnownArchives {
  readonly path: string;

  constructor(
    private readonly files: FileSystem,
    dataDir: string,
  ) {
    this.path = join(dataDir, KNOWN_ARCHIVES_FILE);
  }

  /** Rejects with ArchiveError if the file is damaged. */
  async at(address: string): Promise<KnownArchive> {
    return (await this.all()).find((known) => known.address === address) ?? { address };
  }

  /** Returns the newest record of an archive to which this node was allowed to write. */
  async lastWritten(): Promise<KnownArchive | undefined> {
    return (await this.all()).find(({ writer }) => writer !== undefined);
  }

  /** Resolves when the record is durable. Calls must not overlap. */
  async save(archive: KnownArchive): Promise<void> {
    const others = (await this.all()).filter(({ address }) => address !== archive.address);
    await replaceFile(this.files, this.path, Buffer.from(JSON.stringify([archive, ...others].slice(0, MAX_ADDRESSES))));
  }

  private async all(): Promise<readonly KnownArchive[]> {
    if (!(await this.files.exists(this.path))) return [];
    const content = await readFileStart(this.files, this.path, Infinity);
    try {
      return z.array(KNOWN_ARCHIVE_SCHEMA).parse(JSON.parse(content.toString('utf8')));
    } catch (cause) {
      throw new ArchiveError(`${this.path} is damaged. Check that the archive is mounted, and delete this file.`, {
        cause,
      });
    }
  }
}

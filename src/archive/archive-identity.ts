import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { type Archive } from './archive';

const IDENTITY_SCHEMA = z.object({
  /** Whether the archive was empty when the cluster began to use it. It then never had an earlier cluster's history. */
  wasEmpty: z.boolean(),
});

export type Identity = z.output<typeof IDENTITY_SCHEMA>;

export const ARCHIVE_ID_PATTERN = /^[0-9a-f]{32}$/;

/**
 * The objects that tell a cluster's archive from an empty folder or from another archive. Their names are random ids. If
 * several nodes create an id at the same time, the archive has all of those ids. All methods reject with ArchiveError.
 */
export class ArchiveIdentity {
  readonly folder: string;

  constructor(
    private readonly archive: Archive,
    clusterId: string,
  ) {
    this.folder = `${clusterId}/identity/`;
  }

  async ids(): Promise<readonly string[]> {
    return (await this.archive.store.list(this.folder, '')).filter((name) => ARCHIVE_ID_PATTERN.test(name));
  }

  async has(id: string): Promise<boolean> {
    return (await this.archive.store.get(this.folder + id)) !== undefined;
  }

  async read(id: string): Promise<Identity> {
    const key = this.folder + id;
    return this.archive.parseJson(key, await this.archive.read(key), IDENTITY_SCHEMA);
  }

  /** Gives the archive a new id, and returns it. */
  async create(): Promise<string> {
    const id = randomBytes(16).toString('hex');
    const identity: Identity = { wasEmpty: (await this.archive.clusters()).length === 0 };
    await this.archive.write(this.folder + id, [Buffer.from(JSON.stringify(identity))]);
    return id;
  }
}

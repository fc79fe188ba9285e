import { join } from 'node:path';
import { z } from 'zod';
import type { ObservedAddresses } from '../../discovery/observed-addresses';
import type { EventLog } from '../../platform/environment';
import { type FileSystem, FileSystemError, isMissing, readFileStart, replaceFile } from '../../platform/files';
import { tryParseJson } from '../../platform/values';

const FILE_NAME = 'peer-addresses.json';
const MAX_FILE_BYTES = 1 << 20;
const FILE_SCHEMA = z.record(z.string(), z.string());

/**
 * Keeps the observed addresses of the peers across a restart. In a rollout, two nodes move within seconds of each
 * other. If each has a stale cache of the other's name, only this file lets one of them make contact. The names work
 * again once the caches expire, so a failure of the disk is only logged.
 */
export class ObservedAddressFile {
  private readonly path: string;
  private savedText = '{}';
  private saving: Promise<void> = Promise.resolve();
  private isSaving = false;
  private hasFailed = false;

  constructor(
    private readonly data: { readonly files: FileSystem; readonly path: string },
    private readonly addresses: ObservedAddresses,
    private readonly events: EventLog,
  ) {
    this.path = join(data.path, FILE_NAME);
  }

  async load(): Promise<void> {
    try {
      this.savedText = (await readFileStart(this.data.files, this.path, MAX_FILE_BYTES)).toString();
    } catch (error) {
      if (isMissing(error)) return;
      this.report(error, 'read');
    }
    const saved = FILE_SCHEMA.safeParse(tryParseJson(this.savedText)).data;
    if (!saved) this.events.warn({ file: this.path }, 'the saved addresses of the peers are damaged, and are replaced');
    for (const [advertised, ip] of Object.entries(saved ?? {})) this.addresses.observe(advertised, ip);
  }

  /** Writes the file if the addresses have changed, unless a write is in progress. Resolves when no write is. */
  save(): Promise<void> {
    if (!this.isSaving) this.saving = this.write(JSON.stringify(this.addresses.toRecord()));
    return this.saving;
  }

  private async write(text: string): Promise<void> {
    if (text === this.savedText) return;
    this.isSaving = true;
    try {
      await replaceFile(this.data.files, this.path, Buffer.from(text));
      this.savedText = text;
      this.hasFailed = false;
    } catch (error) {
      if (!this.hasFailed) this.report(error, 'written');
      this.hasFailed = true;
    } finally {
      this.isSaving = false;
    }
  }

  private report(error: unknown, verb: string): void {
    if (!(error instanceof FileSystemError)) throw error;
    const message = `the addresses of the peers could not be ${verb}, so a peer that has moved may be found later`;
    this.events.warn({ err: error }, message);
  }
}

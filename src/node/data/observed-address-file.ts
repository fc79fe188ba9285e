import { join } from 'node:path';
import { z } from 'zod';
import type { ObservedAddresses } from '../../discovery/observed-addresses';
import { type Clock, type EventLog, wallMs } from '../../platform/environment';
import { type FileSystem, FileSystemError, isMissing, readFileStart, replaceFile } from '../../platform/files';
import { tryParseJson } from '../../platform/values';

const FILE_NAME = 'peer-addresses.json';
const MAX_FILE_BYTES = 1 << 20;
/** If no peer has moved for this long, the caches of names have caught up. */
const MAX_AGE_MS = 300_000;
const FILE_SCHEMA = z.object({ owner: z.string(), changedAt: z.number(), addresses: z.record(z.string(), z.string()) });

export interface ObservedAddressFileOptions {
  /** The data directory, which must be on a disk. */
  readonly data: { readonly files: FileSystem; readonly path: string };
  /** The node's check of whether it may be a copy. */
  readonly copyCheck: { readonly addressOwner: string; mayUseAddressesOf(owner: string): boolean };
  readonly addresses: ObservedAddresses;
  readonly clock: Pick<Clock, 'wallMicros'>;
  readonly events: EventLog;
}

/**
 * Keeps the observed addresses of the peers across a restart. In a rollout, two nodes move within seconds of each
 * other. If each has a stale cache of the other's name, only this file lets one of them make contact. The names work
 * again once the caches expire, so a failure of the disk is only logged.
 *
 * A cluster that runs on copies of the disks must not find the original cluster through this file. The file is
 * therefore used only for a few minutes, and only if the check for copies allows it.
 */
export class ObservedAddressFile {
  private readonly path: string;
  private savedText = '{}';
  private saving: Promise<void> = Promise.resolve();
  private isSaving = false;
  private hasFailed = false;

  private constructor(private readonly options: ObservedAddressFileOptions) {
    this.path = join(options.data.path, FILE_NAME);
  }

  /** Adds the saved addresses to `options.addresses`. */
  static async open(options: ObservedAddressFileOptions): Promise<ObservedAddressFile> {
    const file = new ObservedAddressFile(options);
    await file.load().catch((error: unknown) => isMissing(error) || file.report(error, 'read'));
    return file;
  }

  /** Writes the file if the addresses have changed, unless a write is in progress. Resolves when no write is. */
  save(): Promise<void> {
    if (!this.isSaving) this.saving = this.write(this.options.addresses.toRecord());
    return this.saving;
  }

  private async load(): Promise<void> {
    const { data, addresses, copyCheck, clock, events } = this.options;
    const text = (await readFileStart(data.files, this.path, MAX_FILE_BYTES)).toString();
    const saved = FILE_SCHEMA.safeParse(tryParseJson(text)).data;
    if (!saved) events.warn({ file: this.path }, 'the saved addresses of the peers are damaged, and are not used');
    if (!saved || !copyCheck.mayUseAddressesOf(saved.owner) || Math.abs(wallMs(clock) - saved.changedAt) > MAX_AGE_MS)
      return;
    for (const [advertised, ip] of Object.entries(saved.addresses)) addresses.observe(advertised, ip);
    this.savedText = JSON.stringify(saved.addresses);
  }

  private async write(addresses: Record<string, string>): Promise<void> {
    const text = JSON.stringify(addresses);
    if (text === this.savedText) return;
    this.isSaving = true;
    try {
      const { copyCheck, clock } = this.options;
      const content = JSON.stringify({ owner: copyCheck.addressOwner, changedAt: wallMs(clock), addresses });
      await replaceFile(this.options.data.files, this.path, Buffer.from(content));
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
    this.options.events.warn({ err: error }, message);
  }
}

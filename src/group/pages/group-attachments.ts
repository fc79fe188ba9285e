import { join } from 'node:path';
import { readBytes, withFile } from '../../platform/files';
import { type Attachment, type AttachmentStore, SnapshotError } from '../../raft/snapshot';
import { asSnapshotError, throwAsSnapshotError } from '../../raft/snapshot/snapshot-error';
import { IDS_DIRECTORY } from '../../row-store/id-store';
import { IdFileDamageError } from '../../row-store/run-format';
import type { PageFiles } from './page-files';
import {
  decodeList,
  isPageContent,
  MAX_PAGE_BYTES,
  type PageName,
  PAGES_DIRECTORY,
  parsePageFile,
} from './page-format';

/** A page that is being received. It is small, so it stays in memory until it is complete. */
interface IncomingPage {
  readonly file: string;
  readonly name: PageName;
  readonly bytes: number;
  /** Undefined if this node already has the page. */
  content: Buffer | undefined;
}

/** Returns where a group stores an attachment. */
export function attachmentPath(groupFolder: string, file: string): string {
  return join(groupFolder, parsePageFile(file) ? PAGES_DIRECTORY : IDS_DIRECTORY, file);
}

/**
 * Returns the attachments that an attachment lists, which are none unless it is a list. Rejects with SnapshotError if the
 * list is damaged or missing, which also starts its repair.
 */
export async function listedIn(
  store: Pick<AttachmentStore, 'checkChecksums' | 'read'>,
  { name, bytes, listedBytes }: Attachment,
): Promise<readonly Attachment[]> {
  if (listedBytes === undefined) return [];
  await store.checkChecksums(name);
  const listed = decodeList(name, await store.read(name, 0, bytes));
  if (!listed) throw new SnapshotError('DAMAGED', `The attachment ${name} is not the list that its name says.`);
  return listed;
}

/** All attachments of a group's snapshots: its pages, and its runs, which another store handles. */
export class GroupAttachments implements AttachmentStore {
  /** Undefined if the last transfer that was begun is that of a run. */
  private incoming: IncomingPage | undefined;

  constructor(
    private readonly runs: AttachmentStore,
    private readonly pages: PageFiles,
  ) {}

  async beginReceive(attachment: Attachment): Promise<number> {
    const { name: file, bytes } = attachment;
    const name = parsePageFile(file);
    this.incoming = undefined;
    if (!name) return this.runs.beginReceive(attachment);
    if (bytes > MAX_PAGE_BYTES) throw new SnapshotError('FOREIGN', `The page ${file} cannot have ${bytes} bytes.`);
    const incoming: IncomingPage = (this.incoming = { file, name, bytes, content: Buffer.alloc(0) });
    if (!(await this.hasIntact(name).catch(throwAsSnapshotError))) return 0;
    incoming.content = undefined;
    return bytes;
  }

  async write(offset: number, bytes: Buffer): Promise<number> {
    const { incoming } = this;
    if (!incoming) return this.runs.write(offset, bytes);
    if (!incoming.content) return incoming.bytes;
    if (offset > incoming.content.length || offset + bytes.length > incoming.bytes)
      throw new SnapshotError(
        'GAP',
        `Byte ${incoming.content.length} of ${incoming.file} was expected, not ${offset}.`,
      );
    incoming.content = Buffer.concat([incoming.content.subarray(0, offset), bytes]);
    return incoming.content.length;
  }

  async finishReceive(file: string): Promise<void> {
    const { incoming } = this;
    if (!incoming && !parsePageFile(file)) return this.runs.finishReceive(file);
    if (incoming?.file !== file)
      throw new SnapshotError('GAP', `Cannot finish the attachment ${file}: another was begun since.`);
    const { name, content } = incoming;
    if (!content) return;
    if (!isPageContent(name, content)) throw new SnapshotError('DAMAGED', `The page ${file} has arrived damaged.`);
    await this.pages.write(name, content).catch(throwAsSnapshotError);
  }

  has(file: string): Promise<boolean> {
    const name = parsePageFile(file);
    if (!name) return this.runs.has(file);
    return this.pages.options.files.exists(this.pages.pathOf(name)).catch(throwAsSnapshotError);
  }

  check(file: string): Promise<void> {
    const name = parsePageFile(file);
    return name ? this.checkPage(name) : this.runs.check(file);
  }

  checkChecksums(file: string): Promise<void> {
    const name = parsePageFile(file);
    return name ? this.checkPage(name) : this.runs.checkChecksums(file);
  }

  read(file: string, position: number, length: number, into?: Buffer): Promise<Buffer> {
    const name = parsePageFile(file);
    if (!name) return this.runs.read(file, position, length, into);
    return withFile(this.pages.options.files, this.pages.pathOf(name), 'read', (opened) =>
      readBytes(opened, position, length, into),
    ).catch(throwAsSnapshotError);
  }

  /** Verifying every tree page would take minutes in a long history. The installation reads the lists, so they are verified. */
  private async hasIntact(name: PageName): Promise<boolean> {
    if (name.kind === 'tree' && (await this.pages.isPresumedIntact(name))) return true;
    return Buffer.isBuffer(await this.pages.inspect(name));
  }

  private async checkPage(name: PageName): Promise<void> {
    try {
      await this.pages.read(name, name.kind === 'tree' ? 0 : 1);
    } catch (cause) {
      throw cause instanceof IdFileDamageError
        ? new SnapshotError('DAMAGED', cause.message, { cause })
        : asSnapshotError(cause);
    }
  }
}

/**
 * The history from before the archive began. If retention had already trimmed the log, only the projection has it, so the
 * embedded Postgres is archived once, in the form that it has in a backup. A restored node continues these rows with the
 * archived log. All functions reject with ArchiveError.
 */
import { z } from 'zod';
import { type RunningBackup } from '../group/node-port';
import { readHistory } from '../raft/backup';
import { ByteQueue } from '../raft/backup/backup-reader';
import { type Archive } from './archive';
import { ArchiveError } from './archive-error';
import { findSpanBefore, type Span } from './archived-history';
import { type ArchivedLog, type Extent } from './archived-log';
import { COUNT_SCHEMA } from './log-object';

const PART_BYTES = 4 << 20;
const MANIFEST_SCHEMA = z.object({
  /** The parts are named after the node that stored them, so that those of two leaders are never mixed. */
  nodeId: z.string().regex(/^\w+$/),
  parts: COUNT_SCHEMA,
  /** The rows have no entry from this log time on. */
  time: COUNT_SCHEMA,
});

export type OlderHistoryManifest = z.output<typeof MANIFEST_SCHEMA>;

/** Where a node has the rows of its history. A copy must be closed. */
export type HistorySource =
  | { readonly kind: 'none' | 'server' }
  | { readonly kind: 'embedded'; readonly copy: RunningBackup; readonly time: number };

/** Whether the start of a log is neither in its own folder, nor in that of a cluster from which it was restored. */
export async function lacksStart(log: ArchivedLog, head: Pick<Extent, 'first'>): Promise<boolean> {
  let span: Pick<Span, 'first'> | undefined = head;
  while (span && span.first.index > 1) span = await findSpanBefore(log, span.first);
  return span === undefined;
}

export class OlderHistory {
  private readonly folder: string;

  constructor(
    private readonly archive: Archive,
    clusterId: string,
  ) {
    this.folder = `${clusterId}/history/`;
  }

  async manifest(): Promise<OlderHistoryManifest | undefined> {
    const key = `${this.folder}manifest`;
    const content = await this.archive.find(key);
    return content && this.archive.parseJson(key, content, MANIFEST_SCHEMA);
  }

  /** Returns the section of a backup that has the embedded Postgres. */
  read({ nodeId, parts }: OlderHistoryManifest): ByteQueue {
    const { archive, folder } = this;
    async function* pieces(): AsyncGenerator<Buffer, void, undefined> {
      for (let part = 0; part < parts; part++) yield await archive.read(`${folder}${nodeId}.${part}`);
    }
    return new ByteQueue(pieces());
  }

  /**
   * Stores the section of a backup, and rejects if it turns out to be incomplete.
   * @param afterWrite gets the size of each stored object
   */
  async write(
    section: AsyncIterable<Buffer>,
    { nodeId, time }: Omit<OlderHistoryManifest, 'parts'>,
    afterWrite: (bytes: number) => Promise<void>,
  ): Promise<void> {
    const { archive, folder } = this;
    let [parts, bytes, pending] = [0, 0, new Array<Buffer>()];
    const store = async (): Promise<void> => {
      await afterWrite(await archive.write(`${folder}${nodeId}.${parts++}`, pending));
      [bytes, pending] = [0, []];
    };
    async function* stored(): AsyncGenerator<Buffer, void, undefined> {
      for await (const piece of section) {
        pending.push(piece);
        if ((bytes += piece.length) >= PART_BYTES) await store();
        yield piece;
      }
    }
    const { problem } = (await readHistory(new ByteQueue(stored()))) ?? { problem: 'It is empty.' };
    if (problem !== undefined)
      throw new ArchiveError(`The history from before the archive began cannot be copied from this node. ${problem}`);
    await store();
    await afterWrite(await archive.write(`${folder}manifest`, [Buffer.from(JSON.stringify({ nodeId, parts, time }))]));
  }
}

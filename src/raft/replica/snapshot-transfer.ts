import type { Message, NodeId, SnapshotMeta } from '../core';
import {
  isAttachment,
  SnapshotError,
  type Attachment,
  type AttachmentStore,
  type IncomingSnapshot,
  type SnapshotFileMeta,
  type SnapshotStore,
  type StoredSnapshot,
} from '../snapshot';
import { CallError, type IncomingCall } from '../transport';
import type { CatchUpPace } from './catch-up-pace';
import type { EventLog } from '../../platform/environment';

/** The method numbers of the calls that transfer a snapshot. */
interface SnapshotCalls {
  readonly begin: number;
  readonly chunk: number;
  readonly finish: number;
  readonly attachmentBegin: number;
  readonly attachmentChunk: number;
  readonly attachmentFinish: number;
}

export interface SnapshotTransferOptions {
  readonly id: NodeId;
  readonly group: number;
  readonly store: SnapshotStore;
  readonly attachments: AttachmentStore;
  readonly calls: SnapshotCalls;
  readonly call: (to: NodeId, group: number, method: number, body: Buffer, deadlineMs: number) => Promise<Buffer>;
  /** Hands the finished snapshot to the core, as a message of its sender. */
  readonly step: (message: Message) => void;
  readonly pace: CatchUpPace;
  /** Called before a snapshot at `index` is sent. From then on the peer needs the log after it. */
  readonly onSending: (to: NodeId, index: number) => void;
  /** Called for each chunk that this node has received and written. */
  readonly onReceived: () => void;
  /** The newest snapshot is damaged on this disk and was set aside. Peers need another one. */
  readonly onDamaged: () => void;
  readonly events: EventLog;
}

const CHUNK_BYTES = 1 << 20;
const CALL_MILLIS = 10_000;
/** What a slow disk reads: 16 MB per second. */
const VERIFIED_BYTES_PER_MILLI = 16_000;
const BEGIN_BYTES = 24;
const RECEIVED_BYTES = 8;
const OFFSET_BYTES = 8;
const FINISH_BYTES = 8;

/** Transfers snapshot files between members, one chunk at a time. A new attempt continues where the last one ended. */
export class SnapshotTransfer {
  private incoming:
    | {
        readonly from: NodeId;
        readonly meta: { index: number; term: number };
        readonly snapshot: IncomingSnapshot<StoredSnapshot>;
      }
    | undefined;

  constructor(private readonly options: SnapshotTransferOptions) {}

  /** Sends the newest snapshot. Resolves to its index, or to undefined if that failed. `term` is the sender's. */
  async send(to: NodeId, term: number): Promise<number | undefined> {
    const { store, events } = this.options;
    const newest = store.newest;
    if (!newest) return undefined;
    this.options.onSending(to, newest.meta.index);
    try {
      const reader = await store.read(newest.meta.index);
      try {
        let at = readU64(await this.ask(to, this.options.calls.begin, encodeBegin(newest)), 0);
        while (at < newest.bytes) {
          const bytes = await reader.read(at, Math.min(CHUNK_BYTES, newest.bytes - at));
          await this.sendChunk(to, this.options.calls.chunk, at, bytes);
          at += bytes.length;
        }
        for (const attachment of newest.meta.attachments ?? []) await this.sendAttachment(to, attachment);
        await this.ask(to, this.options.calls.finish, u64(term), newest.bytes);
      } finally {
        await reader.close();
      }
      return newest.meta.index;
    } catch (error) {
      if (!(error instanceof CallError) && !(error instanceof SnapshotError)) throw error;
      events.warn(
        { peer: to, index: newest.meta.index, err: error },
        'could not send a snapshot to a peer; will retry when it needs one',
      );
      if ((error instanceof CallError ? error.reason : error.code) === 'DAMAGED') await this.recheck(newest);
      return undefined;
    }
  }

  /**
   * Finds out whether the snapshot was damaged on its way or is damaged on this disk. In the latter case it is set
   * aside, since no peer could ever use it.
   */
  private async recheck(snapshot: StoredSnapshot): Promise<void> {
    const { store, events, onDamaged } = this.options;
    const error = await store.check(snapshot);
    if (!error) return;
    events.error(
      { file: snapshot.file, err: error },
      'the newest snapshot is damaged; set it aside and will take another',
    );
    onDamaged();
  }

  /** Sends only what the peer does not have yet. */
  private async sendAttachment(to: NodeId, attachment: Attachment): Promise<void> {
    const { attachments, calls } = this.options;
    let at = readU64(await this.ask(to, calls.attachmentBegin, encodeAttachment(attachment)), 0);
    while (at < attachment.bytes) {
      const bytes = await attachments.read(attachment.name, at, Math.min(CHUNK_BYTES, attachment.bytes - at));
      if (bytes.length === 0)
        throw new SnapshotError('DAMAGED', `The attachment ${attachment.name} ends at byte ${at}.`);
      at = readU64(await this.sendChunk(to, calls.attachmentChunk, at, bytes), 0);
    }
    try {
      await this.ask(to, calls.attachmentFinish, encodeAttachment(attachment), attachment.bytes);
    } catch (error) {
      // It may be damaged on this disk, so that no peer could ever use it.
      if (error instanceof CallError && error.reason === 'DAMAGED') await attachments.recheck(attachment.name);
      throw error;
    }
  }

  /** Waits for the peer's turn first, so that the time for reading and sending a chunk counts towards the pace. */
  private async sendChunk(to: NodeId, method: number, at: number, bytes: Buffer): Promise<Buffer> {
    const { pace } = this.options;
    await pace.turn(to);
    pace.sent(to, bytes.length);
    return this.ask(to, method, Buffer.concat([u64(at), bytes]));
  }

  /**
   * Serves `attachmentBegin`: returns how many bytes of the attachment this node has. Needs a snapshot from the same
   * sender.
   */
  async attachmentBegin(call: IncomingCall): Promise<Buffer> {
    this.incomingFrom(call.from);
    return u64(await withCallErrors(this.options.attachments.beginReceive(decodeAttachment(call.body))));
  }

  /** Serves `attachmentChunk`. */
  async attachmentChunk(call: IncomingCall): Promise<Buffer> {
    this.incomingFrom(call.from);
    const at = readU64(call.body, 0);
    const received = await withCallErrors(this.options.attachments.write(at, call.body.subarray(OFFSET_BYTES)));
    this.options.onReceived();
    return u64(received);
  }

  /** Serves `attachmentFinish`: verifies the attachment. Older senders leave out its name. */
  async attachmentFinish(call: IncomingCall): Promise<Buffer> {
    this.incomingFrom(call.from);
    const name = call.body.length > 0 ? decodeAttachment(call.body).name : undefined;
    await withCallErrors(this.options.attachments.finishReceive(name));
    return Buffer.alloc(0);
  }

  /** Serves `begin`: returns how many bytes of this snapshot this node has. */
  async begin(call: IncomingCall): Promise<Buffer> {
    const meta = { index: readU64(call.body, 0), term: readU64(call.body, 8) };
    await this.suspendIncoming();
    const bytes = readU64(call.body, 16);
    const snapshot = await withCallErrors(
      this.options.store.beginReceive(meta, bytes, (whole) => this.requireAttachments(whole)),
    );
    // If another sender has begun meanwhile, the last one wins.
    await this.suspendIncoming();
    this.incoming = { from: call.from, meta, snapshot };
    return u64(snapshot.received);
  }

  /** Serves `chunk`. */
  async chunk(call: IncomingCall): Promise<Buffer> {
    const { snapshot } = this.incomingFrom(call.from);
    await withCallErrors(snapshot.write(readU64(call.body, 0), call.body.subarray(OFFSET_BYTES)));
    this.options.onReceived();
    return u64(snapshot.received);
  }

  /** Serves `finish`: verifies the snapshot and offers it to the core. */
  async finish(call: IncomingCall): Promise<Buffer> {
    const { snapshot } = this.incomingFrom(call.from);
    const term = readU64(call.body, 0);
    this.incoming = undefined;
    const { meta } = await withCallErrors(snapshot.finish());
    const { index, configuration } = meta;
    const offered: SnapshotMeta = { index, term: meta.term, configuration };
    this.options.step({ type: 'snapshot', from: call.from, to: this.options.id, term, meta: offered });
    return Buffer.alloc(FINISH_BYTES);
  }

  /** Checks that all attachments are here: a late call of an earlier attempt may have misled the sender. */
  private async requireAttachments({ attachments = [] }: SnapshotFileMeta): Promise<void> {
    for (const { name } of attachments) {
      if (await this.options.attachments.has(name)) continue;
      throw new SnapshotError('MISSING', `The attachment ${name} of the snapshot has not arrived; send it again.`);
    }
  }

  private async suspendIncoming(): Promise<void> {
    while (this.incoming) {
      const { snapshot } = this.incoming;
      this.incoming = undefined;
      await snapshot.suspend();
    }
  }

  private incomingFrom(from: NodeId): { readonly snapshot: IncomingSnapshot<StoredSnapshot> } {
    if (this.incoming?.from === from) return this.incoming;
    throw new CallError('FAILED_PRECONDITION', 'SNAPSHOT_NOT_BEGUN', 'this sender has not begun to send a snapshot', {
      sent: true,
    });
  }

  /** @param toVerify bytes that the peer reads again before it responds */
  private ask(to: NodeId, method: number, body: Buffer, toVerify = 0): Promise<Buffer> {
    const millis = CALL_MILLIS + Math.ceil(toVerify / VERIFIED_BYTES_PER_MILLI);
    return this.options.call(to, this.options.group, method, body, millis);
  }
}

/** Turns a SnapshotError into a CallError, so that the sender learns what is wrong with its snapshot. */
async function withCallErrors<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof SnapshotError)
      throw new CallError('FAILED_PRECONDITION', error.code, error.message, { sent: true });
    throw error;
  }
}

function encodeBegin({ meta, bytes }: StoredSnapshot): Buffer {
  const body = Buffer.alloc(BEGIN_BYTES);
  body.writeBigUInt64LE(BigInt(meta.index), 0);
  body.writeBigUInt64LE(BigInt(meta.term), 8);
  body.writeBigUInt64LE(BigInt(bytes), 16);
  return body;
}

/** u64 length of the file, followed by its name. */
function encodeAttachment({ name, bytes }: Attachment): Buffer {
  return Buffer.concat([u64(bytes), Buffer.from(name, 'utf8')]);
}

function decodeAttachment(body: Buffer): Attachment {
  const attachment = { bytes: readU64(body, 0), name: body.toString('utf8', OFFSET_BYTES) };
  if (isAttachment(attachment)) return attachment;
  throw new CallError('INVALID_ARGUMENT', 'NO_ATTACHMENT', 'the body does not name an attachment', { sent: true });
}

function u64(value: number): Buffer {
  const bytes = Buffer.alloc(RECEIVED_BYTES);
  bytes.writeBigUInt64LE(BigInt(value), 0);
  return bytes;
}

function readU64(body: Buffer, at: number): number {
  if (at + 8 > body.length)
    throw new CallError('INVALID_ARGUMENT', 'BODY_TOO_SHORT', `a body of ${body.length} bytes is too short`, {
      sent: true,
    });
  return Number(body.readBigUInt64LE(at));
}

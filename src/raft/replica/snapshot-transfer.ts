import { writeU64 } from '../../platform/u64';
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
import type { CatchUpThrottle } from './catch-up-throttle';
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
  /** Returns the attachments that an attachment lists. Rejects with SnapshotError. */
  readonly listedIn: (attachment: Attachment) => Promise<readonly Attachment[]>;
  readonly calls: SnapshotCalls;
  readonly call: (to: NodeId, group: number, method: number, body: Buffer, timeoutMs: number) => Promise<Buffer>;
  /** Passes the completed snapshot to the core, as a message from the node that sent it. */
  readonly step: (message: Message) => void;
  readonly throttle: CatchUpThrottle;
  /** Called before a snapshot at `index` is sent. From then on the peer needs the log entries after `index`. */
  readonly onSending: (to: NodeId, index: number) => void;
  /** Called for each chunk that this node has received and written. */
  readonly onReceived: () => void;
  /**
   * Called when the newest snapshot turned out to be corrupt on this disk and was quarantined. A new snapshot must be
   * taken for the peers.
   */
  readonly onDamaged: () => void;
  readonly events: EventLog;
}

const CHUNK_BYTES = 1 << 20;
const CALL_TIMEOUT_MS = 10_000;
/**
 * Assumed read rate of a slow disk (16 MB per second). The rate is used to calculate the extra timeout for calls that
 * verify a file.
 */
const VERIFIED_BYTES_PER_MS = 16_000;
const OFFSET_BYTES = 8;
const FINISH_BODY_BYTES = 8;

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

  /**
   * Sends the newest snapshot. Resolves to its index, or to undefined if that failed. `term` is this node's current
   * term.
   */
  async send(to: NodeId, term: number): Promise<number | undefined> {
    const { store, events } = this.options;
    const newest = store.newest;
    if (!newest) return undefined;
    this.options.onSending(to, newest.meta.index);
    try {
      const reader = await store.read(newest.meta.index);
      try {
        const begin = encodeU64s(newest.meta.index, newest.meta.term, newest.bytes);
        let at = readU64(await this.callPeer(to, this.options.calls.begin, begin), 0);
        while (at < newest.bytes) {
          const bytes = await reader.read(at, Math.min(CHUNK_BYTES, newest.bytes - at));
          await this.sendChunk(to, this.options.calls.chunk, at, bytes);
          at += bytes.length;
        }
        let attachmentCount = 0;
        for await (const attachment of this.withListed(newest.meta)) {
          await this.sendAttachment(to, attachment);
          attachmentCount += 1;
        }
        // The peer also looks for each attachment, which is given a millisecond.
        const bytesToVerify = newest.bytes + attachmentCount * VERIFIED_BYTES_PER_MS;
        await this.callPeer(to, this.options.calls.finish, encodeU64s(term), bytesToVerify);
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
      if (isDamage(error)) await this.recheck(newest);
      return undefined;
    }
  }

  /**
   * Checks whether the snapshot was corrupted in transit or is corrupt on this disk. A snapshot that is corrupt on this
   * disk is quarantined, since no peer could ever use it.
   */
  private async recheck(snapshot: StoredSnapshot): Promise<void> {
    const { store, events, onDamaged } = this.options;
    const error = await store.check(snapshot);
    if (!error) return;
    events.error(
      { file: snapshot.file, err: error },
      'the newest snapshot is damaged; quarantined it and will take another',
    );
    onDamaged();
  }

  private async *withListed({ attachments = [] }: SnapshotFileMeta): AsyncGenerator<Attachment, void, undefined> {
    for (const attachment of attachments) {
      yield attachment;
      if (attachment.listedBytes !== undefined) yield* await this.options.listedIn(attachment);
    }
  }

  /** Sends only the part of the attachment that the peer does not have yet. */
  private async sendAttachment(to: NodeId, attachment: Attachment): Promise<void> {
    const { attachments, calls } = this.options;
    let at = readU64(await this.callPeer(to, calls.attachmentBegin, encodeAttachment(attachment)), 0);
    try {
      while (at < attachment.bytes) {
        const bytes = await attachments.read(attachment.name, at, Math.min(CHUNK_BYTES, attachment.bytes - at));
        if (bytes.length === 0)
          throw new SnapshotError('DAMAGED', `The attachment ${attachment.name} ends at byte ${at}.`);
        at = readU64(await this.sendChunk(to, calls.attachmentChunk, at, bytes), 0);
      }
      await this.callPeer(to, calls.attachmentFinish, encodeAttachment(attachment), attachment.bytes);
    } catch (error) {
      // The attachment may be corrupt on this disk, in which case the check starts its repair.
      if (isDamage(error)) await attachments.check(attachment.name);
      throw error;
    }
  }

  /**
   * Sends one chunk. The wait for the throttle comes first, so that the time spent reading and sending a chunk counts
   * towards the rate limit.
   */
  private async sendChunk(to: NodeId, method: number, at: number, bytes: Buffer): Promise<Buffer> {
    const { throttle } = this.options;
    await throttle.untilAllowed(to);
    throttle.sent(to, bytes.length);
    return this.callPeer(to, method, Buffer.concat([encodeU64s(at), bytes]));
  }

  /**
   * Handles the `attachmentBegin` call: returns how many bytes of the attachment this node has. The same sender must
   * have begun a snapshot transfer.
   */
  async attachmentBegin(call: IncomingCall): Promise<Buffer> {
    this.incomingFrom(call.from);
    return encodeU64s(await withCallErrors(this.options.attachments.beginReceive(decodeAttachment(call.body))));
  }

  /** Handles the `attachmentChunk` call. */
  async attachmentChunk(call: IncomingCall): Promise<Buffer> {
    this.incomingFrom(call.from);
    const at = readU64(call.body, 0);
    const received = await withCallErrors(this.options.attachments.write(at, call.body.subarray(OFFSET_BYTES)));
    this.options.onReceived();
    return encodeU64s(received);
  }

  /** Handles the `attachmentFinish` call by verifying the attachment. */
  async attachmentFinish(call: IncomingCall): Promise<Buffer> {
    this.incomingFrom(call.from);
    await withCallErrors(this.options.attachments.finishReceive(decodeAttachment(call.body).name));
    return Buffer.alloc(0);
  }

  /** Handles the `begin` call: returns how many bytes of this snapshot this node already has. */
  async begin(call: IncomingCall): Promise<Buffer> {
    const meta = { index: readU64(call.body, 0), term: readU64(call.body, 8) };
    await this.suspendIncoming();
    const bytes = readU64(call.body, 16);
    const snapshot = await withCallErrors(
      this.options.store.beginReceive(meta, bytes, (whole) => this.requireAttachments(whole)),
    );
    // If another sender has begun a transfer in the meantime, suspend that transfer. The most recent `begin` call wins.
    await this.suspendIncoming();
    this.incoming = { from: call.from, meta, snapshot };
    return encodeU64s(snapshot.received);
  }

  /** Handles the `chunk` call. */
  async chunk(call: IncomingCall): Promise<Buffer> {
    const { snapshot } = this.incomingFrom(call.from);
    await withCallErrors(snapshot.write(readU64(call.body, 0), call.body.subarray(OFFSET_BYTES)));
    this.options.onReceived();
    return encodeU64s(snapshot.received);
  }

  /** Handles the `finish` call: verifies the snapshot and offers it to the core. */
  async finish(call: IncomingCall): Promise<Buffer> {
    const { snapshot } = this.incomingFrom(call.from);
    const term = readU64(call.body, 0);
    this.incoming = undefined;
    const { meta } = await withCallErrors(snapshot.finish());
    const { index, configuration } = meta;
    const offeredMeta: SnapshotMeta = { index, term: meta.term, configuration };
    this.options.step({ type: 'snapshot', from: call.from, to: this.options.id, term, meta: offeredMeta });
    return Buffer.alloc(FINISH_BODY_BYTES);
  }

  /**
   * Checks that all attachments have arrived. A delayed call from an earlier attempt may have made the sender skip an
   * attachment.
   */
  private async requireAttachments(meta: SnapshotFileMeta): Promise<void> {
    for await (const { name } of this.withListed(meta)) {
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

  /**
   * Calls the peer, with a timeout that allows for verification.
   * @param bytesToVerify number of bytes that the peer rereads and verifies before it responds
   */
  private callPeer(to: NodeId, method: number, body: Buffer, bytesToVerify = 0): Promise<Buffer> {
    const timeoutMs = CALL_TIMEOUT_MS + Math.ceil(bytesToVerify / VERIFIED_BYTES_PER_MS);
    return this.options.call(to, this.options.group, method, body, timeoutMs);
  }
}

function isDamage(error: unknown): boolean {
  if (error instanceof CallError) return error.reason === 'DAMAGED';
  return error instanceof SnapshotError && (error.code === 'DAMAGED' || error.code === 'MISSING');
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

/** Encodes the file length as a u64, followed by the file name. */
function encodeAttachment({ name, bytes }: Attachment): Buffer {
  return Buffer.concat([encodeU64s(bytes), Buffer.from(name, 'utf8')]);
}

function decodeAttachment(body: Buffer): Attachment {
  const attachment = { bytes: readU64(body, 0), name: body.toString('utf8', OFFSET_BYTES) };
  if (isAttachment(attachment)) return attachment;
  throw new CallError('INVALID_ARGUMENT', 'NO_ATTACHMENT', 'the body does not name an attachment', { sent: true });
}

function encodeU64s(...values: number[]): Buffer {
  const bytes = Buffer.alloc(8 * values.length);
  values.forEach((value, i) => writeU64(bytes, value, 8 * i));
  return bytes;
}

function readU64(body: Buffer, at: number): number {
  if (at + 8 > body.length)
    throw new CallError('INVALID_ARGUMENT', 'BODY_TOO_SHORT', `a body of ${body.length} bytes is too short`, {
      sent: true,
    });
  return Number(body.readBigUInt64LE(at));
}

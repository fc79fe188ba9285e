/**
 * Computes SHA-256 in another thread. The bytes are copied into a few slots of shared memory, which takes a small part of
 * the time that hashing them would. The slots are reused, because an idle thread collects no garbage, and they bound the
 * work that is queued.
 */
import { createHash, type Hash, hash } from 'node:crypto';
import { type MessagePort } from 'node:worker_threads';
import { copyInto } from './tuning/rarely-counted-memory';

/** A slot holds the outcomes of a full batch of packed rows. */
export const SLOT_BYTES = 1 << 20;
export const DIGEST_SLOTS = 8;
/** The caller fills one slot of a stream while the thread hashes the others. */
const STREAM_SLOTS = 3;
/** Fewer bytes are hashed at once, because a message to the thread and its answer would save little. */
export const MIN_DIGEST_BYTES = 64 << 10;

/** A digest that the other thread is computing. */
export interface PendingDigest {
  readonly isReady: boolean;
  /** Returns the digest. If it is not ready, the calling thread computes it instead of waiting. */
  get(): Buffer;
}

/** A hash of many parts. Await each call before you make the next one. */
export interface HashStream {
  /** The bytes may be changed once the promise has resolved. */
  update(bytes: Uint8Array): Promise<void>;
  digest(): Promise<Buffer>;
  /** Must be called in the end, also after an error. */
  close(): void;
}

interface HashRequest {
  readonly slot: Uint8Array;
  readonly role: 'whole' | 'part' | 'last part';
  readonly isFirstPart?: boolean;
}

/** The thread answers each request in order, with the digest if the request completes one. */
type HashAnswer = Uint8Array | null;

interface AwaitedAnswer {
  resolve(answer: HashAnswer): void;
  reject?(error: Error): void;
}

/** Answers the requests of a ThreadHasher. The other thread calls this with its end of the channel. */
export function serveHashes(port: MessagePort): void {
  let stream: Hash = createHash('sha256');
  const answer = ({ slot, role, isFirstPart }: HashRequest): HashAnswer => {
    if (role === 'whole') return hash('sha256', slot, 'buffer');
    if (isFirstPart) stream = createHash('sha256');
    stream.update(slot);
    return role === 'last part' ? stream.digest() : null;
  };
  port.on('message', (request: HashRequest) => port.postMessage(answer(request)));
}

export class ThreadHasher {
  private readonly freeSlots = sharedSlots(DIGEST_SLOTS);
  private readonly streamSlots = sharedSlots(STREAM_SLOTS);
  private readonly awaitedAnswers: AwaitedAnswer[] = [];
  /** Resolves when the open stream is closed and the thread has released its slots. */
  private streamEnd: Promise<void> | undefined;
  private acceptsWork = true;
  private hasEnded = false;

  constructor(private readonly port: MessagePort) {
    port.on('message', (answer: HashAnswer) => this.awaitedAnswers.shift()?.resolve(answer));
    port.once('close', () => {
      this.acceptsWork = false;
      this.hasEnded = true;
      for (const awaited of this.awaitedAnswers.splice(0)) awaited.reject?.(threadEndedError());
    });
    port.unref();
  }

  /**
   * Starts to hash a copy of the bytes. Returns undefined if the caller should hash them itself, because they are too few
   * or too many, or because the thread is behind.
   */
  startDigest(bytes: Uint8Array): PendingDigest | undefined {
    if (!this.acceptsWork || bytes.length < MIN_DIGEST_BYTES || bytes.length > SLOT_BYTES) return undefined;
    const slot = this.freeSlots.pop();
    if (!slot) return undefined;
    const copy = slot.subarray(0, copyInto(slot, 0, bytes));
    let digest: Buffer | undefined;
    this.port.postMessage({ slot: copy, role: 'whole' } satisfies HashRequest);
    this.awaitedAnswers.push({
      resolve: (answer) => {
        digest ??= digestIn(answer);
        this.freeSlots.push(slot);
      },
    });
    return {
      get isReady(): boolean {
        return digest !== undefined;
      },
      get: () => (digest ??= hash('sha256', copy, 'buffer')),
    };
  }

  /** Returns undefined if another stream is open. The stream's calls reject if the thread ends. */
  openStream(): HashStream | undefined {
    if (!this.acceptsWork || this.streamEnd) return undefined;
    const stream = new SlotStream(this.streamSlots, (request) => this.request(request));
    // The process must not exit while a caller waits for the thread.
    this.port.ref();
    this.streamEnd = stream.end.then(() => {
      this.streamEnd = undefined;
      this.port.unref();
    });
    return stream;
  }

  /** Refuses new work, and resolves when the thread can be ended without failing a stream. */
  async finish(): Promise<void> {
    this.acceptsWork = false;
    await this.streamEnd;
  }

  private request(request: HashRequest): Promise<HashAnswer> {
    if (this.hasEnded) return Promise.reject(threadEndedError());
    this.port.postMessage(request);
    return new Promise((resolve, reject) => this.awaitedAnswers.push({ resolve, reject }));
  }
}

/** Collects the parts of a stream in slots, and sends each slot when it is full. */
class SlotStream implements HashStream {
  readonly end: Promise<unknown>;
  private onClose: (() => void) | undefined;
  /** The last request for each slot. */
  private readonly requests: Promise<HashAnswer>[] = [];
  private sentSlots = 0;
  private filledBytes = 0;

  constructor(
    private readonly slots: readonly Buffer[],
    private readonly request: (request: HashRequest) => Promise<HashAnswer>,
  ) {
    this.end = new Promise<void>((resolve) => (this.onClose = resolve)).then(() => Promise.allSettled(this.requests));
  }

  async update(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      const part = bytes.subarray(at, at + SLOT_BYTES - this.filledBytes);
      this.filledBytes += copyInto(this.slots[this.slotNumber]!, this.filledBytes, part);
      at += part.length;
      if (this.filledBytes < SLOT_BYTES) return;
      // The next use of this slot, or the digest, reports a failure.
      this.sendSlot('part').catch(() => undefined);
      await this.requests[this.slotNumber];
    }
  }

  async digest(): Promise<Buffer> {
    return digestIn(await this.sendSlot('last part'));
  }

  close(): void {
    this.onClose?.();
  }

  private get slotNumber(): number {
    return this.sentSlots % this.slots.length;
  }

  private sendSlot(role: HashRequest['role']): Promise<HashAnswer> {
    const { slotNumber } = this;
    const slot = this.slots[slotNumber]!.subarray(0, this.filledBytes);
    const answer = this.request({ slot, role, isFirstPart: this.sentSlots === 0 });
    this.requests[slotNumber] = answer;
    this.sentSlots += 1;
    this.filledBytes = 0;
    return answer;
  }
}

/** The operating system provides the memory of a slot only when it is first used. */
function sharedSlots(count: number): Buffer[] {
  return Array.from({ length: count }, () => Buffer.from(new SharedArrayBuffer(SLOT_BYTES)));
}

function digestIn(answer: HashAnswer): Buffer {
  if (!answer) throw new Error('The thread that computes hashes has answered without a digest.');
  return Buffer.from(answer);
}

function threadEndedError(): Error {
  return new Error('The thread that computes hashes has ended.');
}

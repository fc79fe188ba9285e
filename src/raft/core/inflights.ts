import { invariant } from './errors';

interface Inflight {
  readonly lastIndex: number;
  readonly bytes: number;
}

/**
 * Tracks the append messages that were sent to one peer and are not acknowledged yet. Their number and their total size
 * are limited.
 */
export class Inflights {
  private window: Inflight[] = [];
  /** Number of acknowledged appends at the front of `window`. They are removed in batches. */
  private freedCount = 0;
  private pendingBytes = 0;

  constructor(
    private readonly maxMessages: number,
    private readonly maxBytes: number,
  ) {}

  get messages(): number {
    return this.window.length - this.freedCount;
  }

  get bytes(): number {
    return this.pendingBytes;
  }

  /**
   * Whether a limit is reached. The last message added may exceed the byte limit, because otherwise a large entry could
   * never be sent.
   */
  get full(): boolean {
    return this.messages >= this.maxMessages || this.pendingBytes >= this.maxBytes;
  }

  add(lastIndex: number, bytes: number): void {
    invariant(!this.full, () => `The append up to index ${lastIndex} exceeds the limit on unacknowledged appends.`);
    this.window.push({ lastIndex, bytes });
    this.pendingBytes += bytes;
  }

  /** Removes every append whose last entry is at or below `index`, because the peer has acknowledged that index. */
  freeUpTo(index: number): void {
    let oldest = this.window[this.freedCount];
    while (oldest !== undefined && oldest.lastIndex <= index) {
      this.pendingBytes -= oldest.bytes;
      this.freedCount += 1;
      oldest = this.window[this.freedCount];
    }
    if (this.freedCount === this.window.length || this.freedCount > this.maxMessages) {
      this.window.splice(0, this.freedCount);
      this.freedCount = 0;
    }
  }

  reset(): void {
    this.window = [];
    this.freedCount = 0;
    this.pendingBytes = 0;
  }
}

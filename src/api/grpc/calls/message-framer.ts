/** Splits the data of an HTTP/2 stream into messages (gRPC over HTTP/2, Length-Prefixed-Message). */

/** Size of a message's prefix: one byte that says whether the message is compressed, and four for its length. */
const PREFIX_BYTES = 5;
const EMPTY_BUFFER = Buffer.alloc(0);

export class MessageFramer {
  /** Whether the current message is compressed, according to the prefix that was read last. */
  isCompressed = false;
  private chunk: Buffer = EMPTY_BUFFER;
  private at = 0;
  private prefixBytes = 0;
  private length = 0;
  private body: Buffer | undefined;
  private filledBodyBytes = 0;

  /** Whether data has arrived that no call of `nextLength` or `nextBody` has consumed. */
  get hasUnread(): boolean {
    return this.at < this.chunk.length;
  }

  push(chunk: Buffer): void {
    this.chunk = this.hasUnread ? Buffer.concat([this.chunk.subarray(this.at), chunk]) : chunk;
    this.at = 0;
  }

  /**
   * Returns the length of the next message, or undefined until its prefix has arrived. No memory is allocated for the
   * body yet.
   */
  nextLength(): number | undefined {
    for (; this.prefixBytes < PREFIX_BYTES; this.prefixBytes++) {
      if (!this.hasUnread) return undefined;
      const byte = this.chunk[this.at++]!;
      if (this.prefixBytes === 0) this.isCompressed = byte === 1;
      else this.length = this.length * 256 + byte;
    }
    return this.length;
  }

  /** Returns the message whose length `nextLength` reported, or undefined until all of it has arrived. */
  nextBody(): Buffer | undefined {
    // Copy the bytes, so that the message does not keep the socket's much larger read buffer alive.
    const body = (this.body ??= Buffer.allocUnsafe(this.length));
    const count = Math.min(this.length - this.filledBodyBytes, this.chunk.length - this.at);
    if (count > 0) this.chunk.copy(body, this.filledBodyBytes, this.at, this.at + count);
    this.at += count;
    this.filledBodyBytes += count;
    if (!this.hasUnread) this.push(EMPTY_BUFFER);
    if (this.filledBodyBytes < this.length) return undefined;
    this.body = undefined;
    this.prefixBytes = this.length = this.filledBodyBytes = 0;
    return body;
  }

  /** Discards all buffered data. */
  clear(): void {
    this.chunk = EMPTY_BUFFER;
    this.body = undefined;
  }
}

/** Postgres protocol messages, for test proxies that sit between a client and a server. */

/** Reassembles the messages of a connection from the chunks that its socket delivers. */
export class Messages {
  private rest = Buffer.alloc(0);

  /** @param typed whether each message starts with a type byte, which a client's first message does not */
  constructor(private typed: boolean) {}

  /** @returns the messages that are now complete, including their headers */
  add(piece: Buffer): Buffer[] {
    this.rest = Buffer.concat([this.rest, piece]);
    const whole: Buffer[] = [];
    for (;;) {
      const head = this.typed ? 1 : 0;
      if (this.rest.length < head + 4) return whole;
      const length = head + this.rest.readUInt32BE(head);
      if (this.rest.length < length) return whole;
      whole.push(this.rest.subarray(0, length));
      this.rest = this.rest.subarray(length);
    }
  }

  /** Expects a type byte from the next message on. */
  beginWithTypes(): void {
    this.typed = true;
  }
}

export function message(type: string, ...fields: (Buffer | string)[]): Buffer {
  const body = Buffer.concat(fields.map((field) => (typeof field === 'string' ? Buffer.from(`${field}\0`) : field)));
  return Buffer.concat([Buffer.from(type), int32(4 + body.length), body]);
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

export function errorMessage(severity: string, code: string, text: string): Buffer {
  return message('E', `S${severity}`, `VFATAL`, `C${code}`, `M${text}`, Buffer.alloc(1));
}

export function typeOf(whole: Buffer): string {
  return String.fromCharCode(whole[0]!);
}

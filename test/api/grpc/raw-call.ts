/** A gRPC call made of raw bytes, whose sender and reader can stall at any point. */
import { type ClientHttp2Session, type ClientHttp2Stream, type IncomingHttpHeaders } from 'node:http2';
import { Metadata } from '@grpc/grpc-js';
import { MessageFramer } from '../../../src/api/grpc/calls/message-framer';
import { STATUS_DETAILS_KEY } from '../../../src/proto/rpc-status';
import { describeFailure } from '../../support/api-servers';

/** The status of a call; its code is -1 if the stream was reset without one. */
export type RawStatus = ReturnType<typeof describeFailure>;

/** Builds the five-byte length prefix of a message. */
export function prefix(length: number, isCompressed = false): Buffer {
  const bytes = Buffer.from([isCompressed ? 1 : 0, 0, 0, 0, 0]);
  bytes.writeUInt32BE(length, 1);
  return bytes;
}

export function framed(message: Buffer, isCompressed = false): Buffer {
  return Buffer.concat([prefix(message.length, isCompressed), message]);
}

export class RawCall {
  readonly stream: ClientHttp2Stream;
  /** Resolves when the status has arrived or the stream is closed. */
  readonly status: Promise<RawStatus>;
  /** The complete messages that have been read. */
  readonly messages: Buffer[] = [];
  private readonly framer = new MessageFramer();

  /** The response is not read until `read` or `finish` is called. */
  constructor(session: ClientHttp2Session, path: string, headers: Readonly<Record<string, string>> = {}) {
    const standard = { ':method': 'POST', ':path': path, te: 'trailers', 'content-type': 'application/grpc' };
    this.stream = session.request({ ...standard, ...headers });
    this.status = new Promise((resolve) => {
      const settle = (received: IncomingHttpHeaders): void => {
        if (received['grpc-status'] !== undefined) resolve(statusIn(received));
      };
      this.stream.on('response', settle).on('trailers', settle);
      const reset = (): void => resolve(statusIn({ 'grpc-status': '-1' }));
      this.stream.on('error', reset).on('close', reset);
    });
  }

  read(): this {
    if (this.stream.listenerCount('data') === 0) this.stream.on('data', (part: Buffer) => this.take(part));
    return this;
  }

  /** Sends the last bytes and reads the whole response. */
  async finish(bytes: Buffer): Promise<RawStatus> {
    const closed = new Promise((resolve) => this.stream.once('close', resolve));
    this.read().stream.end(bytes);
    await closed;
    return this.status;
  }

  private take(part: Buffer): void {
    this.framer.push(part);
    while (this.framer.nextLength() !== undefined) {
      const message = this.framer.nextBody();
      if (message === undefined) return;
      this.messages.push(message);
    }
  }
}

function statusIn(headers: IncomingHttpHeaders): RawStatus {
  const metadata = new Metadata();
  const details = headers[STATUS_DETAILS_KEY];
  if (typeof details === 'string') metadata.set(STATUS_DETAILS_KEY, Buffer.from(details, 'base64'));
  const message = decodeURI(String(headers['grpc-message'] ?? ''));
  return describeFailure({ code: Number(headers['grpc-status']), details: message, metadata });
}

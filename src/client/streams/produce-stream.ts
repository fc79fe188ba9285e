/** Appends many values over one ProduceStream. */
import { type ClientDuplexStream, status } from '@grpc/grpc-js';
import { asError } from '../../platform/error-text';
import { clientDefinition } from '../../proto/load';
import { type ProduceRequestOut, type ProduceResponse } from '../../proto/generated/log-v1';
import { type ServerConnection } from '../environment';
import { ClientReason, closedError, LedgerError, mayHaveBeenApplied } from '../errors';
import { type Caller } from '../transport/caller';
import { type RecordPlace, type StreamValue } from '../types';
import { produceRequest, toRecordPlace, type Values } from './log-calls';
import { streamError } from './resumable-stream';

const LOG_SERVICE = clientDefinition('log.v1.Log');

/** Maximum number of values that have been sent, but whose positions the program has not read. */
const MAX_IN_FLIGHT = 8190;

/**
 * Yields the partition and offset of each value, in order, once it is committed. At the first failure it throws a
 * LedgerError, without retrying. The error's `details.acknowledged` is the number of values that were committed before
 * the failure.
 * @param timeoutMs limits the time to connect, and the time for which the stream delays the closing of the client
 */
export async function* produceStream(
  caller: Caller,
  values: Values<StreamValue>,
  timeoutMs: number,
  name: string,
): AsyncGenerator<RecordPlace, void, undefined> {
  const { writes } = caller;
  // Connecting sends no value, so it can be retried like a read.
  const plan = { target: 'leader', kind: 'read', timeoutMs } as const;
  const started = caller
    .call(plan, (server, connectMs) => server.untilReady(connectMs).then(() => server))
    .then((connection) => new Production(connection, values, name));
  // The generator reports a failure to connect.
  const ignore = (): void => undefined;
  void writes.track(started.then((production) => production.untilEnded(writes.closing, timeoutMs), ignore));
  yield* (await started).places();
}

/** Reads responses as they arrive, so that the stream can end while the program waits for `close` in its loop. */
class Production {
  private readonly stream: ClientDuplexStream<ProduceRequestOut, ProduceResponse>;
  /** Resolves after the last response, to the error of the stream if it has one. */
  private readonly ended: Promise<unknown>;
  private readonly unread: RecordPlace[] = [];
  private sent = 0;
  private acknowledged = 0;
  private read = 0;
  private sending: 'open' | 'complete' | 'stopped' = 'open';
  private hasEnded = false;
  private isClosing = false;
  private sourceFailure: Error | undefined;
  private wakeSender = (): void => undefined;
  private wakeReader = (): void => undefined;

  constructor(
    private readonly connection: ServerConnection,
    values: Values<StreamValue>,
    name: string,
  ) {
    this.stream = connection.openTypedDuplex(LOG_SERVICE.ProduceStream);
    this.ended = this.receive();
    this.send(values, name).catch((error: unknown) => {
      this.sourceFailure = asError(error);
      this.stream.cancel();
    });
  }

  async *places(): AsyncGenerator<RecordPlace, void, undefined> {
    try {
      while (this.unread.length > 0 || !this.hasEnded) {
        if (this.unread.length === 0) await new Promise<void>((resolve) => (this.wakeReader = resolve));
        for (const place of this.unread.splice(0)) {
          this.read += 1;
          this.wakeSender();
          yield place;
        }
      }
    } finally {
      this.stream.cancel();
    }
    // An error thrown by the caller's iterable is passed on unchanged.
    if (this.sourceFailure !== undefined) throw this.sourceFailure;
    const error = await this.ended;
    const isAnswered = error === undefined && this.acknowledged === this.sent;
    if (isAnswered && this.sending === 'complete') return;
    const isStopped = isAnswered && this.sending === 'stopped';
    throw this.withAcknowledgedCount(isStopped ? closedError() : streamError(error, this.connection));
  }

  /**
   * Resolves when the stream has ended. Once the client is closing, the stream takes values for as long as its source
   * has them ready. It takes none in the second half of the timeout, which leaves time for the last responses.
   */
  async untilEnded(closing: AbortSignal, timeoutMs: number): Promise<void> {
    const timers: NodeJS.Timeout[] = [];
    const onClosing = (): void => {
      this.isClosing = true;
      timers.push(setTimeout(() => this.endSending('stopped'), timeoutMs / 2));
      timers.push(setTimeout(() => this.stream.cancel(), timeoutMs));
      this.wakeSender();
      this.stopIfIdle();
    };
    if (closing.aborted) onClosing();
    else closing.addEventListener('abort', onClosing);
    await this.ended;
    closing.removeEventListener('abort', onClosing);
    for (const timer of timers) clearTimeout(timer);
  }

  private async receive(): Promise<unknown> {
    const { stream } = this;
    stream.on('data', (response: ProduceResponse) => {
      this.acknowledged += 1;
      this.unread.push(toRecordPlace(response));
      this.wakeReader();
      if (this.isClosing) this.stopIfIdle();
    });
    // The responses can end before or after the status arrives.
    const [error] = await Promise.all([
      new Promise<unknown>((resolve) => {
        stream.on('error', resolve).on('status', ({ code }) => code === status.OK && resolve(undefined));
      }),
      new Promise((resolve) => stream.on('end', resolve).on('close', resolve)),
    ]);
    this.hasEnded = true;
    this.wakeReader();
    this.wakeSender();
    return error;
  }

  private async send(values: Values<StreamValue>, name: string): Promise<void> {
    const { stream } = this;
    stream.on('drain', () => this.wakeSender());
    for await (const value of values) {
      if (!this.isOpen()) return;
      this.sent += 1;
      const record: StreamValue = typeof value === 'string' || !('value' in value) ? { value } : value;
      // Copy the bytes, because the stream encodes the request later and the caller may reuse its buffers in the
      // meantime.
      stream.write(produceRequest(Buffer.from(record.value), withCopiedKey(record), name));
      while (this.isOpen() && this.isFull()) await new Promise<void>((resolve) => (this.wakeSender = resolve));
      if (!this.isOpen()) return;
    }
    this.endSending('complete');
  }

  private isOpen(): boolean {
    return this.sending === 'open' && !this.hasEnded;
  }

  /** The program may read nothing while it closes the client. The timeout then limits the unread positions. */
  private isFull(): boolean {
    const finished = this.isClosing ? this.acknowledged : this.read;
    return this.stream.writableNeedDrain || this.sent - finished >= MAX_IN_FLIGHT;
  }

  private stopIfIdle(): void {
    this.wakeSender();
    if (this.acknowledged < this.sent) return;
    // A source that has a value ready delivers it before this.
    setImmediate(() => this.acknowledged === this.sent && this.endSending('stopped'));
  }

  private endSending(state: 'complete' | 'stopped'): void {
    if (!this.isOpen()) return;
    this.sending = state;
    this.stream.end();
  }

  private withAcknowledgedCount(error: LedgerError): LedgerError {
    const { acknowledged, sent } = this;
    const details = { ...error.details, acknowledged: String(acknowledged) };
    // The server appends values one at a time and stops at the first failure.
    const reason = sent > acknowledged && mayHaveBeenApplied(error) ? ClientReason.OUTCOME_UNKNOWN : error.reason;
    const message = `${error.message} ${acknowledged} values were acknowledged before.`;
    return new LedgerError(error.code, reason, message, { details, cause: error, address: error.address });
  }
}

function withCopiedKey(record: StreamValue): StreamValue {
  return record.key === undefined ? record : { ...record, key: Buffer.from(record.key) };
}

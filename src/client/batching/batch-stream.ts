import { type ServiceError } from '@grpc/grpc-js';
import { clientDefinition } from '../../proto/load';
import { type BatchResponse, decodeBatchResponse } from './batch-codec';
import { type BytesDuplex, type ServerConnection } from '../environment';
import { ClientReason, fromServiceError, LedgerError } from '../errors';

const PATH = clientDefinition('ledger.v1.Ledger').SubmitBatches.path;
const CONNECT_TIMEOUT_MS = 5_000;

/** The bytes are read when they are written to the stream, because calls can leave a batch that waits for the connection. */
interface EncodedBatch {
  readonly bytes: Buffer;
}

interface BatchStreamEvents {
  answered(response: BatchResponse): void;
  /** Called once, when no more responses will arrive. Never called after `cancel` or during construction. */
  ended(stream: BatchStream, error: LedgerError): void;
}

/** One SubmitBatches call. Buffers encoded batches until the connection is ready, and decodes the responses. */
export class BatchStream {
  private stream: BytesDuplex | undefined;
  private unsentBatches: EncodedBatch[] = [];
  private isFinished = false;
  private hasEnded = false;

  /** Throws a LedgerError if the connection is closed. */
  constructor(
    readonly connection: ServerConnection,
    private readonly events: BatchStreamEvents,
  ) {
    if (connection.isReady) this.open();
    else
      connection.untilReady(CONNECT_TIMEOUT_MS).then(
        () => this.openAfterConnect(),
        (error: unknown) => this.end(error as LedgerError),
      );
  }

  /** Whether a batch may have reached the server. */
  get hasSent(): boolean {
    return this.stream !== undefined;
  }

  /** Sends a batch. No backpressure is needed here, because the caller limits the number of batches in flight. */
  send(batch: EncodedBatch): void {
    if (this.hasEnded) return;
    if (this.stream) this.stream.write(batch.bytes);
    else this.unsentBatches.push(batch);
  }

  /** Drops a batch if it still waits for the connection. */
  withdraw(batch: EncodedBatch): void {
    this.unsentBatches = this.unsentBatches.filter((other) => other !== batch);
  }

  /** Half-closes the stream. Batches that were already sent still get their responses. */
  finish(): void {
    this.isFinished = true;
    if (!this.hasEnded) this.stream?.end();
  }

  cancel(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.stream?.cancel();
  }

  private open(): void {
    const stream = this.connection.openDuplex(PATH);
    stream.on('data', (bytes: Buffer) => this.handleResponse(bytes));
    stream.on('error', (error: ServiceError) => this.end(fromServiceError(error, this.connection.address)));
    stream.on('end', () => this.end(this.connectionLostError('The server ended the stream.')));
    this.stream = stream;
    for (const batch of this.unsentBatches.splice(0)) stream.write(batch.bytes);
    if (this.isFinished) stream.end();
  }

  private openAfterConnect(): void {
    if (this.hasEnded) return;
    try {
      this.open();
    } catch (error) {
      this.end(error as LedgerError);
    }
  }

  private handleResponse(bytes: Buffer): void {
    if (this.hasEnded) return;
    let response: BatchResponse;
    try {
      response = decodeBatchResponse(bytes);
    } catch (error) {
      this.stream?.cancel();
      this.end(new LedgerError('INTERNAL', 'MALFORMED_ANSWER', (error as Error).message, { cause: error }));
      return;
    }
    this.events.answered(response);
  }

  private end(error: LedgerError): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.events.ended(this, error);
  }

  private connectionLostError(message: string): LedgerError {
    const { address } = this.connection;
    return new LedgerError('UNAVAILABLE', ClientReason.CONNECTION_LOST, `${address}: ${message}`, { address });
  }
}

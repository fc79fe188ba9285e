/**
 * Applies the caller's quotas to one HTTP request, and counts the memory of its body and response until they are
 * released.
 */
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { type Access } from '../../security/access';
import { type Connection } from '../../service/limits/connections';
import { BufferShare, type Lease, type LeaseHolder, SMALL_MESSAGE_BYTES } from '../../service/limits/lease';
import { type CallClass, type Limiter, mayUseReserve } from '../../service/limits/limiter';
import { declaredBodyBytes, discardBody, readBody } from './body';
import { checkJsonSize } from './json-size';
import { type Reply, serialize } from './reply';

const NO_BODY = Buffer.alloc(0);

export class LimitedRequest implements LeaseHolder {
  /** The body size that the headers declare. Undefined for a chunked body. */
  readonly bodyBytes: number | undefined;
  /** Whether reading or discarding the body has started. */
  isBodyConsumed = false;
  private lease: Lease | undefined;
  private access: Access | undefined;
  private canUseReserve: boolean | undefined;
  private callClass: CallClass = 'public';
  /**
   * The lease is released after two events: the handler finishes, and the response closes. This counts how many of the
   * two are still to come.
   */
  private remainingFinishSteps = 2;

  constructor(
    readonly request: IncomingMessage,
    readonly response: ServerResponse,
    private readonly connection: Connection,
    private readonly limiter: Limiter,
  ) {
    this.bodyBytes = declaredBodyBytes(request);
    response.on('close', () => this.finish());
  }

  /**
   * Admits the request. Rejects if admission refuses the caller, or with RESOURCE_EXHAUSTED if the caller is over a
   * quota.
   */
  async admit(callClass: CallClass, admission: Access | Promise<Access>): Promise<{ access: Access; lease: Lease }> {
    const { connection, limiter, request } = this;
    const headerBytes = request.rawHeaders.reduce((sum, text) => sum + text.length, request.url?.length ?? 0);
    const access =
      admission instanceof Promise
        ? await limiter.whileAdmitting(admission, { connection, headerBytes, holder: this })
        : admission;
    this.access = access;
    this.callClass = callClass;
    const { caller } = access;
    this.lease = limiter.open({ callClass, kind: 'calls', caller, connection, headerBytes, holder: this });
    return { access, lease: this.lease };
  }

  /**
   * Reads the body of an admitted request once there is space for it. Rejects like `readBody`, or with
   * RESOURCE_EXHAUSTED.
   */
  async readBody(lease: Lease, maxBytes: number): Promise<Buffer> {
    const bytes = this.bodyBytes ?? maxBytes;
    if (bytes === 0) return NO_BODY;
    if (this.isRead || bytes > maxBytes) {
      await this.discardBody(maxBytes);
      return NO_BODY;
    }
    if (bytes > SMALL_MESSAGE_BYTES) await claimMemory(lease, BufferShare.RECEIVE, bytes);
    this.isBodyConsumed = true;
    lease.beginReceiving();
    const body = await readBody(this.request, maxBytes, lease);
    lease.endReceiving();
    if (bytes > SMALL_MESSAGE_BYTES) lease.release(bytes - body.length);
    return body;
  }

  /** Reads and discards the body. Rejects like `readBody`. */
  discardBody(maxBytes: number): Promise<void> {
    this.isBodyConsumed = true;
    return discardBody(this.request, maxBytes);
  }

  /** Estimates the memory of the parsed body before it is parsed, and waits until that much is available. */
  reserveItems(lease: Lease, body: Buffer, maxItems: number | undefined): Promise<void> | undefined {
    return body.length > SMALL_MESSAGE_BYTES
      ? claimMemory(lease, BufferShare.WORK, checkJsonSize(body, maxItems))
      : undefined;
  }

  /**
   * Serializes the reply. Throws RESOURCE_EXHAUSTED if the request is a read, its response is large, and the buffer
   * quota is used up.
   */
  encode(reply: Reply): Reply {
    const body = serialize(reply);
    if (this.isRead && body.length > SMALL_MESSAGE_BYTES) this.lease?.requireSpace();
    return { status: reply.status, body, contentType: reply.contentType, headers: reply.headers };
  }

  /** Called when the whole response has been handed to the connection. */
  onResponded(): void {
    this.lease?.endReceiving();
    const unsentBytes = this.response.writableLength;
    if (unsentBytes > 0) this.lease?.beginSending(unsentBytes);
    this.finish();
  }

  isOperator(): boolean {
    return this.access !== undefined && (this.canUseReserve ??= mayUseReserve(this.access, this.callClass));
  }

  abort(): void {
    this.connection.socket.destroy();
  }

  private get isRead(): boolean {
    return this.request.method === 'GET' || this.request.method === 'HEAD';
  }

  private finish(): void {
    if (--this.remainingFinishSteps === 0) this.lease?.close();
  }
}

function claimMemory(lease: Lease, share: number, bytes: number): Promise<void> {
  return new Promise((resolve, refuse) => {
    const proceed = (): void => {
      lease.claim(bytes);
      resolve();
    };
    if (lease.hasSpace(share)) proceed();
    else lease.waitForSpace({ share, proceed, refuse });
  });
}

/** Charges a unary call for memory that depends on stored data, which the size of its request does not predict. */
import { type Lease, SMALL_MESSAGE_BYTES } from './lease';
import { ResponseAllowance } from './response-allowance';

const MIB = 1024 * 1024;
/** Reading one record loads the whole log batch that contains it. */
const LOG_READ_BYTES = MIB;
/** Estimated heap size of a value, apart from its text, bytes or fields. */
const VALUE_BYTES = 32;
/** A write derives commands and results from the data that it retains, each of about the same size. */
const WRITE_COPIES = 3;
/** No view of the ledger is nested deeper. */
const MAX_DEPTH = 7;

/** A caller's allowance is small, because the node serves nobody else while it builds these responses. */
const LOOKUPS = new ResponseAllowance(({ scope, quota }) => (scope === 'node' ? quota.bufferBytes / 8 : 2 * MIB));
/** Reads of the log have their own allowance, so that lookups never wait for a disk or a peer. */
const LOG_READS = new ResponseAllowance(({ quota }) => quota.bufferBytes / 2);

export class CallMemory {
  private bufferedBytes = 0;
  private isReadingLog = false;
  private cancelWait: (() => void) | undefined;
  private retainedBytes = 0;
  private isClosed = false;

  /**
   * Creates the memory account of one call.
   * @param isRead whether the call changes nothing, so that it may be postponed or refused at any point
   */
  constructor(
    private readonly lease: Lease,
    private readonly isRead: boolean,
  ) {}

  /** The caller whose quota is charged. */
  get owner(): string {
    return this.lease.owner;
  }

  /**
   * Builds a response from the ledger's state and charges it. Returns undefined without building it if there is no
   * space; call `waitToBuild` then.
   */
  tryBuild<T>(build: () => T): { readonly built: T } | undefined {
    if (this.isClosed || !LOOKUPS.hasSpace(this.lease)) return undefined;
    const built = build();
    const bytes = heapSizeOf(built);
    if (bytes > SMALL_MESSAGE_BYTES) this.chargeLookup(bytes);
    return { built };
  }

  /** Waits for space. Rejects with RESOURCE_EXHAUSTED if earlier responses have filled the buffer meanwhile. */
  waitToBuild(): Promise<void> {
    return this.waitFor(LOOKUPS);
  }

  /** Charges a read of the log before it starts. Rejects like `waitToBuild`. */
  async reserveLogRead(): Promise<void> {
    if (LOG_READS.hasSpace(this.lease)) this.chargeLogRead();
    else await this.waitFor(LOG_READS, () => this.chargeLogRead());
  }

  releaseLogRead(): void {
    if (this.isReadingLog) LOG_READS.release(this.lease, LOG_READ_BYTES);
    this.isReadingLog = false;
  }

  /**
   * Builds data that a write keeps until it is answered, and charges it to the buffer. Throws RESOURCE_EXHAUSTED if the
   * buffer is full, so call this before anything is written. Repeated calls charge only their largest result.
   */
  retain<T>(build: () => T): T {
    // A lookup may run several times. If each run could be refused, calls that fill the buffer together would all fail.
    if (this.retainedBytes === 0) this.lease.requireSpace();
    const built = build();
    const addedBytes = Math.max(0, WRITE_COPIES * heapSizeOf(built) - this.retainedBytes);
    this.retainedBytes += addedBytes;
    this.lease.claim(addedBytes);
    return built;
  }

  /** Called when the handler has ended. A read that has timed out while it was waiting is abandoned. */
  close(): void {
    this.isClosed = true;
    this.cancelWait?.();
    this.releaseLogRead();
    if (this.bufferedBytes > 0) this.lease.release(this.bufferedBytes);
  }

  /** Whether reads are charged. A streamed reply goes on reading after its handler has ended, and has its own limits. */
  get chargesReads(): boolean {
    return this.isRead && !this.isClosed;
  }

  /**
   * The allowance is charged until the end of this turn of the event loop. A call that lasts longer, such as a report,
   * then counts against the buffer instead, so that it does not delay the caller's other lookups.
   */
  private chargeLookup(bytes: number): void {
    LOOKUPS.claim(this.lease, bytes);
    setImmediate(() => {
      LOOKUPS.release(this.lease, bytes);
      if (this.isClosed) return;
      this.bufferedBytes += bytes;
      this.lease.claim(bytes);
    });
  }

  private chargeLogRead(): void {
    if (this.isClosed || this.isReadingLog) return;
    this.isReadingLog = true;
    LOG_READS.claim(this.lease, LOG_READ_BYTES);
  }

  private async waitFor(allowance: ResponseAllowance, charge?: () => void): Promise<void> {
    await new Promise<void>((resolve) => {
      if (this.isClosed) return;
      this.cancelWait = allowance.wait(this.lease, () => {
        charge?.();
        resolve();
      });
    });
    this.lease.requireSpace();
  }
}

/** Calls `CallMemory.retain`. The node's own calls have no quota, so their data is simply built. */
export function retained<T>(memory: CallMemory | undefined, build: () => T): T {
  return memory ? memory.retain(build) : build();
}

function heapSizeOf(value: unknown, depth = 0): number {
  if (typeof value === 'string') return VALUE_BYTES + value.length;
  if (typeof value !== 'object' || value === null || depth === MAX_DEPTH) return VALUE_BYTES;
  if (ArrayBuffer.isView(value)) return VALUE_BYTES + value.byteLength;
  let bytes = VALUE_BYTES;
  if (Array.isArray(value)) for (const item of value) bytes += heapSizeOf(item, depth + 1);
  else for (const name in value) bytes += heapSizeOf((value as Record<string, unknown>)[name], depth + 1);
  return bytes;
}

/**
 * Counts a stream's read-ahead page against the caller's buffer quota, and switches to smaller pages when the buffer
 * fills up.
 */
import { type RecordPage } from '../../group/node-port';
import { BufferShare, type Lease } from './lease';

/** Page size while the buffer is filling up. Small pages let many slow readers share a buffer, but need more reads. */
const SMALL_PAGE_BYTES = 32 * 1024;
/**
 * Bytes claimed while a page is being read, because even a small page requires loading a whole log batch and its
 * outcomes.
 */
const READ_CLAIM_BYTES = 2 * 1024 * 1024;
/** The heap that a record takes in addition to its value and key. */
const RECORD_OVERHEAD_BYTES = 256;

export class PageBuffer {
  private claimedBytes = 0;

  /**
   * Creates the buffer of one stream.
   * @param signal aborted when the reader needs no more pages
   */
  constructor(
    private readonly lease: Lease,
    private readonly signal: AbortSignal,
  ) {
    signal.addEventListener('abort', () => this.setClaim(0), { once: true });
  }

  /** Reads the next page once the previous one has been sent. Rejects when the signal is aborted. */
  async next<Page extends Pick<RecordPage, 'records'>>(
    fullPageBytes: number,
    read: (maxBytes: number) => Promise<Page>,
  ): Promise<Page> {
    const { lease } = this;
    while (lease.isSending) await this.waitFor((done) => lease.onceFlushed(done));
    this.setClaim(0);
    let maxBytes = fullPageBytes;
    const begin = (): void => {
      if (lease.fullBuffer(BufferShare.FULL_PAGE)) maxBytes = SMALL_PAGE_BYTES;
      this.setClaim(READ_CLAIM_BYTES);
    };
    if (lease.hasSpace(BufferShare.RECEIVE)) begin();
    else {
      await this.waitFor((done) => {
        const proceed = (): void => {
          begin();
          done();
        };
        lease.waitForSpace({ share: BufferShare.RECEIVE, proceed });
      });
    }
    const page = await read(maxBytes);
    this.setClaim(
      page.records.reduce((sum, { value, key }) => sum + value.length + (key?.length ?? 0) + RECORD_OVERHEAD_BYTES, 0),
    );
    return page;
  }

  /** Call this when the reader has dropped its page and will not read another one soon. */
  release(): void {
    this.setClaim(0);
  }

  private setClaim(bytes: number): void {
    this.lease.release(this.claimedBytes);
    this.claimedBytes = this.signal.aborted ? 0 : bytes;
    this.lease.claim(this.claimedBytes);
  }

  private async waitFor(subscribe: (done: () => void) => void): Promise<void> {
    const { signal } = this;
    signal.throwIfAborted();
    await new Promise<void>((resolve) => {
      const done = (): void => {
        signal.removeEventListener('abort', done);
        resolve();
      };
      signal.addEventListener('abort', done, { once: true });
      subscribe(done);
    });
    signal.throwIfAborted();
  }
}

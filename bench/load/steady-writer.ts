import { LedgerClient, type LedgerError } from '../../src/client';

const LEDGER = 'BENCH';
const PAYER = 'bench:payer';
const PAYEE = 'bench:payee';

/** An interval without an acknowledged write, on the clock of `performance.now()`. */
interface WriteGap {
  readonly from: number;
  readonly to: number;
}

/**
 * Writes transfers continuously, one at a time per caller. The impact of a fault on clients is measured as the time
 * during which no transfer is acknowledged.
 */
export class SteadyWriter {
  private stopped = false;
  private failure: Error | undefined;
  private lastAckAt = performance.now();
  private longest: WriteGap = { from: 0, to: 0 };
  private watching = false;
  private ackCount = 0;
  private readonly callers: Promise<void>[];

  private constructor(
    private readonly client: LedgerClient<'return'>,
    callers: number,
  ) {
    this.callers = Array.from({ length: callers }, () => this.write());
  }

  /** @param timeoutMs if a transfer takes longer, the measurement fails */
  static async start(addresses: readonly string[], callers: number, timeoutMs: number): Promise<SteadyWriter> {
    const client = await LedgerClient.connect({ addresses, timeoutMs, refusals: 'return' });
    await client.createLedgers([{ code: LEDGER, scale: 2, defaultMinBalance: null }]);
    await client.openAccounts([PAYER, PAYEE].map((name) => ({ name, ledger: LEDGER })));
    return new SteadyWriter(client, callers);
  }

  /** Number of acknowledged transfers. */
  get acknowledged(): number {
    return this.ackCount;
  }

  /** Starts tracking the longest gap between acknowledgements. */
  beginWatch(): void {
    this.watching = true;
    this.longest = { from: this.lastAckAt, to: this.lastAckAt };
  }

  /** Returns the longest gap since `beginWatch`. A gap that started earlier is counted in full. */
  endWatch(): WriteGap {
    this.watching = false;
    return this.longest;
  }

  /** Resolves when another `count` transfers have been acknowledged. Rejects if writing has failed. */
  async untilAcknowledged(count: number, timeoutMs: number): Promise<void> {
    const target = this.ackCount + count;
    const deadline = performance.now() + timeoutMs;
    while (this.ackCount < target) {
      if (this.failure) throw this.failure;
      if (performance.now() > deadline) {
        throw new Error(
          `Only ${count - target + this.ackCount} of ${count} transfers were acknowledged within ${timeoutMs} ms.`,
        );
      }
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }

  /** Stops writing, and resolves when the transfers in flight have been acknowledged. */
  async stop(): Promise<void> {
    this.stopped = true;
    await Promise.all(this.callers);
    await this.client.close();
    if (this.failure) throw this.failure;
  }

  private async write(): Promise<void> {
    while (!this.stopped) {
      try {
        const { result } = await this.client.transfer({
          debitAccount: PAYER,
          creditAccount: PAYEE,
          amount: '0.01',
          ledger: LEDGER,
        });
        if (result !== 'ok') throw new Error(`A transfer was refused: ${result}.`);
      } catch (error) {
        this.stopped = true;
        this.failure ??= new Error(`Writing failed: ${(error as LedgerError).message}`, { cause: error });
        return;
      }
      this.recordAck();
    }
  }

  private recordAck(): void {
    const now = performance.now();
    if (this.watching && now - this.lastAckAt > this.longest.to - this.longest.from) {
      this.longest = { from: this.lastAckAt, to: now };
    }
    this.lastAckAt = now;
    this.ackCount += 1;
  }
}

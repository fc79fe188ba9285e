import { LedgerClient, LedgerError } from '../../src/client';
import { SeededRandom } from '../support/seeded-random';
import type { Findings } from './findings';

const VALUE_BYTES = 24 << 10;
const PAUSE_MS = 60;
const TIMEOUT_MS = 60_000;

/**
 * Produces values to grow the log, so that segments roll, snapshots are taken and old segments are deleted during the
 * run.
 */
export class Filler {
  private stopped = false;
  private readonly producing: Promise<void>;
  produced = 0;

  private constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly findings: Findings,
  ) {
    this.producing = this.produce();
  }

  static async start(addresses: readonly string[], findings: Findings): Promise<Filler> {
    return new Filler(await LedgerClient.connect({ addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' }), findings);
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.producing;
    await this.client.close();
  }

  private async produce(): Promise<void> {
    const value = new SeededRandom(1).bytes(VALUE_BYTES);
    let last = -1;
    while (!this.stopped) {
      try {
        // A retry may store the value twice, which `atLeastOnce` permits.
        const offset = await this.client.produce(value, { atLeastOnce: true });
        if (offset <= last) this.findings.add('log', `a value was given offset ${offset} after one was given ${last}`);
        last = offset;
        this.produced += 1;
      } catch (error) {
        // Requests may fail for as long as faults last. SoakCallers checks whether the outage was acceptable.
        if (!(error instanceof LedgerError)) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}

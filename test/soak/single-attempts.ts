import { setTimeout as pause } from 'node:timers/promises';
import { type LedgerClient, LedgerError } from '../../src/client';
import { GrpcNodes } from '../integration/upgrade/grpc-nodes';
import { finalityOf, resultsOf } from '../support/service-calls';

const LEDGER = 'ONCE';
const ACCOUNTS = Array.from({ length: 6 }, (_, i) => `once:${i}`);
const PAUSE_MS = 150;
const ATTEMPT_MS = 1_500;

/**
 * Pays through all nodes in turn, in a ledger of its own, and never repeats a payment. A caller that retries cannot
 * notice a false "not done", because its retry succeeds either way.
 */
export class SingleAttempts {
  /** The answer to each payment that was reported as not done. */
  private readonly denied = new Map<string, string>();
  private count = 0;

  private constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly addresses: readonly string[],
  ) {}

  static async open(client: LedgerClient<'return'>, addresses: readonly string[]): Promise<SingleAttempts> {
    await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: LEDGER, minBalance: null })));
    return new SingleAttempts(client, addresses);
  }

  /** Makes payments until `faults` has ended. */
  async during(faults: Promise<unknown>): Promise<void> {
    const nodes = new GrpcNodes(this.addresses);
    const attempts: Promise<void>[] = [];
    let isOver = false;
    const payOften = async (): Promise<void> => {
      for (; !isOver; await pause(PAUSE_MS)) attempts.push(this.pay(nodes));
      await Promise.all(attempts);
    };
    await Promise.all([faults.finally(() => (isOver = true)), payOften().finally(() => nodes.close())]);
  }

  /** Throws if a payment that was reported as not done has moved money. Call this once the cluster has healed. */
  async expectNoDeniedPayment(): Promise<void> {
    for (const [id, answer] of this.denied) {
      const found = await this.client.getTransfer(id).catch((error: unknown) => {
        if (!(error instanceof LedgerError) || error.code !== 'NOT_FOUND') throw error;
      });
      if (found?.result === 'ok') throw new Error(`${id} was reported as not done (${answer}), but it has succeeded.`);
    }
  }

  /** With several partitions, such a batch usually has payments within a partition and across two. */
  private async pay(nodes: GrpcNodes): Promise<void> {
    const transfers = ACCOUNTS.slice(0, 3).map((debit_account, i) => ({
      id: `once-${++this.count}`,
      debit_account,
      credit_account: ACCOUNTS[(i + 1 + (this.count % (ACCOUNTS.length - 1))) % ACCOUNTS.length],
      amount: '1',
    }));
    const answer = await nodes.attempt({ method: 'CreateTransfers', request: { transfers } }, ATTEMPT_MS);
    for (const [i, { id }] of transfers.entries()) {
      const ofItem = answer.error ? answer : { results: [answer.results[i]] };
      if (finalityOf(ofItem) === 'not done') this.denied.set(id, answer.error ?? resultsOf(ofItem)[0]!.result);
    }
  }
}

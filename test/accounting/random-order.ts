/** A transaction of holds on accounts of its own, with random posts, voids, expiries and refunds. */
import { type LedgerClient } from '../../src/client';
import { type SeededRandom } from '../support/seeded-random';
import { until } from '../support/until';

const HELD = ['20', '30', '10'];

export class RandomOrder {
  private readonly id: string;
  private requests = 0;

  constructor(
    private readonly ledger: string,
    number: number,
    private readonly random: SeededRandom,
  ) {
    this.id = `${ledger}:order-${number}`;
  }

  async makeHistory(client: LedgerClient<'return'>): Promise<void> {
    const { id, ledger, random } = this;
    const names = [0, 1, 2, 3].map((n) => `${id}:${n}`);
    await client.openAccounts(names.map((name) => ({ name, ledger, minBalance: '-60' })));
    const transfers = HELD.map((amount, i) => {
      const payer = random.below(3);
      return {
        id: `${id}-hold-${i}`,
        kind: 'pending' as const,
        amount,
        debitAccount: names[payer]!,
        creditAccount: random.pick(names.slice(Math.max(2, payer + 1))),
      };
    });
    expect(await client.transaction({ id, transfers })).toMatchObject({ result: 'ok' });
    for (let steps = 1 + random.below(4); steps > 0; steps--) {
      if (random.chance(0.7)) await this.followUp()(client);
      else await Promise.all(transfers.filter(() => random.chance(0.6)).map((hold) => expire(client, hold.id)));
    }
  }

  /**
   * Draws a request, and returns a function that sends it and describes the answer.
   * @param isClearing asks for a forced post of the transaction, which depends most on how its holds ended
   */
  followUp(isClearing = false): (client: LedgerClient<'return'>) => Promise<string> {
    const { random } = this;
    const kind = isClearing ? 'post' : random.pick(['post', 'post', 'post', 'void', 'void', 'reverse'] as const);
    const hold = isClearing || kind === 'reverse' || random.chance(0.6) ? undefined : random.below(HELD.length);
    const amount = random.pick([undefined, '7.01', HELD[hold ?? 0], hold === undefined ? '60' : undefined]);
    const keepRest = kind === 'post' ? random.chance(0.5) : hold !== undefined;
    const request = {
      id: `${this.id}-step-${++this.requests}`,
      force: isClearing || (kind === 'post' && random.chance(0.6)),
      ...(amount && { amount, keepRest }),
    };
    const divide = random.pick(['proportional', 'in_order'] as const);
    return async (client) => {
      if (hold !== undefined && kind !== 'reverse') {
        const { result, amountMoved } = await client.transfer({
          ...request,
          kind,
          pendingId: `${this.id}-hold-${hold}`,
        });
        return `${request.id} ${kind}: ${result} ${amountMoved}`;
      }
      const { result, transfers } = await client[`${kind}Transaction`](this.id, { ...request, divide });
      return `${request.id} ${kind} all: ${result} ${transfers.map((leg) => `${leg.from} ${leg.to} ${leg.amountMoved}`).join()}`;
    };
  }
}

async function expire(client: LedgerClient<'return'>, pendingId: string): Promise<void> {
  await client.transfer({ kind: 'adjust', pendingId, timeoutMs: 1 });
  await until('the expiry', async () => (await client.getTransfer(pendingId)).hold?.status !== 'pending');
}

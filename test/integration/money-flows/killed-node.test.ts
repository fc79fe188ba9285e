import { type FlowOutcome, LedgerClient } from '../../../src/client';
import { ClusterInProcess, FIRST_LEADER, STEADY } from '../../support/cluster-process';

const ORDERS = 24;
const PAYEES = ['seller-1', 'seller-2', 'fees', 'tax'];
const SHARES = ['1/3', '1/3', '12%', 'remaining'];

const centsOf = ({ transfers }: FlowOutcome): number =>
  transfers.reduce((sum, { amountMoved }) => sum + Math.round(Number(amountMoved) * 100), 0);

describe('sends and concurrent refunds on three nodes with four partitions', () => {
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    cluster = await ClusterInProcess.start({
      nodes: 3,
      processes: [FIRST_LEADER],
      flags: [...STEADY, '--partitions', '4'],
    });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  }, 180_000);

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  }, 60_000);

  /** Pays 10.00, and then tries to refund 4.00 three times at once, each of them twice. */
  async function sellAndRefund(id: string, buyer: string): Promise<void> {
    const order = {
      id,
      amount: '10',
      from: [{ account: buyer }],
      to: PAYEES.map((account, i) => ({ account, share: SHARES[i]! })),
    };
    const sends = await Promise.all([client.send(order), client.send(order)]);
    expect(sends.map((outcome) => [outcome.result, centsOf(outcome)])).toEqual([
      ['ok', 1000],
      ['ok', 1000],
    ]);
    const refund = (name: string) => client.reverseTransaction(id, { id: `${id} ${name}`, amount: '4' });
    const refunds = await Promise.all(['a', 'b', 'c', 'a', 'b', 'c'].map(refund));
    const made = new Set(refunds.filter(({ result }) => result === 'ok').map((outcome) => outcome.id));
    const expected = refunds.map((outcome) =>
      made.has(outcome.id) ? ['ok', 400] : ['reversed_transfer_amount_exceeded', 0],
    );
    expect([made.size, refunds.map((outcome) => [outcome.result, centsOf(outcome)])]).toEqual([2, expected]);
    const rest = await client.reverseTransaction(id);
    expect([rest.result, centsOf(rest), (await client.getTransaction(id)).reversed]).toEqual(['ok', 200, '10.00']);
  }

  test('move money once and return all of it, although a leader is killed', async () => {
    const buyers = ['anna', 'ben', 'cleo'];
    await client.openAccounts([
      ...buyers.map((name) => ({ name, ledger: 'USD', minBalance: null })),
      ...PAYEES.map((name) => ({ name, ledger: 'USD' })),
    ]);
    // The payees have money of their own, so only the rule for refunds stops one that is too large.
    await client.transfers(PAYEES.map((creditAccount) => ({ debitAccount: 'anna', creditAccount, amount: '1000' })));
    await Promise.all(
      Array.from({ length: 8 }, async (_, lane) => {
        for (let order = lane; order < ORDERS; order += 8) {
          if (order === 11) await cluster.kill9(FIRST_LEADER);
          await sellAndRefund(`order-${order}`, buyers[order % buyers.length]!);
        }
      }),
    );
    const { balances } = await client.balances([...buyers, ...PAYEES]);
    expect(balances.map(({ posted }) => posted)).toEqual(['-4000.00', '0.00', '0.00', ...PAYEES.map(() => '1000.00')]);
    expect(
      balances
        .flatMap(({ debitsPending, creditsPending }) => [debitsPending, creditsPending])
        .filter((held) => held !== '0.00'),
    ).toEqual([]);
  }, 240_000);
});

/** The total of a refused send is shown only to a caller who may read all of its payers or all of its payees. */
import { type TenantCluster } from './tenant-cluster';

const SENDS = [
  { id: 'send-shared', from: ['c:1', 'd:1'], to: ['d:2'], shown: '' },
  { id: 'send-shared-payees', from: ['c:1', 'd:1'], to: ['c:2', 'd:2'], shown: '' },
  { id: 'send-alone', from: ['c:1'], to: ['d:1', 'd:2'], shown: '77.00' },
  { id: 'send-own-payers', from: ['c:1', 'c:2'], to: ['d:2'], shown: '77.00' },
  { id: 'send-own-payee', from: ['c:1', 'd:1'], to: ['c:2'], shown: '77.00' },
  { id: 'send-own-payees', from: ['c:1', 'd:1'], to: ['c:2', 'c:3'], shown: '77.00' },
];
const SHOWN = Object.fromEntries(SENDS.map(({ id, shown }) => [id, shown]));

const amountsOf = (transfers: any[]): object => Object.fromEntries(transfers.map(({ id, amount }) => [id, amount]));

let cluster: TenantCluster;

async function ask(who: string, path: string, body?: object): Promise<any> {
  const response = await fetch(`http://${cluster.leader.addresses.http}/api/v1/${path}`, {
    headers: { authorization: `Bearer ${cluster.keys[who]}` },
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  });
  return response.json();
}

/** The tenants are `c` and `d`. The cluster must have no refused transfers yet. */
export function testRefusedSends(running: () => TenantCluster): void {
  beforeAll(async () => {
    cluster = running();
    for (const name of ['c:1', 'c:2', 'c:3', 'd:1', 'd:2']) await ask('root', 'accounts', { name, ledger: 'USD' });
    for (const { id, from, to } of SENDS) {
      const send = {
        amount: '77',
        from: from.map((account) => ({ account })),
        to: to.map((account) => ({ account, share: `1/${to.length}` })),
      };
      expect(await ask('root', 'transactions', { id, send })).toMatchObject({ code: 'insufficient_funds' });
    }
    const isListed = async (): Promise<boolean> =>
      (await ask('root', 'transfers?result=refused')).transfers?.length === SENDS.length;
    await cluster.leader.until('the projection', 120_000, isListed);
  }, 600_000);

  test.each(['transfers?result=any', 'transfers?result=refused&account=c:1', 'search?q=send'])(
    '%s hides the total from one of several payers',
    async (path) => {
      expect(amountsOf((await ask('c', path)).transfers)).toEqual(SHOWN);
      expect(Object.values(amountsOf((await ask('root', path)).transfers))).toEqual(SENDS.map(() => '77.00'));
    },
  );

  test('events hide the same totals', async () => {
    const { events } = await ask('c', 'events?type=transaction.refused');
    expect(amountsOf(events.flatMap(({ data }: any) => data.transfers))).toEqual(
      Object.fromEntries(SENDS.map(({ id, shown }) => [id, shown || '0.00'])),
    );
  });

  test.each(['result=any', 'result=any&account=c:1'])('filters on %s reveal no hidden total', async (query) => {
    const list = (filter: string): Promise<any> => ask('c', `transfers?${query}&${filter}`);
    expect(Object.values(amountsOf((await list('min_amount=77')).transfers))).toEqual(Array(4).fill('77.00'));
    expect((await list('max_amount=76')).transfers).toEqual([]);
    const hidden = 'id=send-shared&id=send-shared-payees&page_size=1';
    const [below, above] = [await list(`${hidden}&min_amount=76`), await list(`${hidden}&min_amount=78`)];
    expect([below.transfers, above.transfers]).toEqual([[], []]);
    expect(Boolean(below.next_page_token)).toBe(Boolean(above.next_page_token));
  });

  test.each(['c:1', 'c:2', 'c:3'])(
    'a transfer from %s with the id of its transaction keeps its amount',
    async (from) => {
      const id = `order-${from}`;
      await ask('root', 'accounts', { name: 'd:bank', ledger: 'USD', min_balance: null });
      const transfers = [
        { from: 'd:bank', to: 'd:1', amount: '1' },
        { id, from, to: 'd:2', amount: '5' },
      ];
      await ask('root', 'transactions', { id, transfers });
      expect(amountsOf((await ask('c', `transfers?result=any&id=${id}`)).transfers)).toEqual({ [id]: '5.00' });
    },
  );
}

/** The total of a refused send is shown only to a caller who may read all of its payers or all of its payees. */
import { start, type TestPostgres } from '../../support/postgres';
import { TenantCluster } from './tenant-cluster';

const SENDS = [
  { id: 'send-shared', from: ['a:1', 'b:1'], to: ['b:2'], shown: '' },
  { id: 'send-shared-payees', from: ['a:1', 'b:1'], to: ['a:2', 'b:2'], shown: '' },
  { id: 'send-alone', from: ['a:1'], to: ['b:1', 'b:2'], shown: '77.00' },
  { id: 'send-own-payers', from: ['a:1', 'a:2'], to: ['b:2'], shown: '77.00' },
  { id: 'send-own-payee', from: ['a:1', 'b:1'], to: ['a:2'], shown: '77.00' },
  { id: 'send-own-payees', from: ['a:1', 'b:1'], to: ['a:2', 'a:3'], shown: '77.00' },
];
const SHOWN = Object.fromEntries(SENDS.map(({ id, shown }) => [id, shown]));

const amountsOf = (transfers: any[]): object => Object.fromEntries(transfers.map(({ id, amount }) => [id, amount]));

describe.each([1, 4])('with %i partitions', (partitions) => {
  let postgres: TestPostgres;
  let cluster: TenantCluster;

  async function ask(who: string, path: string, body?: object): Promise<any> {
    const response = await fetch(`http://${cluster.leader.addresses.http}/api/v1/${path}`, {
      headers: { authorization: `Bearer ${cluster.keys[who]}` },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
    return response.json();
  }

  beforeAll(async () => {
    postgres = await start();
    cluster = new TenantCluster({ partitions, databaseUrl: postgres.url });
    await cluster.start();
    for (const name of ['a:1', 'a:2', 'a:3', 'b:1', 'b:2']) await ask('root', 'accounts', { name });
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

  afterAll(async () => {
    await cluster?.close();
    await postgres?.stop();
  });

  test.each(['transfers?result=any', 'transfers?result=refused&account=a:1', 'search?q=send'])(
    '%s hides the total from one of several payers',
    async (path) => {
      expect(amountsOf((await ask('a', path)).transfers)).toEqual(SHOWN);
      expect(Object.values(amountsOf((await ask('root', path)).transfers))).toEqual(SENDS.map(() => '77.00'));
    },
  );

  test('events hide the same totals', async () => {
    const { events } = await ask('a', 'events?type=transaction.refused');
    expect(amountsOf(events.flatMap(({ data }: any) => data.transfers))).toEqual(
      Object.fromEntries(SENDS.map(({ id, shown }) => [id, shown || '0.00'])),
    );
  });

  test.each(['result=any', 'result=any&account=a:1'])('filters on %s reveal no hidden total', async (query) => {
    const list = (filter: string): Promise<any> => ask('a', `transfers?${query}&${filter}`);
    expect(Object.values(amountsOf((await list('min_amount=77')).transfers))).toEqual(Array(4).fill('77.00'));
    expect((await list('max_amount=76')).transfers).toEqual([]);
    const hidden = 'id=send-shared&id=send-shared-payees&page_size=1';
    const [below, above] = [await list(`${hidden}&min_amount=76`), await list(`${hidden}&min_amount=78`)];
    expect([below.transfers, above.transfers]).toEqual([[], []]);
    expect(Boolean(below.next_page_token)).toBe(Boolean(above.next_page_token));
  });

  test.each(['a:1', 'a:2', 'a:3'])(
    'a transfer from %s with the id of its transaction keeps its amount',
    async (from) => {
      const id = `order-${from}`;
      await ask('root', 'accounts', { name: 'b:bank', min_balance: null });
      const transfers = [
        { from: 'b:bank', to: 'b:1', amount: '1' },
        { id, from, to: 'b:2', amount: '5' },
      ];
      await ask('root', 'transactions', { id, transfers });
      expect(amountsOf((await ask('a', `transfers?result=any&id=${id}`)).transfers)).toEqual({ [id]: '5.00' });
    },
  );
});

/** A tenant's list of transfers, and its page tokens, do not depend on what foreign transfers contain. */
import { parseProof } from '../../../src/proof/transfer-proof';
import { type TenantCluster } from './tenant-cluster';

const PENDING = 1;

let cluster: TenantCluster;

async function writeTransfers(): Promise<void> {
  const names = ['p:1', 'p:2', 'p:3', 'q:1', 'q:2'];
  await cluster.root.must('OpenAccounts', {
    accounts: names.map((name) => ({ name, ledger: 'USD', min_balance: '-9999' })),
  });
  for (let i = 0; i < 6; i++) {
    const own = { debit_account: `p:${1 + (i % 3)}`, credit_account: `p:${1 + ((i + 1) % 3)}`, code: i % 2 };
    const amount = i === 5 ? '99999' : `${i + 1}.50`;
    const effective_time = i % 2 === 0 ? 1_600_000_000_000_000 - i : 0;
    const foreign = Array.from({ length: i === 2 ? 1_100 : 2 }, (_, n) => ({
      id: `b-${i}-${n}`,
      debit_account: 'q:1',
      credit_account: 'q:2',
      amount: i === 0 ? '77' : '0.01',
    }));
    const transfers = [...foreign, { ...own, id: `a-${i}`, amount, effective_time, kind: i === 3 ? PENDING : 0 }];
    await cluster.root.must('CreateTransfers', { transfers });
  }
  const isListed = async () => (await cluster.root.call('ListTransfers', { ids: ['a-4'] })).transfers?.length === 1;
  await cluster.leader.until('the projection', 180_000, isListed);
}

async function pages(who: string, request: object): Promise<string[][]> {
  const found: string[][] = [];
  let page_token = '';
  do {
    const page = await cluster.as(who).must('ListTransfers', { ...request, page_token });
    found.push(page.transfers.map(({ transfer }: any) => transfer.id));
    page_token = page.next_page_token;
  } while (page_token !== '');
  return found;
}

function testLists(): void {
  test.each([
    {},
    { newest_first: true },
    { by: 1, results: ['any'] },
    { min_amount: '2.5', max_amount: '4.5', codes: [1] },
    { kinds: ['pending'], ledger: 'USD' },
    { results: ['insufficient_funds'] },
  ])('a tenant gets its part of the list %j', async (filters) => {
    const ids = [0, 1, 2, 3, 4, 5].map((i) => `a-${i}`);
    const expected = (await pages('root', { ...filters, ids })).flat();
    expect(expected.length).toBeGreaterThan(0);
    expect((await pages('p', { ...filters, page_size: 2 })).flat()).toEqual(expected);
  });

  test('there is no further page for foreign transfers that match', async () => {
    for (const min_amount of ['76', '78']) {
      expect(await pages('p', { ids: ['b-0-0', 'b-0-1'], min_amount, page_size: 1 })).toEqual([[]]);
    }
    expect(await pages('p', { ids: ['a-0', 'b-1-0', 'b-1-1'], page_size: 1 })).toEqual([['a-0']]);
  });
}

/** Returns the reads that show the transfer to tenant p. */
async function readsShowing(id: string, account: string): Promise<string[]> {
  const paths = {
    list: '/transfers?result=any&page_size=1000',
    account: `/transfers?result=any&account=${account}`,
    search: `/search?q=${id}`,
    lookup: `/transfers/${id}`,
    proof: `/transfers/${id}/proof`,
  };
  const showing: string[] = [];
  for (const [read, path] of Object.entries(paths)) {
    const { status, text } = await cluster.as('p').http('GET', `/api/v1${path}`);
    expect([200, 404]).toContain(status);
    if (status === 200 && text.includes(`"${id}"`)) showing.push(read);
  }
  return showing;
}

const ALL_READS = ['list', 'account', 'search', 'lookup', 'proof'];
const open = (names: string[]): Promise<unknown> =>
  cluster.root.must('OpenAccounts', { accounts: names.map((name) => ({ name, ledger: 'USD' })) });

function testRefusedPayments(): void {
  beforeAll(async () => {
    await cluster.root.http('POST', '/api/v1/ledgers', { code: 'EUR', scale: 2, auto_open: true });
    await cluster.root.must('OpenAccounts', { accounts: [{ name: 'q:eur', ledger: 'EUR' }] });
  });

  test.each([
    ['plain', { debit_account: 'q:1' }],
    ['hold', { debit_account: 'q:1', kind: PENDING }],
    ['no-payer', { debit_account: 'q:none' }],
    ['same-ledger', { debit_account: 'q:1', ledger: 'USD' }],
    ['other-ledger', { debit_account: 'q:eur', ledger: 'EUR' }],
  ])('is shown only to a payee that existed at the time: %s', async (kind, fields) => {
    const namesOf = (age: string): string[] => [0, 1, 2].map((i) => `p:${kind}-${age}-${i}`);
    const [early, late] = [namesOf('early'), namesOf('late')];
    await open(early);
    for (const name of [...early, ...late]) {
      const transfer = { ...fields, id: `to-${name}`, credit_account: name, amount: '99999' };
      await cluster.root.must('CreateTransfers', { transfers: [transfer] });
    }
    await open(late);
    for (const name of late) expect(await readsShowing(`to-${name}`, name)).toEqual([]);
    // A payment between two ledgers leaves its id unused, so there is nothing to look up.
    const reads = kind === 'other-ledger' ? ['list', 'account', 'search'] : ALL_READS;
    for (const name of early) expect(await readsShowing(`to-${name}`, name)).toEqual(reads);
  });

  test('is not shown to the accounts of a transfer that failed only with its transaction', async () => {
    const transfers = [
      { id: 'linked', from: 'p:1', to: 'p:2', amount: '1' },
      { id: 'cause', from: 'q:1', to: 'q:2', amount: '99999' },
    ];
    const { text } = await cluster.root.http('POST', '/api/v1/transactions', { id: 'both', transfers });
    expect(text).toContain('linked_transfer_failed');
    expect(await readsShowing('linked', 'p:2')).toEqual([]);
  });
}

function testExcerpts(): void {
  test.each(['p:1', 'p:2', 'p:3'])('the excerpt proof of a payment to %s omits its conditions', async (to) => {
    const payment = { id: `if-${to}`, from: 'q:1', to, amount: '1', if: [{ account: 'q:2', posted_lte: '8765.43' }] };
    await cluster.root.http('POST', '/api/v1/transfers', payment);
    for (const who of ['root', 'p']) {
      const path = `/api/v1/transfers/${payment.id}/proof?whole_batch=${who === 'root'}`;
      const { batch } = parseProof((await cluster.as(who).http('GET', path)).text);
      expect([batch.includes(payment.id), batch.includes('8765.43')]).toEqual([true, who === 'root']);
    }
  });
}

/** The tenants are `p` and `q`. */
export function testTransferLists(running: () => TenantCluster): void {
  beforeAll(async () => {
    cluster = running();
    await writeTransfers();
  });
  testLists();
  describe('a refused payment', testRefusedPayments);
  testExcerpts();
}

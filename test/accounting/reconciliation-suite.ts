/** Reconciliation on real nodes. By day, month-end.test.ts has four partitions, and this suite the embedded database. */
import { gzipSync } from 'node:zlib';
import { LedgerClient } from '../../src/client';
import { fetchHistory } from '../support/fetch-history';
import { testSize } from '../support/test-size';
import { SITES } from './books-layouts';
import { day } from './random-books';

describe.each(SITES.slice(0, testSize(1, 2)))('reconciliation with $partitions partitions', (site) => {
  const { run, file } = site;
  let client: LedgerClient<'return'>;

  const upload = async (path: string, body: string | Buffer) => {
    const url = `http://${site.node.addresses.http}/api/v1/accounts/${path}`;
    const response = await fetchHistory(url, { method: 'POST', body: new Uint8Array(Buffer.from(body)) });
    return { status: response.status, ...((await response.json()) as any) };
  };

  beforeAll(async () => {
    client = site.client;
    await client.createLedgers([{ code: 'GBP', scale: 2 }]);
    await client.openAccounts([{ name: 'outlay', ledger: 'GBP', minBalance: null }]);
    await client.accounting.trialBalance('GBP');
  });

  test.each(['debit', 'credit'])('reconciles a statement whose money comes in as a %s, once', async (side) => {
    const bank = `checking:${side}`;
    await client.openAccounts([bank, `suspense:${side}`].map((name) => ({ name, ledger: 'GBP', minBalance: null })));
    const moves = {
      'order-7': [40, 9],
      twin1: [5, 11],
      twin2: [5, 12],
      plain: [-12, 10],
      cheque: [-3, 12],
      late: [8, 15],
    } as const;
    for (const [id, [amount, date]] of Object.entries(moves)) {
      const [debitAccount, creditAccount] = amount > 0 === (side === 'debit') ? [bank, 'outlay'] : ['outlay', bank];
      const labels: Record<string, string> = id === 'order-7' ? { order: 'A-77' } : {};
      const effectiveTime = day(`2024-04-${String(date).padStart(2, '0')}`);
      await client.transfer({
        id: `${id}-${side}`,
        debitAccount,
        creditAccount,
        amount: String(Math.abs(amount)),
        effectiveTime,
        labels,
      });
    }
    const rows = [
      '2024-04-01,Order a77,40.00,40.00',
      '2024-04-10,Rent,-12.00,28.00',
      '2024-04-11,Twin,5.00,33.00',
      '2024-04-13,Fee,-0.50,32.50',
      '2024-04-13,Late,8.00,40.50',
    ];
    const statement = file('statement.csv', ['Date,Description,Amount,Balance', ...rows, ''].join('\n'));
    const reconcile = async (...flags: string[]) => {
      const result = await run('--output=json', 'reconcile', statement, '--account', bank, ...flags);
      expect(result).toMatchObject({ exitCode: 0 });
      return result.json()[0] as any;
    };
    expect(await reconcile()).toMatchObject({
      moneyIn: side,
      matched: [
        { line: 2, by: 'reference' },
        { line: 3, by: 'amount' },
        { line: 6, transfer: `late-${side}` },
      ],
      onlyAtBank: [
        { line: 4, doubt: 'several_candidates' },
        { line: 5, doubt: null },
      ],
      onlyInLedger: ['twin1', 'twin2', 'cheque'].map(() => ({ date: expect.stringMatching(/^2024-04-1[12]$/) })),
      balances: {
        bank: '40.50',
        ledger: '35.00',
        difference: '5.50',
        onlyAtBank: '4.50',
        onlyInLedger: '7.00',
        datedLater: '8.00',
        unexplained: '0.00',
      },
    });
    const apply = () => reconcile('--apply', '--book', `suspense:${side}`);
    expect(await apply()).toMatchObject({ applied: { labelled: 3, booked: 1 }, onlyAtBank: [{ line: 4 }] });
    expect(await apply()).toMatchObject({
      applied: { labelled: 0, booked: 0 },
      balances: { ledger: '34.50', unexplained: '0.00' },
    });
  });

  test('a line that cannot be booked rejects the call, and the other lines are stored', async () => {
    await client.openAccounts([
      { name: 'kiosk', ledger: 'GBP', minBalance: null },
      { name: 'petty', ledger: 'GBP' },
    ]);
    await client.transfer({ debitAccount: 'outlay', creditAccount: 'petty', amount: '5' });
    const statement = 'Date,Description,Amount\n2024-05-02,Small,1.00\n2024-05-03,Large,90.00\n';
    const plain = await LedgerClient.connect({ addresses: [site.node.addresses.rpc], timeoutMs: 120_000 });
    const call = plain.accounting.reconcile('kiosk', statement, { apply: true, book: 'petty', moneyIn: 'credit' });
    await expect(call.finally(() => plain.close())).rejects.toMatchObject({
      result: 'insufficient_funds',
      outcome: { applied: { booked: 1 }, refused: [{ line: 3 }] },
    });
  });

  test('an upload over HTTP is booked once, even after a run whose bookings were refused', async () => {
    await client.openAccounts([
      { name: 'till', ledger: 'GBP', minBalance: null },
      { name: 'float', ledger: 'GBP' },
    ]);
    const rows = Array.from({ length: 1010 }, (_, i) => `02.05.2024;Sale ${i};${i % 2 ? '1,00' : '１，００'}`);
    const statement = gzipSync(['Tag;Text;Betrag', ...rows].join('\n'));
    const options = JSON.stringify({
      dates: 'dmy',
      map: { effective_time: 'Tag', metadata_text: 'Text', amount: 'Betrag' },
    });
    const path = `till/reconcile?apply=true&book=float&money_in=credit&options=${encodeURIComponent(options)}`;
    await client.transfer({ debitAccount: 'outlay', creditAccount: 'float', amount: '1008' });
    const first = await upload(path, statement);
    expect(first).toMatchObject({
      status: 200,
      applied: { labelled: 0, booked: 1008 },
      refused: [{ result: 'insufficient_funds' }, { result: 'insufficient_funds' }],
      only_at_bank: [{ date: '2024-05-02', amount: '1.00' }, {}],
      only_in_ledger: [],
    });
    expect(first.matched).toHaveLength(1008);
    await client.transfer({ debitAccount: 'outlay', creditAccount: 'float', amount: '10' });
    expect(await upload(path, statement)).toMatchObject({
      applied: { booked: 2 },
      refused: [],
      balances: { ledger: '1010.00' },
    });
  });

  test('a line is not booked if an earlier run matched it to a transfer of a distant date', async () => {
    await client.openAccounts([{ name: 'safe', ledger: 'GBP', minBalance: null }]);
    const effectiveTime = Date.UTC(2024, 3, 15) * 1000;
    await client.transfer({ debitAccount: 'outlay', creditAccount: 'safe', amount: '100', effectiveTime });
    const statement = Buffer.from('Date,Description,Amount\n2024-08-01,Late payment,100.00\n');
    expect(await upload('safe/reconcile?apply=true&days=120', statement)).toMatchObject({ applied: { labelled: 1 } });
    expect(await upload('safe/reconcile?apply=true&book=outlay&money_in=credit', statement)).toMatchObject({
      applied: { booked: 0 },
      matched: [{ line: 2, by: 'earlier' }],
    });
    expect((await client.balance('safe')).posted).toBe('100.00');
  });

  test('a batch and instalments stay matched, and a line for an open hold is not booked', async () => {
    await client.openAccounts([{ name: 'giro', ledger: 'GBP', minBalance: null }]);
    const common = { debitAccount: 'outlay', creditAccount: 'giro', effectiveTime: day('2024-05-02') };
    for (const [id, amount] of Object.entries({ 'INV/1': '10', 'INV/2': '20', 'INV/3': '90' }))
      await client.transfer({ ...common, id, amount });
    await client.transfer({ ...common, id: 'held-1', amount: '7', kind: 'pending' });
    const rows = ['INV/1 INV/2,30', 'Payout,7', 'INV/3,40', 'INV/3,50'].map((row) => `2024-05-20,${row}`);
    const apply = (count: number) =>
      client.accounting.reconcile('giro', ['Date,Description,Amount', ...rows.slice(0, count)].join('\n'), {
        apply: true,
        book: 'outlay',
      });
    expect(await apply(4)).toMatchObject({
      applied: { labelled: 3, booked: 0 },
      onlyAtBank: [{ doubt: 'possible_match', candidates: ['held-1'] }],
    });
    expect(await apply(3)).toMatchObject({
      applied: { labelled: 0, booked: 0 },
      matched: ['10.00', '20.00', '40.00'].map((amount) => ({ amount, by: 'earlier' })),
    });
  });

  test('the refund of a reconciled payment is matched to its own line, although it inherits the label', async () => {
    await client.openAccounts([{ name: 'drawer', ledger: 'GBP', minBalance: null }]);
    const may = (day: number) => Date.UTC(2024, 4, day) * 1000;
    const { id } = await client.transfer({
      debitAccount: 'outlay',
      creditAccount: 'drawer',
      amount: '40',
      effectiveTime: may(2),
    });
    const path = 'drawer/reconcile?apply=true&book=outlay&money_in=credit';
    const paid = 'Date,Description,Amount\n2024-05-02,Payment,40.00\n';
    expect(await upload(path, paid)).toMatchObject({ applied: { labelled: 1, booked: 0 } });
    expect((await client.reverse(id, { effectiveTime: may(9) })).result).toBe('ok');
    const refunded = `${paid}2024-05-09,Refund,-40.00\n`;
    expect(await upload(path, refunded)).toMatchObject({ applied: { labelled: 1, booked: 0 } });
    expect(await upload(path, refunded)).toMatchObject({ matched: [{ by: 'earlier' }, { by: 'earlier' }] });
    expect((await client.balance('drawer')).posted).toBe('0.00');
  });

  if (site.partitions === 1) {
    test('a caller runs two jobs at once, and a job that is abandoned frees its place', async () => {
      const abandoned = new AbortController();
      const slow = `Date,Amount\n${'2024-05-01,1\n'.repeat(190_000)}`;
      const url = `http://${site.node.addresses.http}/api/v1/accounts/till/reconcile`;
      const uploads = [1, 2, 3].map(() => fetch(url, { method: 'POST', body: slow, signal: abandoned.signal }));
      expect(await (await Promise.race(uploads)).json()).toMatchObject({ code: 'accounting_busy' });
      abandoned.abort();
      await Promise.allSettled(uploads);
      const small = 'Date,Amount\n2024-05-02,1\n';
      await site.node.until(
        'a free place',
        120_000,
        async () => (await upload('till/reconcile', small)).status === 200,
      );
    });

    test.each([
      ['no bytes', '', () => '', 400, 'statement_unreadable'],
      ['only a header', '', () => 'Date,Amount\n', 400, 'statement_unreadable'],
      ['broken gzip', '', () => gzipSync('Date,Amount\n').subarray(0, 15), 400, 'statement_unreadable'],
      ['broken zip', '', () => 'PK\x03\x04', 400, 'statement_unreadable'],
      ['a path as its profile', `?profile=${__filename}`, () => 'Date,Amount\n', 400, 'statement_unreadable'],
      ['a wrong sum', '', () => 'Date,Amount,Balance\n2024-05-01,1,1\n2024-05-02,1,5\n', 400, 'file_has_mistakes'],
      ['too many rows', '', () => `Date,Amount\n${'2024-05-01,1\n'.repeat(202_000)}`, 400, 'statement_too_large'],
      [
        'too much when unpacked',
        '',
        () => Buffer.concat(Array(129).fill(gzipSync(Buffer.alloc(2 ** 20)))),
        400,
        'statement_too_large',
      ],
      ['too many bytes', '', () => Buffer.alloc(15 * 2 ** 20 + 1), 413, 'body_too_large'],
      ['book without apply', '?book=outlay', () => 'Date,Amount\n', 400, 'filter_invalid'],
    ])('an upload with %s is refused', async (_, query, body, status, code) => {
      const refusal = await upload(`till/reconcile${query}`, body());
      expect(refusal).toMatchObject({ status, code, message: expect.not.stringContaining('ledger-job-') });
    });
  }
});

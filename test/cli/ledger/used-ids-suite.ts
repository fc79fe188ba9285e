/** A copy answers the retry of a request that used up its id and made no transfer, without paying. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TRANSFER_EXPORT_COLUMNS } from '../../../src/books/import-files/sources/export-columns';
import { LedgerClient } from '../../../src/client';
import { ClusterInProcess, STEADY } from '../../support/cluster-process';
import { until } from '../../support/until';
import { ledger, matching } from './run-command';

const ODD_ID = '=1, "a";\n-b';
const FROM_WALLET = { from: [{ account: 'wallet' }], to: [{ account: 'shop' }] };
const PAYMENT = { debitAccount: 'wallet', creditAccount: 'shop', amount: '5' };

const folder = mkdtempSync(join(tmpdir(), 'ledger-used-ids-'));
const file = join(folder, 'used-ids.csv');
const sides: { cluster: ClusterInProcess; client: LedgerClient<'return'> }[] = [];

const run = (side: number, ...args: string[]) =>
  ledger(['--addr', sides[side]!.cluster.addresses.join(','), '--timeout', '2m', ...args]);

async function requestAll(client: LedgerClient<'return'>): Promise<string[]> {
  const outcomes = [
    await client.send({ id: ODD_ID, amount: 'all', ...FROM_WALLET }),
    await client.send({ id: 'reserve', amount: 'all', ...FROM_WALLET, pending: true }),
    await client.send({
      id: 'repay',
      amount: 'all',
      from: [{ account: 'bank' }],
      to: [{ account: 'loan', upTo: '0' }],
    }),
    await client.send({ id: 'declined', amount: '5', ...FROM_WALLET }),
    await client.transfer({ id: 'declined alone', ...PAYMENT }),
    await client.transaction({ id: 'order', transfers: [{ id: 'first', ...PAYMENT }, PAYMENT] }),
    await client.transfer({ id: 'first', ...PAYMENT }),
  ];
  return outcomes.map(({ result }) => result);
}

/** Afterwards, each of the requests above could pay. */
async function fund(client: LedgerClient<'return'>): Promise<void> {
  const transfers = [
    { debitAccount: 'bank', creditAccount: 'wallet', amount: '100' },
    { debitAccount: 'loan', creditAccount: 'shop', amount: '30' },
  ];
  expect((await client.transaction({ id: 'funding', transfers })).result).toBe('ok');
}

describe('used ids', () => {
  afterAll(() => rmSync(folder, { recursive: true }));

  describe.each([
    [1, 4],
    [4, 1],
  ])('from %i partitions to %i', (...partitions) => {
    beforeAll(async () => {
      for (const count of partitions) {
        const cluster = await ClusterInProcess.start({ nodes: 1, flags: [...STEADY, '--partitions', `${count}`] });
        const client = await LedgerClient.connect({
          addresses: cluster.addresses,
          timeoutMs: 120_000,
          refusals: 'return',
        });
        sides.push({ cluster, client });
        await client.openAccounts([
          ...['bank', 'loan'].map((name) => ({ name, ledger: 'USD', minBalance: null })),
          ...['wallet', 'shop'].map((name) => ({ name, ledger: 'USD' })),
        ]);
      }
    }, 300_000);

    afterAll(async () => {
      for (const { cluster, client } of sides.splice(0)) {
        await client.close();
        await cluster.close();
      }
    });

    test('no retry pays in the copy, and a declined request is not shown as done', async () => {
      const [source, copy] = [sides[0]!.client, sides[1]!.client];
      expect(await requestAll(source)).toEqual(['ok', 'ok', 'ok', ...Array(4).fill('insufficient_funds')]);
      for (const client of [source, copy]) await fund(client);
      await source.labelTransaction('funding', { month: 'may' });
      const exported = await run(0, '--output', 'csv', 'used-ids');
      expect(exported).toMatchObject({ exitCode: 0, stderr: '' });
      writeFileSync(file, exported.stdout);
      // The import of the declined send can already use up the derived id of its transfer.
      for (const repeats of ['[01]', '8']) {
        const stdout = matching(new RegExp(`^{"rows":8,"repeats":${repeats},"done":true}\\n$`));
        expect(await run(1, 'import', file, '--json')).toMatchObject({ exitCode: 0, stderr: '', stdout });
      }
      const idsOf = (csv: string): string[] => csv.match(/^.*,trans(?:fer|action)(?=,)/gm)!.sort();
      expect(idsOf((await run(1, '--output', 'csv', 'used-ids')).stdout)).toEqual(
        expect.arrayContaining(idsOf(exported.stdout)),
      );
      expect(await requestAll(copy)).toEqual(Array(7).fill(matching(/^exists_with_different_/)));
      const { balances } = await copy.balances(['wallet', 'shop', 'loan']);
      expect(balances.map(({ posted, debitsPending }) => `${posted} ${debitsPending}`)).toEqual([
        '100.00 0.00',
        '30.00 0.00',
        '-30.00 0.00',
      ]);
      expect((await copy.getTransaction('declined')).result).toBe('debit_account_not_found');
      expect(await copy.settle('reserve', { cost: '1', ...FROM_WALLET })).toMatchObject({ result: 'ok', sent: '1.00' });
    });

    test('an export of transfers takes the used ids from beside it, and sends nothing without them', async () => {
      const copy = sides[1]!.client;
      const own = mkdtempSync(join(folder, 'export-'));
      const [transfers, usedIds] = [join(own, 'transfers.csv'), join(own, 'used-ids.csv')];
      const row = {
        id: 'deposit',
        kind: 'plain',
        from: 'bank',
        to: 'wallet',
        amount: '5',
        ledger: 'USD',
        result: 'ok',
      };
      writeFileSync(transfers, [TRANSFER_EXPORT_COLUMNS, TRANSFER_EXPORT_COLUMNS.map((name) => row[name])].join('\n'));
      const stop = { exitCode: 2, stderr: matching(/nothing was sent[^]*--yes.*ledger --output csv used-ids/) };
      expect(await run(1, 'import', transfers)).toMatchObject(stop);
      writeFileSync(usedIds, '');
      expect(await run(1, 'import', transfers, '--row-by-row')).toMatchObject(stop);
      writeFileSync(usedIds, 'used_id,kind,result,time\nrefused,transfer,insufficient_funds,\n');
      expect(await run(1, 'import', transfers, '--dry-run')).toMatchObject({ exitCode: 0 });
      for (const id of ['deposit', 'refused'])
        await expect(copy.getTransfer(id)).rejects.toMatchObject({ code: 'NOT_FOUND' });
      expect(await run(1, 'import', transfers)).toMatchObject({ exitCode: 0 });
      expect((await copy.getTransfer('deposit')).result).toBe('ok');
      expect((await copy.transfer({ id: 'refused', ...PAYMENT })).result).toMatch(/^exists_with_different_/);
      rmSync(usedIds);
      expect(await run(1, 'import', transfers)).toMatchObject({ exitCode: 0 });
    });

    test('an export of transfers sends nothing beside a list that is older than its last request', async () => {
      const [source, copy] = [sides[0]!.client, sides[1]!.client];
      const own = mkdtempSync(join(folder, 'export-'));
      const transfers = join(own, 'transfers.csv');
      const writeList = async () =>
        writeFileSync(join(own, 'used-ids.csv'), (await run(0, '--output', 'csv', 'used-ids')).stdout);
      await writeList();
      const large = { id: 'later', ...PAYMENT, amount: '104' };
      expect((await source.transfer(large)).result).toBe('insufficient_funds');
      const { timestamp } = await source.transfer({
        id: 'top-up',
        debitAccount: 'bank',
        creditAccount: 'wallet',
        amount: '9',
      });
      const time = new Date(timestamp / 1000).toISOString().replace('Z', `${String(timestamp).slice(-3)}Z`);
      const row = {
        time,
        id: 'top-up',
        kind: 'plain',
        from: 'bank',
        to: 'wallet',
        amount: '9',
        ledger: 'USD',
        result: 'ok',
      };
      writeFileSync(transfers, [TRANSFER_EXPORT_COLUMNS, TRANSFER_EXPORT_COLUMNS.map((name) => row[name])].join('\n'));
      expect(await run(1, 'import', transfers)).toMatchObject({
        exitCode: 2,
        stderr: matching(/older than the export/),
      });
      await expect(copy.getTransfer('top-up')).rejects.toMatchObject({ code: 'NOT_FOUND' });
      await writeList();
      expect(await run(1, 'import', transfers)).toMatchObject({ exitCode: 0 });
      expect((await copy.transfer(large)).result).toMatch(/^exists_with_different_/);
    });

    test('of old books in which a transfer and a transaction share an id, only two payments stop the import', async () => {
      const copy = sides[1]!.client;
      writeFileSync(file, 'used_id,kind,result,time\nboth,transaction,ok,\nboth,transfer,insufficient_funds,\n');
      const stdout = '{"rows":2,"repeats":1,"done":true}\n';
      expect(await run(1, 'import', file, '--json')).toMatchObject({ exitCode: 0, stdout });
      const paid = { kind: 'plain', from: 'bank', to: 'wallet', amount: '5', ledger: 'USD', result: 'ok' };
      const rows = [{ id: 'twice' }, { id: 'leg', transaction: 'twice' }].map((ids) =>
        TRANSFER_EXPORT_COLUMNS.map((name) => ({ ...paid, ...ids })[name]),
      );
      const transfers = join(mkdtempSync(join(folder, 'export-')), 'transfers.csv');
      writeFileSync(transfers, [TRANSFER_EXPORT_COLUMNS, ...rows].join('\n'));
      const stop = { exitCode: 1, stderr: matching(/line 3: exists_with_different_kind/) };
      expect(await run(1, 'import', transfers, '--yes')).toMatchObject(stop);
      await expect(copy.getTransfer('twice')).rejects.toMatchObject({ code: 'NOT_FOUND' });
    });

    test('a wrong row or option stops the import before it uses an id', async () => {
      writeFileSync(file, 'used_id,kind,result,time\nfree,transaction,ok,\n');
      expect(await run(1, 'import', file, '--dry-run')).toMatchObject({ exitCode: 2, stderr: matching(/--dry-run/) });
      writeFileSync(file, 'paid,transfer,ok,\n', { flag: 'a' });
      expect(await run(1, 'import', file)).toMatchObject({ exitCode: 2, stderr: matching(/line 3/) });
      await expect(sides[1]!.client.getTransaction('free')).rejects.toMatchObject({ code: 'NOT_FOUND' });
    });
  });

  test.each([
    ['fails without an archive', [], { exitCode: 1, stderr: matching(/incomplete/) }],
    [
      'reads the archive',
      ['--archive-url', mkdtempSync(join(folder, 'archive-')), '--archive-interval', '1s'],
      { exitCode: 0, stdout: matching(/^declined,/m) },
    ],
  ])('with a trimmed log, the export %s', async (_, archive, expected) => {
    const small = ['--segment-bytes', '1MiB', '--snapshot-bytes', '1MiB', '--retention-bytes', '1MiB'];
    const cluster = await ClusterInProcess.start({ nodes: 1, flags: [...STEADY, ...small, ...archive] });
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    try {
      await client.openAccounts(['wallet', 'shop'].map((name) => ({ name, ledger: 'USD' })));
      expect((await client.transfer({ id: 'declined', ...PAYMENT })).result).toBe('insufficient_funds');
      for (let i = 0; i < 8; i++) await client.produce(Buffer.alloc(900_000));
      await until('the log is trimmed', async () => {
        await client.produce('next');
        await client.takeSnapshot();
        return (await client.status())[0]!.status!.groups[0]!.firstIndex > 8;
      });
      const words = ['--addr', cluster.addresses.join(), '--timeout=120s', '--output', 'csv', 'used-ids'];
      expect(await ledger(words)).toMatchObject(expected);
    } finally {
      await client.close();
      await cluster.close();
    }
  });
});

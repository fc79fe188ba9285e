/** Reads of history that was booked long after its dates, by a team west of UTC. */
import { promisify } from 'node:util';
import { Client, credentials } from '@grpc/grpc-js';
import { TimeBasis } from '../../src/proto/generated/ledger-v1';
import { publishedPackage } from '../../src/proto/load';
import { ledger } from '../cli/ledger/run-command';
import { node } from './statements-node';

const environment = { LEDGER_TIME_ZONE: 'America/Los_Angeles' };
const run = (...args: string[]) => ledger(['--addr', node.address, '--timeout', '60s', ...args], { environment });
const runLine = (line: string) => run(...line.split(' '));

export function movedHistoryTests(): void {
  beforeAll(async () => {
    const sent = await runLine('send 9 --id old --ledger USD --from till --to fees --effective-time 2024-05-31T23:00');
    expect(sent).toMatchObject({ exitCode: 0 });
  });

  describe('the kind of time', kindOfTime);
  describe('ranges and SQL', rangesAndSql);
  describe('zones', zones);
}

function kindOfTime(): void {
  test.each(['balance fees', 'totals fees --ledger USD'])('%s uses the effective time', async (command) => {
    const posted = async (flags: string) =>
      JSON.parse((await runLine(`${command} ${flags} --output json`)).stdout).posted;
    expect(await posted('--before 2024-06-01')).toBe('9.00');
    expect(await posted('--before 2024-05-31')).toBe('0.00');
  });

  test.each([
    ['accounts/fees/statement?from=2024-05-01&to=2024-06-02', ({ closing }) => closing.posted],
    ['accounts/fees/statement?to=2024-06-02&subaccounts=true&group=transaction', ({ closing }) => closing.posted],
    ['transfers?account=fees&to=2024-06-02', ({ transfers }) => transfers[0]?.amount ?? '0.00'],
    ['daily-balances?account=fees&from=2024-06-01&to=2024-06-02', ({ days }) => days[0].posted],
    ['totals?ledger=USD&pattern=fees&before=2024-06-02', ({ posted }) => posted],
    ['accounts/fees/balance?before=2024-06-02', ({ posted = '0.00' }) => posted],
  ])('%s uses the effective time, unless it asks for the posting time', async (path, figureOf) => {
    const read = async (by: string) => figureOf(await (await fetch(`${node.url}/api/v1/${path}${by}`)).json());
    expect([await read(''), await read('&by=posting')]).toEqual(['9.00', '0.00']);
  });

  test('gRPC tells a missing kind of time from the posting time, whose number is 0', async () => {
    const before = String(Date.UTC(2024, 5, 2) * 1_000);
    const channel = new Client(node.address, credentials.createInsecure());
    const call = ({ path, requestSerialize, responseDeserialize }, request: object): Promise<any> =>
      promisify(channel.makeUnaryRequest.bind(channel))(path, requestSerialize, responseDeserialize, request);
    const { 'ledger.v1.Ledger': ledgers, 'ledger.v1.Accounting': books } = publishedPackage();
    const figuresBy = async (by: object): Promise<string[]> => [
      (await call(ledgers.ListTransfers, { account: 'fees', to_time: before, ...by })).closing.posted,
      (await call(books.GetStatement, { account: 'fees', to_time: before, ...by })).closing.posted,
      (await call(books.GetTotals, { ledger: 'USD', pattern: 'fees', at: { before, ...by } })).posted,
      (await call(books.GetDailyBalances, { account: 'fees', from_day: '2024-06-01', page_size: 1, ...by })).days[0]
        .posted,
    ];
    try {
      expect(await figuresBy({})).toEqual(Array(4).fill('9.00'));
      expect(await figuresBy({ by: TimeBasis.BY_POSTING })).toEqual(Array(4).fill('0.00'));
    } finally {
      channel.close();
    }
  });
}

function rangesAndSql(): void {
  test('the client uses the effective time for a range, and the order of the log without one', async () => {
    await runLine('send 1 --id older --ledger USD --from till --to tips --effective-time 2024-05-20');
    const ids = async (filter: object) =>
      (await node.client.listTransfers({ account: 'till', ...filter })).transfers.map(({ transaction }) => transaction);
    expect(await ids({})).toEqual(['old', 'older']);
    expect(await ids({ fromOffset: 0 })).toEqual(['old', 'older']);
    expect(await ids({ fromTime: '2024-05-01' })).toEqual(['older', 'old']);
    expect(await ids({ fromTime: '2024-05-01', by: 'posting' })).toEqual(['old', 'older']);
    await expect(ids({ fromOffset: 0, toTime: '2024-06-02' })).rejects.toThrow('set by to posting');
  });

  test('SQL uses the effective time, unless a function or an argument names the posting time', async () => {
    const { rows } = await node.client.sql(`SELECT
      (SELECT b::text FROM balance_before('fees', '2024-06-02') b),
      (SELECT posted FROM balance_at('fees', '2024-06-02T00:00Z')),
      (SELECT posted FROM daily_balances('fees', '2024-06-01', '2024-06-02')),
      (SELECT posted FROM posting_balance_before('fees', '2024-06-02')),
      (SELECT posted FROM posting_balance_at('fees', '2200-01-01T00:00Z')),
      (SELECT posted FROM daily_balances('fees', '2024-06-01', '2024-06-02', by_time => 'posting'))`);
    expect(rows).toEqual([
      [expect.stringMatching(/^\(0(\.00)?,9\.00,,,9\.00,\)$/), '9.00', '9.00', null, '9.00', '0.00'],
    ]);
  });

  test('a page token does not continue a list by the other kind of time', async () => {
    const read = async (more: string) =>
      (await fetch(`${node.url}/api/v1/accounts/till/statement?from=2024-05-01&page_size=1${more}`)).json();
    const token = `&page_token=${(await read('')).next_page_token}`;
    expect(await read(`${token}&by=effective`)).toMatchObject({ entries: [{ transaction: 'old' }] });
    expect(await read(`${token}&by=posting`)).toMatchObject({ code: 'page_token_invalid' });
  });
}

function zones(): void {
  test.each([
    ['lookup old', '2024-06-01T06:00:00'],
    ['transfers --account fees', '2024-05-31T23:00:00.000000-07:00'],
  ])('%s shows the effective time', async (command, time) => {
    expect((await runLine(command)).stdout).toMatch(new RegExp(`effective at[^]*${time}`));
  });

  test('SQL ends a month where the other commands do', async () => {
    const sql = `SELECT effective_balance_before('fees', '2024-06-01'), '2024-06-01'::timestamptz`;
    const rowIn = async (...zone: string[]) =>
      JSON.parse((await run('sql', sql, '--output', 'json', ...zone)).stdout).rows[0];
    const { rows } = await node.client.sql('SHOW TimeZone');
    expect(await rowIn()).toEqual(['9.00', '2024-06-01 00:00:00-07']);
    expect(await rowIn('--time-zone', 'UTC-8')).toEqual(['9.00', '2024-06-01 00:00:00-08']);
    expect(await rowIn('--time-zone', 'Asia/Kolkata')).toEqual(['0', '2024-06-01 00:00:00+05:30']);
    expect((await node.client.sql('SHOW TimeZone')).rows).toEqual(rows);
  });
}

import { LedgerClient } from '../../../src/client';
import { InMemoryCluster } from '../../client/in-memory-cluster';
import { partitionOfKey } from '../../../src/placement/key-partition';
import { anyNumber, type CommandOptions, type CommandResult, ledger, matching } from './run-command';
import { eventually } from '../../support/until';

let cluster: InMemoryCluster;

const run = (args: string, options?: CommandOptions): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), ...args.split(' ')], options);

describe('streams', () => {
  beforeEach(async () => {
    cluster = await InMemoryCluster.start(1);
  });

  afterEach(async () => {
    await cluster.close();
    expect(cluster.unexpectedErrors).toEqual([]);
  });

  test('streams are created, shown and deleted', async () => {
    const created = await run('--output json stream create orders --partitions 2');
    expect(created.json()).toEqual([{ name: 'orders', partitions: 2, createdAt: anyNumber }]);
    expect((await run('stream list')).stdout).toMatch(/orders +2 /);
    await run('produce paid --stream orders --partition 1');
    expect((await run('stream describe orders')).stdout).toMatch(/\n1 .* 1\n/);
    expect((await run('stream delete orders')).exitCode).toBe(0);
    expect(await run('stream delete orders')).toMatchObject({ exitCode: 1, stderr: matching('no stream "orders"') });
  });

  test('produce and consume take a stream, a partition and a key', async () => {
    await run('stream create orders --partitions 3');
    const partition = partitionOfKey('order-7', 3);
    const produced = await run('--output json produce paid --stream orders --key order-7');
    expect(produced.stderr).toBe('');
    expect(produced.json()).toEqual([{ partition, offset: 0, replayed: false }]);
    await run('produce - --stream orders --key order-7', { stdin: 'sent\nback\n' });
    await run(`produce other --stream orders --partition ${(partition + 1) % 3}`);
    expect((await run(`consume --stream orders --partition ${partition}`)).stdout).toBe('paid\nsent\nback\n');
    expect((await run(`consume --stream orders --partition ${partition} --from 2`)).stdout).toBe('back\n');
    const all = (await run('--output json consume --stream orders')).json();
    expect(all).toHaveLength(4);
    expect(all).toContainEqual(expect.objectContaining({ partition, offset: 1, key: 'order-7', value: 'sent' }));
  });

  test('consumers with the same name resume at their position, and their lag is shown', async () => {
    await run('stream create orders');
    await run('produce - --stream orders', { stdin: 'a\nb\n' });
    expect((await run('consume --stream orders --group billing')).stdout).toBe('a\nb\n');
    await run('produce c --stream orders');
    expect((await run('stream describe orders')).stdout).toMatch(/\nbilling +1 +1 .* default +none +records\n/);
    cluster.shared.ahead += 10_000;
    expect((await run('consume --stream orders --group billing')).stdout).toBe('c\n');
    expect((await run('consume --stream orders --group billing')).stdout).toBe('');
  });

  test('--limit stops a consumer, and only the printed records count as processed', async () => {
    await run('stream create orders --partitions 2');
    await run('produce - --stream orders --partition 0', { stdin: 'a\nb\nc\n' });
    await run('produce - --stream orders --partition 1', { stdin: 'd\ne\nf\n' });
    const batches: string[][] = [];
    for (const flags of ['--limit 1', '--limit 3 --follow', '--limit 5']) {
      const { exitCode, stdout } = await run(`consume --stream orders --group billing ${flags}`);
      expect(exitCode).toBe(0);
      batches.push(stdout.trim().split('\n'));
      cluster.shared.ahead += 10_000;
    }
    expect(batches.map(({ length }) => length)).toEqual([1, 3, 2]);
    expect(batches.flat().sort().join('')).toBe('abcdef');
  });

  test('--limit also applies without a consumer, to all partitions together', async () => {
    await run('stream create orders --partitions 2');
    for (const partition of [0, 1])
      await run(`produce - --stream orders --partition ${partition}`, { stdin: 'a\na\n' });
    await run('produce -', { stdin: 'a\na\na\na\n' });
    for (const flags of ['--stream orders', '--stream orders --follow', '--type 0', '--type 0 --follow'])
      expect(await run(`consume --limit 3 ${flags}`)).toMatchObject({ exitCode: 0, stdout: 'a\na\na\n' });
    expect((await run('consume --limit 0')).exitCode).toBe(2);
  });

  test('a member also exits when another member has all partitions', async () => {
    await run('stream create orders');
    await run('produce a --stream orders');
    const client = await LedgerClient.connect({ addresses: cluster.addresses, refusals: 'return' });
    const leave = new AbortController();
    const values: string[] = [];
    const other = (async () => {
      const records = client.stream('orders').join('billing', { signal: leave.signal });
      for await (const { value } of records) values.push(String(value));
    })();
    await eventually('the other member to have the partition', () => values.length === 1);
    expect(await run('consume --stream orders --group billing')).toMatchObject({ exitCode: 0, stdout: '' });
    leave.abort();
    await other;
    await client.close();
    expect(values).toEqual(['a']);
  });

  test('the log of the ledger has consumers, too', async () => {
    await run('produce a');
    expect((await run('consume --group billing --processing-timeout 1h')).stdout).toBe('a\n');
    await run('produce b');
    const { stdout } = await run('stream describe');
    expect(stdout).toMatch(/\n0 .* 2\n/);
    expect(stdout).toMatch(/\nbilling +1 +1 .* default +none +records\n/);
  });

  test('a member with another filter is told the command that changes it', async () => {
    await run('produce a');
    await run('consume --group billing');
    const refused = await run('events --group billing --type transfer.posted --account wallets:*');
    expect(refused).toMatchObject({ exitCode: 1, stderr: matching('has the filter "--records"') });
    const [, command] = /"ledger (stream update-consumer [^"]+)"/.exec(refused.stderr)!;
    expect(command).toBe("stream update-consumer billing --events --type transfer.posted --account 'wallets:*'");
    expect(await run(command!.replaceAll("'", ''))).toMatchObject({ exitCode: 0 });
    expect(await run('consume --group billing')).toMatchObject({ exitCode: 1, stderr: matching('billing --records"') });
    for (const [flag, shown] of [
      ['26h', '1d 2h'],
      ['off', 'off'],
      ['default', 'default'],
    ]) {
      await run(`stream update-consumer billing --max-age ${flag}`);
      expect((await run('stream describe')).stdout).toMatch(
        new RegExp(` ${shown} +none +events; types transfer.posted; accounts wallets:`),
      );
    }
    const filterAfter = async (flags: string) => {
      expect(await run(`stream update-consumer billing --events ${flags}`)).toMatchObject({ exitCode: 0 });
      return /events; .*/.exec((await run('stream describe')).stdout)?.[0];
    };
    expect(await filterAfter('--type transfer.held')).toBe('events; types transfer.held; accounts wallets:*');
    expect((await run('events --group billing --ledger USD')).stderr).toContain(
      '--events --ledger USD --clear-filter"',
    );
    expect(await filterAfter('--ledger USD --clear-filter')).toBe('events; ledgers USD');
    await run('stream update-consumer billing --records');
    await run('produce b');
    expect((await run('consume --group billing')).stdout).toBe('b\n');
  });

  test.each([
    ['stream update-consumer billing', 'give --records, --events or --max-age'],
    ['stream update-consumer billing --records --events', 'either --records or --events'],
    ['stream update-consumer billing --account a', 'add --events'],
    ['stream update-consumer billing --max-age 30', 'has no unit'],
    ['produce - --id x', 'all lines would get the same id'],
    ['consume --group billing --from 3', 'leave out --from'],
    ['consume --processing-timeout 5s', 'name a --group too'],
    ['consume --group billing --processing-timeout 30', 'from 1s to 1d'],
    ['produce x --partition 1', 'name a --stream too'],
    ['consume --stream orders --from 3', 'name a --partition too'],
    ['stream create orders --partitions 0', 'not a whole number from 1 to 1024'],
  ])('%s is wrong usage', async (args, message) => {
    await run('stream create orders --partitions 3');
    expect(await run(args)).toMatchObject({ exitCode: 2, stderr: matching(message) });
  });
});

/** Sums by day need every change of a zone's offset, also on the builds of Node.js that lack Temporal. */
import { resolve } from 'node:path';
import { startTemporaryNode } from '../../src/client/temporary-node';
import { zoneOffsets } from '../../src/service/accounting/sum-keys';
import { describeUnless } from '../support/optional-tests';
import { start } from '../support/postgres';

const { Temporal } = globalThis as { Temporal?: any };
const time = (text: string): number => Date.parse(text) * 1000;

function offsetsByTemporal(name: string) {
  let at = Temporal.Instant.fromEpochMilliseconds(0).toZonedDateTimeISO(name);
  const [changes, offsets] = [[] as number[], [at.offsetNanoseconds / 1000]];
  while ((at = at.getTimeZoneTransition('next')) && at.epochMilliseconds * 1000 < Number.MAX_SAFE_INTEGER) {
    changes.push(at.epochMilliseconds * 1000);
    offsets.push(at.offsetNanoseconds / 1000);
  }
  return { changes, offsets };
}

describeUnless(Temporal ? undefined : 'this Node.js has no Temporal', 'the offsets agree with Temporal', () => {
  test.each([
    ['America/Recife', 'had summer time for less than a week'],
    ['Asia/Gaza', 'will have it for less than a week'],
    ['Africa/Casablanca', 'follows the lunar calendar'],
    ['Africa/Monrovia', 'changed in the middle of a minute'],
    ['Pacific/Apia', 'skipped a day'],
    ['Australia/Lord_Howe', 'changes by half an hour'],
    ['Europe/Dublin', 'has its standard time in summer'],
    ['Asia/Tokyo', 'never changes'],
  ])('in %s, which %s', async (name) => {
    expect(await zoneOffsets(name)).toEqual(offsetsByTemporal(name));
  });
});

test('other work runs while the offsets of a new zone are found', async () => {
  let [turns, isFound] = [0, false];
  const finding = zoneOffsets('Europe/Paris', time('2026-01-01'), time('2026-07-01')).finally(() => (isFound = true));
  for (; !isFound; turns++) await new Promise(setImmediate);
  expect(await finding).toEqual({ changes: [time('2026-03-29T01:00Z')], offsets: [3_600e6, 7_200e6] });
  expect(turns).toBeGreaterThan(20);
});

test('a node without Temporal sums by day', async () => {
  await using stack = new AsyncDisposableStack();
  const postgres = stack.adopt(await start({ migrated: true }), (server) => server.stop());
  process.env['LEDGER_TEST_SERVER'] = resolve(__dirname, '../../dist/cli/ledger-node.js');
  process.env['NODE_OPTIONS'] += ' --import=data:text/javascript,delete(globalThis.Temporal)';
  const node = await startTemporaryNode({ flags: ['--database-url', postgres.url], refusals: 'return' });
  stack.defer(() => node.stop());
  const payment = { debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' };
  // Both are an hour before midnight in UTC, but London has summer time only at the second.
  for (const day of ['2025-03-29', '2025-03-30'])
    await node.client.transfer({ ...payment, effectiveTime: time(`${day}T23:00Z`) });
  const daysIn = async (timeZone: string) =>
    (await node.client.accounting.sums('USD', 'b', { sumBy: ['day'], timeZone })).rows.flatMap((row) => row.values);
  expect(await daysIn('UTC')).toEqual(['2025-03-29', '2025-03-30']);
  expect(await daysIn('Europe/London')).toEqual(['2025-03-29', '2025-03-31']);
});

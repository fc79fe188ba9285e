/** A node retires a period only if another copy of its history exists, and no older release can need the database. */
import { type FetchSource } from '../../src/log/fetched-batches';
import { readHeader } from '../../src/log/batch';
import { nodeConfig } from '../../src/node/config/node-config';
import { mergeSources } from '../../src/node/config/sources';
import { HistoryRetention } from '../../src/node/history-retention';
import { type Ledger } from '../../src/partitions/ledger';
import { type RetiredClose } from '../../src/projection/retirement/retirer';
import { History } from '../projection/history';
import { ledger } from '../projection/random-history';
import { transfer } from '../projection/two-logs';

const YEAR_MS = 365 * 86_400_000;

/** Returns a log of 2023 whose first ten entries are closed. */
function closedHistory({ isSealed = true } = {}): History {
  const history = new History();
  history.pollTimeoutMs = 1;
  history.switchRules(9);
  history.appendCommands(ledger('USD', 2, { autoOpen: true }));
  for (let i = 0; i < 10; i++) history.appendCommands(transfer(`t${i}`, 'bank', 'shop', '1.00'));
  const period = { ledger: 'USD', before: readHeader(history.batches[10]!.batch).time };
  history.appendCommands({ kind: 'close_period', ...period, salt: Buffer.alloc(32) });
  const seal = { root: Buffer.alloc(32), accounts: 2, totals: [0n, 0n, 0n, 0n, 0n, 0n] };
  if (isSealed) history.appendCommands({ kind: 'seal_period', ...period, ...seal });
  return history;
}

/** @param lostIndex an entry that neither the node nor its archive has */
async function outcomeOf(history: History, { retentionMs = YEAR_MS, firstLocalIndex = 1, lostIndex = 0 } = {}) {
  const [retired, warnings]: [RetiredClose[], unknown[]] = [[], []];
  const log: FetchSource = {
    fetch: (index) =>
      index === lostIndex ? Promise.reject(new Error(`entry ${index} is gone`)) : history.fetch(index, 1),
  };
  const ignore = (): void => undefined;
  await new HistoryRetention({
    ledger: { reader: history.state.reader } as Ledger,
    retentionMs,
    writtenPartitions: () => [{ log, firstLocalIndex, retiredBefore: 0, retire: (closes) => retired.push(...closes) }],
    events: {
      debug: ignore,
      info: ignore,
      error: ignore,
      warn: (fields: { why?: unknown }) => void warnings.push(fields.why),
    },
  }).check();
  return { retired: retired.length, warnings };
}

test('a period is retired once it is sealed and old enough', async () => {
  expect(await outcomeOf(closedHistory())).toEqual({ retired: 1, warnings: [] });
  expect(await outcomeOf(closedHistory({ isSealed: false }))).toEqual({ retired: 0, warnings: [] });
  expect(await outcomeOf(closedHistory(), { retentionMs: 50 * YEAR_MS })).toEqual({ retired: 0, warnings: [] });
});

test('a trimmed log needs an archive without a gap', async () => {
  expect(await outcomeOf(closedHistory(), { firstLocalIndex: 9 })).toEqual({ retired: 1, warnings: [] });
  for (const lostIndex of [1, 5, 8]) {
    const warnings = [expect.stringContaining(`only copy of their history: entry ${lostIndex} is gone`)];
    expect(await outcomeOf(closedHistory(), { firstLocalIndex: 9, lostIndex })).toEqual({ retired: 0, warnings });
  }
});

test('the option is refused where it would delete every copy, or do nothing', () => {
  const parse = (flags: Record<string, string> = {}) =>
    nodeConfig(mergeSources({ 'history-retention': '400d', ...flags }, {}, undefined), false);
  expect(parse().historyRetention).toBe(400 * 86_400_000);
  expect(() => parse({ 'retention-age': '7d' })).toThrow('would delete every copy');
  expect(() => parse({ 'retention-bytes': '1GiB' })).toThrow('would delete every copy');
  expect(parse({ 'retention-age': '7d', 'archive-url': 'file:///backups' }).historyRetention).toBeDefined();
  expect(() => parse({ 'database-url': 'off' })).toThrow('has no effect');
});

import { check } from '../random-runs';
import fc from 'fast-check';
import { ResultCode, resultName } from '../../../src/ledger/commands/result-codes';
import { LongHistory } from './long-history';
import { main } from './main';
import { testSize } from '../../support/test-size';

test('a history of some thousand operations agrees with the model, a replay and its snapshots', async () => {
  const property = fc.property(fc.nat(2 ** 31), (seed) => {
    new LongHistory(seed).run(6000);
  });
  await check('long-history', testSize(1, 2), property);
});

test('produces every result that a random history can produce', () => {
  const { results } = new LongHistory(1).run(20_000);
  // Results that these histories cannot produce: validation errors, malformed records, the deduplication window,
  // multiple partitions, and conflicts in fields that the histories do not vary.
  const others =
    /malformed|under_way|unavailable|id_|precision|not_be_zero|too_large|in_future|options|scale|ledger_not_found|different_(user_data|metadata|ledger|effective|imported|timeout|reverses|pending|kind)/;
  // Money flows, controls, credits and accounting have random histories of their own, in the folders of those names.
  const newer =
    /labels|condition_|source_|send_|record_unused|chart|period|frozen|spending|divisible|locked|different_change|grant|too_many_transfers/;
  const names = Object.values(ResultCode).filter((code): code is ResultCode => typeof code === 'number');
  const missing = names.map(resultName).filter((name) => !others.test(name) && !newer.test(name) && !results.has(name));
  expect(missing).toEqual([]);
});

/**
 * Runs the command and returns its output. If it finds a difference, the test fails with the whole output, which
 * includes how to reproduce it.
 */
async function printed(...args: string[]): Promise<string[]> {
  const lines: string[] = [];
  const status = await main(args, (text) => void lines.push(text));
  if (status !== 0) throw new Error(`The status is ${status}:\n${lines.join('')}`);
  return lines;
}

test('agrees with the rows in Postgres', async () => {
  const lines = await printed('--operations', '5000', '--postgres');
  expect(lines.at(-1)).toMatch(/accounts and \d{4} transfers in Postgres agree/);
}, 300_000);

test('agrees on three nodes and in their databases, across outages and leader changes', async () => {
  const lines = await printed('--operations', '6000', '--cluster');
  expect(lines.at(-2)).toMatch(/model, replay and three nodes agree/);
  expect(lines.at(-1)).toMatch(/transfers in each of three databases agree/);
}, 900_000);

test('prints how to reproduce a failure, and refuses invalid options', async () => {
  const lines = await printed('--operations', '300', '--seed', '5');
  expect(lines.at(-1)).toMatch(/model, state, replay and snapshots agree/);
  await expect(printed('--operations', '0')).rejects.toThrow(/status is 2:\nUsage: /);
});

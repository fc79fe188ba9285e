/** Logs in which cross-partition transfers overlap, open accounts, and are often refused. */
import { partitionOfKey } from '../../src/client';
import { type Command } from '../../src/ledger/commands/commands';
import { encodeRulesVersion } from '../../src/ledger/rules-versions';
import { BatchKind } from '../../src/log/batch';
import { adjust, createLedger, linked, pending, post, reversal, transfer, update } from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { SeededRandom } from '../support/seeded-random';
import { type SingleNodePort } from '../support/single-node-port';
import { InMemoryPartitions } from './in-memory-partitions';
import { until } from '../support/until';

const ROUNDS = 12;

export type Entry = [kind: number, payload: Buffer[], count?: number];

/** Returns the commands of one request between the given accounts. */
function drawRequest(random: SeededRandom, id: string, names: readonly string[], earlier: string[]): Command[] {
  const pick = (from: readonly string[]): string => from[random.below(from.length)]!;
  const payment = (suffix: string) => {
    const amount = BigInt(1 + random.below(600));
    return { id: id + suffix, from: pick(names), to: pick(names), amount, ledger: 'USD' };
  };
  const to = pick(earlier);
  earlier.push(id);
  const requests = [
    () => [transfer(payment(''))],
    () => [pending(payment(''))],
    () => linked(`all ${id}`, transfer(payment('')), pending(payment('b')), transfer(payment('c'))),
    () => [pick(['post', 'adjust']) === 'post' ? post({ id, to }) : adjust({ id, to, amount: 300n })],
    () => [random.chance(0.5) ? reversal({ id, to, amount: 1n }) : update(pick(names), { closed: true })],
  ];
  return requests[random.below(requests.length)]!();
}

/**
 * Runs concurrent requests on two partitions, and returns their logs. The cluster begins under rules
 * version 3, and switches while a transfer is in flight.
 */
export async function recordOverlappingRequests(seed: number, { closesAccounts = true } = {}): Promise<Entry[][]> {
  const [random, partitions] = [new SeededRandom(seed), new InMemoryPartitions(2, 3)];
  const logs = partitions.groups.map(logOf);
  await partitions.submit(createLedger('USD', { autoOpen: true, min: -500n, max: 400n }));
  expect(['a', 'b'].map((name) => partitionOfKey(name, 2))).toEqual([0, 1]);
  const held = partitions.holdBack(1, 'reserve_crossing');
  const old = partitions.results(transfer({ id: 'old', from: 'a', to: 'b', amount: 7n, ledger: 'USD' }));
  await held.arrived;
  for (const each of partitions.groups) each.switchRules(4);
  for (const log of logs) log.push([BatchKind.Version, [encodeRulesVersion(4)]]);
  held.release();
  expect(await old).toEqual(['ok']);
  expect(await partitions.results(...recordsOf(sendOf('a', 'b', '0.05')))).toEqual(['ok']);
  const earlier = ['old'];
  for (let round = 0; round < ROUNDS; round++) {
    const names = ['a', 'b', ...[...'wxyz'].map((letter) => `${round}${letter}`)];
    const requests = Array.from({ length: 6 }, (_, i) => drawRequest(random, `${round}.${i}`, names, earlier));
    const allowed = requests.filter(([first]) => closesAccounts || first?.kind !== 'update_account');
    await Promise.all(allowed.map((commands) => partitions.submit(...commands)));
  }
  await until('all transfers have finished', () =>
    partitions.groups.every(({ reader }) => reader.crossTransferStarts().length === 0),
  );
  await partitions.finish();
  expect(partitions.errors).toEqual([]);
  return logs;
}

/** Returns a log to which the group adds whatever it commits from now on. */
function logOf(group: SingleNodePort): Entry[] {
  const entries: Entry[] = [[BatchKind.Version, [encodeRulesVersion(3)]]];
  const commit = group['commit'].bind(group);
  group['commit'] = (request) => {
    const isSystem = request.kind === 'system';
    entries.push([isSystem ? BatchKind.System : BatchKind.Records, [request.chunk], isSystem ? 0 : request.count]);
    return commit(request);
  };
  return entries;
}

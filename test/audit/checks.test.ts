/** Each check of the audit finds a fault that is planted in the state, and nothing else. */
import { Auditor } from '../../src/audit/auditor';
import { LossGuard } from '../../src/audit/loss-guard';
import { NodeError } from '../../src/errors/node-error';
import { scanBooks } from '../../src/ledger/audit/books-scan';
import { Posting } from '../../src/ledger/rules/posting';
import { ColdWord, HotWord } from '../../src/ledger/tables/account-table';
import { type Tables } from '../../src/ledger/tables/tables';
import { systemTimeouts } from '../../src/platform/timers';
import { createLedger, linked, openAccount, pending } from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from '../partitions/funded-partitions';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { auditLedger } from '../support/audit-ledger';
import { until } from '../support/until';
import { Deadline } from '../../src/platform/deadline';

const PASSED = { differences: [], unchecked: [] };
const QUIET = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };
let world: FundedPartitions;

beforeEach(async () => void (world = await FundedPartitions.start()));
afterEach(() => world.stop());

const tablesOf = (partition: number, of: InMemoryPartitions = world): Tables =>
  of.groups[partition]!['state']['tables'];

function addTo(partition: number, name: string, table: 'hot' | 'cold', word: number, amount: number): void {
  const { accounts } = tablesOf(partition);
  const handle = accounts.findText(name);
  accounts[table].writablePageOf(handle)[accounts[table].startOf(handle) + word]! += amount;
}

/** Audits as the leader of every partition, a minute after the last batch, on a clock that the pauses advance. */
function auditAsLeader(onPause = (): unknown => undefined) {
  let now = 0;
  return auditLedger(world.ledger, {
    time: { ...systemTimeouts, now: () => now },
    leaderTime: (partition) => world.groups[partition]!['time'] + 60_000_000,
    pause: async (ms = 0) => void ((now += ms), await onPause()),
  });
}

test('balanced books pass, with holds and transactions across partitions', async () => {
  await world.submit(pending({ id: 'hold', from: 'a', to: 'b', amount: '5' }));
  await world.submit(...linked('both', pay('1', 'c', 'd'), pay('2', 'd', 'a')));
  await world.untilIdle();
  expect(await auditAsLeader()).toEqual(PASSED);
});

test('money that appears in one account is reported with its ledger, partition and amount', async () => {
  addTo(2, 'c', 'hot', HotWord.CREDITS_POSTED, 863);
  expect((await auditLedger(world.ledger)).differences).toMatchObject([
    { cause: 'ledger_unbalanced', ledger: 'USD', partitions: [2], amount: '8.63' },
  ]);
});

test('held amounts that differ from the open holds are reported, even if they sum to zero', async () => {
  await world.submit(pending({ id: 'hold', from: 'c', to: 'g', amount: '5' }));
  addTo(2, 'c', 'cold', ColdWord.DEBITS_PENDING, 1);
  const wrongPayer = { cause: 'held_amount_wrong', amount: '0.01', requests: ['hold'] };
  expect((await auditLedger(world.ledger)).differences).toMatchObject([
    { cause: 'ledger_unbalanced', amount: '-0.01', message: expect.stringContaining('held') },
    wrongPayer,
  ]);
  addTo(2, 'g', 'cold', ColdWord.CREDITS_PENDING, 1);
  expect((await auditLedger(world.ledger)).differences).toMatchObject([wrongPayer, wrongPayer]);
});

test.each([true, false])('a payment with one side is reported once (full audit: %s)', async (isFull) => {
  await world.submit(pay('first', 'd', 'c'));
  const tables = tablesOf(1);
  const [payer, inTransit] = ['d', 'in-transit:1:2:USD'].map((name) => tables.accounts.findText(name));
  new Posting(tables).post(payer!, inTransit!, Uint32Array.of(700, 0, 0, 0));
  expect((await auditLedger(world.ledger, { isFull, pause: async () => undefined })).differences).toMatchObject([
    { cause: 'in_transit_unbalanced', partitions: [1, 2], amount: '-7.00', message: expect.stringMatching(/vanished/) },
  ]);
});

test('an overdue hold is reported only if it stays open while the audit watches it', async () => {
  await world.submit(pending({ id: 'late', from: 'c', to: 'g', amount: '5', timeoutMs: 1_000 }));
  expect((await auditAsLeader()).differences).toMatchObject([
    { cause: 'hold_overdue', partitions: [2], amount: '5.00', requests: ['late'] },
  ]);
  world.groups[3]!.leader = undefined;
  expect(await auditAsLeader()).toEqual({ differences: [], unchecked: ['the progress of partition 2: NO_LEADER'] });
  world.groups[3]!.leader = 'node-1';
  expect(await auditAsLeader(() => world.expireAfter(2_000))).toEqual(PASSED);
});

test.each([
  ['transfer', 2, 'reserve_crossing', [pay('stuck', 'd', 'c')], { requests: ['stuck'], partitions: [1, 2] }],
  ['round', 0, 'commit_round', linked('t', pay('1', 'd', 'c'), pay('2', 'c', 'b')), { partitions: [1] }],
] as const)('a stuck %s is reported, and is no difference in money', async (_, partition, kind, commands, expected) => {
  await world.untilIdle();
  const step = world.holdBack(partition, kind);
  const submitted = world.submit(...commands);
  await step.arrived;
  const { differences } = await auditAsLeader();
  expect(new Set(differences.map(({ cause }) => cause))).toEqual(new Set(['request_stuck']));
  expect(differences).toContainEqual(expect.objectContaining(expected));
  step.release();
  await submitted;
  await world.untilIdle();
  expect(await auditAsLeader()).toEqual(PASSED);
});

test('all slices of a scan see one state, while the accounts and holds change', async () => {
  const single = new InMemoryPartitions(1);
  const names = Array.from({ length: 2_500 }, (_, i) => `account-${i}`);
  await single.submit(createLedger('USD', { min: undefined }));
  await single.submit(...names.map((name) => openAccount(name)));
  await single.submit(
    ...names.map((to, i) => pending({ id: `h${i}`, from: names[(i + 9) % 2_500]!, to, amount: '1' })),
  );
  const tables = tablesOf(0, single);
  const scan = scanBooks(tables);
  let [step, slices] = [scan.next(), 0];
  for (; !step.done; step = scan.next()) {
    const [from, to] = [names[slices++]!, names.at(-slices)!];
    const results = await single.results(
      pay(`p${slices}`, from, to),
      pending({ id: `n${slices}`, from, to, amount: '3' }),
    );
    expect(results).toEqual(['ok', 'ok']);
  }
  single.stop();
  expect(slices).toBe(4);
  expect(step.value).toMatchObject({ sums: new Map([[1, { posted: 0n, held: 0n }]]), mismatches: [] });
  expect(tables.accounts.hot.isFrozen).toBe(false);
});

describe('the guard against lost entries', () => {
  const request = { type: 1, kind: 'records', chunk: Buffer.alloc(0), count: 1, subject: '' } as const;
  const newGuard = (hasLeader = (_partition: number) => true) =>
    new LossGuard({ ledger: world.ledger, time: systemTimeouts, hasLeader, electionMs: 10, events: QUIET });
  const writeThrough = (guard: LossGuard, kind: 'records' | 'system' = 'records') =>
    guard.guard(async () => 'written' as any)({ ...request, kind }, new Deadline(performance, 60_000));

  test('holds a write back until the check has passed', async () => {
    const guard = newGuard();
    const written = writeThrough(guard);
    expect(guard.allowsWrites).toBe(false);
    guard.start();
    expect(await written).toBe('written');
  });

  test('does not wait for a partition that is down', async () => {
    const guard = newGuard((partition) => partition !== 3);
    guard.start();
    expect(await writeThrough(guard).finally(() => guard.stop())).toBe('written');
  });

  test('refuses records, but not system records, if a partition ends before what another has seen', async () => {
    tablesOf(1).crossTransfers.addDependency(2, tablesOf(2).nextOffset + 1);
    const guard = newGuard();
    guard.start();
    await expect(writeThrough(guard)).rejects.toMatchObject({ reason: 'ENTRIES_LOST' });
    expect(await writeThrough(guard, 'system')).toBe('written');
    expect(guard.losses).toMatchObject([{ cause: 'entries_lost', partitions: [2, 1] }]);
  });
});

test('the background audit keeps an alarm through an outage, and ends it when the difference is gone', async () => {
  const auditor = new Auditor({
    isReady: () => true,
    ledger: world.ledger,
    time: systemTimeouts,
    intervalMs: 5,
    guard: undefined,
    leaderTime: () => undefined,
    projection: () => undefined,
    wallMicros: () => Date.now() * 1_000,
    events: QUIET,
  });
  addTo(2, 'c', 'hot', HotWord.CREDITS_POSTED, 1);
  auditor.start();
  try {
    await until('the alarm', () => auditor.differences.length === 1);
    world.groups[2]!.beforeRead = () => Promise.reject(new NodeError('NO_LEADER', 'No leader.'));
    const status = await auditor.follow(0, 60_000);
    expect(status).toMatchObject({ done: true, differences: [{ cause: 'ledger_unbalanced' }] });
    expect([status.unchecked.length > 0, auditor.passedAt]).toEqual([true, undefined]);
    world.groups[2]!.beforeRead = () => undefined;
    addTo(2, 'c', 'hot', HotWord.CREDITS_POSTED, -1);
    await until('a passed audit', () => auditor.passedAt !== undefined);
    expect(auditor.differences).toEqual([]);
  } finally {
    auditor.stop();
  }
});

test.each([
  ['paused', 10_000, []],
  ['starting', 10_000, []],
  ['paused', Infinity, ['the balances in Postgres: PROJECTION_UNAVAILABLE']],
] as const)('a full audit waits only briefly for a projection that is %s: %d ms', async (state, pauseMs, unchecked) => {
  let now = 0;
  const result = await auditLedger(world.ledger, {
    time: { ...systemTimeouts, now: () => now },
    pause: (ms = 0) => Promise.resolve(void (now += ms)),
    projection: () => (now < pauseMs ? { clusterId: '', state } : undefined),
  });
  expect(result).toEqual({ differences: [], unchecked });
});

test.each([
  [10_000, 0],
  [Infinity, 3],
])('a full audit waits only briefly for a node that is ready after %d ms', async (readyAt, incompletePartitions) => {
  let now = 0;
  const isReady = (): boolean => now >= readyAt;
  for (const group of world.groups.slice(1))
    group.beforeRead = () => (isReady() ? undefined : Promise.reject(new NodeError('NOT_READY', 'It is not open.')));
  const auditor = new Auditor({
    isReady,
    ledger: world.ledger,
    time: { now: () => now, after: (ms, task) => systemTimeouts.after(1, () => ((now += Math.min(ms, 100)), task())) },
    intervalMs: Infinity,
    guard: undefined,
    leaderTime: () => undefined,
    projection: () => undefined,
    wallMicros: () => now * 1_000,
    events: QUIET,
  });
  auditor.start();
  try {
    const { done, unchecked } = await auditor.follow(0, Infinity);
    const books = unchecked.filter((step) => step.startsWith('the books'));
    expect([done, books.length, unchecked.length > 0]).toEqual([true, incompletePartitions, incompletePartitions > 0]);
  } finally {
    auditor.stop();
    for (const group of world.groups) group.beforeRead = () => undefined;
  }
});

test('a difference beyond 128 bits does not wrap around to zero', async () => {
  const { accounts } = tablesOf(2);
  await world.submit(pay('across', 'c', 'a'));
  await world.untilIdle();
  for (const handle of [1, 2])
    accounts.hot.writablePageOf(handle)[accounts.hot.startOf(handle) + HotWord.CREDITS_POSTED + 3] = 2 ** 31;
  const scan = scanBooks(tablesOf(2));
  let step = scan.next();
  while (!step.done) step = scan.next();
  expect([...step.value!.sums.values()]).toEqual([{ posted: 2n ** 128n, held: 0n }]);
});

test('after a start, the background audit passes without the rows in Postgres only once it has waited for them', async () => {
  let [now, runs] = [0, 0];
  const auditor = new Auditor({
    isReady: () => true,
    ledger: world.ledger,
    time: { now: () => now, after: (_ms, task) => systemTimeouts.after(1, task) },
    intervalMs: 5,
    guard: undefined,
    leaderTime: () => undefined,
    projection: () => ({ clusterId: '', state: 'paused' }),
    wallMicros: () => now * 1_000,
    // Each run reports once that it has left out the comparison.
    events: { ...QUIET, debug: () => void runs++ },
  });
  auditor.start();
  try {
    now = 10_000;
    await until('the first run', () => runs > 0);
    expect(auditor.passedAt).toBeUndefined();
    now = 30_000;
    await until('a passed audit', () => auditor.passedAt === 30_000_000);
  } finally {
    auditor.stop();
  }
});

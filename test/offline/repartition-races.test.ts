/** Repartitions the logs of overlapping requests of every kind, with lost messages, crashes and different clocks. */
import { decodeCommands } from '../../src/ledger/codecs/command-codec';
import { accessOf } from '../../src/ledger/commands/definitions';
import { idDeriver } from '../../src/ledger/commands/derived-id';
import { type TransferId } from '../../src/ledger/commands/identifiers';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../src/ledger/reader';
import { encodeRulesVersion, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { BatchKind, payloadOf, readHeader } from '../../src/log/batch';
import { iterateChunks } from '../../src/log/chunk';
import { OUTCOME_ROW_BYTES } from '../../src/log/outcome-size';
import { PartitionedReader } from '../../src/partitions/ledger-reader';
import { Partition } from '../partitions/races/partition';
import { newPartitions, play } from '../partitions/races/race';
import { PHASE, planRace, RACES_PER_BLOCK } from '../partitions/races/race-plan';
import { type Attempt, type Fault, World } from '../partitions/races/world';
import { BatchChain } from '../support/batch-chain';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { closeLedgers, logOf, repartitioned } from './repartitioned-logs';
import { type Command } from '../../src/ledger/commands/commands';
import { allowancesOf } from '../../src/ledger/spending/allowances';
import { UTC } from '../../src/ledger/spending/calendar';
import { ControlHistory } from '../ledger/controls/control-history';
import { CreditHistory } from '../ledger/credits/credit-history';
import { createLedger, linked, openAccount, pending, post, transfer, uuid, voids } from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { oldLog } from '../old-data/old-data';
import { submitCommands } from '../support/ledger-writes';

const SEED = testSeed('LEDGER_SEED') % 100_000;
const NEWEST = RULES_VERSIONS.length;
const RACES_UNDER_OLD_RULES = 4;
const RACES = testSize(RACES_PER_BLOCK / 2, RACES_PER_BLOCK);

afterEach(closeLedgers);

/** Runs a block of races. Under rules version 4, its first races come from a recording. */
async function record(block: number, faults: readonly Fault[], rulesVersion = NEWEST, races = RACES) {
  const partitions = rulesVersion === NEWEST ? newPartitions({}) : recordedPartitions();
  const attempts: Attempt[] = [];
  const upgrades = rulesVersion === NEWEST ? [] : partitions.map(({ log }) => log.length);
  for (let race = rulesVersion === NEWEST ? 0 : RACES_UNDER_OLD_RULES; race < races; race++) {
    const seed = block * RACES_PER_BLOCK + race;
    const plan = planRace(seed);
    const world = new World(partitions, plan.startTime - PHASE, seed);
    attempts.push(...(await play(world, plan, faults)).attempts);
  }
  return { partitions, logs: logsOf(partitions, rulesVersion, upgrades), attempts };
}

function recordedPartitions(): Partition[] {
  const { rules, partitions: count, entries } = oldLog('four races');
  const partitions = Array.from({ length: count }, () => new Partition(rules, true));
  for (const [partition, kind, records, payload, time] of entries)
    partitions[partition]!.commit(
      { type: 1, kind, count: records, chunk: Buffer.from(payload, 'base64'), subject: '' },
      time,
    );
  for (const { leader } of partitions) leader.state.switchRules(NEWEST, { isPartitioned: true });
  return partitions;
}

/** @param upgrades for each partition, the number of entries before the switch to the newest rules */
function logsOf(partitions: readonly Partition[], rulesVersion = NEWEST, upgrades: readonly number[] = []): Buffer[][] {
  return partitions.map(({ log }, number) => {
    const chain = new BatchChain(undefined, number);
    const version = (rules: number): Buffer =>
      chain.next({
        kind: BatchKind.Version,
        payload: encodeRulesVersion(rules, { isPartitioned: partitions.length > 1 }),
        time: chain.end.time + 1,
      });
    return log.flatMap(({ batch: { kind, time }, payload, outcomes }, i) => [
      ...(i === 0 ? [version(rulesVersion)] : i === upgrades[number] ? [version(NEWEST)] : []),
      chain.next({
        payload,
        time,
        ...(kind === 'system' ? { kind: BatchKind.System } : { count: outcomes.length / OUTCOME_ROW_BYTES }),
      }),
    ]);
  });
}

function commandsIn(payload: Buffer) {
  return iterateChunks(payload).flatMap(({ body, width }) => (width === 0 ? decodeCommands(body) : []));
}

function successfulTransfers(reader: LedgerReader, ids: readonly TransferId[]) {
  return ids.flatMap((id) => reader.transferById(id) ?? []).filter(({ result }) => result === ResultCode.OK);
}

function expectSameTransfers(old: readonly Partition[], now: LedgerReader, maxShift: number): void {
  const ids = accessOf(old.flatMap(({ log }) => log.flatMap(({ payload }) => commandsIn(payload)))).ids;
  const reader = new PartitionedReader({ partitionCount: old.length, reader: (n) => old[n]!.leader.state.reader });
  const [before, after] = [successfulTransfers(reader, ids), successfulTransfers(now, ids)];
  const facts = ({ id, labels, moved, hold }: (typeof before)[number]) => [id, labels, moved, hold?.status];
  expect(after.map(facts)).toEqual(before.map(facts));
  expect(after.filter(({ timestamp }, i) => Math.abs(timestamp - before[i]!.timestamp) > maxShift)).toEqual([]);
}

/** Runs a cluster on the new logs, and repeats the successful sends and their posts, voids and refunds. */
async function expectRetriedSends(
  logs: readonly Buffer[][],
  attempts: readonly Attempt[],
  time: number,
): Promise<void> {
  // Without placement keys, `repartition` writes no claims, and its cluster does not rely on any.
  const partitions = newPartitions({ partitions: logs.length, isRestored: true });
  logs.forEach((log, number) => {
    for (const entry of log.slice(1)) {
      const { kind, time, baseOffset } = readHeader(entry);
      const [batch, payload] = [
        { time, baseOffset, kind: kind === BatchKind.System ? 'system' : 'records' } as const,
        payloadOf(entry),
      ];
      partitions[number]!.log.push({ batch, payload, outcomes: partitions[number]!.leader.apply(batch, payload) });
    }
  });
  const world = new World(partitions, time + PHASE);
  const sends = attempts.filter(
    ({ call, answer }) =>
      /^(Send|(Post|Void|Reverse)Transaction)$/.test(call.method) &&
      answer?.result?.result === 'ok' &&
      answer.transfers.length > 0,
  );
  const answers = await world.run(world.answers(sends.map(({ call }) => call)));
  expect(answers).toMatchObject(sends.map(() => ({ result: { result: 'ok', replayed: true } })));
}

describe.each(Array.from({ length: testSize(1, 30) }, (_, i) => SEED + i))('LEDGER_SEED=%i', (block) => {
  test.each([
    ['with equal clocks', ['lose', 'restart'], NEWEST, [3, 1]],
    ['with different clocks', ['lose', 'skew'], NEWEST, [2]],
    ['that begins under rules version 4', [], 4, [1, 3]],
  ] as const)(
    'a history %s keeps its balances, transfers, labels and retries',
    async (name, faults, rules, counts) => {
      const { partitions, logs: original, attempts } = await record(block, faults, rules);
      let logs = original;
      for (const count of counts) {
        const { ledger } = await repartitioned(logs, count);
        // A single partition cannot give a transfer an earlier time than the one before it.
        expectSameTransfers(partitions, ledger.reader, name === 'with equal clocks' && count > 1 ? 20 : PHASE / 10);
        logs = await Promise.all(ledger.partitions.map(logOf));
        await expectRetriedSends(logs, attempts, ledger.time);
      }
    },
    240_000,
  );
});

test('a backup that ends between the commit of a round and its delivery is refused', async () => {
  const { logs } = await record(0, [], NEWEST, 5);
  const commit = logs[0]!.find(
    (entry, i) =>
      i > 0 && commandsIn(payloadOf(entry)).some((one) => one.kind === 'commit_round' && one.deliveries.length > 0),
  )!;
  const cut = logs.map((log) => log.filter((entry) => readHeader(entry).time <= readHeader(commit).time));
  await expect(repartitioned(cut, 2)).rejects.toThrow('were in flight when the backup was made');
}, 240_000);

test(`a history with controls keeps its limits, holds and resulting balances (LEDGER_SEED=${SEED})`, async () => {
  const history = new ControlHistory(SEED);
  await history.run(150);
  let logs = logsOf(history.four.partitions);
  for (const count of [1, 3]) {
    const { ledger } = await repartitioned(logs, count);
    expect(history.lookUpAll(ledger.reader)).toEqual(history.lookUpAll(history.one.state.reader));
    logs = await Promise.all(ledger.partitions.map(logOf));
  }
}, 240_000);

test(`a history with grants keeps their terms, their order and the notes of its sends (LEDGER_SEED=${SEED})`, async () => {
  const history = new CreditHistory(SEED);
  await history.run(100);
  let logs = logsOf(history.four.partitions);
  for (const count of [1, 3]) {
    const { ledger } = await repartitioned(logs, count);
    expect(history.lookUpAll(ledger.reader)).toEqual(history.lookUpAll(history.one.state.reader));
    logs = await Promise.all(ledger.partitions.map(logOf));
  }
}, 240_000);

test('a payment that is in flight at midnight counts in its week, but not in the next day', async () => {
  const midnight = Date.UTC(2026, 0) * 1000;
  const world = new World(newPartitions({}), midnight - PHASE);
  const submit = (...commands: Command[]) =>
    world.run(submitCommands(world.ledger, commands, { subject: '', timeoutMs: 8_000 }));
  await submit(createLedger('USD'));
  await submit(
    {
      ...openAccount('a', { min: 'none' }),
      spendingLimits: [
        { per: 'day', count: 1, zone: UTC },
        { per: 'week', count: 5, zone: UTC },
      ],
    } as Command,
    openAccount('b'),
  );
  // Each commit takes 10 microseconds.
  world.setClock(midnight - 15);
  for (const id of [uuid(4), uuid(8)]) await submit(transfer({ id, from: 'a', to: 'b', amount: '1' }));
  await world.settle();
  for (const count of [1, 3]) {
    const { reader } = (await repartitioned(logsOf(world.partitions), count)).ledger;
    expect(reader.balance(reader.account('b')!.handle)?.posted).toBe(200n);
    expect(allowancesOf(reader.account('a')!, midnight)).toMatchObject([{ countLeft: 0 }, { countLeft: 3 }]);
  }
}, 240_000);

test.each([undefined, 1])(
  'a long transaction with ids for partition %s is separated only if they are not placed',
  async (home) => {
    const world = new World(newPartitions({ partitions: 1 }), Date.UTC(2026, 0) * 1000);
    const submit = (commands: Command[]) =>
      world.run(submitCommands(world.ledger, commands, { subject: '', timeoutMs: 8_000 }));
    await submit([createLedger('USD'), openAccount('a', { min: 'none' }), openAccount('b')]);
    const [id, size] = [{ kind: 'text', text: 'payroll' } as const, 1_001];
    const payment = transfer({ id: uuid(1), from: 'a', to: 'b', amount: '1' });
    await submit(
      Array.from({ length: size }, (_, index) => ({
        ...payment,
        id: idDeriver(id, home)(index),
        group: { id, index, size },
      })),
    );
    const outcome = await repartitioned(logsOf(world.partitions), 2).then(
      ({ ledger: { reader } }) => String(reader.balance(reader.account('b')!.handle)?.posted),
      (error: Error) => error.message,
    );
    expect(outcome).toContain(home === undefined ? '100100' : 'transaction payroll is too large');
  },
);

describe.each([
  [1, 4],
  [4, 1],
])('from %i to %i partitions and back', (from, to) => {
  const idOf = (text: string) => ({ kind: 'text', text }) as const;
  const targets = ['b', 'c'].map((credit, leg) => ({ id: idOf(credit), leg, debit: `for ${credit}`, credit }));
  const whole = (action: 'post' | 'void', amount?: string, inOrder = false) =>
    recordsOf({
      ...sendOf('a', 'b', '1'),
      id: idOf(`${action} ${amount}`),
      amount,
      labels: { step: action },
      force: action === 'post' || undefined,
      order: { action, transaction: idOf('order'), targets, keepRest: false, inOrder },
    });
  const [cancel, clear] = [[voids({ id: 'cancel', to: 'b' })], [{ ...post({ id: 'clear', to: 'b' }), force: true }]];

  test.each([
    ['a void of one hold', [cancel, whole('void')], [1000n]],
    ['a post of one hold', [clear, whole('void')], [1000n]],
    ['a late post of one hold', [whole('void'), clear], [1000n]],
    ['a post that released one hold', [whole('post', '20', true)], [400n, 600n]],
    ['a late post that took from one hold', [whole('void'), whole('post', '20', true)], [400n, 600n]],
  ])('a forced post of a transaction is divided in the same way after %s', async (_, steps, amounts) => {
    const world = new World(newPartitions({ partitions: from }), Date.UTC(2026, 0) * 1000);
    const submit = (commands: Command[]) =>
      world.run(submitCommands(world.ledger, commands, { subject: '', timeoutMs: 8_000 }));
    await submit([createLedger('USD')]);
    await submit(targets.flatMap(({ debit, credit }) => [openAccount(debit, { min: 'none' }), openAccount(credit)]));
    const holds = targets.map(({ debit, credit, leg }) =>
      pending({ id: credit, from: debit, to: credit, amount: leg ? '60' : '40' }),
    );
    for (const step of [linked('order', ...holds), ...steps]) await submit(step);
    const expected = targets.map((__, i) =>
      amounts[i] ? { result: ResultCode.OK, amount: amounts[i] } : { result: ResultCode.RECORD_UNUSED },
    );
    let logs = logsOf(world.partitions);
    for (const count of [to, from]) {
      const { ledger } = await repartitioned(logs, count);
      expect(ledger.tryOut(whole('post', '10'), ledger.time)).toMatchObject(expected);
      for (const step of steps)
        expect(ledger.tryOut(step, ledger.time)[0]).toMatchObject({ result: ResultCode.OK, replayed: true });
      logs = await Promise.all(ledger.partitions.map(logOf));
    }
    expect((await submit(whole('post', '10'))).outcomes).toMatchObject(expected);
  });
});

test.each([
  [1, 4],
  [4, 1],
])('from %i to %i partitions and back, transactions that moved nothing keep their answers', async (from, to) => {
  const world = new World(newPartitions({ partitions: from }), Date.UTC(2026, 0) * 1000);
  const submit = (commands: Command[]) =>
    world.run(submitCommands(world.ledger, commands, { subject: '', timeoutMs: 8_000 }));
  const idOf = (text: string) => ({ kind: 'text', text }) as const;
  await submit([createLedger('USD')]);
  await submit([openAccount('a', { min: 'none' }), openAccount('b'), openAccount('c'), openAccount('empty')]);
  await submit(linked('order', transfer({ id: 'paid', from: 'a', to: 'b', amount: '10' })));
  await submit([transfer({ id: 'spent', from: 'b', to: 'a', amount: '10' })]);
  const targets = [{ id: idOf('paid'), leg: 0, debit: 'b', credit: 'a' }];
  const refund = { action: 'reverse', transaction: idOf('order'), targets, keepRest: false } as const;
  const short = sendOf('empty', 'c', '5');
  const destinations = ['b', 'c'].map((account) => ({ account, amount: undefined, share: '1/2' }));
  const all = { ...short, amount: undefined, order: { ...short.order, destinations } };
  const conditions = [
    { account: 'c', test: 'available_gte', value: '0', number: 1 },
    { account: 'empty', test: 'available_gte', value: '1', number: 2 },
  ] as const;
  const failed = { result: ResultCode.CONDITION_FAILED, condition: 2 };
  const cases = [
    [{ ...all, id: idOf('nothing') }, { result: ResultCode.OK }],
    [{ ...short, id: idOf('short') }, { result: ResultCode.INSUFFICIENT_FUNDS }],
    [{ ...short, id: idOf('refund'), order: refund }, { result: ResultCode.INSUFFICIENT_FUNDS }],
    [{ ...all, id: idOf('nothing-if'), conditions }, failed],
    [{ ...sendOf('a', 'c', '5'), id: idOf('send-if'), conditions }, failed],
  ] as const;
  for (const [request, answer] of cases) expect((await submit(recordsOf(request))).outcomes[0]).toMatchObject(answer);
  for (const name of ['b', 'empty']) await submit([transfer({ id: name, from: 'a', to: name, amount: '100' })]);
  await world.settle();
  let logs = logsOf(world.partitions);
  for (const count of [to, from]) {
    const { ledger } = await repartitioned(logs, count);
    expect(cases.map(([{ id }]) => ledger.reader.transactionById(id)?.result)).toEqual(
      cases.map(([, { result }]) => result),
    );
    expect(cases.map(([request]) => ledger.tryOut(recordsOf(request), ledger.time)[0])).toMatchObject(
      cases.map(([, answer]) => ({ ...answer, replayed: true })),
    );
    logs = await Promise.all(ledger.partitions.map(logOf));
  }
});

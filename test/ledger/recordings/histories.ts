/** Generates the logs of a recording. */
import fc from 'fast-check';
import { MAX_CLOSED_PERIODS } from '../../../src/ledger/accounting/accounting-rules';
import { type Command, encodeCommand, type TransferCommand } from '../../../src/ledger/codecs/command-codec';
import { definitionOf } from '../../../src/ledger/commands/definitions';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { encodeValues, RecordType, withSubject } from '../../../src/log/chunk';
import { newPartitions, play } from '../../partitions/races/race';
import { PHASE, planRace, RACES_PER_BLOCK } from '../../partitions/races/race-plan';
import { World } from '../../partitions/races/world';
import { SeededRandom } from '../../support/seeded-random';
import { STEP_MS } from '../controls/control-drawer';
import { CREDIT_STEPS, CreditHistory } from '../credits/credit-history';
import {
  createLedger,
  EXPIRE,
  LedgerUnderTest,
  linked,
  openAccount,
  packed,
  pending,
  post,
  reversal,
  transfer,
  voids,
} from '../ledger-under-test';
import { recordsOf } from '../money-flows/flow-drawer';
import { listed, openGrant, sendRequest } from '../money-flows/send-texts';
import { histories } from '../random-histories';
import { type History, type LogEntry } from './recording';
import { FLAWS, RequestDrawer, START_TIME } from './request-drawer';
import {
  ACCESS_CONTROL_VERSION,
  CONSUMER_SETTINGS_VERSION,
  CONTROLS_VERSION,
  GRANTS_VERSION,
  WEBHOOK_UPDATES_VERSION,
  WIDE_SENDS_VERSION,
} from '../../../src/ledger/commands/versions';

const BATCHES = 200;

function entryOf({ time, kind }: Pick<LogEntry, 'time' | 'kind'>, payload: Buffer, rules: number): LogEntry {
  return { rules, time, kind, payload: payload.toString('hex') };
}

function historyOf(title: string, ledger: LedgerUnderTest): History {
  const log = ledger.batches.map((batch) => entryOf(batch, batch.payload, ledger.state.rulesVersion));
  return { title, logs: [log], hasEvents: false };
}

/** Truncates a record, repeats it, or changes one of its bits. */
function damaged(record: Buffer, random: SeededRandom): Buffer {
  const [copy, at] = [Buffer.from(record), random.below(record.length)];
  copy[at]! ^= 1 << random.below(8);
  return [record.subarray(0, at), Buffer.concat([record, record])][random.below(8)] ?? copy;
}

function requests(title: string, seed: number, [first, last]: readonly [number, number], damage = 0): History {
  const [random, ledger] = [new SeededRandom(seed), new LedgerUnderTest(undefined, first)];
  const drawer = new RequestDrawer(random, ledger.state);
  ledger.time = START_TIME;
  ledger.do(...drawer.setup());
  for (let i = 1; i < BATCHES; i++) {
    if (i === BATCHES / 2) ledger.state.switchRules(last);
    ledger.wait(random.below(5) * STEP_MS * 1000);
    if (random.chance(0.04)) {
      const some = (below: number): number => 1 + random.below(below);
      ledger.rows([0, 0, 0, 1, 8].map((flags) => packed(some(60), some(8), some(8), BigInt(some(3)), { flags })));
      continue;
    }
    const records = Array.from({ length: 1 + random.below(7) }, () => drawer.next(ledger.time))
      .flat()
      .map(encodeCommand)
      .map((record) => (random.chance(damage) ? damaged(record, random) : record));
    const chunk = encodeValues(RecordType.Ledger, records);
    const hasSubject = ledger.state.rulesVersion >= ACCESS_CONTROL_VERSION && random.chance(0.2);
    ledger.apply(hasSubject ? withSubject(chunk, 'zoë') : chunk);
  }
  // The event of an expiry waits for the other holds of its transaction that are due.
  do ledger.do(EXPIRE);
  while (ledger.state.reader.countExpiredHolds(ledger.time, 1) > 0);
  const log = ledger.batches.map((batch, i) => entryOf(batch, batch.payload, i < BATCHES / 2 ? first : last));
  return { title, logs: [log], hasEvents: damage === 0 };
}

/** Pins the order of the checks: each pair of flaws, and each flaw in a reference to each state of a transfer. */
function brokenRules(version: number): History {
  const ledger = new LedgerUnderTest(undefined, version);
  const drawer = new RequestDrawer(new SeededRandom(1), ledger.state);
  ledger.time = START_TIME;
  ledger.do(...drawer.setup());
  let ids = 0;
  const payment = (id = `t${ids++}`) => ({ id, from: 'bank', to: 'shop', amount: '2' });
  for (const [i, flaw] of [{}, ...FLAWS].entries()) {
    const [plain, open, posted, voided] = [`plain${i}`, `open${i}`, `posted${i}`, `voided${i}`];
    const originals = [
      transfer(payment(plain)),
      ...[open, posted, voided].map((id) => pending(payment(id))),
      post({ id: `t${ids++}`, to: posted }),
      voids({ id: `t${ids++}`, to: voided }),
      reversal({ id: `t${ids++}`, to: plain, amount: '1' }),
    ];
    const flawed = [
      ...originals,
      ...linked(`g${i}`, originals[0]!),
      ...[plain, open, posted, voided].flatMap((to) =>
        [reversal, post, voids].map((refer) => refer({ id: `t${ids++}`, to })),
      ),
      ...FLAWS.slice(i).flatMap((other) => [payment(), payment(plain)].map((one) => ({ ...transfer(one), ...other }))),
    ];
    ledger.do(...originals, ...drawer.supported(flawed.map((command) => ({ ...command, ...flaw }))));
  }
  return historyOf('requests that break two rules', ledger);
}

async function extremeValues(version: number, seed: number): Promise<History> {
  const ledger = new LedgerUnderTest(undefined, version);
  for (const batch of (await fc.sample(histories, { seed, numRuns: 20 })).flat()) ledger.do(...batch);
  return historyOf(`extreme values ${seed}`, ledger);
}

/** Reaches the results that need a setting or a very long history. */
function limits(version: number): History {
  const ledger = new LedgerUnderTest(undefined, version);
  ledger.time = START_TIME;
  ledger.apply(encodeValues(RecordType.Ledger, [encodeCommand({ kind: 'set_dedup_age', ageMs: 60_000 })]), 'system');
  ledger.do(...new RequestDrawer(new SeededRandom(1), ledger.state).setup());
  const idAt = (ms: number): string =>
    `${ms.toString(16).padStart(12, '0').replace(/.{8}/, '$&-')}-7000-8000-000000000001`;
  const ids = ['no time', ...[0, 59_000, 61_000, -61_000].map((age) => idAt(START_TIME / 1000 - age))];
  for (let round = 0; round < 3; round++, ledger.wait(40_000_000))
    ledger.do(...ids.map((id) => transfer({ id, from: 'bank', to: 'shop', amount: '1' })));
  const close = (before: number): Command => ({ kind: 'close_period', ledger: 'USD', before, salt: Buffer.alloc(32) });
  if (version >= definitionOf('close_period').since)
    ledger.do(...Array.from({ length: MAX_CLOSED_PERIODS + 1 }, (_, i) => close(i + 1)));
  return historyOf('the age of ids and the number of periods', ledger);
}

function strictChart(version: number): History {
  const ledger = new LedgerUnderTest(undefined, version);
  ledger.time = START_TIME;
  ledger.do(...new RequestDrawer(new SeededRandom(1), ledger.state).setup());
  const entry = { pattern: 'listed:*', type: 'asset', autoOpen: true } as const;
  const entries = [{ ...entry, defaultMinBalance: 0n, defaultMaxBalance: undefined }];
  ledger.do({ kind: 'set_chart', ledger: 'USD', strict: true, revision: 0, entries });
  ledger.do(
    ...['listed:1', 'unlisted'].map((to) => transfer({ id: to, from: 'bank', to, amount: '1', ledger: 'USD' })),
  );
  ledger.do(openAccount('unlisted'));
  return historyOf('a strict chart', ledger);
}

function timeZones(version: number): History {
  const ledger = new LedgerUnderTest(undefined, version);
  ledger.time = START_TIME;
  ledger.do(...new RequestDrawer(new SeededRandom(1), ledger.state).setup());
  for (const [code, timeZone] of [
    ['USD', 'Asia/Tokyo'],
    ['USD', 'Asia/Tokyo'],
    ['USD', 'UTC'],
    ['USD', ''],
    ['NONE', 'UTC'],
  ] as const)
    ledger.do({ kind: 'set_time_zone', ledger: code, timeZone });
  return historyOf('time zones', ledger);
}

/** Forced posts of holds that ended before and after an upgrade from version 5, and of reserved names. */
function forcedPosts(version: number): History {
  const [ledger, facts] = [new LedgerUnderTest(undefined, CONTROLS_VERSION), { isPartitioned: true }];
  const hold = (id: string): Command[] => [
    pending({ id, from: 'bank', to: 'shop', amount: '50' }),
    { ...post({ id: `${id} capture`, to: id, amount: '20' }), keepRest: true } as Command,
    voids({ id: `${id} void`, to: id }),
  ];
  const force = (id: string, to: string, fields: object = {}) =>
    ({ ...post({ id, to }), force: true, ...fields }) as Command;
  ledger.time = START_TIME;
  ledger.do(...new RequestDrawer(new SeededRandom(1), ledger.state).setup());
  ledger.do(...hold('old'));
  const oldBatches = ledger.batches.length;
  ledger.state.switchRules(version, facts);
  ledger.do(...hold('new'), force('kept', 'old'), force('rest', 'new'), force('again', 'new'));
  const reserved = { debit: { name: 'bank' }, credit: { name: 'in-transit:1:2:USD' }, amount: { text: '1' } };
  ledger.do(force('reserved', 'unknown', { ...reserved, ledger: 'USD' }), openAccount('in-transit:2:1:USD'));
  const log = ledger.batches.map((batch, i) =>
    i < oldBatches
      ? entryOf(batch, batch.payload, CONTROLS_VERSION)
      : { ...entryOf(batch, batch.payload, version), facts },
  );
  return { title: 'forced posts', logs: [log], hasEvents: false };
}

function silentPayee(version: number): History {
  const ledger = LedgerUnderTest.underRules(version);
  const payment = transfer({ id: 'payment', from: 'bank', to: 'elsewhere', amount: '1' }) as TransferCommand;
  for (const result of [ResultCode.PARTITION_UNAVAILABLE, ResultCode.OK]) {
    const start = ledger.offset;
    ledger.do({ kind: 'start_crossing', transfer: payment, from: 0, to: 1 });
    ledger.do({ kind: 'decide_crossing', start, result }, { kind: 'finish_crossings', starts: [start] });
  }
  return historyOf("a payee's partition that does not answer", ledger);
}

function webhooks(version: number, seed: number): History {
  const [random, ledger] = [new SeededRandom(seed), new LedgerUnderTest(undefined, version)];
  const pick = <T>(...choices: T[]): T => choices[random.below(choices.length)]!;
  for (let i = 0; i < BATCHES; i++, ledger.wait(1_000)) {
    const [name, url] = [pick('shop', 'mail'), `https://${pick('old', 'new')}.example/`];
    const filter = Buffer.from(pick('', '0802', '0801220161', '0802a00105a80103', 'ff'), 'hex');
    const settings = { batchSize: pick(undefined, 1, 1_000, 1_001), concurrency: pick(undefined, undefined, 64, 65) };
    const update: Command = {
      kind: 'update_webhook',
      name,
      url: pick(url, undefined),
      replacesFilter: random.chance(0.5),
      filter,
      ...settings,
    };
    const other = pick<Command>(
      { kind: 'create_webhook', name, url, secret: Buffer.alloc(32, i), filter, from: undefined, createdBy: '' },
      { kind: 'report_webhook', name, state: random.below(3), reason: `${i}` },
      { kind: 'delete_webhook', name: pick(name, 'unknown') },
    );
    ledger.apply(encodeValues(RecordType.Ledger, [encodeCommand(pick(update, other))]), 'system');
  }
  return historyOf('webhooks that are updated', ledger);
}

function consumers(version: number, seed: number): History {
  const [random, ledger] = [new SeededRandom(seed), new LedgerUnderTest(undefined, version)];
  const pick = <T>(...choices: T[]): T => choices[random.below(choices.length)]!;
  const records = { events: false, eventTypes: [], accounts: [], ledgers: [] };
  const refunds = { events: true, eventTypes: ['transfer.reversed'], accounts: ['a', 'b:*'], ledgers: ['USD'] };
  for (let i = 0; i < BATCHES; i++, ledger.wait(1_000)) {
    const name = { consumer: pick('billing', 'mail', 'no name'), stream: pick('', 'orders') };
    const update: Command = {
      kind: 'update_consumer',
      ...name,
      filter: pick<typeof refunds | undefined>(undefined, records, refunds),
      keptLists: i % 8 || undefined,
      isAdoption: random.chance(0.5),
      replacesMaxAge: random.chance(0.5),
      maxAgeMs: pick(undefined, 0, 60_000),
    };
    const other = pick<Command>(
      { kind: 'create_stream', name: 'orders', partitions: 2 },
      { kind: 'delete_stream', name: pick('orders', 'unknown') },
      { kind: 'commit_positions', ...name, positions: [{ partition: random.below(2), epoch: 1, nextOffset: i }] },
      { kind: 'delete_consumer', ...name },
    );
    ledger.apply(encodeValues(RecordType.Ledger, [encodeCommand(pick(update, other))]), 'system');
  }
  return historyOf('consumers that are updated', ledger);
}

/** Sends with `up_to` and grants, and follow-ups with an amount in one ledger, on one partition and on four. */
async function credits(version: number, seed: number): Promise<History[]> {
  const [exact, spread] = [new CreditHistory(seed, false), new CreditHistory(seed + 1)];
  await exact.run(2 * CREDIT_STEPS);
  await exact.reachLimit();
  await spread.run(CREDIT_STEPS / 2);
  const logs = spread.four.partitions.map(({ log }) => log.map((one) => entryOf(one.batch, one.payload, version)));
  return [
    { ...historyOf('credits', exact.one), hasEvents: true },
    { title: 'credits on four partitions', logs, hasEvents: true },
  ];
}

/** Five payers of 201 destinations would make more transfers than a send may have. */
function oversizedSend(version: number): History {
  const ledger = new LedgerUnderTest(undefined, version);
  const grants = [...'wxyz'].map((name) => `c7:${name}`);
  ledger.do(createLedger('USD'), ...['bank', 'c7'].map((name) => openAccount(name, { min: 'none' })));
  for (const name of grants) ledger.do(openGrant(name), transfer({ id: name, from: 'bank', to: name, amount: '201' }));
  const request = sendRequest('job', `1005: c7 grants → ${Array(201).fill('bank 5').join(', ')}`);
  ledger.do(...recordsOf(listed(request, ledger.state.reader)));
  return historyOf('a send with too many transfers', ledger);
}

async function races(rulesVersion: number, block: number): Promise<History> {
  const partitions = newPartitions({ rulesVersion });
  for (let seed = block * RACES_PER_BLOCK; seed < (block + 1) * RACES_PER_BLOCK; seed++) {
    const plan = planRace(seed, undefined, rulesVersion);
    await play(new World(partitions, plan.startTime - PHASE, seed), plan, block % 2 === 0 ? [] : ['lose', 'restart']);
  }
  const logs = partitions.map(({ log }) => log.map(({ batch, payload }) => entryOf(batch, payload, rulesVersion)));
  return { title: `races on four partitions ${block}`, logs, hasEvents: true };
}

export async function historiesOf(version: number): Promise<History[]> {
  const seed = 100 * version;
  const hasPartitions = version >= definitionOf('start_crossing').since;
  return [
    requests('random requests', seed, [version, version]),
    requests('an upgrade', seed + 1, [Math.max(1, version - 1), version]),
    brokenRules(version),
    requests('some damaged records', seed + 3, [version, version], 0.05),
    requests('many damaged records', seed + 4, [version, version], 0.3),
    await extremeValues(version, seed + 1),
    await extremeValues(version, seed + 2),
    limits(version),
    ...(version >= WEBHOOK_UPDATES_VERSION
      ? [webhooks(version, seed), strictChart(version), forcedPosts(version)]
      : []),
    ...(hasPartitions ? [silentPayee(version), await races(version, seed), await races(version, seed + 1)] : []),
    ...(version >= GRANTS_VERSION ? await credits(version, seed) : []),
    ...(version >= WIDE_SENDS_VERSION ? [oversizedSend(version)] : []),
    ...(version >= CONSUMER_SETTINGS_VERSION ? [consumers(version, seed), timeZones(version)] : []),
  ];
}

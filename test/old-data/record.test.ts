/** Records the files of this folder with the writers of rules versions 3 and 4. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type LedgerClient } from '../../src/client';
import { decodeCommands } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { iterateChunks } from '../../src/log/chunk';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { adjust, linked, pending, post } from '../ledger/ledger-under-test';
import { NodesInProcess } from '../node/node-in-process';
import { FundedPartitions, pay } from '../partitions/funded-partitions';
import { recordOverlappingRequests } from '../partitions/overlapping-requests';
import { hasId, KINDS } from '../partitions/races/kinds';
import { newPartitions, play } from '../partitions/races/race';
import { PHASE, planRace } from '../partitions/races/race-plan';
import { Scene, transfers } from '../partitions/races/scene';
import { World } from '../partitions/races/world';
import { Marketplace } from '../projection/lived-in/marketplace';
import { SeededRandom } from '../support/seeded-random';
import { type Call, serviceOf } from '../support/service-calls';
import { SingleNodePort } from '../support/single-node-port';
import { comparable, type OldEntry, type OldHistory, type OldLog, type Repeat, upgraded } from './old-data';

const SCENES = Number(process.env['SCENES'] ?? 150);
const KEEPS_ALL = process.env['OUT'] !== undefined;
const save = (name: string, data: unknown): void =>
  writeFileSync(join(process.env['OUT'] ?? __dirname, `${name}.json.gz`), gzipSync(JSON.stringify(data), { level: 9 }));
const pack = (name: string, folder: string): void =>
  void execFileSync('tar', ['--owner=0', '--group=0', '-czf', join(__dirname, `${name}.tar.gz`), '-C', folder, '.']);

class Served extends FundedPartitions {
  private readonly service = serviceOf(this.ledger, queueMicrotask);

  call(call: Call) {
    this.ledger['partitions']['positionsIn'] = () => [];
    return this.service(call, 60_000);
  }
}

let entries: OldEntry[] = [];
const steps = new WeakMap<OldEntry, string>();
const logs = new WeakMap<SingleNodePort, (entry: OldEntry) => void>();
const commit = SingleNodePort.prototype['commit'];
SingleNodePort.prototype['commit'] = function (this: SingleNodePort, request) {
  const committed = commit.call(this, request);
  const entry: OldEntry = [
    0,
    request.kind as 'records',
    request.count,
    request.chunk.toString('base64'),
    committed.time,
  ];
  const kinds = iterateChunks(request.chunk).flatMap(({ body }) => decodeCommands(body));
  const describe = (command: any, i: number) =>
    command.kind === 'claim_id' || command.kind === 'finish_crossings'
      ? []
      : `${command.kind}${command.multiPayer ? '*' : ''}${command.transfer?.action ?? ''}:${committed.outcomes[64 * i]}`;
  steps.set(entry, kinds.flatMap(describe).join());
  logs.get(this)?.(entry);
  return committed;
};

function recording(partitions: number, rules: number, isRestored = false): [Served, OldLog] {
  const log = { rules, partitions, entries: (entries = []) as OldEntry[] };
  const served = new Served({ partitions, isRestored }, rules, (partition) => {
    const group = new SingleNodePort(rules);
    logs.set(group, (entry) => log.entries.push(Object.assign(entry, { 0: partition })));
    return group;
  });
  return [served, log];
}

async function repeat(log: OldLog, count: number, calls: readonly Call[]): Promise<Repeat[]> {
  const served = new Served(...upgraded(log, count));
  await served.untilIdle();
  const repeats: Repeat[] = [];
  for (const call of calls) repeats.push({ call, answer: comparable(await served.call(call)) });
  served.stop();
  return repeats;
}

const dryRunOf = ({ method, request }: Call): Call =>
  method === 'CreateTransfers' ? { method: 'DryRun', request } : { method, request: { ...request, dry_run: true } };

function variantsOf({ method, request }: Call): Call[] {
  const labels = [{ key: 'other', value: 'yes' }];
  if (method !== 'CreateTransfers')
    return [{ amount: '7' }, { labels }, { code: 9 }].map((change) => ({ method, request: { ...request, ...change } }));
  const members: any[] = request.transfers;
  if (!members[0].group) return [transfers({ ...members[0], group: `around ${members[0].id}` })];
  const changed = (at: number, change: object) => transfers(...members.with(at, { ...members.at(at), ...change }));
  return [
    changed(0, { code: 9 }),
    changed(-1, { code: 9 }),
    changed(-1, { labels }),
    transfers(...members.map((one) => ({ ...one, group: `other ${one.group}` }))),
    transfers(...members.map((one) => ({ ...one, conditions: [], group_conditions: [] }))),
    ...(members.length > 1 ? [transfers(...members.slice(0, -1)), transfers(...members.toReversed())] : []),
    {
      method: 'Send',
      request: { id: members[0].group, amount: '1', from: [{ account: 'a' }], to: [{ account: 'b' }] },
    },
  ];
}

interface Script {
  readonly title: string;
  readonly rules: number;
  readonly partitions?: number;
  readonly accounts: readonly string[];
  readonly calls: readonly Call[];
  readonly isKept?: boolean;
  readonly usesHandles?: boolean;
}

async function write(script: Script, number: number) {
  const [served, log] = recording(script.partitions ?? 4, script.rules, number % 2 === 1);
  const made: { call: Call; from: number; to: number }[] = [];
  const handleOf = (name: string) => served.ledger.reader.account(name)?.handle;
  for (let call of script.calls) {
    if (script.usesHandles && call.method === 'CreateTransfers')
      call = transfers(
        ...call.request.transfers.map((one: any) =>
          one.credit_account ? { ...one, credit_account: '', credit_handle: handleOf(one.credit_account) ?? 99 } : one,
        ),
      );
    const from = log.entries.length;
    const answer = await served.call(call);
    await served.untilIdle();
    if (answer.error !== 'RULES_TOO_OLD') made.push({ call, from, to: log.entries.length });
  }
  served.stop();
  return { script, log, made };
}

const seen = new Set<string>();
const isNew = (key: string): boolean => !seen.has(key) && seen.add(key).has(key);

async function historyOf({ script, log, made }: Awaited<ReturnType<typeof write>>): Promise<OldHistory[]> {
  const balances = { method: 'GetBalances', request: { accounts: script.accounts } };
  const writes = made.filter(({ call }) => hasId(call));
  const crashing = writes.filter(({ call, from, to }) => {
    const kinds = log.entries.slice(from, to).flatMap((entry) => steps.get(entry)!.split(',').filter(Boolean));
    const isComputed = call.method !== 'CreateTransfers' && !kinds[0]?.startsWith('split');
    const prefix = `${log.rules} ${call.method === 'Send' ? 1 : call.method === 'CreateTransfers' ? 2 : 3} ${isComputed} ${kinds.length > 3}`;
    return to - from > 1 && kinds.filter((kind) => isNew(`${prefix} ${kind}`)).length > 0;
  });
  if (crashing.length === 0 && !script.isKept && !KEEPS_ALL) return [];
  const points = crashing.flatMap(({ call, from, to }) =>
    Array.from({ length: to - from - 1 }, (_, i) => ({ call, entries: from + i + 1 })),
  );
  const crashes = await Promise.all(
    points.map(async ({ call, entries }) => ({ entries, repeats: await repeat(log, entries, [call, balances]) })),
  );
  const calls = writes.map(({ call }) => call);
  const all = [...calls, ...calls.map(dryRunOf), balances, ...calls.flatMap(variantsOf), balances];
  const { title, accounts } = script;
  return [{ title, accounts, ...log, crashes, repeats: await repeat(log, log.entries.length, all) }];
}

function drawn(number: number, rules: number, partitions = 4): Script {
  const kinds = Object.keys(KINDS).filter((kind) => !/^(close-period|backdated|read-)/.test(kind));
  const [scene, calls] = [new Scene(new SeededRandom(number), number), new Array<Call>()];
  const often = rules === 3 ? ['transaction'] : ['transaction', 'send', 'send-all', 'refund', 'capture', 'release'];
  while (calls.length < 6) calls.push(KINDS[scene.pick(calls.length % 2 ? kinds : often)]!(scene, 0, calls));
  const accounts = [...scene.accounts, scene.bank, scene.unopened];
  const title = `scene ${number}`;
  const usesHandles = number % 7 === 6;
  return {
    title,
    rules,
    partitions,
    accounts,
    calls: [...scene.setup, ...calls],
    isKept: partitions === 1,
    usesHandles,
  };
}

const item = (id: string, text: string, fields: object = {}) => {
  const [debit_account, credit_account, amount] = text.split(' ');
  return { id, debit_account, credit_account, amount, ...fields };
};

function funded(title: string, rules: number, ...calls: Call[]): Script {
  const accounts = [...'abcde'];
  const opened = accounts.map((name) => ({ name, ledger: 'USD', max_balance: name === 'c' ? '150' : undefined }));
  const setup = [
    { method: 'CreateLedgers', request: { ledgers: [{ code: 'USD', scale: 2 }] } },
    {
      method: 'OpenAccounts',
      request: { accounts: [{ name: 'bank', ledger: 'USD', no_min_balance: true }, ...opened] },
    },
    transfers(...accounts.map((to) => item(`fund ${to}`, `bank ${to} 100`))),
  ];
  return { title, rules, accounts, calls: [...setup, ...calls], isKept: true };
}

function written(): Script[] {
  const order = (id: string, legs: string) =>
    transfers(...legs.split(', ').map((leg, i) => item(`${id}.${i}`, leg, { group: id })));
  const refused = [
    'a d 1, b c 101',
    'a d 101, b c 1',
    'a d 1, b c 1, e d 101',
    'a d 1, a b 101',
    'a d 1, b c 51',
    'a c 51, a d 1',
    'a d 1, a c 51',
    'a d 101',
    'a d 101, b d 101',
  ];
  const paid = ['a d 1, b c 1', 'a d 1, a b 1', 'a c 1, a d 1', 'a e 1, e d 1', 'a d 1'];
  const room = transfers(...[...'abe'].map((to) => item(`top up ${to}`, `bank ${to} 100`)), item('room', 'c bank 100'));
  const group = 'order';
  return [
    ...[3, 4].flatMap((rules) =>
      ['x', 'y'].map((name) =>
        funded(
          `transactions ${name}`,
          rules,
          ...[...refused, ...paid].map((legs, i) => order(`${name}${i}`, legs)),
          room,
        ),
      ),
    ),
    ...['e', 'c'].map((payee) =>
      funded(
        `a transaction that posts a hold for ${payee} twice`,
        4,
        transfers(item('hold', `a ${payee} 40`, { kind: TransferKind.PENDING })),
        transfers(
          item('first', 'd b 1', { group }),
          { id: 'part', kind: TransferKind.POST, pending_id: 'hold', amount: '30', keep_rest: true, group },
          { id: 'rest', kind: TransferKind.POST, pending_id: 'hold', group },
          { id: 'back', reverses: 'rest', amount: '5', group },
        ),
      ),
    ),
  ];
}

test('histories', async () => {
  const scripts = [
    ...written(),
    ...[1, 4].map((rules) => drawn(rules, rules, 1)),
    ...Array.from({ length: SCENES }, (_, i) => drawn(10 + i, i % 5 === 0 ? 3 : 4)),
  ];
  const histories: OldHistory[] = [];
  for (let at = 0; at < scripts.length; at += 30) {
    const all = await Promise.all(scripts.slice(at, at + 30).map((script, i) => write(script, at + i)));
    histories.push(...(await Promise.all(all.map(historyOf))).flat());
  }
  save('histories', histories);
  console.log(
    histories.length,
    histories.flatMap((one) => one.crashes).length,
    histories.flatMap((one) => one.repeats).length,
  );
}, 900_000);

test('logs', async () => {
  const all: Record<string, unknown> = {};
  const add = async (name: string, rules: number, work: (served: Served) => Promise<unknown>) => {
    const [served, log] = recording(4, rules);
    const { createLedger, openAccount } = await import('../ledger/ledger-under-test');
    await served.submit(createLedger('USD'), createLedger('EUR', { autoOpen: true }));
    await served.submit(openAccount('bank', { min: 'none' }), ...[...'abcdefgh'].map((name) => openAccount(name)));
    await served.submit(...[...'abcdefgh'].map((to) => pay(`fund ${to}`, 'bank', to, '100')));
    await served.untilIdle();
    await work(served);
    all[name] = { ...log, entries: [...log.entries] };
    served.stop();
  };
  const stall = (served: Served, partition: number, step: Command['kind'], ...commands: Command[]) => {
    const held = served.holdBack(partition, step);
    served.submit(...commands).catch(() => undefined);
    return held.arrived;
  };
  const hold = (id = 'hold', from = 'a', to = 'c') => pending({ id, from, to, amount: '5', timeoutMs: 3_600_000 });
  await add('funded', 3, async () => undefined);
  await add('unreserved transfer', 4, (served) => stall(served, 2, 'reserve_crossing', pay('first', 'a', 'c', '60')));
  await add('held order', 4, async (served) => {
    await served.submit(...linked('order', hold(), hold('2', 'a', 'e'), hold('3', 'd', 'c')));
    await served.untilIdle();
  });
  await add('post of an unsettled hold', 4, async (served) => {
    await stall(served, 2, 'settle_crossing', ...linked('order', hold()));
    await stall(served, 2, 'settle_crossing', post({ id: 'post', to: 'hold', amount: '2' }));
  });
  for (const amount of ['2', '9'])
    await add(`adjustment to ${amount} and post`, 4, async (served) => {
      await served.submit(hold());
      await stall(served, 0, 'decide_crossing', adjust({ id: 'adjust', to: 'hold', amount }));
      await stall(served, 0, 'decide_crossing', post({ id: 'post', to: 'hold' }));
    });
  await add('extension and partial post', 4, async (served) => {
    await served.submit(hold());
    await stall(served, 0, 'decide_crossing', {
      ...adjust({ id: 'extend', to: 'hold' }),
      timeoutMs: 600_000,
    } as Command);
    await served.submit({ ...post({ id: 'part', to: 'hold', amount: '2' }), keepRest: true } as Command);
  });
  const partitions = newPartitions({ rulesVersion: 4 });
  for (let seed = 0; seed < 4; seed++) {
    const plan = planRace(seed);
    await play(new World(partitions, plan.startTime - PHASE, seed), { ...plan, racers: plan.racers.slice(0, 1) }, []);
  }
  const entriesOf = (logs: { kind: string; time: number; payload: Buffer; outcomes: Buffer }[][]) =>
    logs.flatMap((log, number) =>
      log.map(({ kind, time, payload, outcomes }) => [
        number,
        kind,
        outcomes.length / 64,
        payload.toString('base64'),
        time,
      ]),
    );
  const raced = partitions.map(({ log }) => log.map(({ batch, ...rest }) => ({ ...batch, ...rest })));
  all['four races'] = { rules: 4, partitions: 4, entries: entriesOf(raced) };
  save('logs', all);

  const markets: Record<number, unknown[]> = {};
  for (const count of [1, 4]) {
    const market = new Marketplace(count);
    markets[count] = [];
    for (let day = 0; day < 3; day++) {
      const { groups } = market['partitions'];
      const before = groups.map(({ batches }) => (day === 0 ? 0 : batches.length));
      await market.trade();
      markets[count].push(entriesOf(groups.map(({ batches }, i) => batches.slice(before[i]))));
    }
    market.stop();
  }
  save('marketplace', markets);

  const overlapping = async (seed: number, closesAccounts: boolean) =>
    (await recordOverlappingRequests(seed, { closesAccounts })).map((log) =>
      log.map(([kind, [payload], count = 0]) => [kind, payload!.toString('base64'), count]),
    );
  const lists = { closing: new Array<unknown>(), open: new Array<unknown>() };
  for (const seed of [1, 2, 3]) {
    lists.closing.push(await overlapping(seed, true));
    lists.open.push(await overlapping(seed, false));
  }
  save('overlapping', lists);
}, 300_000);

const ACCOUNTS = ['a', 'b', 'c', 'd'];

test('folders: orders', async () => {
  const nodes = new NodesInProcess({ partitions: '4' });
  for (const partitions of [1, 4]) {
    const nodes = new NodesInProcess({ partitions: `${partitions}` });
    await nodes.start('n', new Rules(RULES_VERSIONS.slice(0, 4)), { alone: true, ids: { runRows: 64, keptRows: 0 } });
    const client = await nodes.client('n');
    await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
    const to = ACCOUNTS.slice(1).map((account) => ({ account, share: '1/3' }));
    const orders = Array.from({ length: 40 }, async (_, n) => {
      const from = [{ account: 'a' }];
      await client.send({ id: `order-${n}`, amount: '9', from, to, labels: { n: `${n}` }, pending: n % 2 === 1 });
      if (n % 2 === 1) await client.postTransaction(`order-${n}`, { id: `capture-${n}` });
      expect((await client.reverseTransaction(`order-${n}`, { id: `refund-${n}`, amount: '3' })).result).toBe('ok');
    });
    await Promise.all(orders);
    await client.takeSnapshot();
    await client.close();
    await nodes.stop('n');
    pack(`orders-${partitions}`, join(nodes.folder, 'n'));
    await nodes.close();
  }
  await nodes.close();
}, 300_000);

test('folders: archive', async () => {
  const pay = (debitAccount: string, creditAccount: string, amount = '1') => ({ debitAccount, creditAccount, amount });
  const requests: Record<string, (client: LedgerClient) => Promise<readonly any[]>> = {
    transfer: async (client) => [await client.transfer({ id: 'transfer', ...pay('a', 'b') })],
    hold: async (client) => [await client.transfer({ id: 'hold', kind: 'pending', ...pay('a', 'd') })],
    post: async (client) => [await client.post('hold', { id: 'post' })],
    transaction: async (client) =>
      (await client.transaction({ id: 'one payer', transfers: [pay('a', 'b'), pay('a', 'c')] })).transfers,
    'multi-payer transaction': async (client) =>
      (await client.transaction({ id: 'two payers', transfers: [pay('a', 'b'), pay('d', 'c')] })).transfers,
    send: async (client) =>
      (await client.send({ id: 'send', amount: '3', from: [{ account: 'a' }], to: [{ account: 'd' }] })).transfers,
  };
  const balances = async (client: LedgerClient) =>
    (await Promise.all(ACCOUNTS.map((name) => client.balance(name)))).map(({ posted, available }) => [
      posted,
      available,
    ]);
  const archive = mkdtempSync(join(tmpdir(), 'archive-'));
  const nodes = new NodesInProcess({ partitions: '4', 'archive-url': archive });
  await nodes.start('old', new Rules(RULES_VERSIONS.slice(0, 4)));
  const client = await nodes.client('old');
  const past: [string, object][] = [];
  await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: '-100' })));
  expect((await client.transfer(pay('a', 'b', '101'))).result).toBe('insufficient_funds');
  for (const [name, request] of Object.entries(requests)) {
    const before = await balances(client);
    const [outcomes] = await Promise.all([request(client), request(client)]);
    const timestamp = Math.max(...outcomes.map((outcome) => outcome.timestamp));
    past.push([name, { before, after: await balances(client), timestamp, offset: outcomes[0]!.offset }]);
  }
  await nodes.stop('old');
  await client.close();
  await nodes.close();
  pack('archive', archive);
  save('archived-requests', past);
}, 300_000);

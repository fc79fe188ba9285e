/** Sends and conditions may use accounts in any partitions, and get the same results as with one partition. */
import { inspect } from 'node:util';
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { formatMinor } from '../../src/ledger/commands/amounts';
import { type Command } from '../../src/ledger/commands/commands';
import { type Condition, conditionsOfMember } from '../../src/ledger/commands/conditions';
import { formatId, type TransferId } from '../../src/ledger/commands/identifiers';
import { type BalanceView } from '../../src/ledger/reader';
import { type Outcome } from '../../src/partitions/ledger';
import { fullAccess } from '../../src/security/access';
import { ANONYMOUS } from '../../src/security/caller';
import { followUp } from '../../src/service/transactions/follow-up';
import { type DecidedTransaction, partiesOf } from '../../src/service/transactions/run-transaction';
import { send } from '../../src/service/transactions/send';
import { infoOf, type ItemError } from '../../src/service/ledger/item-error';
import { RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { TransferWrites } from '../../src/service/write';
import { createLedger, linked, openAccount, transfer } from '../ledger/ledger-under-test';
import { FlowDrawer } from '../ledger/money-flows/flow-drawer';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { InMemoryPartitions } from './in-memory-partitions';
import { testSize } from '../support/test-size';

const SEED = testSeed('LEDGER_SEED');
/** Set LEDGER_HISTORIES for a longer manual run. */
const CALLS = testSize(150, 400) * Number(process.env['LEDGER_HISTORIES'] ?? 1);
/** Of four partitions, a and e are in 0, d in 1, c in 2, and b in 3. */
const NAMES = [...'abcde'];
const FIELDS = {
  code: 0,
  user_data: '0',
  metadata: Buffer.alloc(0),
  effective_time: '0',
  force: false,
  return_balances: false,
  labels: [],
  dry_run: false,
};

type SendFields = Partial<Parameters<typeof send>[1]>;

/** A ledger whose accounts start with 10.00, and the service on top of it. */
class Flows extends InMemoryPartitions {
  private readonly services = {
    ledger: this.ledger,
    transfers: new TransferWrites(this.ledger, DEFAULT_LIMITS, new RefusalQuota()),
  };

  static async with(partitions: number): Promise<Flows> {
    const flows = new Flows(clusterOfSeed(partitions, SEED));
    opened.push(flows);
    // Posts are refunded in the order of their timestamps, so the partitions need a common clock.
    let time = flows.groups[0]!['time'];
    for (const group of flows.groups)
      Object.defineProperty(group, 'time', { get: () => time, set: (next) => (time = next) });
    await flows.submit(createLedger('USD'));
    await flows.submit(openAccount('bank', { min: 'none' }), ...NAMES.map((name) => openAccount(name)));
    await flows.submit(...NAMES.map((to) => pay(`fund ${to}`, 'bank', to, '10')));
    return flows;
  }

  send(fields: SendFields): Promise<DecidedTransaction> {
    const request = { ...FIELDS, conditions: [], ledger: '', pending: false, timeout_ms: '0', ...fields };
    return send(this.services, request as Parameters<typeof send>[1], context());
  }

  followUp(action: 'post' | 'void' | 'reverse', fields: object): Promise<DecidedTransaction> {
    return followUp(this.services, action, { ...FIELDS, ...fields } as Parameters<typeof followUp>[2], context());
  }

  /** Reads the balances by name. Handles differ between ledgers, so they are left out. */
  async balances(): Promise<Record<string, BalanceView>> {
    const { value } = await this.ledger.read({ level: 'LINEARIZABLE' }, 20_000, (reader) =>
      NAMES.map((name) => [name, { ...reader.balance(reader.account(name)!.handle)!, handle: 0 }] as const),
    );
    return Object.fromEntries(value);
  }
}

const opened: Flows[] = [];

afterEach(async () => {
  for (const flows of opened.splice(0)) {
    await flows.finish();
    expect(flows.errors).toEqual([]);
    for (const group of flows.groups) group['state'].assertInvariants();
  }
});

function context() {
  const budget = { stepMs: 20_000, graceMs: 0 };
  return { caller: ANONYMOUS, access: fullAccess(), quotaOwner: '', budget, receivedAt: performance.now() };
}

function pay(id: string, from: string, to: string, amount: string, ...tests: Omit<Condition, 'number'>[]): Command {
  const conditions = tests.map((test, i) => ({ ...test, number: i + 1 }));
  return { ...transfer({ id, from, to, amount }), ...(tests.length > 0 && { conditions }) };
}

function answerOf(outcome: Outcome | ItemError): string {
  if ('name' in outcome && !('info' in outcome)) return outcome.name;
  const { replayed, amountMoved, condition } = outcome as Exclude<Outcome, { name: string }>;
  return `${infoOf(outcome as ItemError).name} ${replayed} ${amountMoved} ${condition}`;
}

/** The legs of a refused request are left out, because their amounts cannot always be reproduced for a retry. */
function answersOf({ outcome, legs }: DecidedTransaction): string[] {
  const made = infoOf(outcome).name === 'ok' ? legs : [];
  return [answerOf(outcome), ...made.map((leg) => `${partiesOf(leg).join()} ${answerOf(leg.outcome)}`)];
}

interface Request {
  readonly text: string;
  /** @param conditions replace the conditions of the request */
  readonly run: (flows: Flows, conditions?: readonly Condition[]) => Promise<string[]>;
  /** Called if the request has succeeded, so that later requests can refer to it. */
  readonly made: () => void;
}

/** Draws requests with conditions that are close to the real balances, so that about half of them are met. */
class Requests {
  private readonly random = new SeededRandom(SEED);
  private readonly drawer = new FlowDrawer(this.random, NAMES);
  readonly transfers: TransferId[] = [];
  readonly sends: string[] = [];

  next(balances: Record<string, BalanceView>): Request {
    const { drawer, random } = this;
    const conditions = this.conditions(balances);
    const wire = (given = conditions) => given.map(({ account, test, value }) => ({ account, [test]: value }));
    const dice = random.next();
    if (dice < 0.55) {
      const commands = this.commands();
      const made = (): void => void this.transfers.push(...commands.flatMap((one) => ('id' in one ? one.id : [])));
      const withConditions = (given = conditions): Command[] =>
        commands.map((one, index) => ({ ...one, conditions: conditionsOfMember(given, index, commands.length) }));
      const run = async (flows, given) => (await flows.submit(...withConditions(given))).map(answerOf);
      return { text: inspect(withConditions(), { depth: 4 }), run, made };
    }
    const { id, amount, order } = drawer.send();
    const shared = { id: formatId(id), conditions: wire(), dry_run: random.chance(0.1) };
    if (dice < 0.8 || this.sends.length === 0) {
      const parties = { from: [...order.sources], to: [...order.destinations] };
      const fields = { ...shared, ...parties, amount: amount ?? 'all', pending: order.isPending } as SendFields;
      const made = (): void => void (shared.dry_run || this.sends.push(shared.id));
      const run = async (flows, given) => answersOf(await flows.send({ ...fields, conditions: wire(given) }));
      return { text: inspect(fields), run, made };
    }
    const action = drawer.pick(['post', 'void', 'reverse'] as const);
    const keepsRest = action === 'post' && amount !== undefined && random.chance(0.7);
    const fields = { ...shared, transaction: drawer.pick(this.sends.slice(-3)), amount, keep_rest: keepsRest };
    const run = async (flows, given) => answersOf(await flows.followUp(action, { ...fields, conditions: wire(given) }));
    return { text: `${action} ${inspect(fields)}`, run, made: () => undefined };
  }

  conditions(balances: Record<string, BalanceView>): readonly Condition[] {
    return Array.from({ length: this.random.below(3) }, (_, i) => this.condition(i + 1, balances));
  }

  private commands(): Command[] {
    const { drawer, random, transfers } = this;
    const size = random.chance(0.6) ? 1 : 2 + random.below(2);
    const members = Array.from({ length: size }, () => {
      const changes = transfers.length > 0 && random.chance(0.4);
      const command = changes ? drawer.change(drawer.pick(transfers.slice(-5))) : drawer.transfer();
      // A hold that expires would make the two ledgers differ by chance.
      const timeoutMs = command.timeoutMs && 1_000_000;
      return { ...command, timeoutMs };
    });
    return size === 1 && random.chance(0.8) ? members : linked(`of ${formatId(members[0]!.id)}`, ...members);
  }

  private condition(number: number, balances: Record<string, BalanceView>): Condition {
    const { drawer, random } = this;
    const [account, test] = [
      drawer.pick(NAMES),
      drawer.pick(['version', 'available_gte', 'posted_gte', 'posted_lte'] as const),
    ];
    const { version, available = 0n, posted } = balances[account]!;
    if (test === 'version') return { account, test, number, value: String(version + drawer.pick([0, 0, 0, 1, -1])) };
    const margin = BigInt(drawer.pick([0, 0, 1, -1, random.below(600) - 300]));
    return { account, test, number, value: formatMinor((test === 'available_gte' ? available : posted) + margin, 2) };
  }
}

test(`random requests (LEDGER_SEED=${SEED} npm test -- test/partitions/flows-across)`, async () => {
  const [one, four] = [await Flows.with(1), await Flows.with(4)];
  const requests = new Requests();
  const results = new Set<string>();
  for (let i = 0; i < CALLS; i++) {
    const { text, run, made } = requests.next(await one.balances());
    const [expected, answers] = [await run(one), await run(four)];
    const isRefused = (all: string[]): boolean => !all[0]!.startsWith('ok');
    expect([text, answers]).toEqual([text, expected]);
    if (i % 3 === 0) expect([text, await run(four)]).toEqual([text, await run(one)]);
    // A request that has used up its id gets the same response again, whatever the conditions of the retry are.
    const repeated = i % 3 === 0 ? await run(one) : [];
    if (repeated.some((answer) => answer.includes(' true '))) {
      const other = requests.conditions(await one.balances());
      expect([text, other, await run(four, other)]).toEqual([text, other, await run(one, other)]);
    }
    expect([text, await four.balances()]).toEqual([text, await one.balances()]);
    if (!isRefused(expected)) made();
    results.add(answers[0]!.split(' ')[0]!);
    if (i % 10 === 9)
      for (const flows of [one, four]) await flows.submit(pay(`more ${i}`, 'bank', NAMES[((i % 50) / 10) | 0]!, '20'));
  }
  expect([...results]).toEqual(expect.arrayContaining(['ok', 'condition_failed', 'insufficient_funds']));
}, 120_000);

test('a refund of holds that were posted together has its legs in the order of the holds', async () => {
  const refunds = [];
  for (const flows of [await Flows.with(1), await Flows.with(4)]) {
    const from = [...'bda'].map((account) => ({ account }));
    await flows.send({ id: 'held', amount: '30', from, to: [{ account: 'c' }], pending: true });
    await flows.followUp('post', { id: 'posted', transaction: 'held', conditions: [] });
    refunds.push(
      answersOf(await flows.followUp('reverse', { id: 'back', transaction: 'held', amount: '1', conditions: [] })),
    );
  }
  expect(refunds[0]).toHaveLength(4);
  expect(refunds[1]).toEqual(refunds[0]);
});

test('only one of several concurrent payments sees the same version of their payee', async () => {
  const flows = await Flows.with(4);
  const unchanged = { account: 'c', test: 'version', value: String((await flows.balances())['c']!.version) } as const;
  const results = await Promise.all([...'abd'].map((from) => flows.results(pay(from, from, 'c', '1', unchanged))));
  expect(results.flat().sort()).toEqual(['condition_failed', 'condition_failed', 'ok']);
});

/** Random transactions that create and change holds have the same effects on four partitions as on one. */
import { inspect } from 'node:util';
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { ResultCode, resultName } from '../../src/ledger/commands/result-codes';
import { originKey } from '../../src/ledger/in-flight-copy';
import { type LedgerReader } from '../../src/ledger/reader';
import { LedgerState } from '../../src/ledger/state';
import { type Outcome } from '../../src/partitions/ledger';
import { CommittedView } from '../../src/partitions/reads/committed-view';
import {
  adjust,
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
  update,
  voids,
} from '../ledger/ledger-under-test';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { InMemoryPartitions } from './in-memory-partitions';
import { testSize } from '../support/test-size';

const SEED = testSeed('LEDGER_SEED');
/** Set LEDGER_HISTORIES for a longer manual run. */
const HISTORIES = Number(process.env['LEDGER_HISTORIES'] ?? testSize(2, 4));
const CALLS = 120;
/** Of four partitions, a and e are in 0, d and h in 1, and c in 2. The accounts e and h have a maximum. */
const NAMES = [...'aedhc'];

function answerOf(outcome: Outcome): string {
  if (!('result' in outcome)) return outcome.name;
  return `${resultName(outcome.result)} ${outcome.replayed} ${outcome.amountMoved}`;
}

function balancesOf(reader: LedgerReader, withVersions = false): string {
  return NAMES.map((name) => {
    const { posted, debitsPending, creditsPending, version } = reader.balance(reader.account(name)!.handle)!;
    return `${name} ${posted}/${debitsPending}/${creditsPending}${withVersions ? ` v${version}` : ''}`;
  }).join(', ');
}

/** The copy for another node must find an account's incoming holds without going through those of all accounts. */
function expectCopiedHolds(state: LedgerState, handle: number): void {
  const { crossTransfers } = state['tables'];
  const expected = [...crossTransfers.pendingHolds()]
    .filter(({ isPayerSide }) => !isPayerSide)
    .map(({ hold, partition, start }) => [originKey(partition, start), state.reader.inFlight.hold(hold)] as const)
    .filter(([, { debit, credit }]) => debit === handle || credit === handle);
  const walk = jest.spyOn(crossTransfers, 'pendingHolds');
  expect(state.reader.inFlightCopy(new Set([handle])).incomingHolds).toEqual(new Map(expected));
  expect(walk).not.toHaveBeenCalled();
  walk.mockRestore();
}

class History {
  readonly partitions: InMemoryPartitions;
  readonly single = new LedgerUnderTest();
  readonly results = new Set<string>();
  private readonly ids: string[] = [];
  private commits = 0;
  private holds: string[] = [];
  private readonly sent: Command[][] = [];

  private readonly random: SeededRandom;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.partitions = new InMemoryPartitions(clusterOfSeed(4, seed));
  }

  async setUp(): Promise<void> {
    const accounts = NAMES.map((name) => openAccount(name, 'eh'.includes(name) ? { max: '0.4' } : {}));
    const funds = NAMES.map((to) => transfer({ id: `fund ${to}`, from: 'bank', to, amount: 25n }));
    for (const command of [createLedger('USD'), openAccount('bank', { min: 'none' }), ...accounts, ...funds]) {
      this.single.do(command);
      await this.partitions.submit(command);
    }
  }

  async step(): Promise<void> {
    const { random } = this;
    if (random.chance(0.05)) return this.call([update(this.pick(NAMES), { closed: random.chance(0.3) })]);
    if (this.sent.length > 0 && random.chance(0.1)) return this.call(this.pick(this.sent));
    const { reader } = this.single.state;
    this.holds = this.holds.filter((id) => reader.transferById(normaliseId(id)!)?.hold?.status === 'pending');
    const members = Array.from({ length: 1 + random.below(5) }, () => this.draw());
    const isAlone = members.length === 1 && random.chance(0.5);
    this.sent.push(isAlone ? members : linked(`transaction ${this.sent.length}`, ...members));
    await this.call(this.sent.at(-1)!);
  }

  stored(reader: LedgerReader): string[] {
    return this.ids.map((id) => {
      const { result, kind, amount, moved, hold } = reader.transferById(normaliseId(id)!) ?? {};
      const details = result === ResultCode.OK ? [amount, moved, hold?.status, hold?.amount] : [];
      return [id, result, kind, ...details].join();
    });
  }

  private draw(): Command {
    const { random } = this;
    const [id, amount] = [`t${this.ids.length}`, BigInt(1 + random.below(20))];
    const earlier = this.ids.at(-1);
    this.ids.push(id);
    if (this.holds.length === 0 || random.chance(0.4)) {
      const from = this.pick(NAMES);
      const options = { id, from, to: this.pick(NAMES.filter((name) => name !== from)), amount };
      if (this.holds.length > 2 || random.chance(0.4)) return transfer(options);
      this.holds.push(id);
      return pending(options);
    }
    const to = random.chance(0.03) ? earlier! : this.pick(this.holds);
    if (random.chance(0.02)) return reversal({ id, to: earlier! });
    if (random.chance(0.1)) return { ...adjust({ id, to }), timeoutMs: 600_000 } as Command;
    if (random.chance(0.65)) return adjust({ id, to, amount });
    const end = this.pick([post, voids]);
    return random.chance(0.6) ? end({ id, to }) : ({ ...end({ id, to, amount: 2n }), keepRest: true } as Command);
  }

  /** Makes the call on both ledgers. Before every commit, a read must show either all of the call or nothing. */
  private async call(commands: Command[]): Promise<void> {
    const { partitions, single } = this;
    const before = balancesOf(single.state.reader);
    const expected = single.do(...commands).map(answerOf);
    const after = balancesOf(single.state.reader);
    const seen = new Set<string>();
    const source = { partitionCount: 4, reader: (partition: number) => partitions.groups[partition]!.reader };
    for (const group of partitions.groups) {
      group.beforeCommit = () => {
        seen.add(balancesOf(new CommittedView(source)));
        this.expectSound(group['state']);
      };
    }
    const answers = (await partitions.submit(...commands)).map(answerOf);
    const others = [...seen].filter((balances) => balances !== before && balances !== after);
    const call = inspect(commands, { depth: 3, breakLength: Infinity, compact: true });
    const balances = balancesOf(new CommittedView(source));
    expect({ call, before, answers, others, balances }).toEqual({
      call,
      before,
      answers: expected,
      others: [],
      balances: after,
    });
    for (const [i, command] of commands.entries()) {
      if (commands.length > 1 && command.kind === 'refer' && command.action === 'adjust')
        this.results.add(expected[i]!.split(' ')[0]!);
    }
  }

  /** Checks only some of the states, because these checks take longer than the commits. */
  private expectSound(state: LedgerState): void {
    if (++this.commits % 2 === 0) state.assertInvariants();
    expectCopiedHolds(state, 1 + (this.commits % 7));
    if (this.commits % 101 === 0) expect(LedgerState.restore(state.snapshot()).hash()).toEqual(state.hash());
  }

  private pick<T>(values: readonly T[]): T {
    return values[this.random.below(values.length)]!;
  }
}

test(`random changes of holds (LEDGER_SEED=${SEED} npm test -- test/partitions/hold-changes)`, async () => {
  const results = new Set<string>();
  for (let seed = SEED; seed < SEED + HISTORIES; seed++) {
    const history = new History(seed);
    const { partitions, single } = history;
    try {
      await history.setUp();
      for (let i = 0; i < CALLS; i++) await history.step();
      const { value } = await partitions.ledger.read({ level: 'LINEARIZABLE' }, 60_000, (reader) => [
        balancesOf(reader, true),
        history.stored(reader),
      ]);
      expect(value).toEqual([balancesOf(single.state.reader, true), history.stored(single.state.reader)]);
    } finally {
      await partitions.finish();
    }
    for (const result of history.results) results.add(result);
  }
  expect([...results]).toEqual(expect.arrayContaining(['ok', 'insufficient_funds']));
});

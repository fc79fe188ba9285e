/**
 * Random calls in which several requests cross partitions and depend on each other. Wherever docs/guarantees.md promises
 * the order of a batch, they get the outcomes of the model.
 */
import { encodeCommands } from '../../src/ledger/codecs/command-codec';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { type Command } from '../../src/ledger/commands/commands';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type Outcome } from '../../src/partitions/ledger';
import { yieldToEventLoop } from '../../src/platform/waiting';
import {
  adjust,
  createLedger,
  linked,
  openAccount,
  post,
  reversal,
  transfer,
  uuid,
  voids,
} from '../ledger/ledger-under-test';
import { expectEqual } from '../ledger/long-history/agreement';
import { contentOf, type ModelOutcome, textOf } from '../ledger/model/facts';
import { Model } from '../ledger/model/model';
import { checkpointFacts } from '../ledger/model/undo';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { FundedPartitions } from './funded-partitions';
import { remoteNodeOf } from './remote-node';
import { submitCommands, submitRecords } from '../support/ledger-writes';

const SEED = testSeed('LEDGER_SEED');
const OPTIONS = { subject: '', timeoutMs: 60_000 };
/** The accounts of each of four partitions. */
const ACCOUNTS = ['ae', 'dh', 'cg', 'bf'];
const NAMES = [...ACCOUNTS.join('')];
const partitionOf = (name: string): number => ACCOUNTS.findIndex((names) => names.includes(name));

interface Leg {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly isHold: boolean;
  readonly refersTo?: string;
  readonly command: Command;
}

interface Request {
  readonly kind: 'payment' | 'reference' | 'transaction' | 'retry';
  readonly legs: readonly Leg[];
  readonly commands: Command[];
}

const accountsOf = ({ legs }: Request): string[] => legs.flatMap(({ from, to }) => [from, to]);
const crosses = (request: Request): boolean => new Set(accountsOf(request).map(partitionOf)).size > 1;

/** Whether the two requests are independent, or the manual promises their order. */
function hasKnownOrder(earlier: Request, later: Request): boolean {
  const isOrdered = (a: Leg, b: Leg) =>
    partitionOf(a.from) === partitionOf(b.from) || b.refersTo === a.id || b.id === a.id;
  return (
    !accountsOf(earlier).some((name) => accountsOf(later).includes(name)) ||
    earlier.legs.some((a) => later.legs.some((b) => isOrdered(a, b)))
  );
}

class CallDrawer {
  private readonly earlier: Request[] = [];
  private count = 0;

  constructor(private readonly random: SeededRandom) {}

  /** Most payers of a call share a partition. A call of only payments with ids at home takes a route of its own. */
  call(): Request[] {
    const { random } = this;
    const [home, isPlain, size] = [random.below(4), random.chance(0.25), 3 + random.below(5)];
    const requests: Request[] = [];
    for (let tries = 0; tries < 50 && requests.length < size; tries++) {
      const payers = random.chance(0.8) ? home : random.below(4);
      const request = isPlain ? single('payment', this.payment(payers, true)) : this.request(payers);
      if (!requests.every((other) => hasKnownOrder(other, request))) continue;
      requests.push(request);
      if (request.kind !== 'retry') this.earlier.push(request);
    }
    return requests;
  }

  private request(payers: number): Request {
    const { random } = this;
    const [dice, recent] = [random.next(), this.earlier.slice(-5)];
    if (dice < 0.45 || recent.length === 0) return single('payment', this.payment(payers));
    if (dice < 0.75) return single('reference', this.reference(random.pick(random.pick(recent).legs)));
    if (dice < 0.82) return { ...random.pick(recent), kind: 'retry' };
    const legs = [this.payment(payers), this.payment(random.pick([payers, random.below(4)]))];
    return { kind: 'transaction', legs, commands: linked(this.id(), ...legs.map(({ command }) => command)) };
  }

  private payment(payers: number, isAtHome = this.random.chance(0.4)): Leg {
    const { random } = this;
    const from = random.pick([...ACCOUNTS[payers]!]);
    const to = random.pick(NAMES.filter((name) => name !== from));
    const flags = random.pick([0, 0, 0, TransferFlag.PENDING, TransferFlag.BALANCING]);
    const id = isAtHome ? uuid(4 * ++this.count + payers) : this.id();
    const command = transfer({ id, from, to, flags, amount: this.amount() });
    return { id, from, to, isHold: flags === TransferFlag.PENDING, command };
  }

  private reference({ id: to, from: payer, to: payee, isHold }: Leg): Leg {
    const id = this.id();
    const refer = isHold ? this.random.pick([post, post, voids, adjust]) : reversal;
    const hasAmount = refer === adjust || (refer !== voids && this.random.chance(0.4));
    const command = refer({ id, to, ...(hasAmount && { amount: this.amount() }) });
    const parties = isHold ? { from: payer, to: payee } : { from: payee, to: payer };
    return { id, ...parties, isHold: false, refersTo: to, command };
  }

  /** Two such amounts often exceed a limit that one of them keeps. */
  private amount(): bigint {
    return BigInt(this.random.pick([10, 30, 50, 70]));
  }

  private id(): string {
    return this.random.chance(0.5) ? `request-${++this.count}` : uuid(4 * ++this.count + this.random.below(4));
  }
}

function single(kind: Request['kind'], leg: Leg): Request {
  return { kind, legs: [leg], commands: [leg.command] };
}

const summaryOf = (outcomes: readonly Pick<ModelOutcome, 'result' | 'replayed' | 'amount'>[]): string =>
  outcomes.map(({ result, replayed, amount }) => `${result} ${replayed} ${amount}`).join();

function modelOutcomeOf(outcome: Outcome) {
  if (!('result' in outcome)) return { result: outcome.name, replayed: false, amount: 0n };
  return { ...outcome, result: resultName(outcome.result) };
}

/** Returns the outcomes that the request would have at the start of its call. */
function alone(model: Model, { commands }: Request): string {
  const { facts } = model;
  const [undo, groups] = [checkpointFacts(facts, commands.map(contentOf as never)), new Map(facts.groups)];
  const outcomes = model.applyAll(commands, 0, 1);
  undo();
  facts.groups = groups;
  return summaryOf(outcomes);
}

async function runCalls(seed: number, four: FundedPartitions, seen: Set<string>): Promise<void> {
  const [random, model] = [new SeededRandom(seed), new Model()];
  const [drawer, delays] = [new CallDrawer(random), new SeededRandom(~seed)];
  for (const command of [createLedger('USD'), ...NAMES.map((name) => openAccount(name, { min: '-1', max: '1' }))]) {
    model.applyAll([command], 0, 1);
    await four.submit(command);
  }
  expect(NAMES.map((name) => four.ledger.partitionOf(name))).toEqual(NAMES.map(partitionOf));
  for (const group of four.groups)
    group.beforeCommit = async () => {
      while (delays.chance(0.6)) await yieldToEventLoop();
    };
  for (let round = 0; round < 60; round++) {
    const requests = drawer.call();
    const atStart = requests.map((request) => alone(model, request));
    const expected = requests.map(({ commands }) => summaryOf(model.applyAll(commands, 0, 1)));
    const dependent = requests.filter((_, i) => expected[i] !== atStart[i] && requests.slice(0, i).some(crosses));
    for (const request of dependent) seen.add(`${crosses(request) ? 'crossing' : 'local'} ${request.kind}`);
    if (dependent.filter(crosses).length > 1) seen.add('several');
    const [node, commands] = [random.pick([four.ledger, remoteNodeOf(four)]), requests.flatMap((one) => one.commands)];
    const { outcomes } = await (random.chance(0.5)
      ? submitCommands(node, commands, OPTIONS)
      : submitRecords(node, [encodeCommands(commands)], commands.length, OPTIONS));
    const what = `call ${round} of seed ${seed}, ${textOf(requests.map(({ legs }) => legs))}`;
    expectEqual(summaryOf(outcomes.map(modelOutcomeOf)), expected.join(), what);
    const balances = model.facts.accounts.map(
      (one) => `${one.credits - one.debits}/${one.debitsHeld}/${one.creditsHeld}`,
    );
    expectEqual(await four.balances(...NAMES), balances, `the balances after ${what}`);
  }
}

test(`dependent requests of a call keep their order (LEDGER_SEED=${SEED} npm test -- dependent-calls)`, async () => {
  const seen = new Set<string>();
  for (let seed = SEED; seed < SEED + testSize(4, 40); seed++) {
    const four = new FundedPartitions(clusterOfSeed(4, seed));
    await runCalls(seed, four, seen).finally(() => four.finish());
  }
  const crossing = ['payment', 'reference', 'transaction', 'retry'].map((kind) => `crossing ${kind}`);
  expect([...seen]).toEqual(expect.arrayContaining([...crossing, 'local payment', 'several']));
});

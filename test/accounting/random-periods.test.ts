import { periodMovements } from '../../src/ledger/accounting/period-movements';
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId, type TransferId } from '../../src/ledger/commands/identifiers';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { LedgerState } from '../../src/ledger/state';
import { Tables } from '../../src/ledger/tables/tables';
import { EXPIRE, LedgerUnderTest, packed, transfer, update, uuid } from '../ledger/ledger-under-test';
import { expectEqual, expectFacts, outcomeAt } from '../ledger/long-history/agreement';
import { expectBooks } from '../ledger/model/books-agreement';
import { keyOf } from '../ledger/model/facts';
import { Model } from '../ledger/model/model';
import { recordsOf } from '../ledger/money-flows/flow-drawer';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { BOOKS_LEDGER, PeriodDrawer } from './period-drawer';

const SEED = testSeed('LEDGER_SEED');
/** Comparing the closed periods reads every transfer. A change would stay, so it is still found some batches later. */
const BOOKS_INTERVAL = 20;

/** Applies every batch to the state machine and to the model, and checks that no closed period has changed. */
class History {
  readonly model = new Model();
  readonly drawer: PeriodDrawer;
  /** Pairs of a kind of command and a result that it had. */
  readonly seen = new Set<string>();
  private readonly sent: Command[][] = [];
  private readonly made: TransferId[] = [];
  private readonly sends: TransferId[] = [];

  constructor(
    private readonly random: SeededRandom,
    readonly ledger = new LedgerUnderTest(),
  ) {
    this.model.rulesVersion = ledger.state.rulesVersion;
    this.drawer = new PeriodDrawer(random);
    this.submit(this.drawer.setUp());
  }

  step(): void {
    const { drawer, made, sends } = this;
    const dice = this.random.next();
    if (dice < 0.05) return this.submit([drawer.chart()]);
    if (dice < 0.13) return this.submit([drawer.close()]);
    if (dice < 0.16) return this.submit([drawer.seal()]);
    if (dice < 0.21) return this.submit([drawer.opening()]);
    if (dice < 0.42 || made.length === 0) return this.submit([drawer.transfer()]);
    if (dice < 0.48) return this.changeAfterClose();
    if (dice < 0.6) return this.submit([drawer.change(drawer.flows.pick(made.slice(-10)))]);
    if (dice < 0.66) return this.submit(drawer.transaction());
    if (dice < 0.76 || sends.length === 0) return this.send();
    if (dice < 0.85) return this.followUp(drawer.flows.pick(sends.slice(-4)));
    if (dice < 0.94) return this.submit(drawer.flows.pick(this.sent));
    if (dice < 0.97) return this.payByRow();
    this.ledger.wait(30_000);
    this.submit([EXPIRE, update('books:cleo', { closed: this.random.chance(0.3) })]);
  }

  submit(commands: Command[]): void {
    this.sent.push(commands);
    this.ledger.do(...commands);
    this.compare(commands);
  }

  /** `ledger-node verify` recomputes seals from these sums, so they must give the closing balances of the model. */
  expectSameMovements(): void {
    const movements = periodMovements(this.ledger.tables).get(BOOKS_LEDGER) ?? [];
    const balances = new Map<string, bigint>();
    for (const [i, close] of this.model.facts.ledgers.get(BOOKS_LEDGER)!.closes.entries()) {
      for (const [name, change] of movements[i]!) balances.set(name, (balances.get(name) ?? 0n) + change);
      expect(balances).toEqual(new Map(close.balances));
    }
  }

  private compare(commands: Command[]): void {
    const { model, ledger } = this;
    const { reader } = ledger.state;
    const { baseOffset, outcomes, time } = ledger.batches.at(-1)!;
    for (const [i, expected] of model.applyAll(commands, baseOffset, time).entries()) {
      const command = commands[i]!;
      expectEqual(
        outcomeAt(outcomes, i),
        expected,
        `outcome ${i} of the batch at offset ${baseOffset} (${command.kind})`,
      );
      const kind = command.kind === 'refer' ? command.action : command.kind;
      this.seen.add(`${kind} ${expected.replayed ? 'replayed' : expected.result}`);
      if (expected.result === 'ok' && 'id' in command && reader.transferById(command.id)) this.made.push(command.id);
    }
    expectFacts(reader, model.facts);
    if (ledger.batches.length % BOOKS_INTERVAL === 0) expectBooks(reader, model.facts);
    this.drawer.now = time;
  }

  private legsOf(transaction: TransferId) {
    return (this.ledger.state.reader.transactionById(transaction)?.members ?? [])
      .map((member) => member.transfer)
      .filter(({ result }) => result === ResultCode.OK)
      .map(({ id, debitAccount: debit, creditAccount: credit }) => ({ id: normaliseId(id)!, debit, credit }));
  }

  private changeAfterClose(): void {
    const { original, change } = this.drawer.withChanges();
    this.submit([original]);
    this.submit([this.drawer.close()]);
    for (let left = 3; left > 0; left--) this.submit([change()]);
  }

  private send(): void {
    const request = this.drawer.send();
    this.submit(recordsOf(request));
    if (this.legsOf(request.id).length > 0) this.sends.push(request.id);
  }

  private followUp(transaction: TransferId): void {
    const { drawer, model } = this;
    const legs = this.legsOf(transaction);
    const action = model.facts.holdOf.has(keyOf(legs[0]!.id))
      ? drawer.flows.pick(['post', 'void'] as const)
      : 'reverse';
    this.submit(recordsOf(drawer.dated(drawer.flows.followUp(action, transaction, legs))));
  }

  /** A packed row has no effective time, and takes a path that does not look at the closes. */
  private payByRow(): void {
    const n = this.ledger.batches.length;
    this.ledger.rows([packed(n, 1, 2, 100n)]);
    this.compare([transfer({ id: uuid(n), from: 1, to: 2, amount: 100n })]);
  }
}

describe(`random charts and closes (LEDGER_SEED=${SEED})`, () => {
  test('have the outcomes of the model, and a closed period never changes', () => {
    const seen = new Set<string>();
    for (let run = 0; run < 20; run++) {
      const history = new History(new SeededRandom(SEED + run));
      const { ledger } = history;
      for (let step = 0; step < 60; step++) history.step();
      const [restored, next] = [LedgerState.restore(ledger.state.snapshot()), ledger.batches.length];
      for (let step = 0; step < 60; step++) history.step();
      ledger.replayOn(restored, next);
      expect([restored.hash(), ledger.replayed(7).hash()]).toEqual([ledger.state.hash(), ledger.state.hash()]);
      expectBooks(restored.reader, history.model.facts);
      history.expectSameMovements();
      for (const pair of history.seen) seen.add(pair);
    }
    const expected = [
      ...['transfer', 'post', 'reverse', 'split', 'close_period'].map((kind) => `${kind} period_closed`),
      ...['transfer', 'split', 'open_account'].map((kind) => `${kind} account_not_in_chart`),
      ...['set_chart', 'close_period', 'seal_period'].flatMap((kind) => [`${kind} ok`, `${kind} replayed`]),
      'close_period close_time_in_future',
    ];
    expect([...seen]).toEqual(expect.arrayContaining(expected));
  });

  test('are malformed under version 3 of the rules', () => {
    const history = new History(new SeededRandom(SEED), new LedgerUnderTest(new Tables(0), 3));
    const { drawer } = history;
    history.submit([drawer.chart(), drawer.close(), drawer.seal()]);
    expect([...history.seen].filter((pair) => pair.endsWith('malformed_record'))).toHaveLength(3);
  });
});

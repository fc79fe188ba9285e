import { type Command } from '../../../src/ledger/commands/commands';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { ResultCode, resultName } from '../../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../../src/ledger/reader';
import { type OutcomeRow } from '../../../src/ledger/records/outcome-row';
import { allowancesOf } from '../../../src/ledger/spending/allowances';
import { newPartitions } from '../../partitions/races/race';
import { World } from '../../partitions/races/world';
import { EXPIRE, LedgerUnderTest } from '../ledger-under-test';
import { expectEqual, expectFacts, outcomeAt } from '../long-history/agreement';
import { availableOf } from './conditions';
import { keyOf, textOf } from './facts';
import { Model } from './model';
import { leftOf } from './spending';
import { submitCommands } from '../../support/ledger-writes';

/** Builds a request for the ledger with this reader, because offsets and handles depend on the partitions. */
export type CommandsFor = (reader: LedgerReader) => Command[];

/** Gives each request to the model, to one partition and to four partitions, and throws an Error if they differ. */
export class ComparedLedgers {
  readonly one = new LedgerUnderTest();
  readonly four: World;
  /** The kinds of outcomes and the situations so far. */
  readonly seen = new Set<string>();
  readonly succeeded: Command[] = [];
  protected readonly model = new Model();

  /**
   * @param time the wall clock in microseconds
   * @param usesFour false leaves out the four partitions, which take most of the time. The requests stay the same.
   * @param keptRows how many rows of the four partitions stay in memory
   */
  constructor(
    protected time: number,
    private readonly usesFour: boolean,
    keptRows = 0,
  ) {
    this.four = new World(newPartitions({}, true, keptRows), 0);
  }

  /** Those of one partition and, if they are in use, of the four. */
  protected get readers(): LedgerReader[] {
    return this.usesFour ? [this.one.state.reader, this.four.ledger.reader] : [this.one.state.reader];
  }

  protected wait(ms: number): void {
    this.one.time = this.time += ms * 1000;
    this.four.setClock(this.time);
  }

  /** Releases the holds that are due. */
  protected async expireHolds(): Promise<void> {
    while (this.one.state.reader.countExpiredHolds(this.time, 1) > 0) this.applyToOne([EXPIRE]);
    if (this.usesFour) await this.four.run(this.four.answers([{ method: 'ExpireHolds', request: {} }]));
  }

  /** Resolves to the name of the first result. */
  protected async apply(commandsFor: CommandsFor): Promise<string> {
    const { one, four } = this;
    const sent = commandsFor(one.state.reader);
    const expected = this.applyToOne(sent);
    const accounts = this.accountsInModel();
    expectEqual(this.accountsIn(one.state.reader), accounts, () => `after ${textOf(sent)}`);
    if (this.usesFour) {
      const commands = commandsFor(four.ledger.reader).map((command) => this.withHandlesOfFour(command));
      const { outcomes } = await four.run(submitCommands(four.ledger, commands, { subject: '', timeoutMs: 8_000 }));
      await four.settle();
      const summary = (row: OutcomeRow) => [row.result, row.replayed, row.amount, row.effect];
      const what = (): string => `four partitions on ${textOf(commands)}`;
      expectEqual((outcomes as OutcomeRow[]).map(summary), expected.map(summary), what);
      expectEqual(this.accountsIn(four.ledger.reader), accounts, () => `the accounts of ${what()}`);
    }
    return resultName(expected[0]!.result);
  }

  private withHandlesOfFour(command: Command): Command {
    const converted = Object.entries(command).map(([field, value]) => {
      const account = value?.handle && this.one.state.reader.accountByHandle(value.handle);
      return [field, account ? { handle: this.four.ledger.reader.account(account.name)!.handle } : value];
    });
    return Object.fromEntries(converted);
  }

  private applyToOne(commands: Command[]): OutcomeRow[] {
    const { one, model } = this;
    const rows = one.do(...commands);
    const { baseOffset, outcomes, time } = one.batches.at(-1)!;
    model.applyAll(commands, baseOffset, time).forEach((expected, i) => {
      expectEqual(outcomeAt(outcomes, i), expected, () => `outcome ${i} of ${textOf(commands)}`);
      this.seen.add(expected.hold !== 0 && expected.effect === 'none' ? 'late post' : expected.result);
    });
    if (rows[0]!.result === ResultCode.OK && !rows[0]!.replayed) this.succeeded.push(...commands);
    expectFacts(one.state.reader, model.facts);
    return rows;
  }

  protected accountsIn(reader: LedgerReader): unknown[] {
    const { candidates } = reader.searchAccounts(1, 99, { ledger: undefined, prefix: '', labels: {}, overdrawn: true });
    if (candidates.length > 0) this.seen.add('overdrawn');
    const accounts = this.model.facts.accounts.map(({ name }) => reader.account(name)!);
    return accounts.map((account) => [
      account.name,
      candidates.some(({ name }) => name === account.name),
      allowancesOf(account, this.time).map(({ amountLeft, countLeft }) => [amountLeft, countLeft]),
      reader.openHolds(account.handle, { after: 0, limit: 999 }).transfers.map(({ id }) => keyOf(normaliseId(id)!)),
    ]);
  }

  private accountsInModel(): unknown[] {
    const { accounts, holds } = this.model.facts;
    return accounts.map((account) => [
      account.name,
      (availableOf(account) ?? 0n) < 0n,
      leftOf(account, this.time).map(({ amount, count }) => [
        amount && amount < 0n ? 0n : amount,
        count && Math.max(0, count),
      ]),
      holds
        .filter(({ status, debit, credit }) => status === 'pending' && [debit, credit].includes(account))
        .map(({ transfer }) => transfer),
    ]);
  }
}

type Drawn = Pick<ComparedLedgers, 'seen' | 'succeeded'>;

/** Lets several tests share what the history of a seed has drawn, without keeping its ledgers. */
export function oncePerSeed(run: (seed: number) => Promise<Drawn>): (seed: number) => Promise<Drawn> {
  const runs = new Map<number, Promise<Drawn>>();
  return (seed) => {
    if (!runs.has(seed))
      runs.set(
        seed,
        run(seed).then(({ seen, succeeded }) => ({ seen, succeeded })),
      );
    return runs.get(seed)!;
  };
}

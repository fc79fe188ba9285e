import { accessOf } from '../../../src/ledger/commands/definitions';
import { type TransferId, formatId, normaliseId } from '../../../src/ledger/commands/identifiers';
import { type OutcomeRow } from '../../../src/ledger/records/outcome-row';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { type LedgerReader, type TransferView } from '../../../src/ledger/reader';
import { resultingBalances } from '../../../src/ledger/resulting-balances';
import { allowancesOf } from '../../../src/ledger/spending/allowances';
import { timeZoneOf } from '../../../src/text/time-zones';
import { newPartitions } from '../../partitions/races/race';
import { World } from '../../partitions/races/world';
import { EXPIRE, LedgerUnderTest } from '../ledger-under-test';
import { expectEqual, expectFacts, outcomeAt } from '../long-history/agreement';
import { availableOf } from '../model/conditions';
import { keyOf, textOf } from '../model/facts';
import { Model } from '../model/model';
import { leftOf } from '../model/spending';
import { ControlDrawer, STEP_MS } from './control-drawer';
import { FieldDrawer } from './field-drawer';
import { recordsOf } from '../money-flows/flow-drawer';
import { type FollowUp, type SplitCommand } from '../../../src/ledger/commands/split-command';
import { MAX_TARGETS } from '../../../src/ledger/splits/split';
import { paymentsOf } from '../../../src/service/transactions/transaction-state';
import { type Command } from '../../../src/ledger/commands/commands';
import { SeededRandom } from '../../support/seeded-random';

/** Each is shortly before a change of daylight saving time, the end of a week and the end of a month. */
const STARTS = [
  ['2024-03-29T20:00:01Z', 'Europe/Berlin'],
  ['2026-10-31T01:00:01Z', 'America/Havana'],
] as const;

export const HISTORIES_IN_CI = 9;
export const STEPS_PER_HISTORY = 200;
/** Settings have many fields, but would crowd out the payments if they were drawn often later. */
const FIRST_SETTINGS = 20;
const STEPS_PER_DAY = 86_400_000 / STEP_MS;

/** Draws how many rows stay in memory, how fast time passes, and which kinds of requests are left out. */
function drawSettings(seed: number) {
  const random = new SeededRandom(~seed);
  const gapStart = random.next();
  return {
    keptRows: random.pick([0, 0, 256, Infinity]),
    /** With leaps, a hold outlives several periods of a spending limit. */
    leapDays: [[0], [1, 2], [2, 14, 61]][seed % 3]!,
    /** The dice that choose the kind of request never fall into this range. */
    gap: [gapStart, gapStart + random.pick([0, 0, 0.2])] as const,
  };
}

function transfersIn(reader: LedgerReader, transaction: TransferId): TransferView[] {
  return reader.transactionById(transaction)!.members.map(({ transfer }) => transfer);
}

/** Gives random requests to the model, to one partition, and to four partitions whose rows are all on disk. */
export class ControlHistory {
  readonly one = new LedgerUnderTest();
  readonly four: World;
  /** The kinds of outcomes so far. */
  readonly seen = new Set<string>();
  readonly succeeded: Command[] = [];
  private readonly model = new Model();
  private readonly random: SeededRandom;
  private readonly drawer: ControlDrawer;
  private readonly fields: FieldDrawer;
  private readonly sent: Command[][] = [];
  private readonly made: TransferId[] = [];
  private readonly transactions: TransferId[] = [];
  private readonly settings: ReturnType<typeof drawSettings>;
  private time: number;

  /** @param usesFour false leaves out the four partitions, which take most of the time. The requests stay the same. */
  constructor(
    seed: number,
    private readonly usesFour = true,
  ) {
    const [start, zone] = STARTS[seed % STARTS.length]!;
    this.time = Date.parse(start) * 1000;
    this.settings = drawSettings(seed);
    this.four = new World(newPartitions({}, true, this.settings.keptRows), 0);
    this.random = new SeededRandom(seed);
    this.drawer = new ControlDrawer(
      this.random,
      [zone, zone, 'UTC'].map((name) => timeZoneOf(name, this.time / 1000)!),
    );
    this.fields = new FieldDrawer(this.random, this.drawer, this.one);
  }

  async run(steps: number): Promise<void> {
    for (const command of this.drawer.setup()) await this.do(() => [command]);
    for (let i = 0; i < FIRST_SETTINGS; i++) await this.changeSetting();
    for (let i = 0; i < steps; i++) await this.step();
  }

  /** Everything that a lookup shows of the controls. */
  lookUpAll(reader: LedgerReader): unknown[] {
    const transfers = this.made.map((id) => {
      const { forced, balances, hold, labels } = reader.transferById(id)!;
      return [formatId(id), forced, balances, hold?.status, hold?.resolvedBy, hold?.changedBy, labels];
    });
    return [this.accountsIn(reader), transfers, this.transactions.map((id) => reader.transactionById(id)?.labels)];
  }

  private async step(): Promise<void> {
    const { drawer, made, random, transactions } = this;
    const [dice, { flows }] = [random.next(), drawer];
    if (dice > this.settings.gap[0] && dice < this.settings.gap[1]) return this.step();
    if (dice < 0.15 || transactions.length === 0) return this.submit(drawer.send());
    const holds = made.filter((id) => this.model.facts.holdOf.has(keyOf(id)));
    const target = flows.pick([...holds.slice(-4), made.at(-1)!]);
    const paid = made.filter((id) => this.model.facts.transfers.get(keyOf(id))!.moved > 0n).slice(-4);
    if (dice < 0.29) return this.submit([drawer.transfer()]);
    if (dice < 0.33) return this.submit([drawer.refund(flows.pick(paid) ?? target)]);
    if (dice < 0.46) return this.submit([drawer.change(target)]);
    if (dice < 0.51) return this.submit([drawer.clearing(this.endedHold(holds) ?? target)]);
    if (dice < 0.57) return this.submit(drawer.transaction(target));
    if (dice < 0.7) return this.followUp(flows.pick(transactions.slice(-3)));
    if (dice < 0.73) return this.label(flows.pick(transactions.slice(-3)));
    if (dice < 0.81) return this.expire();
    if (dice < 0.88) return this.changeSetting();
    const commands = dice < 0.94 ? flows.pick(this.sent) : [dice < 0.995 ? drawer.update() : drawer.chart()];
    return this.do(() => commands);
  }

  private changeSetting(): Promise<void> {
    const setting = this.fields.setting();
    return this.do(() => [setting]);
  }

  /** Draws the state first, because few holds are voided or expire. */
  private endedHold(holds: readonly TransferId[]): TransferId | undefined {
    const status = this.random.pick(['posted', 'voided', 'expired']);
    return holds.findLast((id) => this.model.facts.holdOf.get(keyOf(id))!.status === status);
  }

  private followUp(id: TransferId): Promise<void> {
    const { reader } = this.one.state;
    const transfers = transfersIn(reader, id);
    const legOf = (one: TransferView, leg: number) => ({
      id: normaliseId(one.id)!,
      leg,
      debit: one.debitAccount,
      credit: one.creditAccount,
    });
    const { members } = reader.transactionById(id, { oldestPosts: MAX_TARGETS })!;
    const holds = members.map(({ transfer }) => transfer).filter(({ hold }) => hold);
    const payments = transfers.flatMap((one, leg) => [...paymentsOf(reader, one)].map((paid) => ({ paid, leg })));
    const refundsPosts = holds.length > 0 && payments.length > 0 && this.random.chance(0.4);
    // The model tries every rounding, so it needs few legs. It does not know posts in the transaction of their hold.
    if (!refundsPosts || transfers.some(({ kind }) => kind === 'post'))
      return this.submit(this.drawer.followUp(holds.length > 0, id, transfers.map(legOf)));
    const legs = payments.sort((a, b) => a.paid.offset - b.paid.offset).map(({ paid, leg }) => legOf(paid, leg));
    const { request } = this.drawer.followUp(false, id, legs)[0] as SplitCommand;
    const listedHolds = holds.map((one) => ({ id: normaliseId(one.id)!, postCount: one.hold!.postCount! }));
    return this.submit(recordsOf({ ...request!, order: { ...(request!.order as FollowUp), listedHolds } }));
  }

  /** Changes the labels of a whole transaction, or of its first transfer. */
  private label(id: TransferId): Promise<void> {
    const [change, guard] = [this.fields.labelChange(), this.fields.guard()];
    return this.do((reader) => {
      const commands = transfersIn(reader, id).map(
        (one) => ({ kind: 'label_transfer', id: normaliseId(one.id)!, offset: one.offset, change }) as const,
      );
      if (guard) return [{ ...commands[0]!, guard }];
      return commands.map((command, index) => ({ ...command, group: { id, index, size: commands.length } }));
    });
  }

  private async submit(drawn: Command[]): Promise<void> {
    const { reader } = this.one.state;
    const commands = this.fields.payment(drawn);
    const meetings = commands.flatMap((command) => this.conditionsOnHolds(command));
    await this.do(() => commands);
    const { ids, transaction } = accessOf(commands);
    const made = ids.filter((id) => reader.transferById(id)?.result === ResultCode.OK);
    if (made.length === 0) return;
    for (const meeting of meetings) this.seen.add(meeting);
    this.sent.push(commands);
    this.made.push(...made);
    if (transaction) this.transactions.push(transaction);
    for (const { account: name, posted, available } of resultingBalances(made.map((id) => reader.transferById(id)!))) {
      const account = this.model.facts.accounts.find((one) => one.name === name)!;
      expectEqual(
        [posted, available],
        [account.credits - account.debits, availableOf(account)],
        `the resulting balance of ${name}`,
      );
      this.seen.add('balances');
    }
  }

  /** Describes the conditions on the accounts of the hold that a command refers to, with the hold's present state. */
  private conditionsOnHolds(command: Command): string[] {
    if (command.kind !== 'refer') return [];
    const hold = this.model.facts.holdOf.get(keyOf(command.to));
    return (command.conditions ?? [])
      .filter(({ account }) => [hold?.debit.name, hold?.credit.name].includes(account))
      .map(({ test }) => `${test} on a hold that is ${hold!.status}`);
  }

  private async expire(): Promise<void> {
    this.advance();
    while (this.one.state.reader.countExpiredHolds(this.time, 1) > 0) this.applyToOne([EXPIRE]);
    if (this.usesFour) await this.four.run(this.four.answers([{ method: 'ExpireHolds', request: {} }]));
  }

  private advance(): void {
    const leap = this.random.chance(0.1) ? this.random.pick(this.settings.leapDays) * STEPS_PER_DAY : 0;
    this.one.time = this.time += (leap + 1 + this.random.below(5)) * STEP_MS * 1000;
    this.four.setClock(this.time);
  }

  private async do(commandsFor: (reader: LedgerReader) => Command[]): Promise<void> {
    const { one, four } = this;
    this.advance();
    const expected = this.applyToOne(commandsFor(one.state.reader));
    if (!this.usesFour) return;
    const commands = commandsFor(four.ledger.reader).map((command) => this.withHandlesOfFour(command));
    const { outcomes } = await four.run(four.ledger.submit(commands, { subject: '', timeoutMs: 8_000 }));
    await four.settle();
    const summary = (row: OutcomeRow) => [row.result, row.replayed, row.amount, row.effect];
    expectEqual(
      (outcomes as OutcomeRow[]).map(summary),
      expected.map(summary),
      `four partitions on ${textOf(commands)}`,
    );
    const accounts = this.accountsInModel();
    for (const { reader } of [one.state, four.ledger])
      expectEqual(this.accountsIn(reader), accounts, `after ${textOf(commands)}`);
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
      expectEqual(outcomeAt(outcomes, i), expected, `outcome ${i} of ${textOf(commands)}`);
      this.seen.add(expected.hold !== 0 && expected.effect === 'none' ? 'late post' : expected.result);
    });
    if (rows[0]!.result === ResultCode.OK && !rows[0]!.replayed) this.succeeded.push(...commands);
    expectFacts(one.state.reader, model.facts);
    return rows;
  }

  private accountsIn(reader: LedgerReader): unknown[] {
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

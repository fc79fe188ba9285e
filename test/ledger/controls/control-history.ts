import { accessOf } from '../../../src/ledger/commands/definitions';
import { type TransferId, formatId, normaliseId } from '../../../src/ledger/commands/identifiers';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { type LedgerReader, type TransferView } from '../../../src/ledger/reader';
import { resultingBalances } from '../../../src/ledger/resulting-balances';
import { timeZoneOf } from '../../../src/text/time-zones';
import { expectEqual } from '../long-history/agreement';
import { type CommandsFor, ComparedLedgers } from '../model/compared-ledgers';
import { availableOf } from '../model/conditions';
import { keyOf } from '../model/facts';
import { ControlDrawer, STEP_MS } from './control-drawer';
import { FieldDrawer } from './field-drawer';
import { recordsOf } from '../money-flows/flow-drawer';
import { type FollowUp, type SplitCommand } from '../../../src/ledger/commands/split-command';
import { MAX_TARGETS } from '../../../src/ledger/splits/split';
import { paymentsOf } from '../../../src/service/transactions/transaction-state';
import { type Command } from '../../../src/ledger/commands/commands';
import { SeededRandom } from '../../support/seeded-random';

/** Each is shortly before a change of daylight saving time, the end of a week and the end of a month. */
export const STARTS = [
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

/** Draws requests of every kind, with every field of the rules up to version 7. */
export class ControlHistory extends ComparedLedgers {
  private readonly random: SeededRandom;
  private readonly drawer: ControlDrawer;
  private readonly fields: FieldDrawer;
  private readonly sent: Command[][] = [];
  private readonly made: TransferId[] = [];
  private readonly transactions: TransferId[] = [];
  private readonly settings: ReturnType<typeof drawSettings>;

  /** @param usesFour see ComparedLedgers */
  constructor(seed: number, usesFour = true) {
    const [[start, zone], settings] = [STARTS[seed % STARTS.length]!, drawSettings(seed)];
    super(Date.parse(start) * 1000, usesFour, settings.keptRows);
    this.settings = settings;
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
    for (const timeZone of ['Europe/Paris', 'Europe/Paris', '-05:00', 'UTC']) {
      const command = { kind: 'set_time_zone', ledger: 'USD', timeZone, guard: this.fields.guard() } as const;
      await this.do(() => [command]);
    }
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

  private expire(): Promise<void> {
    this.advance();
    return this.expireHolds();
  }

  private advance(): void {
    const leap = this.random.chance(0.1) ? this.random.pick(this.settings.leapDays) * STEPS_PER_DAY : 0;
    this.wait((leap + 1 + this.random.below(5)) * STEP_MS);
  }

  private async do(commandsFor: CommandsFor): Promise<void> {
    this.advance();
    await this.apply(commandsFor);
  }
}

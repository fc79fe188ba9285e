import { hash } from 'node:crypto';
import { ACCOUNT_TYPES, type ChartEntry } from '../../../src/ledger/accounting/chart';
import { encodeCommand } from '../../../src/ledger/codecs/command-codec';
import { SideBit } from '../../../src/ledger/codecs/transfer-fields';
import { formatMinor } from '../../../src/ledger/commands/amounts';
import {
  type AccountRef,
  type ChangeGuard,
  type Command,
  type LimitSpec,
  type ReferringCommand,
  type TransferCommand,
} from '../../../src/ledger/commands/commands';
import { type Condition, CONDITION_TESTS, type ConditionTest } from '../../../src/ledger/commands/conditions';
import { type TransferId } from '../../../src/ledger/commands/identifiers';
import { type SplitRequest } from '../../../src/ledger/commands/split-command';
import { type LabelChange } from '../../../src/ledger/labels/labels';
import { type BalanceView } from '../../../src/ledger/reader';
import { payersOf } from '../../../src/ledger/splits/split';
import { encodeValues, RecordType } from '../../../src/log/chunk';
import { type SeededRandom } from '../../support/seeded-random';
import { createLedger, type LedgerUnderTest, openAccount } from '../ledger-under-test';
import { recordsOf } from '../money-flows/flow-drawer';
import { ACCOUNTS, type ControlDrawer } from './control-drawer';

type AnyTransfer = TransferCommand | ReferringCommand;

/** Accounts that a chart may allow a transfer to open. */
const GUESTS = ['guest:a', 'guest:b', 'guest:c'];
const HOUR = 3_600_000_000;

/** Replaces a third of the drawn text ids with UUIDs, which take other paths through the rules and the partitions. */
function respelled(id: TransferId): TransferId {
  const bytes = id.kind === 'text' ? hash('md5', id.text, 'buffer') : undefined;
  return bytes && bytes[0]! % 3 === 0 ? { kind: 'uuid', bytes } : id;
}

/** The service accepts a forced post only from a caller who may force its payer (docs/security.md). */
function isPost(request: AnyTransfer | SplitRequest['order']): boolean {
  return 'action' in request && request.action === 'post';
}

/**
 * Adds all other fields to the requests of ControlDrawer, and draws the rarer commands. It reads the ledger for handles,
 * and for conditions that only just pass or fail. drawn-fields.test.ts checks that nothing is left out.
 */
export class FieldDrawer {
  private names = 0;

  constructor(
    private readonly random: SeededRandom,
    private readonly controls: ControlDrawer,
    private readonly ledger: LedgerUnderTest,
  ) {}

  /** @param commands a transfer, a transaction or the records of a split, none of which has been sent */
  payment(commands: readonly Command[]): Command[] {
    const [first] = commands;
    if (first?.kind === 'split') {
      const request = this.split(first.request!);
      return recordsOf({ ...request, conditions: this.closeConditions(recordsOf(request)) ?? request.conditions });
    }
    const transfers = (commands as AnyTransfer[]).map((one) => this.transfer(one));
    const conditions = this.closeConditions(transfers);
    const isCheckedBy = (index: number, { test }: Condition) =>
      index === (test === 'version' ? 0 : commands.length - 1);
    return transfers.map((one, i) =>
      conditions ? { ...one, conditions: conditions.filter((condition) => isCheckedBy(i, condition)) } : one,
    );
  }

  /** Draws a command that moves no money. */
  setting(): Command {
    const dice = this.random.next();
    if (dice < 0.3) return this.update();
    if (dice < 0.55) return this.opening();
    if (dice < 0.8) return this.chart();
    if (dice < 0.95) return this.newLedger();
    return { kind: 'close_period', ledger: 'USD', before: this.ledger.time - HOUR, salt: this.random.bytes(32) };
  }

  labelChange(): LabelChange {
    const values = this.random.pick([[''], ['1', '☃'], [null], [null, '', '1']]);
    return Object.fromEntries(['order', 'zoë', 'note'].map((key) => [key, this.random.pick(values)]));
  }

  guard(): ChangeGuard | undefined {
    const { random } = this;
    return this.maybe({ key: random.bytes(24).toString('base64'), obeysLocks: random.chance(0.5) || undefined }, 0.5);
  }

  private transfer(drawn: AnyTransfer): AnyTransfer {
    const { random } = this;
    const { amount, group } = drawn;
    const isInMinorUnits = amount && 'text' in amount && random.chance(0.2);
    const varied = {
      ...drawn,
      ...this.details(),
      id: respelled(drawn.id),
      amount: isInMinorUnits ? { minor: BigInt(Math.round(Number(amount.text) * 100)) } : amount,
      debit: this.account(drawn.debit),
      credit: this.account(drawn.credit),
      group: group && { ...group, id: respelled(group.id) },
      importedTime: drawn.timeoutMs ? undefined : this.maybe(this.ledger.time - 2 * HOUR, 0.1),
      unforcedSides: drawn.force ? this.maybe(isPost(drawn) ? SideBit.credit : 1 + random.below(3)) : undefined,
    } as AnyTransfer;
    // Only a transfer of a transaction can refer to one whose id has not been respelled yet.
    if (varied.kind === 'refer') return { ...varied, to: group ? respelled(varied.to) : varied.to };
    if (!random.chance(0.1)) return varied;
    return { ...varied, ledger: 'USD', [random.pick(['debit', 'credit'])]: { name: random.pick(GUESTS) } };
  }

  private split(drawn: SplitRequest): SplitRequest {
    const { random } = this;
    const names = ACCOUNTS.filter((name) => !isPost(drawn.order) || !payersOf(drawn.order).includes(name));
    const unforcedAccounts = drawn.force ? this.maybe(new Set(names.filter(() => random.chance(0.4)))) : undefined;
    const listsRefusal = this.maybe(true, 0.5);
    return { ...drawn, ...this.details(), id: respelled(drawn.id), unforcedAccounts, listsRefusal };
  }

  private details() {
    const { random } = this;
    return {
      ...this.userFields(),
      ledger: this.maybe('USD') ?? '',
      code: this.maybe(random.pick([7, 2 ** 32 - 1])) ?? 0,
      effectiveTime: this.maybe(this.ledger.time + random.pick([-3, 3]) * HOUR, 0.1),
    };
  }

  private userFields(): { userData: bigint; metadata: Buffer } {
    const { random } = this;
    return {
      userData: this.maybe(random.pick([9n, 2n ** 64n - 2n])) ?? 0n,
      metadata: random.bytes(this.maybe(3) ?? 0),
    };
  }

  private account<Ref extends AccountRef | undefined>(ref: Ref): Ref | AccountRef {
    return ref && 'name' in ref && this.random.chance(0.15) ? { handle: this.ledger.handle(ref.name) } : ref;
  }

  /** Sometimes returns conditions on the accounts that the request changes. At most one fails, by the smallest amount. */
  private closeConditions(commands: readonly Command[]): Condition[] | undefined {
    const { random } = this;
    // Few requests succeed on a hold that has ended, so most of those that can get conditions of every kind.
    const mayBeLate = commands.some((one) => one.kind === 'refer' && one.force);
    if (!random.chance(mayBeLate ? 0.8 : 0.3)) return undefined;
    const [before, after] = [this.balances(), this.balancesAfter(commands)];
    const changed = [...after.keys()].filter((name) => after.get(name)!.version !== before.get(name)?.version);
    const count = (): number => Math.max(random.below(3), Number(mayBeLate));
    const tests = CONDITION_TESTS.flatMap((test) => new Array<ConditionTest>(count()).fill(test));
    const failing = random.chance(0.3) ? random.below(tests.length) : -1;
    return tests.map((test, i) => {
      const account = random.pick(changed.length > 0 && random.chance(0.9) ? changed : ACCOUNTS);
      const miss = i === failing ? 1 : 0;
      if (test === 'version')
        return { account, test, number: i + 1, value: `${(before.get(account)?.version ?? 0) + miss}` };
      const { posted, debitsPending, available = posted - debitsPending } = after.get(account)!;
      const exact =
        { available_gte: available, posted_less_holds_gte: posted - debitsPending }[test as string] ?? posted;
      const value = formatMinor(exact + BigInt(test === 'posted_lte' ? -miss : miss), 2);
      return { account, test, number: i + 1, value };
    });
  }

  private balances(): Map<string, BalanceView> {
    const { reader } = this.ledger.state;
    const accounts = [...ACCOUNTS, ...GUESTS].flatMap((name) => reader.account(name) ?? []);
    return new Map(accounts.map(({ name, handle }) => [name, reader.balance(handle)!]));
  }

  /** The dry run only aims the conditions. The model decides whether they are met. */
  private balancesAfter(commands: readonly Command[]): Map<string, BalanceView> {
    const unconditional = commands.map((one) =>
      one.kind === 'split'
        ? { ...one, request: one.request && { ...one.request, conditions: [] } }
        : { ...one, conditions: [] },
    );
    const payload = encodeValues(RecordType.Ledger, (unconditional as Command[]).map(encodeCommand));
    return this.ledger.state.dryRun(this.ledger.time, payload, () => this.balances());
  }

  private update(): Command {
    return {
      kind: 'update_account',
      account: this.account({ name: this.random.pick(['card:b', 'card:c', 'shop']) }),
      min: this.maybe(this.limit('-80'), 0.5),
      max: this.maybe(this.limit('300'), 0.5),
      closed: undefined,
      spendingLimits: this.maybe(this.limits(), 0.5),
      labels: this.labelChange(),
    };
  }

  private keepingLimits(guard: ChangeGuard | undefined): ChangeGuard | undefined {
    return guard && this.controls.rulesVersion >= 10 ? { ...guard, keepsLimits: this.maybe(true, 0.5) } : guard;
  }

  private opening(): Command {
    const labels = Object.entries(this.labelChange()).filter(([, value]) => value !== null);
    return {
      ...openAccount(`user:${this.names++}`, this.userFields()),
      min: this.limit('-1.5'),
      max: this.limit('8'),
      importedTime: this.maybe(this.ledger.time - HOUR),
      spendingLimits: this.maybe(this.limits(), 0.7),
      labels: labels.length > 0 ? Object.fromEntries(labels) : undefined,
      guard: this.keepingLimits(this.guard()),
    } as Command;
  }

  private chart(): Command {
    const { random } = this;
    const [type, locks] = [random.pick(ACCOUNT_TYPES), random.pick([0, 0, 0.7])];
    const entries = ['guest:a', 'guest:*', 'card:*', 'user:*'].map((pattern): ChartEntry => ({
      pattern,
      type: this.maybe(random.pick(ACCOUNT_TYPES)) ?? type,
      autoOpen: random.chance(0.8),
      defaultMinBalance: random.pick([undefined, 0n, -700n]),
      defaultMaxBalance: this.maybe(900n, 0.5),
      spendingLimits: this.maybe(this.limits(), 0.5),
      locked: this.maybe(true, locks),
    }));
    return { kind: 'set_chart', ledger: 'USD', strict: random.chance(0.3), revision: 0, entries, guard: this.guard() };
  }

  private newLedger(): Command {
    const { random } = this;
    const limits = { min: random.pick([undefined, -5n]), max: this.maybe(5n, 0.5) };
    const options = { scale: random.below(19), autoOpen: random.chance(0.5), rounding: random.below(2), ...limits };
    const timeZone = options.autoOpen ? 'Asia/Tokyo' : undefined;
    return { ...createLedger(`L${this.names++}`, options), timeZone };
  }

  private limit(text: string): LimitSpec {
    return this.random.pick<LimitSpec>([{ kind: 'default' }, { kind: 'none' }, { kind: 'given', text }]);
  }

  /** Returns pairs of limits for the same period, either of which may be the stricter one. */
  private limits() {
    const { random } = this;
    const limits = this.controls.limits().filter(() => random.chance(0.8));
    const twins = limits.slice(0, 4).map(({ amount, count, ...rest }) => ({
      ...rest,
      amount: amount && `${Number(amount) + random.pick([-1, 1])}`,
      count: count && count + random.pick([-1, 1]),
    }));
    return [...limits, ...twins].slice(0, 8);
  }

  private maybe<T>(value: T, probability = 0.3): T | undefined {
    return this.random.chance(probability) ? value : undefined;
  }
}

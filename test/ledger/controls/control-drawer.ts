import { CONDITION_TESTS } from '../../../src/ledger/commands/conditions';
import { type Destination } from '../../../src/ledger/commands/split-command';
import { FREEZES, SIDES } from '../../../src/ledger/commands/freezes';
import { type TransferId, normaliseId } from '../../../src/ledger/commands/identifiers';
import { TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { type TimeZone } from '../../../src/ledger/spending/calendar';
import { type SpendingLimit } from '../../../src/ledger/spending/spending-limits';
import { openAccount, createLedger, linked, update } from '../ledger-under-test';
import { FlowDrawer, type MadeLeg, recordsOf } from '../money-flows/flow-drawer';
import { type Command } from '../../../src/ledger/commands/commands';
import type { SeededRandom } from '../../support/seeded-random';

export const ACCOUNTS = ['bank', 'card:a', 'card:b', 'card:c', 'shop'];
/** Requests are whole steps apart and timeouts end between steps, so a few milliseconds never change a result. */
export const STEP_MS = 600_000;

/** Adds the controls to the requests of FlowDrawer. */
export class ControlDrawer {
  readonly flows: FlowDrawer;
  /** The requests use only what this version knows. */
  rulesVersion = Infinity;
  /** The changes with an idempotency key so far. */
  private readonly changes: Command[] = [];
  private transactions = 0;

  constructor(
    private readonly random: SeededRandom,
    private readonly zones: readonly TimeZone[],
    private readonly stepMs = STEP_MS,
  ) {
    this.flows = new FlowDrawer(random, ACCOUNTS);
  }

  setup(): Command[] {
    return [
      createLedger('USD'),
      openAccount('bank', { min: 'none' }),
      { ...openAccount('card:a', { min: 'none' }), spendingLimits: this.limits() } as Command,
      openAccount('card:b', { min: '-60' }),
      openAccount('card:c', { max: '20' }),
      openAccount('shop'),
      this.chart(),
    ];
  }

  chart(): Command {
    const entry = {
      pattern: 'card:*',
      type: 'liability',
      autoOpen: false,
      defaultMinBalance: 0n,
      defaultMaxBalance: undefined,
      spendingLimits: this.limits(),
      ...(this.usesRules6(0.3) && { locked: true }),
    } as const;
    // The second pattern matches the in-transit accounts, which must not be limited.
    return {
      kind: 'set_chart',
      ledger: 'USD',
      strict: false,
      revision: 0,
      entries: [entry, { ...entry, pattern: '*:*:*:*' }],
    };
  }

  update(): Command {
    const { flows } = this;
    const name = flows.pick(ACCOUNTS.slice(1));
    const change = flows.pick<object>([
      { frozen: flows.pick(FREEZES) },
      { spendingLimits: flows.pick([this.limits(), this.limits(), [], 'chart']) },
      update(name, { min: flows.pick(['0', '-2', '-60']), closed: this.random.chance(0.2) }),
    ]);
    const command = { ...update(name, { closed: false }), frozen: 'none', ...change } as Command;
    return this.usesRules6(0.8) ? this.guarded(command) : command;
  }

  /** Makes an update that of a tenant or of an administrator, or replaces it with a late attempt of an earlier one. */
  private guarded(command: Command): Command {
    const { changes, flows, random } = this;
    if (changes.length > 0 && random.chance(0.3)) {
      const earlier = flows.pick(changes);
      const otherContent = { key: `${earlier.guard!.key!.slice(0, -4)}AAAA` };
      return random.chance(0.7) ? earlier : { ...earlier, guard: otherContent };
    }
    const guard = { key: random.bytes(24).toString('base64'), obeysLocks: random.chance(0.5) || undefined };
    const lock = () => (guard.obeysLocks ? undefined : flows.pick([undefined, true, true, false]));
    if (this.rulesVersion >= 10) {
      Object.assign(guard, { keepsLimits: random.chance(0.5) || undefined });
      Object.assign(command, { keptSide: flows.pick([undefined, ...SIDES]) });
    }
    changes.push({ ...command, guard, freezeLocked: lock(), limitsLocked: lock() } as Command);
    return changes.at(-1)!;
  }

  private usesRules6(probability: number): boolean {
    return this.rulesVersion >= 6 && this.random.chance(probability);
  }

  transfer(): Command {
    const transfer = this.flows.transfer();
    const flags = transfer.flags | (this.random.chance(0.1) ? TransferFlag.BALANCING : 0);
    return this.withControls({ ...transfer, flags, timeoutMs: transfer.flags === 0 ? 0 : this.timeout() });
  }

  change(to: TransferId): Command {
    const change = this.flows.change(to);
    if (change.action === 'post' && this.usesRules6(0.2)) {
      const { debit, credit } = this.flows.transfer();
      return this.withControls({ ...change, to: normaliseId('offline')!, debit, credit }, 0.9);
    }
    const amount = change.amount && change.action === 'post' && this.random.chance(0.4) ? { text: '9' } : change.amount;
    return this.withControls({ ...change, amount, timeoutMs: change.timeoutMs && this.stepMs / 2 }, 0.5);
  }

  /** A forced post, which may follow the end of its hold. */
  clearing(to: TransferId): Command {
    const change = this.flows.change(to);
    return this.withControls({ ...change, action: 'post', timeoutMs: undefined } as const, 1);
  }

  refund(to: TransferId): Command {
    return this.withControls({
      ...this.flows.change(to),
      action: 'reverse',
      keepRest: false,
      timeoutMs: undefined,
    } as const);
  }

  transaction(to: TransferId): Command[] {
    const returnBalances = this.random.chance(0.3);
    const members = [this.transfer(), this.random.chance(0.3) ? this.change(to) : this.transfer(), this.transfer()];
    if (this.usesRules6(0.3)) {
      const hold = { ...this.flows.transfer(), flags: TransferFlag.PENDING, conditions: [] };
      const change = { ...this.flows.change(hold.id), conditions: [], timeoutMs: undefined };
      const cancels = change.amount === undefined || this.random.chance(0.6);
      const payment = { ...this.flows.transfer(), debit: hold.debit, credit: hold.credit, conditions: [] };
      members.splice(
        0,
        3,
        hold,
        cancels ? { ...change, action: 'void', amount: undefined, keepRest: false } : change,
        payment,
      );
    }
    return linked(`transaction-${this.transactions++}`, ...members.map((one) => ({ ...one, returnBalances })));
  }

  send(): Command[] {
    const { order, ...request } = this.flows.send();
    const keeps = this.random.pick([0, 0.3, 0.9]);
    const sources = order.sources.map((source) => ({ ...source, keep: this.maybe(['0', '2.5', '-30'], keeps) }));
    const destinations = this.destinations(order.destinations);
    return recordsOf(
      this.withControls({
        ...request,
        order: { ...order, sources, destinations, timeoutMs: order.isPending ? this.timeout() : 0 },
      }),
    );
  }

  followUp(isHeld: boolean, transaction: TransferId, legs: readonly MadeLeg[]): Command[] {
    const action = isHeld ? this.flows.pick(['post', 'post', 'void'] as const) : 'reverse';
    const request = this.withControls(this.flows.followUp(action, transaction, legs), 0.5);
    const share = this.usesRules6(0.3) && this.flows.pick(['1/2', '1/3', '1/1', '1/500']);
    const order = {
      ...request.order,
      ...(share && { share }),
      ...(this.usesRules6(0.3) && { inOrder: true as const }),
    };
    return recordsOf({ ...request, order, amount: share ? undefined : request.amount });
  }

  /** Adds fixed amounts and, if a destination takes the excess, maximums. Each new destination may have any position. */
  private destinations(drawn: readonly Destination[]): Destination[] {
    const { random } = this;
    const destinations = [...drawn];
    const add = (parts: () => Partial<Destination>): void => {
      for (let left = random.pick([0, 0, 1, 2]); left > 0; left--) {
        const destination = { account: random.pick(drawn).account, amount: undefined, share: undefined, ...parts() };
        destinations.splice(random.below(destinations.length + 1), 0, destination);
      }
    };
    add(() => ({ amount: random.pick(['0.01', '0.3']) }));
    if (!drawn.some(({ share }) => share === 'remaining')) return destinations;
    add(() => ({ max: random.pick(['0.5', '3', '6']) }));
    const caps = random.pick([0, 0.3, 0.9]);
    return destinations.map((one) =>
      one.share === 'remaining' ? one : { ...one, max: one.max ?? this.maybe(['0', '0.25'], caps) },
    );
  }

  limits(): SpendingLimit[] {
    const { flows, random } = this;
    const zone = flows.pick(this.zones);
    const limits: SpendingLimit[] = [
      { per: 'transaction', amount: '7.5', zone },
      { per: 'day', amount: flows.pick(['9', '15']), zone },
      { per: 'week', amount: '40', count: 12, zone: this.zones[0]! },
      { per: 'month', amount: '70', zone },
    ];
    return [{ per: 'day', count: 2 + random.below(4), zone }, ...limits.filter(() => random.chance(0.6))];
  }

  private withControls<T extends object>(request: T, forced = 0.15): T {
    const test = this.random.chance(0.1) && this.flows.pick(CONDITION_TESTS);
    const value = this.flows.pick(['0', test === 'version' ? '3' : '-10']);
    const conditions = test ? [{ account: this.flows.pick(ACCOUNTS), test, number: 1, value }] : [];
    return { ...request, conditions, force: this.random.chance(forced), returnBalances: this.random.chance(0.3) };
  }

  private timeout(): number {
    return this.flows.pick([0, 0.5, 0.5, 20.5]) * this.stepMs;
  }

  private maybe(choices: readonly string[], probability: number): string | undefined {
    return this.random.chance(probability) ? this.flows.pick(choices) : undefined;
  }
}

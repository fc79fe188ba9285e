import { TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { formatMinor, normaliseLimit } from '../../../src/ledger/commands/amounts';
import { type Command, type OpenAccountCommand, type TransferCommand } from '../../../src/ledger/commands/commands';
import { formatId } from '../../../src/ledger/commands/identifiers';
import {
  type Destination,
  type FollowUp,
  type Send,
  type Settlement,
  type Source,
  type SplitRequest,
} from '../../../src/ledger/commands/split-command';
import { timeZoneOf } from '../../../src/text/time-zones';
import { nameBeside } from '../../support/name-beside';
import { type SeededRandom } from '../../support/seeded-random';
import { STEP_MS } from '../controls/control-drawer';
import { adjust, createLedger, linked, openAccount, post, reversal, transfer, update } from '../ledger-under-test';
import { type Facts, type ModelAccount } from '../model/facts';
import { grantsOf } from '../model/grants';
import { FlowDrawer } from '../money-flows/flow-drawer';

export type SendRequest = SplitRequest & { readonly order: Send };
/** What a node finds out about the transaction of a follow-up. */
export type Listing = Pick<FollowUp, 'action' | 'transaction' | 'targets' | 'listedHolds' | 'isRecharge'>;

/** The first has no overdraft, the second a small one, and the third an unlimited one. The first two share a partition. */
export const OWNERS = ['anna', nameBeside('anna', 'ben'), 'cleo'] as const;
const DEBTS = ['fees', 'interest', 'principal'];
const STEP = STEP_MS * 1000;
const UTC = timeZoneOf('UTC', 0)!;

/** The legs of a transaction in one ledger: simple, with a fee, through an account, with two payers, in a circle, or delayed. */
const SHAPES = ['ab', 'ab ac', 'ab bc', 'ac bc', 'ab bc bd', 'ab ba', 'ab ac ba ba'];
const TRADERS = { USD: ['bank', 'fees', 'interest', 'principal'], JPY: ['yen:a', 'yen:b', 'yen:c', 'yen:d'] };

/** Draws requests with `up_to`, grants and amounts in one of several ledgers. It aims them with the model's state. */
export class CreditDrawer {
  private readonly flows: FlowDrawer;
  private names = 0;

  /** @param expiryOffsets how long after the start of a step a grant may expire, in microseconds */
  constructor(
    private readonly random: SeededRandom,
    private readonly facts: Facts,
    private readonly expiryOffsets: readonly number[],
  ) {
    this.flows = new FlowDrawer(random, ['bank', ...OWNERS, ...DEBTS]);
  }

  setup(): Command[][] {
    const ledgers = [createLedger('USD', { autoOpen: true }), createLedger('JPY', { scale: 0 }), createLedger('EUR')];
    const accounts = [
      ...TRADERS.USD.map((name) => openAccount(name, { min: 'none' })),
      ...TRADERS.JPY.map((name) => openAccount(name, { ledger: 'JPY', min: 'none' })),
      ...OWNERS.map((name, i) => openAccount(name, { min: ['0', '-5', 'none'][i]! })),
      openAccount('plan', { max: '30' }),
      openAccount('shop'),
    ];
    return [ledgers, accounts];
  }

  owner(): string {
    return OWNERS[this.random.pick([0, 0, 0, 1, 1, 2])]!;
  }

  /** Few values are drawn, so that priorities and expiries are often equal. */
  grant(owner: string, time: number): OpenAccountCommand {
    const { random } = this;
    const sibling = random.pick(grantsOf(this.facts, owner, time)) as ModelAccount | undefined;
    const soon = time + random.pick([-2, 4, 10, 20, 40, 80]) * STEP + random.pick(this.expiryOffsets);
    const expiresAt = random.chance(0.2) ? sibling?.grant!.expiresAt : soon;
    const limits = { min: this.maybe('0', 0.2), max: this.maybe('15', 0.1) };
    return {
      ...(openAccount(nameBeside(owner, `${owner}:${this.names++}`), limits) as OpenAccountCommand),
      spendingLimits: this.maybe(this.spendingLimits(), 0.1),
      grant: { owner, expiresAt, priority: random.pick([0, 50, 50, 50, 100]) },
    };
  }

  /** Every name is in the partition of its owner, because several partitions check that first. */
  flawedGrant(earlier: OpenAccountCommand, time: number): Command {
    const { random } = this;
    const terms = earlier.grant!;
    const named = (owner: string, stem: string): Command => ({
      ...this.grant(owner, time),
      name: nameBeside(owner, `${stem}${this.names++}`),
    });
    const otherOwner = terms.owner === OWNERS[0] ? OWNERS[1] : terms.owner;
    return random.pick<() => Command>([
      () => earlier,
      () => ({
        ...this.grant(terms.owner, time),
        min: random.pick([{ kind: 'none' }, { kind: 'given', text: '-3' }] as const),
      }),
      () => update(earlier.name, { min: random.pick(['none', '-3', '0']) }),
      () => ({ ...earlier, grant: undefined }),
      () => ({ ...earlier, grant: { ...terms, owner: otherOwner } }),
      () => ({ ...earlier, grant: { ...terms, priority: 51 } }),
      () => ({ ...earlier, grant: { ...terms, expiresAt: terms.expiresAt ? undefined : time } }),
      () => ({ ...(openAccount(OWNERS[1], { min: '-5' }) as OpenAccountCommand), grant: { ...terms, owner: 'anna' } }),
      () => this.grant(random.pick(['nobody', 'yen:a', earlier.name]), time),
      () => named(terms.owner, random.pick([terms.owner, `x${terms.owner}:`, 'other:'])),
    ])();
  }

  /** Pays off the owner's debt first, or funds the grant directly. */
  funding({ name, grant }: OpenAccountCommand): Command[] | SendRequest {
    if (this.random.chance(0.7)) return [this.payment('bank', name)];
    const destinations = [{ ...destinationOf(grant!.owner), upTo: '0' }, destinationOf(name, 'remaining')];
    return this.request([{ account: 'bank', max: undefined }], destinations, this.amount(), false);
  }

  /** Runs up a debt, holds money for or of an account, or funds it. */
  transfer(time: number): Command {
    const { random } = this;
    if (random.chance(0.5)) return this.payment(random.pick([...DEBTS, 'plan']), 'bank');
    const account = random.chance(0.5) ? random.pick(DEBTS) : this.ownerOrGrant(this.owner(), time);
    const flags = random.chance(0.5) ? TransferFlag.PENDING : 0;
    if (random.chance(0.7)) return this.payment('bank', account, flags);
    return { ...this.payment(account, 'bank', flags), force: this.maybe(true, 0.5) } as Command;
  }

  /** Blocks an account, or lifts a block, so that most sends still succeed. */
  update(time: number): Command {
    const { random } = this;
    const isBlocked = ({ closed, frozen = 'none', spendingLimits = [] }: ModelAccount): boolean =>
      closed || frozen !== 'none' || spendingLimits.length > 0;
    const blocked = this.facts.accounts.find((one) => isBlocked(one) && (!one.grant || random.chance(0.1)));
    if (blocked && random.chance(0.7))
      return { ...update(blocked.name, { closed: false }), frozen: 'none', spendingLimits: [] } as Command;
    return this.block(this.ownerOrGrant(this.owner(), time));
  }

  block(name: string): Command {
    const change = this.random.pick<object>([
      { closed: true },
      { closed: true },
      { frozen: 'debits' },
      { frozen: 'debits' },
      { frozen: this.random.pick(['credits', 'all']) },
      { spendingLimits: this.spendingLimits() },
    ]);
    return { ...update(name, {}), ...change };
  }

  /** Gives an owner a limit that a few sends use up. */
  dailyLimit(owner: string): Command {
    const limit = { per: 'day', amount: this.random.pick(['10', '30', '90']), count: this.maybe(6, 0.3), zone: UTC };
    return { ...update(owner, {}), spendingLimits: [limit] } as Command;
  }

  /** Spends a random amount of an owner's credits, or forces it out of one grant. */
  charge(account: string, isOwner: boolean, isPending: boolean): SendRequest {
    const from = [{ account, max: undefined, grants: isOwner || undefined }];
    const request = this.request(from, [destinationOf('shop', 'remaining')], this.amount(), isPending);
    return { ...request, conditions: [], force: request.force || !isOwner };
  }

  settlement(owner: string, reservation: Pick<Settlement, 'transaction' | 'targets' | 'reservedAt'>): SendRequest {
    const { order, ...request } = this.charge(owner, true, false);
    const settles: Settlement = {
      ...reservation,
      action: 'post',
      keepRest: false,
      perPayee: true,
      inheritedKeys: [],
      ...(this.random.chance(0.3) && { endedWithCapture: true }),
    };
    const force = this.random.chance(0.8);
    return { ...request, ledger: 'USD', force, unforcedAccounts: undefined, order: { ...order, settles } };
  }

  /** Pays a fixed amount into several debts with every kind of bound, which independent draws rarely combine. */
  instalment(): SendRequest {
    const debts = this.filled(DEBTS, 2).map((one) => ({ ...one, amount: '0.4', max: this.random.pick(['0.2', '2']) }));
    return this.request([{ account: 'bank', max: undefined }], [...debts, destinationOf('shop', 'remaining')], '5');
  }

  /** Buys a pack in a transaction, with or without a fee that the grant passes on. */
  purchase(grant: string): Command[] {
    const fee = transfer({ id: this.id(), from: grant, to: 'fees', amount: '0.01' });
    return linked(this.id(), this.payment('bank', grant), ...(this.random.chance(0.3) ? [fee] : []));
  }

  /** Sends a little from an account, and from the bank what that account does not pay. */
  namedFirst(account: string): SendRequest {
    const sources = [account, 'bank'].map((name) => ({ account: name, max: undefined }));
    return { ...this.request(sources, [destinationOf('shop', 'remaining')], '0.5'), conditions: [] };
  }

  /** The send with which `ledger sweep` empties a grant. */
  sweep(account: string, version: number): SendRequest {
    const request = this.request([{ account, max: undefined }], [destinationOf('fees', 'remaining')], undefined, false);
    return {
      ...request,
      force: false,
      unforcedAccounts: undefined,
      conditions: [{ account, test: 'version', value: String(version), number: 1 }],
    };
  }

  /** Pays the account `interest`, which passes a fee on, and has two parts of the money on hold. */
  delayedSale(): Command[] {
    const hold = (payee: string) => ({
      ...this.payment('interest', payee, TransferFlag.PENDING),
      timeoutMs: this.random.pick([0, 2.5, 90.5]) * STEP_MS,
    });
    const holds = ['bank', this.random.pick(['bank', 'principal'])].map(hold);
    const sale = transfer({ id: this.id(), from: 'bank', to: 'interest', amount: '15' });
    return linked(this.id(), sale, this.payment('interest', 'fees'), ...holds);
  }

  refund({ id: to }: TransferCommand): Command {
    const refund = reversal({ id: this.id(), to: formatId(to), amount: this.maybe(this.amount(), 0.8) });
    return { ...refund, force: this.maybe(true, 0.3) } as Command;
  }

  /** Raises or lowers a hold, or posts it with force. */
  holdChange(to: string): Command {
    const fields = { id: this.id(), to, amount: this.amount() };
    return this.random.chance(0.7) ? adjust(fields) : ({ ...post(fields), force: true } as Command);
  }

  /** Sends all that an owner and its grants have, or some of it if the owner has no minimum. */
  spendAll(owner: string, isPending: boolean): SendRequest {
    const keep = owner === OWNERS[1] ? this.random.pick(['0', '-5']) : undefined;
    const from = [{ account: owner, max: undefined, keep, grants: true as const }];
    const request = this.request(
      from,
      [destinationOf('bank', 'remaining')],
      owner === OWNERS[2] ? '40' : undefined,
      isPending,
    );
    return { ...request, conditions: [] };
  }

  /** The node has not listed the grants of the request yet. */
  send(owner: string | undefined, time: number): SendRequest {
    const { random } = this;
    const sources: Source[] = [];
    const add = (source: Source): void => {
      if (!sources.some(({ account }) => account === source.account))
        sources.splice(random.below(sources.length + 1), 0, source);
    };
    if (owner)
      add({ account: owner, max: undefined, keep: this.maybe(random.pick(['0', '1', '-2']), 0.2), grants: true });
    while (sources.length === 0 || random.chance(0.2)) {
      const account = random.chance(0.5) ? 'bank' : this.ownerOrGrant(owner ?? this.owner(), time);
      add({ account, max: this.maybe(this.amount(), 0.3), keep: this.maybe(random.pick(['0', '1', '-2']), 0.2) });
    }
    const payees = [...DEBTS, 'plan', this.ownerOrGrant(owner ?? this.owner(), time)].filter(
      (name) => !sources.some(({ account }) => account === name),
    );
    if (random.chance(0.15)) payees.unshift(random.pick([`new:${this.names++}`, `new:${this.names++}`, 'yen:a']));
    if (random.chance(0.25)) return this.request(sources, this.filled(payees, 1 + random.below(3)), undefined);
    const destinations = owner && random.chance(0.6) ? [destinationOf('shop', 'remaining')] : this.waterfall(payees);
    const request = this.request(sources, destinations, random.chance(0.07) ? undefined : this.amount(1_500));
    if (random.chance(0.25)) return { ...request, effectiveTime: time + random.pick([-60, -30, -10, 30]) * STEP };
    return random.chance(0.02) ? { ...request, ledger: random.pick(['EUR', 'UNKNOWN']) } : request;
  }

  /** A transaction in dollars and yen, or in dollars only, whose legs alternate between the ledgers. */
  exchange(): Command[] {
    const { random } = this;
    const holds = random.pick([0, 0, 1, 1, 0.6]);
    const [dollars, yen] = (['USD', 'JPY'] as const).map((code) => {
      const equal = this.maybe(BigInt(1 + random.below(900)), 0.4);
      return random
        .pick(SHAPES)
        .split(' ')
        .map((pair) => {
          const [from, to] = [...pair].map((letter) => TRADERS[code]['abcd'.indexOf(letter)]!);
          const amount = equal ?? BigInt(1 + random.below(900));
          const flags = random.chance(holds) ? TransferFlag.PENDING : 0;
          return transfer({ id: this.id(), from: from!, to: to!, amount, flags });
        });
    });
    const [queues, legs] = [random.chance(0.9) ? [dollars!, yen!] : [dollars!], new Array<Command>()];
    while (queues.some((queue) => queue.length > 0)) legs.push(...random.pick(queues).splice(0, 1));
    return linked(this.id(), ...legs);
  }

  /** A node defaults to `per_payee` if a grant has paid, and then refuses a forced post. */
  followUp(listing: Listing, ledgers: readonly string[], hasGrant: boolean): SplitRequest {
    const { random } = this;
    const dice = random.next();
    const code = random.pick(random.chance(0.08) ? ['EUR', 'JPY'] : ledgers);
    const amountLedger = dice < 0.75 && (ledgers.length > 1 || random.chance(0.3)) ? code : undefined;
    const minor = 1 + random.below(random.pick([5, 300, 300, 300, 1_200]));
    const isYen = (amountLedger ?? ledgers[0]) === 'JPY';
    const amount = dice < 0.75 ? String(minor / (isYen ? 1 : 100)) : undefined;
    const share = dice > 0.88 ? random.pick(['1/2', '1/3', '1/1']) : undefined;
    const keepRest = listing.action === 'post' && (amount ?? share) !== undefined && random.chance(0.6);
    const perPayee = this.maybe(true as const, hasGrant ? 0.8 : 0.25);
    const inOrder = perPayee ? undefined : this.maybe(true as const, hasGrant ? 0.6 : 0.25);
    const force = random.chance(0.15) && !(hasGrant && listing.action === 'post');
    return { ...this.shared(), force, amount, order: { ...listing, keepRest, share, inOrder, perPayee, amountLedger } };
  }

  /** Returns a request that differs from this one in a field of version 8, if it has one. */
  altered(request: SplitRequest): SplitRequest {
    const { order } = request;
    if (order.action !== 'send') {
      const isWhole = request.amount !== undefined && !request.amount.includes('.');
      const amountLedger = order.amountLedger && isWhole ? this.random.pick(['USD', 'JPY']) : order.amountLedger;
      return { ...request, order: { ...order, amountLedger } };
    }
    const at = order.destinations.findLastIndex(({ upTo }) => upTo !== undefined);
    if (at >= 0) {
      const destinations = order.destinations.with(at, { ...order.destinations[at]!, upTo: '99' });
      return { ...request, order: { ...order, destinations } };
    }
    return { ...request, order: { ...order, sources: order.sources.map((one) => ({ ...one, grants: undefined })) } };
  }

  payment(from: string, to: string, flags = 0): Command {
    return transfer({ id: this.id(), from, to, amount: this.amount(), flags });
  }

  private request(
    sources: readonly Source[],
    destinations: readonly Destination[],
    amount: string | undefined,
    isPending = this.random.chance(0.35),
  ): SendRequest {
    const { random } = this;
    const timeoutMs = isPending ? random.pick([0, 0, 10.5, 90.5]) * STEP_MS : 0;
    const force = random.chance(0.15);
    return {
      ...this.shared(),
      amount,
      force,
      unforcedAccounts: force ? this.maybe(new Set([random.pick(sources).account]), 0.2) : undefined,
      ledger: random.pick(['', 'USD']),
      listsRefusal: this.maybe(true, 0.5),
      order: { action: 'send', sources, destinations, isPending, timeoutMs },
    };
  }

  /** Destinations with `up_to`, and for some a maximum. Each level is close to the account's balance. */
  private filled(payees: readonly string[], count: number): Destination[] {
    const { random } = this;
    const [rest, caps] = [[...payees], random.pick([0, 0.2, 0.9])];
    return payees.slice(0, count).map(() => {
      const [account] = rest.splice(random.chance(0.5) ? 0 : random.below(rest.length), 1);
      const { credits = 0n, debits = 0n } = this.facts.accounts.find(({ name }) => name === account) ?? {};
      const level = random.chance(0.3) ? 0n : credits - debits + BigInt(random.below(700) - 100);
      const upTo = normaliseLimit(formatMinor(level, 2), level < 0n ? 'min' : 'max')!;
      return { ...destinationOf(account!), upTo, max: this.maybe(random.pick(['0', '0.5', '2', '4']), caps) };
    });
  }

  /** Destinations with `up_to` of every kind, in any order with others and with the one that takes the excess. */
  private waterfall(payees: readonly string[]): Destination[] {
    const { random } = this;
    const kinds = [{}, {}, { share: '1/5' }, { amount: '0.4' }];
    const usual = random.pick(kinds);
    const destinations = this.filled(payees, 1 + random.below(3)).map((one) => ({
      ...one,
      ...(random.chance(0.7) ? usual : random.pick(kinds)),
    }));
    const others = [{ share: '1/3' }, { amount: '0.05' }, { max: '1' }].filter(() => random.chance(0.15));
    for (const other of [...others, { share: 'remaining' }])
      destinations.splice(random.below(destinations.length + 1), 0, { ...destinationOf('shop'), ...other });
    return destinations;
  }

  private ownerOrGrant(owner: string, time: number): string {
    const grants = grantsOf(this.facts, owner, time - 5 * STEP).map(({ name }) => name);
    return grants.length > 0 && this.random.chance(0.65) ? this.random.pick(grants) : owner;
  }

  private shared(): Omit<SplitRequest, 'order' | 'amount'> {
    const { conditions, ...fields } = this.flows.send();
    return {
      ...fields,
      conditions: this.random.chance(0.3) ? conditions : [],
      returnBalances: this.random.chance(0.4),
    };
  }

  private spendingLimits() {
    return [{ per: 'transaction', amount: '2', zone: UTC }] as const;
  }

  private amount(below = 1_000): string {
    return String((1 + this.random.below(below)) / 100);
  }

  private id(): string {
    return `credit-${this.names++}`;
  }

  private maybe<T>(value: T, probability: number): T | undefined {
    return this.random.chance(probability) ? value : undefined;
  }
}

function destinationOf(account: string, share?: string): Destination {
  return { account, amount: undefined, share };
}

import { type Command, type OpenAccountCommand, type TransferCommand } from '../../../src/ledger/commands/commands';
import { accessOf } from '../../../src/ledger/commands/definitions';
import { formatId, normaliseId, type TransferId } from '../../../src/ledger/commands/identifiers';
import { type SplitRequest } from '../../../src/ledger/commands/split-command';
import { grantTimeOf, withListedGrants } from '../../../src/ledger/grants/grant-listing';
import { spendableOf as shownSpendable } from '../../../src/ledger/grants/spendable';
import { type LedgerReader, type TransferView } from '../../../src/ledger/reader';
import { MAX_TARGETS } from '../../../src/ledger/splits/split';
import { fullAccess } from '../../../src/security/access';
import { withReleases } from '../../../src/service/ledger/delayed-refunds';
import { coverableSourcesOf, coversOf } from '../../../src/service/transactions/grant-covers';
import { paymentsOf } from '../../../src/service/transactions/transaction-state';
import { SeededRandom } from '../../support/seeded-random';
import { STEP_MS } from '../controls/control-drawer';
import { linked, openAccount, reversal, transfer, update } from '../ledger-under-test';
import { expectEqual } from '../long-history/agreement';
import { ComparedLedgers } from '../model/compared-ledgers';
import { keyOf } from '../model/facts';
import { grantsOf, spendableOf } from '../model/grants';
import { find } from '../model/transfers';
import { recordsOf } from '../money-flows/flow-drawer';
import { CreditDrawer, type Listing, OWNERS, type SendRequest } from './credit-drawer';
import { situationsOf, SPLIT_SITUATIONS } from './credit-situations';

export const CREDIT_HISTORIES_IN_CI = 12;
export const CREDIT_STEPS = 200;
const SETTLEMENTS = 6;
const START = Date.parse('2030-05-01T00:00:01Z') * 1000;
const STEP = STEP_MS * 1000;
/** One partition applies a step's request this long after the step begins, in microseconds. */
const BATCH_DELAY = 1_000;

const OPENED_DURING_SEND = 'a grant is opened during a send, and pays';
const FREED_PLACE = 'an expiry makes room for another grant';
const EXPIRY_REFUSES = 'an expired grant refuses a transfer that it could pay';
const CLOSED_PLACE = 'a closed grant makes room for another, and cannot be reopened';

/** The results and situations that a few histories reach together. */
export const CREDIT_SITUATIONS = [
  ...SPLIT_SITUATIONS,
  OPENED_DURING_SEND,
  FREED_PLACE,
  CLOSED_PLACE,
  EXPIRY_REFUSES,
  'exists_with_different_kind',
  'source_may_overdraw',
  'grant_overdrawn',
  'spendable',
  'grant_invalid',
  'too_many_grants',
  'exists_with_different_grant',
  'exists_with_different_transfers',
];

/** Draws a history of requests with grants and `up_to`, and lists the grants and the targets for them as a node does. */
export class CreditHistory extends ComparedLedgers {
  private readonly random: SeededRandom;
  private readonly drawer: CreditDrawer;
  private readonly openings: OpenAccountCommand[] = [];
  /** The splits whose id is used up, without their lists of grants. */
  private readonly decided: SplitRequest[] = [];
  private readonly transactions: TransferId[] = [];

  /** @param usesFour four partitions apply a request at a slightly different time, so no grant then expires that close to one */
  constructor(seed: number, usesFour = true) {
    const random = new SeededRandom(seed);
    super(START, usesFour, random.pick([0, 0, 256, Infinity]));
    this.random = random;
    this.drawer = new CreditDrawer(random, this.model.facts, usesFour ? [STEP / 2] : [BATCH_DELAY, BATCH_DELAY + 1]);
  }

  async run(steps: number): Promise<void> {
    for (const commands of this.drawer.setup()) await this.do(commands);
    for (let i = 0; i < 4; i++) await this.addGrant(this.drawer.owner());
    await this.continue(steps);
    await this.send(this.drawer.instalment());
    for (let i = 0; i < SETTLEMENTS; i++) await this.settleJob();
    await this.nameExpiredGrant();
    await this.refundDelayedSale();
    await this.reuseIds();
    await this.chargeTwoGrants();
  }

  async continue(steps: number): Promise<void> {
    for (let i = 0; i < steps; i++) await this.step();
  }

  /** Gives a new owner one grant too many, spends them all, and opens another when one has expired. */
  async reachLimit(): Promise<void> {
    const { drawer } = this;
    const [owner, expiry] = ['dora', this.time + 100.5 * STEP];
    const openings = Array.from({ length: 102 }, (_, i) => {
      const { name, grant } = drawer.grant(owner, this.time);
      const expiresAt = [expiry, START][i] ?? (i % 2 === 0 ? undefined : expiry + i * STEP);
      return { ...openAccount(name), grant: { ...grant!, expiresAt } } as OpenAccountCommand;
    });
    const [extra, unexpired] = [openings.pop()!, openings.toSpliced(1, 1)];
    await this.do([openAccount(owner)]);
    await this.do(openings);
    await this.do([extra]);
    const [{ name }, other] = [unexpired[1]!, drawer.grant(owner, this.time).name];
    const swap = [update(name, { closed: true }), { ...extra, name: other }, update(name, { closed: false })];
    const results: string[] = [];
    for (const command of swap) results.push(await this.do([command]));
    if (results.join() === 'ok,ok,too_many_grants') this.seen.add(CLOSED_PLACE);
    await this.do([update(other, { closed: true }), update(name, { closed: false })]);
    await this.do(unexpired.map(({ name }) => drawer.payment('bank', name)));
    const request = drawer.spendAll(owner, false);
    await this.send(request);
    this.wait(100 * STEP_MS);
    if ((await this.do([extra])) === 'ok') this.seen.add(FREED_PLACE);
    await this.retry(request);
  }

  /** Everything that lookups show of the grants. */
  lookUpAll(reader: LedgerReader): unknown[] {
    const terms = this.model.facts.accounts.map(({ name }) => [name, reader.account(name)?.grant]);
    const notes = this.transactions.map((id) => {
      const { names, balance } = reader.grantsOfSend(id) ?? {};
      return [formatId(id), names, balance?.posted, balance?.available, balance?.spendable];
    });
    return [this.accountsIn(reader), terms, notes, this.ownersIn(reader)];
  }

  private async step(): Promise<unknown> {
    const { drawer, random, decided, transactions } = this;
    const dice = random.next();
    if (dice < 0.12) return this.addGrant(drawer.owner());
    if (dice < 0.15) return this.do([drawer.flawedGrant(random.pick(this.openings), this.time)]);
    if (dice < 0.24) return this.do([drawer.transfer(this.time)]);
    if (dice < 0.32) return this.do([drawer.update(this.time)]);
    if (dice < 0.38 || transactions.length === 0) return this.exchange();
    if (dice < 0.47) return this.send(drawer.send(undefined, this.time));
    if (dice < 0.61) return this.send(drawer.send(drawer.owner(), this.time));
    if (dice < 0.63) return this.spendBesideBlock();
    if (dice < 0.65) return this.holdPastExpiry();
    if (dice < 0.68) return this.openDuringSend();
    if (dice < 0.71) return this.chargeBack();
    if (dice < 0.73) return this.spendWithinLimit();
    if (dice < 0.88) return this.followUp(random.pick(transactions.slice(random.pick([-2, -8]))));
    if (dice < 0.97 && decided.length > 0) return this.retry(random.pick(decided.slice(-20)));
    this.wait(random.pick([1, 20]) * STEP_MS);
    return this.expireHolds();
  }

  private async addGrant(owner: string): Promise<OpenAccountCommand> {
    const opening = this.drawer.grant(owner, this.time);
    this.openings.push(opening);
    await this.do([opening]);
    const funding = this.drawer.funding(opening);
    await (Array.isArray(funding) ? this.do(funding) : this.send(funding));
    return opening;
  }

  private async exchange(): Promise<void> {
    const commands = this.drawer.exchange();
    if ((await this.do(commands)) === 'ok') this.transactions.push(accessOf(commands).transaction!);
  }

  /** The node's list is that of the last batch, so it may have grants that have expired since. */
  private listed(request: SendRequest): SendRequest {
    const { reader } = this.one.state;
    const order = withListedGrants(request.order, reader, undefined, grantTimeOf(request));
    return { ...request, order: { ...order, ...this.coversFor(coverableSourcesOf(request)) } };
  }

  private coversFor(payers: readonly string[]): ReturnType<typeof coversOf> {
    const { reader } = this.one.state;
    return coversOf(
      reader,
      fullAccess(),
      payers.map((name) => reader.account(name)),
      false,
    );
  }

  private async send(request: SendRequest): Promise<void> {
    const result = await this.split(request, this.listed(request));
    expectEqual(result === 'grants_changed', false, 'whether a new list of grants is outdated');
  }

  /** Independent draws rarely block a funded grant and then send so much that it matters. */
  private async spendBesideBlock(): Promise<void> {
    const { drawer } = this;
    const owner = drawer.owner();
    const { name } = await this.addGrant(owner);
    await this.do([drawer.block(name), drawer.payment('bank', owner)]);
    await this.send(drawer.spendAll(owner, false));
  }

  /** Takes back a pack of which a part may be spent. */
  private async chargeBack(): Promise<unknown> {
    const { drawer, random } = this;
    const owner = drawer.owner();
    const { name } = await this.addGrant(owner);
    const purchase = drawer.purchase(name);
    if ((await this.do(purchase)) !== 'ok') return undefined;
    await this.send(drawer.spendAll(owner, random.chance(0.3)));
    if (random.chance(0.5)) return this.send(drawer.charge(name, false, random.chance(0.2)));
    return this.followUp(accessOf(purchase).transaction!, true);
  }

  /** Independent draws rarely force a send that names two grants. */
  private async chargeTwoGrants(): Promise<void> {
    const { drawer } = this;
    const grants = [await this.addGrant(drawer.owner()), await this.addGrant(drawer.owner())];
    const sources = grants.map(({ name }) => ({ account: name, max: undefined }));
    const request = drawer.charge(grants[0]!.name, false, false);
    await this.send({ ...request, amount: '0.1', order: { ...request.order, sources } });
  }

  /** Reserves credits of an owner with a daily limit, and changes or ends those holds. */
  private async spendWithinLimit(): Promise<void> {
    const { drawer, random } = this;
    const owner = drawer.owner();
    await this.addGrant(owner);
    await this.do([drawer.dailyLimit(owner)]);
    const request = drawer.charge(owner, true, true);
    await this.send(request);
    if (!this.transactions.includes(request.id)) return;
    await this.do([drawer.holdChange(random.pick(this.transfersOf(request.id)).id)]);
    await this.followUp(request.id);
    await this.send(drawer.charge(owner, true, false));
  }

  /** Reserves credits, may capture or void some or let them expire, and settles twice at a cost that may be higher. */
  private async settleJob(): Promise<void> {
    const { drawer, random } = this;
    const owner = drawer.owner();
    await this.addGrant(owner);
    const reservation = drawer.charge(owner, true, true);
    await this.send(reservation);
    if (!this.transactions.includes(reservation.id)) return;
    const reservedAt = this.one.time;
    if (random.chance(0.4)) await this.followUp(reservation.id);
    if (random.chance(0.3)) {
      this.wait(20 * STEP_MS);
      await this.expireHolds();
    }
    const targets = this.transfersOf(reservation.id).flatMap(({ id, hold, debitAccount, creditAccount }, leg) =>
      hold ? { id: normaliseId(id)!, leg, debit: debitAccount, credit: creditAccount } : [],
    );
    const settlement = drawer.settlement(owner, { transaction: reservation.id, targets, reservedAt });
    await this.send(settlement);
    await this.retry(settlement);
  }

  private async holdPastExpiry(): Promise<void> {
    const owner = this.drawer.owner();
    const { grant } = await this.addGrant(owner);
    const request = this.drawer.spendAll(owner, true);
    await this.send(request);
    this.wait(Math.max(0, Math.floor(((grant!.expiresAt ?? 0) - this.time) / STEP) - 1) * STEP_MS);
    if (this.transactions.includes(request.id)) await this.followUp(request.id);
  }

  /** Names a funded grant after its expiry in every way, each of which takes only a little. */
  private async nameExpiredGrant(): Promise<void> {
    const { drawer } = this;
    const [owner, expiresAt] = [drawer.owner(), this.time - STEP];
    const { name, grant } = drawer.grant(owner, this.time);
    const funding = transfer({ id: `fund ${name}`, from: 'bank', to: name, amount: '20' });
    await this.do([{ ...openAccount(name), grant: { ...grant!, expiresAt } } as Command, funding]);
    const pay = (id: string, fields: object): Command => ({
      ...transfer({ id: `${id} ${name}`, from: name, to: 'bank', amount: '0.1' }),
      ...fields,
    });
    if ((await this.do([pay('late', { effectiveTime: expiresAt })])) === 'insufficient_funds')
      this.seen.add(EXPIRY_REFUSES);
    for (const [i, fields] of [
      {},
      { flags: 1 },
      { effectiveTime: expiresAt - 1 },
      { force: true },
      { isLeg: true },
    ].entries())
      await this.do([pay(`way ${i}`, fields)]);
    await this.do([reversal({ id: `refund ${name}`, to: `fund ${name}`, amount: '0.1' })]);
    for (const effectiveTime of [undefined, undefined, expiresAt - 1])
      await this.send({ ...drawer.namedFirst(name), effectiveTime });
    await this.send(drawer.sweep(name, find(this.model.facts, { name })!.version));
  }

  /** Refunds the seller's transfer in parts, while holds delay that money or promise it to a third party. */
  private async refundDelayedSale(): Promise<void> {
    const sale = this.drawer.delayedSale();
    if ((await this.do(sale)) !== 'ok') return;
    for (let i = 0; i < 3; i++) {
      const refund = this.drawer.refund(sale[0] as TransferCommand);
      const [head] = withReleases([refund], this.one.state.reader)?.commands ?? [];
      const request = head?.kind === 'split' ? head.request : undefined;
      if (request) await this.do([{ ...refund, isUnplanned: true } as Command]);
      await (request ? this.split(request, request) : this.do([refund]));
      if (request && this.random.chance(0.5)) await this.split(request, request);
      await this.do([refund]);
    }
  }

  /** Gives a transfer the id of a split, and a send and a transaction the id of a transfer. */
  private async reuseIds(): Promise<void> {
    const { drawer, random } = this;
    const payment = drawer.payment('bank', 'shop') as TransferCommand;
    await this.do([payment, { ...payment, id: random.pick(this.decided).id }]);
    await this.send({ ...drawer.instalment(), id: payment.id });
    await this.do(linked(formatId(payment.id), drawer.payment('bank', 'fees'), drawer.payment('fees', 'shop')));
  }

  private async openDuringSend(): Promise<void> {
    const owner = this.drawer.owner();
    const request = this.drawer.send(owner, this.time);
    const outdated = this.listed(request);
    const { name } = await this.addGrant(owner);
    if ((await this.split(request, outdated)) !== 'grants_changed') return;
    await this.send(request);
    if (this.transfersOf(request.id).some((leg) => leg.debitAccount === name)) this.seen.add(OPENED_DURING_SEND);
  }

  /** A retry that lacks a grant which has paid is repeated with the grants of the stored send. */
  private async retry(original: SplitRequest): Promise<void> {
    const request = this.random.chance(0.2) ? this.drawer.altered(original) : original;
    const { order } = request;
    const first = order.action === 'send' ? this.listed({ ...request, order }) : request;
    if ((await this.split(request, first)) !== 'grants_changed' || order.action !== 'send') return;
    const paid = new Set(this.one.state.reader.grantsOfSend(request.id)!.names);
    for (const { account } of [...order.sources, ...order.destinations]) paid.delete(account);
    const listed = [...paid].map((account) => ({ account, max: undefined, isListed: true as const }));
    const result = await this.split(request, {
      ...request,
      order: { ...order, sources: [...order.sources, ...listed], covers: first.order.covers },
    });
    expectEqual(result === 'grants_changed', false, 'whether the grants of the stored send are enough for a retry');
  }

  private transfersOf(id: TransferId): TransferView[] {
    const { members = [] } = this.one.state.reader.transactionById(id, { oldestPosts: MAX_TARGETS }) ?? {};
    return members.map(({ transfer }) => transfer);
  }

  private followUp(transaction: TransferId, isForced = false): Promise<string> {
    const { reader } = this.one.state;
    const transfers = this.transfersOf(transaction);
    const holds = transfers.filter(({ hold }) => hold);
    const placeOf = ({ kind, offset }: TransferView): number => (kind === 'post' ? offset : -1);
    const payments = transfers
      .flatMap((one, leg) => [...paymentsOf(reader, one)].map((paid) => ({ paid, leg })))
      .sort((a, b) => placeOf(a.paid) - placeOf(b.paid));
    const idOf = ({ id }: TransferView): TransferId => normaliseId(id)!;
    // A node adds the order of the payees unless the request names a division.
    const isDefault = this.random.chance(0.8);
    const steps = isDefault ? reader.stepsOfSend(transaction, transfers[0]!.debitAccount) : undefined;
    const isRefundToGrant = (one: TransferView) => one.kind === 'reversal' && reader.account(one.creditAccount)!.grant;
    const isPaidDirectly = (name: string) => transfers.some((one) => one.moved > 0n && one.creditAccount === name);
    const refund: Listing = {
      ...(isDefault && transfers.some(isRefundToGrant) && { isRecharge: true }),
      action: 'reverse',
      transaction,
      targets: payments.map(({ paid, leg }) => ({
        id: idOf(paid),
        leg,
        step: steps?.[leg],
        debit: paid.creditAccount,
        credit: paid.debitAccount,
      })),
      ...(holds.length > 0 && {
        listedHolds: holds.map((one) => ({
          id: idOf(one),
          postCount: one.hold!.postCount!,
          ...(isPaidDirectly(one.debitAccount) && { debit: one.debitAccount, credit: one.creditAccount }),
        })),
      }),
    };
    const ofHolds: Listing = {
      action: this.random.pick(['post', 'post', 'post', 'void', 'void'] as const),
      transaction,
      targets: holds.map((one) => ({
        id: idOf(one),
        leg: transfers.indexOf(one),
        step: steps?.[transfers.indexOf(one)],
        debit: one.debitAccount,
        credit: one.creditAccount,
      })),
    };
    const listing = holds.length === 0 || (payments.length > 0 && this.random.chance(0.4)) ? refund : ofHolds;
    const ledgers = [...new Set(transfers.map(({ ledger }) => ledger!.code))];
    const hasGrant = transfers.some(({ debitAccount }) => reader.account(debitAccount)!.grant);
    const drawn = this.drawer.followUp(listing, ledgers, hasGrant);
    const force = isForced || drawn.force;
    const payers = force && listing === refund ? listing.targets.map(({ debit }) => debit) : [];
    const request = { ...drawn, force, order: { ...drawn.order, ...this.coversFor(payers) } };
    return this.split(request, request);
  }

  /** @param listed the request with its list of grants */
  private async split(request: SplitRequest, listed: SplitRequest): Promise<string> {
    const { facts } = this.model;
    const isRetry = facts.splits.has(keyOf(request.id));
    const result = await this.do(recordsOf(listed));
    for (const situation of situationsOf({ facts, time: this.one.time, request: listed, result, isRetry }))
      this.seen.add(situation);
    if (isRetry || !facts.splits.has(keyOf(request.id))) return result;
    this.decided.push(request);
    if (result === 'ok' && request.order.action !== 'send' && request.returnBalances) this.expectOwnerOf(request);
    const mayBeTakenBack = result === 'ok' && request.order.action === 'reverse' && request.order.perPayee;
    if (mayBeTakenBack && this.random.chance(0.3)) await this.followUp(request.id);
    if (result !== 'ok' || request.order.action !== 'send') return result;
    if (this.transfersOf(request.id).length > 0) this.transactions.push(request.id);
    const owner = request.order.sources.find(({ grants }) => grants)?.account;
    if (owner && request.returnBalances && this.transactions.includes(request.id))
      this.expectReturned(request.id, owner);
    return result;
  }

  private expectOwnerOf({ id, order }: SplitRequest): void {
    const { facts } = this.model;
    const paid = (order as Listing).targets.map((target) => facts.transfers.get(keyOf(target.id))!);
    const [owner] = [...paid.map(({ debit }) => debit!), ...paid.map(({ credit }) => credit!)].flatMap(
      ({ name, grant }) => grant?.owner ?? (grantsOf(facts, name, 0).length > 0 ? name : []),
    );
    if (owner !== undefined) this.expectReturned(id, owner);
    else expectEqual(this.one.state.reader.grantsOfSend(id), undefined, 'the note of a follow-up without grants');
  }

  private expectReturned(id: TransferId, name: string): void {
    const owner = find(this.model.facts, { name })!;
    const expected = [name, owner.credits - owner.debits, spendableOf(this.model.facts, owner, this.one.time)];
    for (const reader of this.readers) {
      const { account, posted, spendable } = reader.grantsOfSend(id)?.balance ?? {};
      expectEqual([account, posted, spendable], expected, `the owner's balance that ${formatId(id)} returns`);
    }
    this.seen.add('spendable');
  }

  private async do(commands: Command[]): Promise<string> {
    const { facts } = this.model;
    this.wait(STEP_MS);
    const result = await this.apply(() => commands);
    const expected = OWNERS.flatMap((name) => find(facts, { name }) ?? []).map((owner) => [
      grantsOf(facts, owner.name, this.one.time).map(({ name }) => name),
      spendableOf(facts, owner, this.one.time),
    ]);
    for (const reader of this.readers) expectEqual(this.ownersIn(reader), expected, 'what the owners can spend');
    return result;
  }

  private ownersIn(reader: LedgerReader): unknown[] {
    return OWNERS.flatMap((name) => reader.account(name) ?? []).map((owner) => {
      const { grants, spendable } = shownSpendable(reader, owner, this.one.time);
      return [grants.map(({ account }) => account.name), spendable];
    });
  }
}

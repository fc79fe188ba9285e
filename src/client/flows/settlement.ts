/**
 * Settles a reservation (docs/money-flows.md). The Python and Go clients make the same requests, so one client can repeat
 * another's call.
 *
 * The first request ends the reservation. It is a post, a void or, after the expiry, a send of the whole cost. All three
 * have the same transaction id, so the ledger accepts only one of them. That request has the cost as a label, so the ledger
 * also refuses a repeat with another cost. A second request sends what the post did not cover. A send that found nothing to
 * hold is settled like an expired one, and so is a reservation that partial captures have used up.
 *
 * The post is divided `per_payee`. Where an older division gives the same result, that one is used, so that the cluster
 * needs no rules version 8. The choice does not depend on the cluster, so a repeat after an upgrade makes the same request.
 */
import { formatMinor, minorFromText } from '../../ledger/commands/amounts';
import { derivedId } from '../../ledger/commands/derived-id';
import { formatId, normaliseId } from '../../ledger/commands/identifiers';
import { ClientReason, invalidArgument, LedgerError } from '../errors';
import {
  type BalanceView,
  type CallOptions,
  type GetTransactionOptions,
  type TransactionInput,
  type TransactionOutcome,
  type TransferOutcome,
  type TransferView,
} from '../types';
import {
  type FlowInput,
  type FlowOutcome,
  type FollowUpInput,
  type SendInput,
  type SettleInput,
  type Settlement,
  type TransactionView,
} from './flow-types';

const RELEASE_POLL_MS = 50;
const MAX_SEND_IDS = 100;
/** The refusals of a forced send that burn its id, and whose cause the caller can remove. */
const ACCOUNT_REFUSAL = /^(debit|credit)_account_(not_found|closed)$/;
const ALREADY_ENDED = /^pending_transfer_already_(posted|voided)$/;
/** The refusals of a repeated transfer whose flags are those of the original. */
const SAME_FLAGS = /^exists_with_different_(?!flags$)/;

type Outcome = FlowOutcome | TransactionOutcome;
type Division = NonNullable<FollowUpInput['divide']>;

/** The methods of `LedgerClient` that a settlement uses. */
interface Calls {
  balances(names: readonly string[], options: CallOptions): Promise<{ readonly balances: readonly BalanceView[] }>;
  getTransfer(id: string, options: GetTransactionOptions): Promise<TransferView>;
  getTransaction(id: string, options: GetTransactionOptions): Promise<TransactionView>;
  transaction(transaction: TransactionInput, options: CallOptions): Promise<TransactionOutcome>;
  send(send: SendInput, options: CallOptions): Promise<FlowOutcome>;
  post(
    id: string,
    input: { id: string; amount: string; keepRest: true },
    options: CallOptions,
  ): Promise<TransferOutcome>;
  postTransaction(id: string, input: FollowUpInput, options: CallOptions): Promise<FlowOutcome>;
  voidTransaction(id: string, input: FollowUpInput, options: CallOptions): Promise<FlowOutcome>;
}

export interface SettlementHost {
  /** Makes one call with the time that is left. */
  step<T>(call: (client: Calls, options: CallOptions) => Promise<T>): Promise<T>;
  sleep(ms: number): Promise<void>;
}

interface Reservation {
  /** The canonical id. */
  readonly id: string;
  readonly isTransaction: boolean;
  /** Empty if the reservation found nothing to hold. */
  readonly holds: readonly TransferView[];
  /** The minor units that the net payers still have on hold. */
  readonly held: bigint;
  readonly hasExpired: boolean;
}

/** The ledger of a settlement, with one of its payers and one of its payees. */
interface Route extends Pick<TransferView, 'debitAccount' | 'creditAccount' | 'ledger'> {
  readonly scale: number;
}

export async function settle(host: SettlementHost, id: string, input: SettleInput): Promise<Settlement> {
  if ((input.from === undefined) !== (input.to === undefined))
    throw invalidArgument('Give both from and to, or neither for a single hold.', { field: 'input.from' });
  const reservation = await findReservation(host, id, input);
  return new Settler(host, reservation, await routeOf(host, reservation, input), input).run();
}

class Settler {
  private readonly cost: bigint;
  private readonly details: FlowInput;
  private readonly parties: Pick<SendInput, 'from' | 'to' | 'ledger'>;

  constructor(
    private readonly host: SettlementHost,
    private readonly reservation: Reservation,
    private readonly route: Route,
    { cost, from, to, ...details }: SettleInput,
  ) {
    const { debitAccount, creditAccount, ledger, scale } = route;
    this.cost = costOf(cost, scale);
    this.parties = { from: from ?? [{ account: debitAccount }], to: to ?? [{ account: creditAccount }], ledger };
    const labels = { settles: reservation.id, settled_cost: this.format(this.cost) };
    if (Object.keys(labels).some((key) => details.labels?.[key] !== undefined))
      throw invalidArgument('The call itself sets the labels settles and settled_cost.', { field: 'input.labels' });
    this.details = { ...details, labels: { ...details.labels, ...labels } };
  }

  async run(): Promise<Settlement> {
    if (this.reservation.holds.length === 0) return this.sendWholeCost();
    this.checkBounds();
    const reserved = await this.reservedAmount();
    const covered = this.cost < reserved ? this.cost : reserved;
    const ending = await this.endReservation(covered, reserved);
    if (await this.isTooLate(ending)) {
      await this.untilReleased();
      return this.sendWholeCost();
    }
    if (ending.result !== 'ok') return this.settlement([ending], 0n, 0n);
    if (covered === this.cost) return this.settlement([ending], covered, 0n);
    const rest = await this.send('settle-rest', this.cost - covered).catch((error: unknown) => {
      throw error instanceof LedgerError ? partlySettled(error) : error;
    });
    return this.settlement([ending, rest], covered, rest.result === 'ok' ? this.cost - covered : 0n);
  }

  private async sendWholeCost(): Promise<Settlement> {
    const whole = await this.send('settle', this.cost);
    return this.settlement([whole], 0n, whole.result === 'ok' ? this.cost : 0n);
  }

  /** A post shrinks fixed amounts and bounds like shares, and the send of the rest would apply `amount` and `max` again. */
  private checkBounds(): void {
    const { held, hasExpired, holds } = this.reservation;
    if (held === 0n || hasExpired || this.cost === 0n || this.cost === held) return;
    const [isAbove, { from, to }] = [this.cost > held, this.parties];
    const bounded = to.find(({ amount, max, upTo }) => (amount ?? max ?? (isAbove ? undefined : upTo)) !== undefined);
    if (bounded) {
      const message = `The cost differs from what is on hold, so the amount, max or upTo of ${bounded.account} cannot apply to the whole cost. Nothing was charged. Void the reservation and send the cost, or give only shares.`;
      throw invalidArgument(message, { field: 'input.to' });
    }
    const capped = from.find(
      ({ account, max }) => max !== undefined && holds.some((one) => one.debitAccount === account),
    );
    if (capped && isAbove) {
      const message = `The cost is above what is on hold, and ${capped.account} would pay up to its max a second time. Nothing was charged. Leave out that source, or its max.`;
      throw invalidArgument(message, { field: 'input.from' });
    }
  }

  /** Returns what is on hold, or what an earlier call has posted, so that a repeat makes the same requests. */
  private async reservedAmount(): Promise<bigint> {
    const { held, holds } = this.reservation;
    if (held > 0n) return held;
    const earlier = await unlessMissing(
      this.host.step((client, options) => client.getTransaction(this.idOf('settle'), { ...options, pageSize: 1 })),
    );
    // Without an earlier post, the ledger refuses any amount, and its result says how the reservation has ended.
    return minorOf(earlier?.netTotals?.posted ?? '0') || minorOf(holds[0]!.hold!.amount) || 1n;
  }

  private async endReservation(covered: bigint, reserved: bigint): Promise<Outcome> {
    const { held, hasExpired, holds } = this.reservation;
    const equivalent = equivalentDivision(holds);
    if (equivalent !== undefined) return this.postOrVoid(covered, equivalent);
    if (covered < held && !hasExpired) return this.postOrVoid(covered, 'per_payee');
    // This post takes everything or is refused, unless it repeats an earlier one. That may have taken only a part.
    const outcome = await this.postOrVoid(covered, 'proportional');
    const mayRepeatPart = held === 0n && !hasExpired && this.cost === reserved;
    return mayRepeatPart && outcome.result === 'exists_with_different_transfers'
      ? this.postOrVoid(covered, 'per_payee')
      : outcome;
  }

  private postOrVoid(covered: bigint, divide: Division): Promise<Outcome> {
    const { id: reservation, isTransaction } = this.reservation;
    const request = { ...this.details, id: this.idOf('settle'), ...(covered > 0n && { amount: this.format(covered) }) };
    return this.host.step<Outcome>((client, options) => {
      if (isTransaction && covered === 0n) return client.voidTransaction(reservation, request, options);
      if (isTransaction) return client.postTransaction(reservation, { ...request, divide }, options);
      // A single transfer could not share its id with a send.
      const transfer = { ...request, kind: covered > 0n ? 'post' : 'void', pendingId: reservation } as const;
      return client.transaction({ id: request.id, transfers: [transfer] }, options);
    });
  }

  /** If it is too late for a post, the id may already belong to the send of an earlier call. */
  private async isTooLate({ result }: Outcome): Promise<boolean> {
    if (result === 'pending_transfer_expired') return true;
    // A void can get this refusal although another hold has timed out, which a lookup shows only after its release.
    if (ALREADY_ENDED.test(result)) await this.untilReleased();
    else if (result !== 'exists_with_different_transfers') return false;
    const { hasExpired, holds } = await this.reread();
    return hasExpired || this.areUsedUp(holds);
  }

  /**
   * Returns whether posts with `keep_rest` have used up the holds, so that none of them was meant as the last charge. A lookup
   * does not show that flag, but a repeat of the post compares it first, and cannot move anything.
   */
  private async areUsedUp(holds: readonly TransferView[]): Promise<boolean> {
    if (!(await this.hasEndedWithPost(holds))) return false;
    for (const { id, hold } of holds) {
      if (hold?.status !== 'posted') continue;
      const repeat = { id: hold.resolvedBy, amount: hold.amount, keepRest: true } as const;
      const { result } = await this.host.step((client, options) => client.post(id, repeat, options));
      if (result !== 'ok' && !SAME_FLAGS.test(result)) return false;
    }
    return true;
  }

  /** A void that came before the last post has only made the reservation smaller. */
  private async hasEndedWithPost(holds: readonly TransferView[]): Promise<boolean> {
    const statuses = new Set(holds.map(({ hold }) => hold?.status));
    if (!statuses.has('posted') || statuses.has('pending')) return false;
    if (!statuses.has('voided')) return true;
    let [lastPost, lastVoid] = [0, 0];
    for (const { hold } of holds) {
      const { timestamp } = await this.host.step((client, options) =>
        client.getTransfer(hold!.resolvedBy, { ...options, pageSize: 1 }),
      );
      if (hold!.status === 'posted') lastPost = Math.max(lastPost, timestamp);
      else lastVoid = Math.max(lastVoid, timestamp);
    }
    return lastVoid < lastPost;
  }

  /** The ledger releases a hold a moment after its expiry. Until then, a send could not use the reserved money. */
  private async untilReleased(): Promise<void> {
    const { id, isTransaction } = this.reservation;
    if ((await this.reread()).held === 0n) return;
    if (isTransaction) {
      // Other holds of the transaction may expire much later.
      const request = { id: this.idOf('settle-release') };
      await this.host.step((client, options) => client.voidTransaction(id, request, options));
    }
    while ((await this.reread()).held > 0n) await this.host.sleep(RELEASE_POLL_MS);
  }

  /**
   * An id that an earlier call has burnt can never pay, so the send moves on to the next one. All callers try the ids in
   * the same order and stop at the first that is not burnt, so only one of them can pay.
   */
  private async send(part: string, amount: bigint): Promise<FlowOutcome> {
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.sendOnce(attempt === 1 ? part : `${part}-${attempt}`, amount);
      if (!outcome.replayed || !ACCOUNT_REFUSAL.test(outcome.result) || attempt === MAX_SEND_IDS) return outcome;
    }
  }

  /** A cost of zero becomes a send of nothing, which still uses up the id. */
  private sendOnce(part: string, amount: bigint): Promise<FlowOutcome> {
    const { debitAccount, creditAccount, ledger } = this.route;
    const order =
      amount > 0n
        ? { ...this.parties, amount: this.format(amount), force: true }
        : { from: [{ account: debitAccount, max: '0' }], to: [{ account: creditAccount }], amount: 'all', ledger };
    return this.host.step((client, options) =>
      client.send({ ...this.details, ...order, id: this.idOf(part) }, options),
    );
  }

  private reread(): Promise<Reservation> {
    return readReservation(this.host, this.reservation.id, this.reservation.isTransaction);
  }

  private settlement(transactions: readonly Outcome[], posted: bigint, sent: bigint): Settlement {
    const { result, message, token } = transactions.at(-1)!;
    return {
      result,
      message: result.startsWith('exists_with_different_')
        ? `An earlier call to settle ${this.reservation.id} had another cost or other arguments. Only that call can be repeated.`
        : message,
      replayed: transactions.every(({ replayed }) => replayed),
      posted: this.format(posted),
      sent: this.format(sent),
      transactions,
      token,
    };
  }

  private idOf(part: string): string {
    return formatId(derivedId(normaliseId(this.reservation.id)!, part));
  }

  private format(minor: bigint): string {
    return formatMinor(minor, this.route.scale);
  }
}

/** Returns an older division that equals `per_payee` for every amount, if there is one. */
function equivalentDivision(holds: readonly TransferView[]): Division | undefined {
  const payees = new Set(holds.map(({ creditAccount }) => creditAccount));
  if (payees.size === 1 || holds.some(({ debitAccount }) => payees.has(debitAccount))) return 'in_order';
  return payees.size === holds.length ? 'proportional' : undefined;
}

/** Transfers and transactions have separate ids. Only a transaction needs `from`, so that decides which is tried first. */
async function findReservation(host: SettlementHost, id: string, { from }: SettleInput): Promise<Reservation> {
  const isTransaction = from !== undefined;
  const found =
    (await unlessMissing(readReservation(host, id, isTransaction))) ??
    (await readReservation(host, id, !isTransaction));
  if (found.isTransaction && from === undefined) {
    const message = `The reservation ${id} is a send or a transaction. Give from and to, for what it does not cover.`;
    throw invalidArgument(message, { field: 'input.from' });
  }
  return found;
}

/** Without a hold, only the parties can tell the ledger. Some may not exist yet, because the send can open them. */
async function routeOf(host: SettlementHost, reservation: Reservation, input: SettleInput): Promise<Route> {
  const [first] = reservation.holds;
  if (first) return { ...first, scale: scaleOf(first.hold!.amount) };
  const { from = [], to = [] } = input;
  const names = [...from, ...to].map(({ account }) => account);
  const { balances } = await host.step((client, options) => client.balances(names, options));
  const [payer, payee, known] = [from[0], to[0], balances.find(({ ledger }) => ledger !== '')];
  if (!payer || !payee || !known) {
    const message = `The reservation ${reservation.id} holds nothing, so from and to must name accounts, of which one exists.`;
    throw invalidArgument(message, { field: 'input.from' });
  }
  return {
    debitAccount: payer.account,
    creditAccount: payee.account,
    ledger: known.ledger,
    scale: scaleOf(known.posted),
  };
}

async function readReservation(host: SettlementHost, id: string, isTransaction: boolean): Promise<Reservation> {
  const found = await host.step<{ id: string; transfers: readonly TransferView[]; held: string | undefined }>(
    async (client, limits) => {
      const options = { ...limits, pageSize: 1 };
      if (isTransaction) {
        const transaction = await client.getTransaction(id, options);
        const { result, transfers, netTotals } = transaction;
        return {
          id: transaction.id,
          transfers,
          held: result === 'ok' && transfers.length === 0 ? '0' : netTotals?.held,
        };
      }
      const transfer = await client.getTransfer(id, options);
      const held = transfer.hold?.status === 'pending' ? transfer.hold.amount : '0';
      return { id: transfer.id, transfers: [transfer], held };
    },
  );
  const holds = found.transfers.filter(({ hold }) => hold);
  if ((holds.length === 0 && found.transfers.length > 0) || found.held === undefined)
    throw invalidArgument(`${id} is no reservation: it has placed no hold, or is in several ledgers.`, {
      field: 'reservation',
    });
  const hasExpired = found.transfers.some(({ hold }) => hold?.status === 'expired');
  return { id: found.id, isTransaction, holds, held: minorOf(found.held), hasExpired };
}

function unlessMissing<T>(lookup: Promise<T>): Promise<T | undefined> {
  return lookup.catch((error: unknown) => {
    if (error instanceof LedgerError && error.code === 'NOT_FOUND') return undefined;
    throw error;
  });
}

/** The ledger writes amounts with all their decimal places. */
function minorOf(amount: string): bigint {
  return BigInt(amount.replace('.', ''));
}

function scaleOf(amount: string): number {
  return amount.split('.')[1]?.length ?? 0;
}

/** The cost is checked here, because the ledger would notice a bad one only after the first request. */
function costOf(text: string, scale: number): bigint {
  const converted = minorFromText(text, scale, 'reject');
  if ('minor' in converted) return converted.minor;
  if (converted.error === 'amount_must_not_be_zero') return 0n;
  const message = `The cost must be a plain decimal of up to 38 digits and ${scale} decimal places, not "${text}".`;
  throw invalidArgument(message, { field: 'input.cost' });
}

/** Any other error would say that the call has had no effect. */
function partlySettled(cause: LedgerError): LedgerError {
  const message = `The reservation was posted, but the send of the rest failed with ${cause.reason}: "${cause.message}"`;
  return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, { cause, address: cause.address });
}

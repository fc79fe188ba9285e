/** Settles a reservation with one read and one request (docs/rules-of-money.md, "Settlements"). */
import { NodeError } from '../../errors/node-error';
import { formatMinor, minorFromText } from '../../ledger/commands/amounts';
import { formatId, normaliseId, normaliseName, type TransferId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { SETTLED_COST_LABEL, settlementIdOf, SETTLES_LABEL } from '../../ledger/commands/settlement-ids';
import { ownerOf } from '../../ledger/grants/grant-listing';
import { areWithinLimits, inheritedLabelsOf, MAX_LABELS } from '../../ledger/labels/labels';
import { sumOf } from '../../ledger/splits/shares';
import { FIRST_COVER_SELECTOR, type Settlement, type SplitRequest } from '../../ledger/splits/split';
import { pause } from '../../platform/timers';
import { type SettleRequest } from '../../proto/generated/ledger-v1';
import { type CallContext } from '../call-context';
import { noteRefusal, remainingWorkMs } from '../deadline';
import { infoOf, ItemError } from '../ledger/item-error';
import { readAt } from '../ledger/reads';
import { retained } from '../limits/call-memory';
import { type Charges, finishOlderSettlement, type SettlementCall } from './legacy/older-settlement';
import { readReservation, type Reservation, settlementError } from './reservation';
import { type DecidedTransaction, isOk, runSplit, type WriteServices } from './run-transaction';
import { checkParties, withCovers } from './send';
import { sendWithGrants } from './send-grants';
import { partiesOfSettlement } from './send-order';
import { checkMetadata, decimalOf, fieldError, sharedFieldsOf } from './split-request';

/** A settlement reads its reservation at most this often, and each further time waits this much longer before it. */
const MAX_ATTEMPTS = 32;
const PAUSE_STEP_MS = 10;

export interface DecidedSettlement {
  /** One transaction, or two if a client of 0.7.0 has begun the settlement. */
  readonly transactions: readonly DecidedTransaction[];
  /** That of the last transaction. It is `replayed` if earlier requests have done everything. */
  readonly outcome: DecidedTransaction['outcome'];
  /** The parts of the cost that holds have paid and that were charged with force, as decimals. */
  readonly posted: string;
  readonly sent: string;
}

export async function settle(
  services: WriteServices,
  request: SettleRequest,
  context: CallContext,
): Promise<DecidedSettlement> {
  const { ledger } = services;
  const { access, budget } = context;
  const id = checkedReservationId(request);
  let wasShort = false;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    if (attempt > 0) await pause(ledger.time, Math.min(attempt * PAUSE_STEP_MS, remainingWorkMs(budget) / 2));
    const { value: reservation } = await readAt(ledger.ofId(id), { level: 'LINEARIZABLE' }, budget, (reader) =>
      retained(budget.memory, () => readReservation({ ledger, reader, access }, id, request)),
    );
    const call = callOf(services, request, reservation, context);
    const result = await submit(call, wasShort);
    wasShort = infoOf(result.outcome).name === 'pending_transfer_amount_exceeded';
    if (isOutdated(result, reservation)) continue;
    const mayBeOlder = infoOf(result.outcome).name === 'exists_with_different_transfers';
    return decided(call, (mayBeOlder ? await finishOlderSettlement(call) : undefined) ?? chargesOf(call, result));
  }
  // The attempts were committed, but only as refusals that leave the id unused.
  const message = 'The holds of the reservation keep changing, or await their release. Nothing was charged; try again.';
  throw noteRefusal(budget, new NodeError('OVERLOADED', message, { retryAfterMs: 200 }));
}

/** Makes the checks that need no state. */
function checkedReservationId(request: SettleRequest): TransferId {
  const { reservation, cost, from, to, labels } = request;
  const id = normaliseId(reservation);
  if (id === undefined) throw fieldError('id_invalid', 'reservation');
  decimalOf(cost, 'cost', undefined);
  checkMetadata(request);
  if ((from.length === 0) !== (to.length === 0))
    throw settlementError('from', 'Give both from and to, or neither for a single hold.');
  if (from.length > 0) checkParties({ from, to });
  if (labels.some(({ key }) => key === SETTLES_LABEL || key === SETTLED_COST_LABEL))
    throw settlementError('labels', `The call itself sets the labels ${SETTLES_LABEL} and ${SETTLED_COST_LABEL}.`);
  return id;
}

function callOf(
  services: WriteServices,
  request: SettleRequest,
  reservation: Reservation,
  context: CallContext,
): SettlementCall {
  const { id, ledger, holds, isTransaction } = reservation;
  // Even a ledger that rounds amounts never rounds a cost.
  const converted = minorFromText(request.cost, ledger.scale, 'reject');
  if ('error' in converted && converted.error !== 'amount_must_not_be_zero') throw fieldError(converted.error, 'cost');
  const cost = 'minor' in converted ? converted.minor : 0n;
  const hold = isTransaction ? undefined : holds[0]?.transfer;
  if (hold === undefined && request.from.length === 0) {
    const message = `The reservation ${formatId(id)} is a send or a transaction. Give from and to, for what it does not cover.`;
    throw settlementError('from', message);
  }
  const parties = hold &&
    request.from.length === 0 && { from: [{ account: hold.debitAccount }], to: [{ account: hold.creditAccount }] };
  const labels = [
    ...request.labels,
    { key: SETTLES_LABEL, value: formatId(id) },
    { key: SETTLED_COST_LABEL, value: formatMinor(cost, ledger.scale) },
  ];
  const fields = { ...request, ...parties, id: formatId(settlementIdOf(id)), labels, conditions: [], force: false };
  return { services, context, reservation, cost, request: fields };
}

/** @param wasShort whether the rules have just found that the holds do not cover the cost */
async function submit(call: SettlementCall, wasShort: boolean): Promise<DecidedTransaction> {
  const { services, context, reservation, request, cost } = call;
  const { ledger, held, isFinal } = reservation;
  const fields = sharedFieldsOf(request, services.ledger.reader);
  const parties = partiesOfSettlement(request, ledger);
  if (!isFinal) checkBounds(call);
  const inherited = isFinal ? {} : inheritedLabelsOf(reservation.labels, fields.labels ?? {});
  const labels = { ...inherited, ...fields.labels };
  if (!areWithinLimits(labels)) {
    const message = `With those of the reservation, the settlement would have more than ${MAX_LABELS} labels or 2 KiB of them. Delete some of either.`;
    throw settlementError('labels', message);
  }
  // Only an overrun needs the permission to force.
  const force = !isFinal && (cost > held || wasShort);
  const split: SplitRequest = {
    ...fields,
    order: { ...parties, settles: settlementOf(reservation, Object.keys(inherited)) },
    amount: decimalOf(request.cost, 'cost', ledger),
    ledger: ledger.code,
    labels,
    force: force || undefined,
  };
  // A repeat lists the owners too, because one of them may have paid for its grant.
  const covered =
    force || isFinal ? await withCovers(services.ledger, { ...split, force: true }, request.dry_run, context) : split;
  const run = ownerOf(parties) === undefined ? runSplit : sendWithGrants;
  return run(services, covered.order.covers ? covered : split, request.dry_run, context);
}

function settlementOf({ id, holds, time, endedWithCapture }: Reservation, inheritedKeys: string[]): Settlement {
  const targets = holds.map(({ index, transfer }) => ({
    id: normaliseId(transfer.id) as TransferId,
    leg: index,
    debit: transfer.debitAccount,
    credit: transfer.creditAccount,
  }));
  return {
    action: 'post',
    transaction: id,
    targets,
    keepRest: false,
    perPayee: true,
    reservedAt: time,
    inheritedKeys,
    ...(endedWithCapture && { endedWithCapture }),
  };
}

/** A post shrinks fixed amounts and bounds like shares, and the send of the rest would apply `amount` and `max` again. */
function checkBounds({ reservation: { held, holds }, request: { from, to }, cost }: SettlementCall): void {
  // Once nothing is on hold, only the holds that were captured have used a bound.
  const paying = holds
    .map(({ transfer }) => transfer)
    .filter(({ hold }) => held > 0n || hold?.status === 'posted' || (hold?.postCount ?? 0) > 0);
  if (paying.length === 0 || cost === 0n || cost === held) return;
  const isAbove = cost > held;
  const bounded = to.find(({ amount, max, up_to }) => (amount ?? max ?? (isAbove ? undefined : up_to)) !== undefined);
  if (bounded) {
    const message =
      held > 0n
        ? `The cost differs from what is on hold, so the amount, max or up_to of ${bounded.account} cannot apply to the whole cost. Nothing was charged. Void the reservation and send the cost, or give only shares.`
        : `A part of the reservation was captured, so the amount or max of ${bounded.account} would apply a second time. Nothing was charged. Send the cost, or give only shares.`;
    throw settlementError('to', message);
  }
  const payers = new Set(paying.map(({ debitAccount }) => debitAccount));
  const capped = from.find(({ account, max }) => max !== undefined && payers.has(normaliseName(account) ?? ''));
  if (capped && isAbove) {
    const message = `The cost is above what is on hold, and ${capped.account} would pay up to its max a second time. Nothing was charged. Leave out that source, or its max.`;
    throw settlementError('from', message);
  }
}

/** Whether the rules have found the holds other than they were read: expired but not yet released, smaller, or ended. */
function isOutdated({ outcome }: DecidedTransaction, { holds }: Reservation): boolean {
  if (outcome instanceof ItemError) return false;
  const { result } = outcome;
  if (result === ResultCode.PENDING_TRANSFER_EXPIRED || result === ResultCode.PENDING_TRANSFER_AMOUNT_EXCEEDED)
    return true;
  const hasEnded =
    result === ResultCode.PENDING_TRANSFER_ALREADY_POSTED || result === ResultCode.PENDING_TRANSFER_ALREADY_VOIDED;
  return hasEnded && holds.some(({ transfer }) => transfer.hold?.status === 'pending');
}

function chargesOf({ cost }: SettlementCall, result: DecidedTransaction): Charges {
  const { outcome, legs } = result;
  if (!isOk(outcome)) {
    // The rules mark a refusal like a retry so that readers of the log skip it, but none is ever stored.
    const refusal = outcome instanceof ItemError ? outcome : { ...outcome, replayed: false };
    return { transactions: [{ ...result, outcome: refusal }], posted: 0n, sent: 0n };
  }
  // The legs of the holds have higher selectors, and so has an owner's payment into its grant.
  const marks = legs.flatMap((leg) => (leg.outcome instanceof ItemError ? [] : (leg.outcome.leg ?? [])));
  const sent = sumOf(marks.filter(({ selector }) => selector < FIRST_COVER_SELECTOR).map(({ amount }) => amount));
  return { transactions: [result], posted: cost - sent, sent };
}

function decided({ reservation }: SettlementCall, { transactions, posted, sent }: Charges): DecidedSettlement {
  const { outcome } = transactions.at(-1) as DecidedTransaction;
  const { scale } = reservation.ledger;
  const message = `An earlier call to settle ${formatId(reservation.id)} had another cost or other arguments. Only that call can be repeated.`;
  const isConflict = !(outcome instanceof ItemError) && infoOf(outcome).name.startsWith('exists_with_different_');
  return {
    transactions,
    outcome: isConflict ? Object.assign({ message }, outcome) : outcome,
    posted: formatMinor(posted, scale),
    sent: formatMinor(sent, scale),
  };
}

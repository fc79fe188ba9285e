/**
 * Computes the transfers that refund a sale whose funds are still delayed. The API's refund of a whole transaction
 * releases no hold, so the console sends the voids and the reversals as one transaction, and divides the amount itself.
 */
import { type Transfer } from '../api/types';
import { fromMinor, scaleOf, toMinor } from '../format/money';
import { distinct } from '../transactions/transfer-groups';

/** A part of a transfer, in the minor units of its ledger. */
interface Part {
  readonly transfer: Transfer;
  readonly units: bigint;
}

export interface RefundStep {
  /** The hold to void, or the payment to reverse. */
  readonly transfer: Transfer;
  readonly amount: string;
}

export interface DelayedSale {
  readonly payments: readonly Transfer[];
  readonly refunds: readonly Transfer[];
  readonly openDelays: readonly Transfer[];
  /** The payers that are grants. */
  readonly grants: readonly string[];
}

const total = (values: readonly bigint[]): bigint => values.reduce((a, b) => a + b, 0n);
const atLeastZero = (value: bigint): bigint => (value > 0n ? value : 0n);

/** Divides like the shares of a send: each part is rounded down, and the first parts get the leftover units. */
function divide(units: bigint, weights: readonly bigint[]): bigint[] {
  const whole = total(weights);
  const parts = weights.map((weight) => (weight === 0n ? 0n : (units * weight) / whole));
  let leftover = units - total(parts);
  return parts.map((part, i) => (weights[i]! > 0n && leftover-- > 0n ? part + 1n : part));
}

/** Returns what each account has received, less what it has paid. */
function netReceived(parts: readonly Part[]): Map<string, bigint> {
  const net = new Map<string, bigint>();
  for (const { transfer, units } of parts) {
    net.set(transfer.from, (net.get(transfer.from) ?? 0n) - units);
    net.set(transfer.to, (net.get(transfer.to) ?? 0n) + units);
  }
  return net;
}

/**
 * Follows `units` from the net payers to the payees. Each account divides its part between the transfers that it paid
 * and what it kept, so a clearing account gets back exactly what it gives back.
 */
function divideAlongPayments(units: bigint, remainders: readonly Part[]): Part[] {
  const net = netReceived(remainders);
  const payerParts = divide(
    units,
    [...net.values()].map((value) => atLeastZero(-value)),
  );
  const owed = new Map([...net.keys()].map((account, i) => [account, payerParts[i]!]));
  const divided = new Map<Transfer, bigint>();
  for (let waiting = remainders; waiting.length > 0;) {
    const payees = new Set(waiting.map(({ transfer }) => transfer.to));
    const payer = waiting.find(({ transfer }) => !payees.has(transfer.from))?.transfer.from;
    if (payer === undefined)
      throw new Error('The money of this sale went in a circle. Refund all of it, or each transfer on its own page.');
    const paid = waiting.filter(({ transfer }) => transfer.from === payer);
    const parts = divide(owed.get(payer)!, [...paid.map((part) => part.units), atLeastZero(net.get(payer)!)]);
    for (const [i, { transfer }] of paid.entries()) {
      divided.set(transfer, parts[i]!);
      owed.set(transfer.to, owed.get(transfer.to)! + parts[i]!);
    }
    waiting = waiting.filter(({ transfer }) => transfer.from !== payer);
  }
  return remainders.map(({ transfer }) => ({ transfer, units: divided.get(transfer)! }));
}

/** Gives each payee's part back to its last payer first, so that grants are refunded last, as the node does. */
function lastPayersFirst(parts: readonly Part[], remainders: readonly Part[]): Part[] {
  const owed = new Map<string, bigint>();
  for (const { transfer, units } of parts) owed.set(transfer.to, (owed.get(transfer.to) ?? 0n) + units);
  const reordered = [...remainders].reverse().map(({ transfer, units: left }) => {
    const wanted = owed.get(transfer.to)!;
    const units = wanted < left ? wanted : left;
    owed.set(transfer.to, wanted - units);
    return { transfer, units };
  });
  return reordered.reverse();
}

/** Takes what each payee gives back off its delays. The earliest goes first, so that a reserve lasts longest. */
function voidsFor(reversals: readonly Part[], delays: readonly Transfer[], scale: number): Part[] {
  const givenBack = netReceived(reversals);
  const expiryOf = ({ hold }: Transfer): number => hold!.expires_at ?? Number.MAX_SAFE_INTEGER;
  return [...delays]
    .sort((a, b) => expiryOf(a) - expiryOf(b))
    .map((transfer) => {
      const [wanted, held] = [atLeastZero(givenBack.get(transfer.from) ?? 0n), toMinor(transfer.hold!.amount, scale)];
      const units = wanted < held ? wanted : held;
      givenBack.set(transfer.from, wanted - units);
      return { transfer, units };
    });
}

function unitsOfAmount(amount: string, left: bigint, scale: number): bigint {
  const trimmed = amount.includes('.') ? amount.replace(/\.?0*$/, '') : amount;
  if (!/^\d+(\.\d+)?$/.test(amount) || scaleOf(trimmed) > scale)
    throw new Error(`Write the amount in digits, with at most ${scale} decimal places.`);
  const units = toMinor(trimmed, scale);
  if (units > left) throw new Error(`At most ${fromMinor(left, scale)} is left to refund.`);
  return units;
}

function unitsOfShare(share: string, left: bigint): bigint {
  const [, percent, numerator = '0', denominator = '0'] = /^(?:(\d+(?:\.\d+)?)%|(\d+)\/(\d+))$/.exec(share) ?? [];
  const [part, whole] =
    percent === undefined
      ? [BigInt(numerator), BigInt(denominator)]
      : [toMinor(percent, scaleOf(percent)), toMinor('100', scaleOf(percent))];
  if (whole === 0n || part > whole) throw new Error('Write a share of at most 100%, such as 50% or 1/3.');
  return (left * part) / whole;
}

/** Returns what is left of the payments in one ledger, and what their net payers can still get back. */
function remainderIn(ledger: string | null, { payments, refunds }: DelayedSale) {
  const ledgerPayments = payments.filter((payment) => payment.ledger === ledger);
  const scale = scaleOf(ledgerPayments[0]!.amount_moved!);
  const moved = (transfer: Transfer): bigint => toMinor(transfer.amount_moved!, scale);
  const remainders = ledgerPayments
    .map((transfer) => ({
      transfer,
      units: moved(transfer) - total(refunds.filter(({ reverses }) => reverses === transfer.request_id).map(moved)),
    }))
    .filter(({ units }) => units > 0n);
  return { scale, remainders, left: total([...netReceived(remainders).values()].map(atLeastZero)) };
}

/** Converts an amount in one ledger to the share that all ledgers refund. */
function shareOfAmount(amount: string, ledger: string | null, sale: DelayedSale): string {
  const { left, scale } = remainderIn(ledger, sale);
  return `${unitsOfAmount(amount, left, scale)}/${left || 1n}`;
}

/**
 * Returns the voids and then the reversals of a refund. Without an amount or a share, it refunds all that is left.
 * @throws an error for the user if the amount or the share cannot be refunded
 */
export function refundSteps(
  sale: DelayedSale,
  {
    amount = '',
    share = '',
    ledger: amountLedger = '',
  }: Readonly<Partial<Record<'amount' | 'share' | 'ledger', string>>>,
): RefundStep[] {
  const { payments, openDelays } = sale;
  const fraction = amount === '' ? share || '100%' : shareOfAmount(amount, amountLedger || payments[0]!.ledger, sale);
  return distinct(payments.map(({ ledger }) => ledger)).flatMap((ledger) => {
    const { scale, remainders, left } = remainderIn(ledger, sale);
    const units = unitsOfShare(fraction, left);
    if (units === 0n && left > 0n) throw new Error(`This would refund nothing in ${ledger}. Enter more.`);
    const parts = units === left ? remainders : divideAlongPayments(units, remainders);
    // Money that passed through an account must go back the way it came.
    const isDirect = remainders.every(({ transfer }) => !remainders.some((one) => one.transfer.to === transfer.from));
    const reversals = sale.grants.length > 0 && isDirect ? lastPayersFirst(parts, remainders) : parts;
    const delays = openDelays.filter((delay) => delay.ledger === ledger);
    return [...voidsFor(reversals, delays, scale), ...reversals.reverse()]
      .filter((part) => part.units > 0n)
      .map((part) => ({ transfer: part.transfer, amount: fromMinor(part.units, scale) }));
  });
}

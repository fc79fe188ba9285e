/** Converts sends and whole transactions to and from the messages of ledger.proto. */
import type * as wire from '../../proto/generated/ledger-v1';
import { microsOf } from '../times';
import { balanceView, itemOutcome, positionOf, transferView } from '../wire-views';
import {
  type FlowInput,
  type FlowOutcome,
  type FollowUpInput,
  type SendDestination,
  type SendInput,
  type SendSource,
  type SettleInput,
  type Settlement,
  type TransactionTotals,
  type TransactionView,
} from './flow-types';
import { conditionsToWire, labelsFromWire, labelsToWire } from './label-messages';
import { printable } from '../printable';
import { definedFields } from '../../platform/values';

const NO_METADATA = Buffer.alloc(0);

function flowToWire(id: string, input: FlowInput): wire.SendRequestOut & wire.FollowUpRequestOut {
  return {
    id,
    code: input.code ?? 0,
    user_data: String(input.userData ?? 0),
    metadata: input.metadata ? Buffer.from(input.metadata) : NO_METADATA,
    effective_time: String(microsOf(input.effectiveTime ?? 0, input.timeZone)),
    labels: labelsToWire(input.labels),
    conditions: conditionsToWire(input.if),
    dry_run: input.dryRun ?? false,
    force: input.force ?? false,
    return_balances: input.returnBalances ?? false,
  };
}

export function sendToWire(id: string, input: SendInput): wire.SendRequestOut {
  const request: wire.SendRequestOut = flowToWire(id, input);
  // Assignments are several times faster than a spread or `Object.assign`.
  request.amount = input.amount;
  request.from = input.from.map(sourceToWire);
  request.to = input.to.map(destinationToWire);
  request.pending = input.pending ?? false;
  request.timeout_ms = String(input.timeoutMs ?? 0);
  request.ledger = input.ledger ?? '';
  return request;
}

/** `grants: false` is left out, so that it needs no rules version. */
function sourceToWire(source: SendSource): SendSource {
  if (source.grants !== false) return source;
  const { account, max, keep } = source;
  return { account, ...definedFields({ max, keep }) };
}

function destinationToWire(destination: SendDestination): wire.SendDestinationOut {
  if (destination.upTo === undefined) return destination;
  const { account, amount, share, max, upTo } = destination;
  return { account, up_to: upTo, ...definedFields({ amount, share, max }) };
}

export function followUpToWire(id: string, transaction: string, input: FollowUpInput): wire.FollowUpRequestOut {
  const { amount, ledger, share, divide, keepRest = false } = input;
  const part = definedFields({ amount, ledger, share, divide });
  return { ...flowToWire(id, input), transaction, keep_rest: keepRest, ...part };
}

export function settleToWire(reservation: string, input: SettleInput): wire.SettleRequestOut {
  const { id: _id, conditions: _conditions, force: _force, ...details } = flowToWire('', input);
  const { cost, from = [], to = [] } = input;
  return { ...details, reservation, cost, from: from.map(sourceToWire), to: to.map(destinationToWire) };
}

export function settlementOf({ result, posted, sent, transactions, position }: wire.SettleResponse): Settlement {
  const { offset: _offset, timestamp: _timestamp, ...outcome } = itemOutcome(result);
  return { ...outcome, posted, sent, transactions: transactions.map(flowOutcome), token: positionOf(position).token };
}

export function flowOutcome(response: wire.TransactionResponse): FlowOutcome {
  // Copy the fields one by one, because an object spread would take longer than decoding the whole response.
  const transfers = response.transfers.map(({ id, debit_account: from, credit_account: to, result: leg }) => {
    const { result, message, offset, timestamp, replayed } = itemOutcome(leg?.result ?? null);
    const amountMoved = leg?.amount_moved ?? '';
    const amountHeld = leg?.amount_held ?? '';
    return { id, from, to, amountMoved, amountHeld, result, message, offset, timestamp, replayed };
  });
  const { token } = positionOf(response.position);
  const { result, message, offset, timestamp, replayed } = itemOutcome(response.result);
  const balances = response.balances.map(balanceView);
  return { id: response.id, transfers, balances, token, result, message, offset, timestamp, replayed };
}

const NO_TOTALS: TransactionTotals = { held: '', posted: '', reversed: '' };

export function transactionView(response: wire.GetTransactionResponse): TransactionView {
  return {
    id: response.id,
    result: response.result,
    labels: labelsFromWire(response.labels),
    offset: Number(response.offset),
    timestamp: Number(response.timestamp),
    ...(response.totals ?? NO_TOTALS),
    ...(response.net_totals && { netTotals: response.net_totals }),
    transfers: response.transfers.map(({ transfer, totals }) =>
      printable({
        ...transferView(transfer),
        ...(totals ?? NO_TOTALS),
      }),
    ),
    position: positionOf(response.position),
  };
}

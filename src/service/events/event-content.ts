/** Builds the parts of an event's message. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type TransferCommand } from '../../ledger/commands/commands';
import { formatId } from '../../ledger/commands/identifiers';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type SplitRequest } from '../../ledger/commands/split-command';
import { attributesByName } from '../../ledger/commands/transfer-attributes';
import { TransferFlag } from '../../ledger/codecs/transfer-fields';
import { type LabelChange, type Labels, withChange } from '../../ledger/labels/labels';
import { type SendGrants, type TransferView } from '../../ledger/reader';
import { resultingBalances } from '../../ledger/resulting-balances';
import { refusedSend } from '../../ledger/splits/refused-send';
import { type EventType, type MoneyAction } from '../../proto/event-types';
import {
  type Event,
  type Int64,
  type EventLabelChange,
  type EventTransfer,
  type Label,
} from '../../proto/generated/ledger-v1';
import { labelList } from '../ledger/label-items';
import { type DecodedRecord } from './nearby-records';
import { type StoredTransfer } from './stored-rows';

/** One transfer of a refused transaction, or a whole request that was refused before it had transfers. */
export interface Attempt {
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** The grants that the node has listed for a payer. The request does not name them, so the event does not either. */
  readonly grants?: readonly string[];
  /** Each of these two is empty if it is not known. */
  readonly ledger: string;
  readonly amount: string;
}

/** The details behind `requested`, which decide who gets the event. They never leave the node. */
export interface Refusal {
  readonly attempts: readonly Attempt[];
  /** The labels that all transfers of the request have. */
  readonly labels: Labels;
}

export type Leg = EventTransfer<Int64>;
export type EventMessage = Event<Int64> & {
  readonly refusal?: Refusal | undefined;
  /** The grants whose balances are part of a `spendable` in `balances`. Their names never leave the node. */
  readonly countedGrants?: readonly string[] | undefined;
};
export type EventContent = { readonly type: EventType } & Partial<
  Pick<EventMessage, 'transfer' | 'transaction' | 'account' | 'period' | 'balances' | 'refusal' | 'countedGrants'>
>;

/** A transaction with several kinds of transfers is named after the first kind in this list. */
const ACTION_OF_KIND = Object.entries({
  plain: 'posted',
  post: 'captured',
  reversal: 'reversed',
  pending: 'held',
  adjust: 'adjusted',
  void: 'voided',
  expiry: 'expired',
} as const satisfies Record<TransferView['kind'], MoneyAction>);

function actionOf(legs: readonly Leg[]): MoneyAction {
  if (legs[0]?.label_change) return 'labelled';
  if (legs[0]?.result !== 'ok') return 'refused';
  return ACTION_OF_KIND.find(([kind]) => legs.some((leg) => leg.kind === kind))?.[1] ?? 'posted';
}

export function transferEvent(transfer: Leg): EventContent {
  return { type: `transfer.${actionOf([transfer])}`, transfer };
}

/** @param references the transaction that each leg refers to */
export function transactionEvent(
  id: string,
  legs: readonly Leg[],
  references: readonly (string | undefined)[] = [],
): EventContent | undefined {
  const [first] = legs;
  if (!first) return undefined;
  const reference = new Set(references).size === 1 ? (references[0] ?? '') : '';
  const isCommon = ({ key, value }: Label): boolean =>
    legs.every(({ labels }) => labels.some((label) => label.key === key && label.value === value));
  return {
    type: `transaction.${actionOf(legs)}`,
    transaction: {
      id,
      result: first.result,
      labels: first.labels.filter(isCommon),
      label_change: first.label_change,
      // Older rules did not store the transaction with every transfer.
      transfers: legs.map((leg) => (leg.transaction === id ? leg : { ...leg, transaction: id })),
      pending_id: legs.some((leg) => leg.pending_id !== '') ? reference : '',
      reverses: legs.some((leg) => leg.reverses !== '') ? reference : '',
      requested: null,
      abridged: false,
    },
  };
}

/** The event of a split that had nothing to move, or that was refused as a whole. */
export function emptySplitEvent(request: SplitRequest, record: DecodedRecord): EventContent {
  const [{ order }, { result }] = [request, record.outcome];
  const actions = { post: 'captured', void: 'voided', reverse: 'reversed' } as const;
  const action = order.action !== 'send' ? actions[order.action] : order.isPending ? 'held' : 'posted';
  const refused = refusedSend({ ...request, listsRefusal: true }, result);
  return {
    type: `transaction.${result === ResultCode.OK ? action : 'refused'}`,
    transaction: {
      id: formatId(request.id),
      result: resultName(result),
      labels: labelList(request.labels),
      label_change: null,
      transfers: refused
        ? [{ ...loggedLeg(refused, record), amount: atScale(request.amount ?? '0', record.outcome.scale) }]
        : [],
      pending_id: order.action === 'post' || order.action === 'void' ? formatId(order.transaction) : '',
      reverses: order.action === 'reverse' ? formatId(order.transaction) : '',
      requested: null,
      abridged: false,
    },
  };
}

/** Pads a normalised decimal with zeros. It is never rounded. */
export function atScale(decimal: string, scale: number): string {
  const [whole, fraction = ''] = decimal.split('.');
  return scale === 0 ? decimal : `${whole}.${fraction.padEnd(scale, '0')}`;
}

/** Describes a payment or a hold with a fixed amount, whose record says everything. */
export function loggedLeg(command: TransferCommand, { outcome, offset, subject }: DecodedRecord): Leg {
  const { amountMoved, amountHeld, scale } = outcome;
  const { debit, credit, group } = command;
  return {
    id: formatId(command.id),
    // An outcome has an in-transit account in place of an account in another partition.
    debit_account: 'name' in debit ? debit.name : (outcome.debitAccount ?? ''),
    credit_account: 'name' in credit ? credit.name : (outcome.creditAccount ?? ''),
    ledger: outcome.ledger,
    amount: formatMinor(amountMoved + amountHeld, scale),
    amount_moved: formatMinor(amountMoved, scale),
    amount_held: formatMinor(amountHeld, scale),
    amount_released: formatMinor(0n, scale),
    kind: (command.flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending',
    result: resultName(outcome.result),
    balancing: false,
    force: command.force === true,
    code: command.code,
    user_data: command.userData.toString(),
    metadata: command.metadata,
    labels: labelList(command.labels),
    label_change: null,
    offset,
    timestamp: outcome.timestamp,
    timeout_ms: command.timeoutMs ?? 0,
    pending_id: '',
    reverses: '',
    transaction: group ? formatId(group.id) : '',
    subject,
    ...attributesByName(({ key }) => command[key] ?? 0),
  };
}

export function storedLeg(view: StoredTransfer): Leg {
  const { kind, origin, refersTo = '' } = view;
  const scale = view.ledger?.scale ?? 0;
  return {
    id: view.id,
    debit_account: view.debitAccount,
    credit_account: view.creditAccount,
    ledger: view.ledger?.code ?? '',
    amount: view.amount,
    amount_moved: formatMinor(view.moved, scale),
    amount_held: formatMinor(origin.held, scale),
    amount_released: formatMinor(origin.released, scale),
    kind,
    result: resultName(view.result),
    balancing: view.balancing,
    force: view.forced === true,
    code: view.code,
    user_data: view.userData.toString(),
    metadata: view.metadata,
    labels: labelList(origin.labels),
    label_change: null,
    offset: view.offset,
    timestamp: view.timestamp,
    timeout_ms: view.timeoutMs,
    pending_id: kind === 'reversal' ? '' : refersTo,
    reverses: kind === 'reversal' ? refersTo : '',
    transaction: view.group ?? '',
    subject: view.subject,
    ...attributesByName(({ key }) => view[key] ?? 0),
  };
}

/** @param grants what the ledger has stored for the request, if that is a send from grants */
export function balancesAfter(
  views: readonly StoredTransfer[],
  grants: SendGrants | undefined,
): Pick<EventMessage, 'balances' | 'countedGrants'> {
  const resulting = resultingBalances(views, grants);
  const balances = resulting.map(({ account, ledger: { code, scale }, posted, available, spendable }) => ({
    account,
    ledger: code,
    posted: formatMinor(posted, scale),
    ...(available !== undefined && { available: formatMinor(available, scale) }),
    ...(spendable !== undefined && { spendable: formatMinor(spendable, scale) }),
  }));
  return { balances, countedGrants: resulting.find((balance) => balance.grants)?.grants };
}

export function expiredLeg(pending: StoredTransfer): Leg {
  const origin = { labels: pending.origin.labels, held: 0n, released: pending.hold?.amount ?? 0n };
  const leg = storedLeg({ ...pending, kind: 'expiry', refersTo: pending.id, origin });
  return { ...leg, amount: leg.amount_released };
}

export function labelledLeg(view: StoredTransfer, labels: Labels, change: LabelChange): Leg {
  const origin = { labels: withChange(labels, change), held: 0n, released: 0n };
  return { ...storedLeg({ ...view, moved: 0n, origin }), label_change: labelChangeMessage(change) };
}

export function labelChangeMessage(change: LabelChange): EventLabelChange {
  return { set: labelList(withChange({}, change)), deleted: Object.keys(change).filter((key) => change[key] === null) };
}

/**
 * Decides which record of a request stands for its event: the one that stores the first transfer, or the refused one, in
 * its payer's partition. The decision needs no memory of earlier pages, so a reader can start at any offset.
 */
import {
  type LabelTransferCommand,
  type ReferringCommand,
  type TransactionPosition,
  type TransferCommand,
} from '../../ledger/commands/commands';
import { formatId } from '../../ledger/commands/identifiers';
import { ResultCode, burnsId } from '../../ledger/commands/result-codes';
import { type SplitRequest } from '../../ledger/commands/split-command';
import { TransferFlag } from '../../ledger/codecs/transfer-fields';
import { withChange } from '../../ledger/labels/labels';
import { payerSideOf } from '../../ledger/records/payer-side';
import { startOf } from '../../ledger/records/record-start';
import { commonLabels } from '../../ledger/transaction-views';
import { accountEvent } from './account-event';
import {
  type EventContent,
  type Leg,
  balancesAfter,
  emptySplitEvent,
  expiredLeg,
  labelledLeg,
  loggedLeg,
  storedLeg,
  transactionEvent,
  transferEvent,
} from './event-content';
import type { DecodedRecord, NearbyRecords } from './nearby-records';
import { splitAttempts, transferAttempt, withFoundAccounts, withRefusal } from './refused-request';
import { type StoredRows, type StoredTransfer, storedId } from './stored-rows';

/** An event, or a function that completes it from the state. Undefined if the record has no event. */
export type EventPlan = EventContent | undefined | ((rows: StoredRows) => EventContent | undefined);

type Transfer = TransferCommand | ReferringCommand;

export function planEvent(record: DecodedRecord, nearby: NearbyRecords): EventPlan | Promise<EventPlan> {
  const { command, outcome, meaning, subject } = record;
  const succeeded = meaning === 'applied';
  if (outcome.unchanged || !(succeeded || (meaning === 'refused' && burnsId(outcome.result)))) return undefined;
  const transfer = payerSideOf(command);
  if (transfer) return succeeded ? planTransfer(transfer, record, nearby) : planRefusal(transfer, record, nearby);
  if (command.kind === 'decide_crossing') return planDecision(record, nearby);
  if (command.kind === 'split') return command.request && planEmptySplit(command.request, record);
  if (!succeeded) return undefined;
  if (command.kind === 'open_account' || command.kind === 'update_account') return accountEvent(command, record);
  if (command.kind === 'label_transfer') return planLabels(command, record, nearby);
  if (command.kind === 'expire_hold')
    return (rows) => expiryEvent(outcome.holdId, nearby.inPage(record.offset - 1), rows);
  // The other partitions get copies of a close.
  if (command.kind !== 'close_period' || nearby.partition !== 0) return undefined;
  return { type: 'period.closed', period: { ledger: command.ledger, before: command.before, subject } };
}

function isFullyLogged(transfer: Transfer): transfer is TransferCommand {
  return transfer.kind === 'transfer' && (transfer.flags & TransferFlag.BALANCING) === 0 && !transfer.returnBalances;
}

function planEmptySplit(request: SplitRequest, record: DecodedRecord): EventPlan {
  const { result, timestamp } = record.outcome;
  const content = emptySplitEvent(request, record);
  if (result === ResultCode.OK)
    return request.returnBalances
      ? (rows) => ({ ...content, ...balancesAfter([], rows.grantsOfSend(request.id)) })
      : content;
  return (rows) =>
    withRefusal(content, { attempts: splitAttempts(request, timestamp, rows), labels: request.labels ?? {} });
}

async function planTransfer(transfer: Transfer, record: DecodedRecord, nearby: NearbyRecords): Promise<EventPlan> {
  const { group, id } = transfer;
  if (!group)
    return isFullyLogged(transfer)
      ? transferEvent(loggedLeg(transfer, record))
      : (rows) => storedEvent(undefined, [rows.expect(id)], rows);
  if (group.index > 0) return undefined;
  const transaction = formatId(group.id);
  const legs: Leg[] = [];
  // Lookups of old rows read the disk, so the usual order is taken from its consecutive records.
  while (legs.length < group.size) {
    const next = nearby.inPage(record.offset + legs.length) ?? (await nearby.at(record.offset + legs.length));
    const member = next && payerSideOf(next.command);
    if (
      !next ||
      member?.group?.index !== legs.length ||
      formatId(member.group.id) !== transaction ||
      !isFullyLogged(member)
    )
      return (rows) => storedEvent(group, rows.members(transaction), rows);
    legs.push(loggedLeg(member, next));
  }
  return transactionEvent(transaction, legs);
}

async function planRefusal(
  failed: Transfer,
  { command, offset, outcome }: DecodedRecord,
  nearby: NearbyRecords,
): Promise<EventPlan> {
  const { id, group } = failed;
  // Rules version 3 stored the refusals of several transfers of one transaction.
  if (group && command.kind === 'start_crossing' && command.start === undefined && !command.multiPayer) {
    for (let earlier = offset - group.index; earlier < offset; earlier++)
      if (burnsId((await nearby.at(earlier))?.outcome.result ?? ResultCode.OK)) return undefined;
  }
  const isInSteps = command.kind === 'decide_crossing' || (command.kind === 'start_crossing' && command.multiPayer);
  const members = group && !isInSteps && (await refusedMembers(group, offset, nearby));
  return (rows) => {
    // A transaction also fails with the earlier refusal of one of its ids, but is not stored then.
    const stored = rows.find(id);
    if (stored?.offset !== offset) return undefined;
    const content = storedEvent(group, [stored], rows);
    if (!members) return content;
    const attempts = members.map((member, index) =>
      transferAttempt(index === group.index ? withFoundAccounts(member, stored) : member, outcome.timestamp, rows),
    );
    return withRefusal(content, { attempts, labels: commonLabels(members.map(({ labels = {} }) => labels)) });
  };
}

/**
 * Reads all transfers of the transaction that failed at `offset`. Resolves to undefined if older rules have spread their
 * refusals over several steps.
 */
async function refusedMembers(
  group: TransactionPosition,
  offset: number,
  nearby: NearbyRecords,
): Promise<Transfer[] | undefined> {
  const members: Transfer[] = [];
  for (let index = 0; index < group.size; index++) {
    const record = await nearby.at(offset - group.index + index);
    const member = record && payerSideOf(record.command);
    if (member?.group?.index !== index || formatId(member.group.id) !== formatId(group.id)) return undefined;
    members.push(member);
  }
  return members;
}

async function planDecision(record: DecodedRecord, nearby: NearbyRecords): Promise<EventPlan> {
  const { outcome } = record;
  const place = startOf(record.command, nearby.partition);
  // The decision about a proposal of older rules has no accounts. The payers' own decisions follow.
  if (!place || outcome.creditHandle === 0) return undefined;
  const start = await nearby.at(place.offset, place.partition);
  if (start?.command.kind !== 'start_crossing') return (rows) => decisionFromRows(record.offset, rows);
  const { transfer, multiPayer } = start.command;
  const { id, group } = transfer;
  if (outcome.result !== ResultCode.OK) return planRefusal(transfer, record, nearby);
  if (!group) {
    if (transfer.kind === 'transfer' && transfer.flags === 0)
      return transferEvent(loggedLeg(transfer, { ...record, subject: start.subject }));
    return (rows) => storedEvent(undefined, [rows.expect(id)], rows);
  }
  if (group.index > 0) return undefined;
  // Only rules versions 3 and 4 decide a transaction in steps. Its starts or proposals are consecutive.
  const first = multiPayer?.proposal ?? { partition: place.partition, start: place.offset };
  const starts = [start.command];
  for (let index = 1; index < group.size; index++) {
    const { command } = (await nearby.at(first.start + index, first.partition)) ?? {};
    if (command?.kind === 'start_crossing') starts.push(command);
  }
  if (starts.length < group.size) return (rows) => decisionFromRows(record.offset, rows);
  return (rows) =>
    storedEvent(
      group,
      starts.map((member) => rows.expect(member.transfer.id, member.from)),
      rows,
    );
}

/** Finds the event of a decision whose start is no longer retained. */
function decisionFromRows(offset: number, rows: StoredRows): EventContent | undefined {
  const stored = rows.findAt(offset);
  if (stored?.group === undefined) return storedEvent(undefined, [stored], rows);
  const members = stored.result === ResultCode.OK ? rows.members(stored.group) : [stored];
  return members[0]?.id === stored.id ? storedEvent({ id: storedId(stored.group) }, members, rows) : undefined;
}

async function planLabels(
  { id, group, origin, change, seen }: LabelTransferCommand,
  { offset, outcome: { timestamp } }: DecodedRecord,
  nearby: NearbyRecords,
): Promise<EventPlan> {
  if (origin || (group && group.index > 0)) return undefined;
  // Unless the records of all transfers follow here, other partitions may not have changed theirs yet.
  for (let index = 1; group && index < group.size; index++) {
    const { command } = nearby.inPage(offset + index) ?? {};
    if (command?.kind !== 'label_transfer' || command.origin || command.group?.index !== index)
      await nearby.untilDelivered();
  }
  return (current) => {
    const rows = current.withLabelsAt(timestamp);
    const first = rows.expect(id);
    const views: readonly (StoredTransfer | undefined)[] = group ? rows.members(formatId(group.id)) : [first];
    if (views.some((view) => view?.origin.changed?.time === timestamp))
      return storedEvent(group, views, rows, (view) =>
        labelledLeg(view, (view.origin.changed ?? view.origin).labels, change),
      );
    // Older rules did not store the time of a change, so the labels in the record replace the common first ones.
    const replaced = seen ? Object.keys(commonLabels(views.map((view) => view?.origin.labels ?? {}))) : [];
    const earlier = { ...Object.fromEntries(replaced.map((key) => [key, null])), ...seen };
    return storedEvent(group, views, rows, (view) =>
      labelledLeg(view, withChange(view.origin.labels, earlier), change),
    );
  };
}

function storedEvent(
  group: Pick<TransactionPosition, 'id'> | undefined,
  found: readonly (StoredTransfer | undefined)[],
  rows: StoredRows,
  legOf: (view: StoredTransfer) => Leg = storedLeg,
): EventContent | undefined {
  const views = found.filter((view) => view !== undefined);
  const content = !group
    ? views[0] && transferEvent(legOf(views[0]))
    : transactionEvent(
        formatId(group.id),
        views.map(legOf),
        views.map((view) => rows.referencedTransaction(view)),
      );
  if (!content || legOf !== storedLeg) return content;
  const grants = group && views[0]?.balances !== undefined ? rows.grantsOfSend(group.id) : undefined;
  return { ...content, ...balancesAfter(views, grants) };
}

/** Each hold expires by a record of its own. The first hold of a transaction stands for all that expire with it. */
function expiryEvent(holdId: string, previous: DecodedRecord | undefined, rows: StoredRows): EventContent | undefined {
  const pending = rows.expect(storedId(holdId));
  if (pending?.group === undefined) return pending && transferEvent(expiredLeg(pending));
  // Most holds follow an earlier one of their transaction, and so need not read all of its transfers.
  const earlier =
    previous?.command.kind === 'expire_hold' && previous.outcome.holdId
      ? rows.find(storedId(previous.outcome.holdId))
      : undefined;
  const isTogether = earlier?.group === pending.group && earlier.hold?.expiresAt === pending.hold?.expiresAt;
  if (isTogether && earlier.origin.hasExpired && earlier.offset < pending.offset) return undefined;
  const expired = rows.expiredWith(pending, pending.group);
  return expired[0]?.id === holdId
    ? transactionEvent(pending.group, expired.map(expiredLeg), [pending.group])
    : undefined;
}

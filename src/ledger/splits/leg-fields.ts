/**
 * Hands a leg to the transfer rules. The fields refer to the bytes of the split's request, so nothing is encoded. They
 * describe the same transfer as `legTransfer`, which builds it for callers and for readers of the log.
 */
import { ATTRIBUTE_INDEX } from '../codecs/attribute-values';
import { ByteRange } from '../codecs/canonical-reader';
import { conditionsOfMember, encodeConditions } from '../commands/conditions';
import {
  type CoverFields,
  type FollowUpFields,
  type SendFields,
  type SplitFields,
  type SplitRecord,
} from '../codecs/split-fields';
import { flagsOfAction } from '../codecs/transfer-command-codec';
import {
  type AccountFields,
  AmountForm,
  OwnerUse,
  SideBit,
  type TransferFields,
  TransferFlag,
} from '../codecs/transfer-fields';
import { fromBigInt128, highWord, lowWord } from '../codecs/words';
import { coverOfLeg, FIRST_HOLD_SELECTOR, hasIdOfRequest, type Leg, targetChangeOf, targetOfLeg } from './split';

const NO_NAME = new ByteRange();

/** Overwrites `fields` with the leg that occupies `record`. */
export function loadLeg(request: SplitFields, legs: readonly Leg[], record: SplitRecord, fields: TransferFields): void {
  const { conditions, effectiveTime, order, ranges, userData } = request;
  const leg = legs[record.index] as Leg;
  fields.clear(request.source);
  fields.isLeg = true;
  if (order.action !== 'send' && hasIdOfRequest(order, leg.selector)) fields.id.set(request.id, ranges.id);
  else fields.id.setUuid(record.source, record.idStart);
  fields.group.set(request.id, ranges.id);
  fields.transactionIndex = record.index;
  fields.transactionSize = legs.length;
  fields.ledgerStart = ranges.ledger.start;
  fields.ledgerLength = ranges.ledger.length;
  fields.metadataStart = ranges.metadata.start;
  fields.metadataLength = ranges.metadata.length;
  fields.code = request.code;
  fields.isForced = request.force === true;
  fields.returnsBalances = request.returnBalances === true;
  if (userData !== 0n) {
    fields.userDataLow = Number(userData & 0xffff_ffffn);
    fields.userDataHigh = Number(userData >> 32n);
  }
  if (effectiveTime !== undefined) fields.attributes.set(ATTRIBUTE_INDEX.effectiveTime, effectiveTime);
  fields.labels = request.encodedLabels;
  const checked = conditions.length === 0 ? conditions : conditionsOfMember(conditions, record.index, legs.length);
  if (checked.length > 0) fields.conditions = encodeConditions(checked);
  const cover = order.covers && coverOfLeg(order, leg);
  if (cover) loadCover(cover, leg, fields);
  else if (order.action !== 'send') loadChange(order, request.amount, leg, record, fields);
  else if (order.settles && leg.selector >= FIRST_HOLD_SELECTOR) {
    const holdLeg = { selector: leg.selector - FIRST_HOLD_SELECTOR, amount: leg.amount };
    fields.isForced = false;
    return loadChange(order.settles, request.amount, holdLeg, record, fields);
  } else loadPayment(order, leg, fields);
  if (request.unforcedAccounts) loadUnforcedSides(request.unforcedAccounts, fields);
}

function loadUnforcedSides(names: ReadonlySet<string>, fields: TransferFields): void {
  for (const side of ['debit', 'credit'] as const)
    if (names.has(fields.text(fields[side].nameStart, fields[side].nameLength))) fields.unforcedSides |= SideBit[side];
}

function loadCover({ ranges }: CoverFields, { amount }: Leg, fields: TransferFields): void {
  setName(fields.debit, ranges.owner);
  setName(fields.credit, ranges.grant);
  setAmount(fields, amount);
}

function loadPayment(send: SendFields, { selector, amount }: Leg, fields: TransferFields): void {
  const source = send.sources[selector >>> 8];
  setName(fields.debit, source?.name);
  fields.debit.handleOfName = source?.handle ?? 0;
  fields.ownerUse = source?.ownerUse ?? OwnerUse.NONE;
  setName(fields.credit, send.destinations[selector % 256]?.name);
  setAmount(fields, amount);
  fields.flags = send.isPending ? TransferFlag.PENDING : 0;
  fields.timeoutLow = lowWord(send.timeoutMs);
  fields.timeoutHigh = highWord(send.timeoutMs);
}

function loadChange(
  order: FollowUpFields,
  requested: string | undefined,
  { selector, amount }: Leg,
  record: SplitRecord,
  fields: TransferFields,
): void {
  const { action, hasAmount, keepRest } = targetChangeOf(order, requested, selector);
  const reference = action === 'reverse' ? fields.reverses : fields.pending;
  // A retry may name fewer targets than the first attempt. Its legs then differ from the stored ones.
  const target = targetOfLeg(order, selector);
  if (target === undefined) reference.setUuid(record.source, record.idStart);
  else reference.set(target.id, target.ranges.id);
  setName(fields.debit, target?.ranges.debit);
  setName(fields.credit, target?.ranges.credit);
  if (hasAmount) setAmount(fields, amount);
  fields.flags = flagsOfAction(action, keepRest);
}

function setName(account: AccountFields, { start, length } = NO_NAME): void {
  account.nameStart = start;
  account.nameLength = length;
}

function setAmount(fields: TransferFields, amount: bigint): void {
  fields.amountForm = AmountForm.MINOR;
  fromBigInt128(fields.amount, 0, amount);
}

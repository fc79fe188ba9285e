import {
  ConditionField,
  TransferCommandField as Field,
  TransferField,
  WIRE_TYPES,
} from '../../proto/generated/fields-v1';
import {
  CONDITION_TESTS,
  conditionsOfMember,
  encodeConditions,
  MAX_CONDITIONS,
  type Condition,
} from '../../ledger/commands/conditions';
import { isStorableRange, MessageFields } from '../../ledger/codecs/message-fields';
import { type WireReader, type WireWriter } from '../../ledger/codecs/wire';
import { MAX_LABELS } from '../../ledger/labels/labels';
import { encodeLabels } from '../../ledger/labels/labels-codec';
import { sameBytes } from '../../ledger/containers/byte-arena';
import { MAX_TEXT_BYTES } from '../../proto/field-limits';
import { type Condition as ConditionMessage, type Label } from '../../proto/generated/ledger-v1';
import { isMatchLabel } from '../../security/permissions/reconciled-label';
import { conditionsOf, joinConditions } from './condition-items';
import { ItemError } from './item-error';
import { labelsOf } from './label-items';

const message = new MessageFields();

/**
 * Converts the labels and conditions of one request for `TransferTranscoder`. A method returns false if the request
 * has to be declined.
 */
export class TransferLists {
  /** The start and the length of each label of the current transfer. */
  private labelRanges: number[] = [];
  /** The transfers of a transaction usually have the same labels, which are then converted only once. */
  private previous: { readonly ranges: readonly number[]; readonly encoded: Buffer } | undefined;
  private own: ConditionMessage[] = [];
  private readonly shared: ConditionMessage[] = [];

  constructor(private readonly request: Buffer) {}

  /** Adds the reader's current field to the transfer with this index. */
  add({ field, start, length }: WireReader, index: number): boolean {
    if (field === TransferField.LABELS) return this.labelRanges.push(start, length) <= 2 * MAX_LABELS;
    // Some conditions of a transaction are stored with its first transfer, so they must be known by then.
    const list =
      field === TransferField.CONDITIONS
        ? this.own
        : field === TransferField.GROUP_CONDITIONS && index === 0 && this.shared;
    if (!list) return false;
    const condition = readCondition(this.request, start, length);
    return condition !== undefined && list.push(condition) <= MAX_CONDITIONS;
  }

  /**
   * Writes the lists of the current transfer, and begins the next transfer.
   * @param size the size of the transaction, or 0 if there is none
   */
  write(out: WireWriter, index: number, size: number): boolean {
    if (this.labelRanges.length > 0 && !this.writeLabels(out)) return false;
    if (this.own.length + this.shared.length === 0) return true;
    const conditions = this.conditionsAt(index, size);
    if (conditions instanceof ItemError || (size === 0 && this.shared.length > 0)) return false;
    if (conditions.length > 0) out.bytes(Field.CONDITIONS, encodeConditions(conditions));
    this.own = [];
    return true;
  }

  private conditionsAt(index: number, size: number): Condition[] | ItemError {
    const own = conditionsOf(this.own);
    if (own instanceof ItemError || this.shared.length === 0 || (index > 0 && index < size - 1)) return own;
    const shared = conditionsOf(this.shared);
    return shared instanceof ItemError ? shared : joinConditions(own, conditionsOfMember(shared, index, size));
  }

  private writeLabels(out: WireWriter): boolean {
    const { labelRanges: ranges, previous, request } = this;
    const encoded =
      previous && haveSameBytes(request, previous.ranges, ranges) ? previous.encoded : convertLabels(request, ranges);
    if (encoded === undefined) return false;
    out.bytes(Field.LABELS, encoded);
    this.previous = { ranges, encoded };
    this.labelRanges = [];
    return true;
  }
}

function haveSameBytes(bytes: Buffer, a: readonly number[], b: readonly number[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i += 2)
    if (a[i + 1] !== b[i + 1] || !sameBytes(bytes, a[i]!, bytes, b[i]!, a[i + 1]!)) return false;
  return true;
}

function convertLabels(bytes: Buffer, ranges: readonly number[]): Buffer | undefined {
  const pairs: Label[] = [];
  for (let i = 0; i < ranges.length; i += 2) {
    if (!readItem(bytes, ranges[i]!, ranges[i + 1]!, WIRE_TYPES.Label) || !message.isText(1, 2)) return undefined;
    const key = message.text(1);
    // The labels of a reconciliation need further permissions.
    if (isMatchLabel(key)) return undefined;
    pairs.push({ key, value: message.text(2) });
  }
  const labels = labelsOf(pairs);
  return labels instanceof ItemError ? undefined : encodeLabels(labels);
}

function readCondition(bytes: Buffer, start: number, length: number): ConditionMessage | undefined {
  if (!readItem(bytes, start, length, WIRE_TYPES.Condition) || !message.decode(1, isStorableRange)) return undefined;
  const condition: ConditionMessage = { account: message.text(1) };
  CONDITION_TESTS.forEach((test, i) => {
    const field = ConditionField.VERSION + i;
    if (message.has(field)) condition[test] = test === 'version' ? String(message.long(field)) : message.text(field);
  });
  return condition;
}

/** An item must be canonical, because the earlier values of a repeated field would not be checked. */
function readItem(bytes: Buffer, start: number, length: number, types: string): boolean {
  return length <= MAX_TEXT_BYTES && message.read(bytes, start, start + length, types) && message.isCanonical;
}

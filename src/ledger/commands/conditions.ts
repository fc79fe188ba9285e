/** Conditions on the version or the balance of an account. Their wire format is `ledger.v1.Conditions`. */
import { LoggedConditionField as Field, WIRE_TYPES } from '../../proto/generated/fields-v1';
import { powerOfTen } from './amounts';
import { MessageFields } from '../codecs/message-fields';
import { WireWriter } from '../codecs/wire';

/** Maximum number of conditions in one request. */
export const MAX_CONDITIONS = 32;

/**
 * The kinds of conditions, in the order of their protobuf numbers. `version` is checked before the transfer is applied,
 * and the others after it.
 */
export const CONDITION_TESTS = [
  'version',
  'available_gte',
  'posted_gte',
  'posted_lte',
  'posted_less_holds_gte',
] as const;
export type ConditionTest = (typeof CONDITION_TESTS)[number];

export interface Condition {
  readonly account: string;
  readonly test: ConditionTest;
  /** The value to compare with: a decimal, which may be negative, or a whole number for `version`. */
  readonly value: string;
  /** The condition's position in the request, counted from 1. An outcome uses it to say which condition failed. */
  readonly number: number;
  /**
   * Set if the condition is deferred: the partition of the account, which checks the condition once all amounts are on
   * hold. The transfer's start then ignores the condition; see partitions/legacy/condition-checks.ts.
   */
  readonly partition?: number | undefined;
}

/** Exclusive upper bound for the number of a ledger partition. */
export const PARTITION_LIMIT = 0x1_0000;

/** Sharing these is safe, because decoding is synchronous and keeps no reference to them. */
const scratch = { list: new MessageFields(), condition: new MessageFields() };

const SIGNED_DECIMAL = /^-?\d{1,38}(?:\.\d{1,38})?$/;

export function isConditionValue(text: string): boolean {
  return SIGNED_DECIMAL.test(text);
}

/**
 * Compares `minor` with `decimal`. Returns a negative number if `minor` is smaller, zero if the two are equal, and a
 * positive number if `minor` is larger.
 */
export function compareWithDecimal(minor: bigint, scale: number, decimal: string): bigint {
  const point = decimal.indexOf('.');
  if (point < 0) return minor - BigInt(decimal) * powerOfTen(scale);
  const digits = BigInt(decimal.slice(0, point) + decimal.slice(point + 1));
  return minor * powerOfTen(decimal.length - point - 1) - digits * powerOfTen(scale);
}

/**
 * Selects the conditions that the transfer at `index` of a transaction has to check. The first transfer checks the
 * version conditions, and the last transfer checks the balance conditions.
 */
export function conditionsOfMember(conditions: readonly Condition[], index: number, size: number): Condition[] {
  return conditions.filter(({ test }) => index === (test === 'version' ? 0 : size - 1));
}

/** Returns the conditions of a transfer that its start has to check. */
export function immediateConditions(bytes: Uint8Array): Condition[] {
  return (decodeConditions(bytes) ?? []).filter(({ partition }) => partition === undefined);
}

export function hasDeferredCondition(bytes: Uint8Array): boolean {
  return decodeConditions(bytes)?.some(({ partition }) => partition !== undefined) === true;
}

export function encodeConditions(conditions: readonly Condition[]): Buffer {
  const out = new WireWriter();
  for (const condition of conditions) out.nested(1, writeCondition, condition);
  return out.finish();
}

function writeCondition(out: WireWriter, { account, test, value, number, partition }: Condition): void {
  out.string(Field.ACCOUNT, account);
  out.uint(Field.TEST, CONDITION_TESTS.indexOf(test));
  out.string(Field.VALUE, value);
  out.uint(Field.NUMBER, number);
  if (partition !== undefined) out.uint(Field.PARTITION, partition + 1);
}

/** Returns undefined if the bytes are malformed. */
export function decodeConditions(bytes: Uint8Array, start = 0, end = bytes.length): Condition[] | undefined {
  if (start === end) return [];
  if (!scratch.list.read(bytes, start, end, WIRE_TYPES.Conditions)) return undefined;
  const conditions = scratch.list.decodeAll(1, readCondition);
  if (conditions.length > MAX_CONDITIONS) return undefined;
  return conditions.every((condition) => condition !== undefined) ? conditions : undefined;
}

function readCondition(bytes: Buffer, start: number, end: number): Condition | undefined {
  const message = scratch.condition;
  if (!message.read(bytes, start, end, WIRE_TYPES.LoggedCondition) || !message.isText(Field.ACCOUNT, Field.VALUE))
    return undefined;
  const test = CONDITION_TESTS[message.number(Field.TEST)];
  const [value, number] = [message.text(Field.VALUE), message.number(Field.NUMBER)];
  if (test === undefined || !isConditionValue(value) || number < 1 || number > MAX_CONDITIONS) return undefined;
  const partition = message.number(Field.PARTITION) - 1;
  if (partition >= PARTITION_LIMIT) return undefined;
  const account = message.text(Field.ACCOUNT);
  return partition < 0 ? { account, test, value, number } : { account, test, value, number, partition };
}

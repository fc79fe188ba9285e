import { TransferCommandField } from '../../proto/generated/fields-v1';
import { ResultCode } from './result-codes';

/**
 * The attributes of a transfer: optional values that the ledger stores and returns unchanged. Each is a time in
 * microseconds since the Unix epoch, where 0 means that it is absent. The code that validates, copies, imports and
 * prints transfers loops over this list instead of naming the attributes. Packed rows cannot have attributes.
 *
 * Add new attributes at the end, because stored digests of transactions depend on the order.
 */
export const TRANSFER_ATTRIBUTES = [
  {
    key: 'effectiveTime',
    name: 'effective_time',
    commandField: TransferCommandField.EFFECTIVE_TIME,
    conflict: ResultCode.EXISTS_WITH_DIFFERENT_EFFECTIVE_TIME,
    label: 'effective at',
    help: 'when the transfer takes effect (default: now)',
  },
  {
    key: 'importedTime',
    name: 'imported_time',
    commandField: TransferCommandField.IMPORTED_TIME,
    conflict: ResultCode.EXISTS_WITH_DIFFERENT_IMPORTED_TIME,
    label: 'imported time',
    help: 'for imported history: when the transfer happened in the previous system',
  },
] as const satisfies readonly AttributeDefinition[];

interface AttributeDefinition {
  /** The name in TypeScript objects. */
  readonly key: string;
  /**
   * The name in protos, JSON, CSV and SQL. The `ledger` command's option has the same name, with hyphens instead of
   * underscores.
   */
  readonly name: string;
  /** The field number in `ledger.v1.TransferCommand`. */
  readonly commandField: number;
  /** The result code if a transfer's id is used again with a different value for this attribute. */
  readonly conflict: ResultCode;
  /** The row's title in `ledger lookup`. */
  readonly label: string;
  /** The description of the option in `--help`. */
  readonly help: string;
}

export type TransferAttribute = (typeof TRANSFER_ATTRIBUTES)[number];
export type AttributeKey = TransferAttribute['key'];
export type AttributeName = TransferAttribute['name'];

/** The attributes that a transfer has. */
export type TransferAttributes = { readonly [Key in AttributeKey]?: number | undefined };

/** Returns an object with a value for each attribute, under its TypeScript name. */
export function attributesByKey<V>(valueOf: (attribute: TransferAttribute) => V): Record<AttributeKey, V> {
  const values = {} as Record<AttributeKey, V>;
  for (const attribute of TRANSFER_ATTRIBUTES) values[attribute.key] = valueOf(attribute);
  return values;
}

/** Returns an object with a value for each attribute, under its name in protos, JSON, CSV and SQL. */
export function attributesByName<V>(valueOf: (attribute: TransferAttribute) => V): Record<AttributeName, V> {
  const values = {} as Record<AttributeName, V>;
  for (const attribute of TRANSFER_ATTRIBUTES) values[attribute.name] = valueOf(attribute);
  return values;
}

/**
 * Copies each attribute value from `valueOf` to `target`, skipping values that are undefined or 0. Returns `target`.
 */
export function withAttributes<T extends object>(
  target: T,
  valueOf: (attribute: TransferAttribute, index: number) => number | undefined,
): T & { readonly [Key in AttributeKey]?: number } {
  const values: { [Key in AttributeKey]?: number } = target;
  for (let i = 0; i < TRANSFER_ATTRIBUTES.length; i++) {
    const attribute = TRANSFER_ATTRIBUTES[i] as TransferAttribute;
    const value = valueOf(attribute, i);
    if (value !== undefined && value !== 0) values[attribute.key] = value;
  }
  return target;
}

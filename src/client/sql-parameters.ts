/** Converts the parameters of an SQL statement to Postgres's text format. */
import { types } from 'node:util';
import { type SqlValue } from '../proto/generated/cluster-v1';
import { type SqlParameter } from './types';

/**
 * Whether a value can be an SQL parameter. Fractional numbers cannot, because such a number may be an amount that has
 * lost precision.
 */
export function isSqlParameter(value: unknown): boolean {
  return Array.isArray(value) ? value.every(isScalar) : isScalar(value);
}

function isScalar(value: unknown): boolean {
  if (types.isDate(value)) return !Number.isNaN(value.getTime());
  if (value === null || Number.isSafeInteger(value) || types.isUint8Array(value)) return true;
  return typeof value === 'string' || typeof value === 'bigint' || typeof value === 'boolean';
}

export function sqlValueOf(value: SqlParameter): SqlValue {
  return value === null ? { is_null: true, text: '' } : { is_null: false, text: textOf(value) };
}

function textOf(value: NonNullable<SqlParameter>): string {
  if (typeof value !== 'object') return String(value);
  if (types.isDate(value)) return value.toISOString();
  if (types.isUint8Array(value)) return `\\x${Buffer.from(value).toString('hex')}`;
  const items = value.map((item) => (item === null ? 'NULL' : `"${textOf(item).replace(/["\\]/g, '\\$&')}"`));
  return `{${items.join(',')}}`;
}

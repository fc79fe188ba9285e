/**
 * The label value of a transfer that the bank paid in several lines. It has each line's id and its amount in minor
 * units, so that a statement with only some of the lines can still be reconciled.
 */
import { type Item } from './items';

type Instalment = Pick<Item, 'id' | 'amount'>;

/** The ids of the lines must fit into the labels of one transfer. */
export const MAX_INSTALMENTS = 12;
const PREFIX = 'instalments ';

export function encodeInstalments(lines: readonly Instalment[]): string {
  const escape = (id: string): string => id.replaceAll('%', '%25').replaceAll(' ', '%20');
  return PREFIX + lines.map(({ id, amount }) => `${amount < 0n ? -amount : amount}=${escape(id)}`).join(' ');
}

/** Returns the instalments with the sign of `total`, or undefined unless the value lists some that add up to it. */
export function decodeInstalments(value: string | undefined, total: bigint): Instalment[] | undefined {
  if (!value?.startsWith(PREFIX)) return undefined;
  const parts = [...value.matchAll(/ ([1-9]\d*)=([^ ]+)/g)].map(([, size = '', id = '']) => ({
    id: id.replaceAll('%20', ' ').replaceAll('%25', '%'),
    amount: total < 0n ? -BigInt(size) : BigInt(size),
  }));
  return parts.reduce((sum, { amount }) => sum + amount, 0n) === total ? parts : undefined;
}

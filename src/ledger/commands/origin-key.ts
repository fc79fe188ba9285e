import { hash } from 'node:crypto';

/**
 * Computes the lookup key of an incoming cross-partition transfer and writes it to `target`. Ids are unique only within
 * the payer's partition. The payee's partition therefore stores the id as text, and indexes the row by a hash of the
 * transfer's origin (`from` and `start`). No id chosen by a caller maps to the same key.
 * @param from the payer's partition
 * @param start offset of the `start_crossing` record in that partition
 */
export function writeOriginKey(from: number, start: number, target: Uint32Array): void {
  const digest = hash('sha256', `ledger-node/crossing/v1\0${from}:${start}`, 'binary');
  for (let i = 0; i < target.length; i++) {
    let word = 0;
    for (let at = 4 * i; at < 4 * i + 4; at++) word = (word << 8) | digest.charCodeAt(at);
    target[i] = word;
  }
}

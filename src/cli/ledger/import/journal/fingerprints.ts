/**
 * Reduces the effect of a transaction to one number: the sum of each account's hash times its change, modulo a prime.
 * The number is therefore the same however the entries were paired, and an account that only passes money on drops out.
 */
import { hash } from 'node:crypto';

const PRIME = 2n ** 61n - 1n;
const MAX_SCALE = 18;
const MAX_CACHED_ACCOUNTS = 100_000;

export class Fingerprints {
  private readonly hashes = new Map<string, bigint>();

  /** Returns the fingerprint after one more transfer. That of no transfers is zero. */
  add(fingerprint: bigint, debitAccount: string, creditAccount: string, amount: string): bigint {
    const [, whole, fraction = ''] = /^(\d+)(?:\.(\d+))?$/.exec(amount) ?? [];
    // The ledger refuses such an amount, so it moves nothing.
    if (whole === undefined) return fingerprint;
    const units = BigInt(whole + fraction.padEnd(MAX_SCALE, '0').slice(0, MAX_SCALE));
    return (fingerprint + (this.hashOf(creditAccount) + PRIME - this.hashOf(debitAccount)) * units) % PRIME;
  }

  private hashOf(account: string): bigint {
    let value = this.hashes.get(account);
    if (value !== undefined) return value;
    if (this.hashes.size >= MAX_CACHED_ACCOUNTS) this.hashes.clear();
    value = hash('sha256', account.normalize('NFC'), 'buffer').readBigUInt64LE() % PRIME;
    this.hashes.set(account, value);
    return value;
  }
}

/** Returns the fingerprint of the same transaction with debits and credits exchanged. */
export function mirrored(fingerprint: bigint): bigint {
  return (PRIME - fingerprint) % PRIME;
}

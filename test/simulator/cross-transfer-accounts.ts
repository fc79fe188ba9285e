import type { Command } from '../../src/ledger/codecs/command-codec';
import { partitionOfKey } from '../../src/placement/key-partition';
import { BOOKS_LEDGER } from '../accounting/period-drawer';
import { createLedger, openAccount } from '../ledger/ledger-under-test';

const ACCOUNTS_PER_PARTITION = 3;

/** The names of the accounts that CrossTransferClient uses in one partition. */
export interface PartitionAccounts {
  /** This account may have a negative balance. */
  readonly bank: string;
  /** The second customer has a maximum balance. */
  readonly customers: readonly string[];
  /** These accounts are in the EUR ledger, which opens them automatically on their first transfer. */
  readonly euroPayer: string;
  readonly euroPayee: string;
  /** An account that is never opened. */
  readonly missing: string;
}

export const CROSS_TRANSFER_LEDGERS = ['USD', 'EUR', BOOKS_LEDGER] as const;
export const CREATE_LEDGERS: readonly Command[] = [
  createLedger('USD'),
  createLedger('EUR', { autoOpen: true, min: -1_000_000n }),
];

export function crossTransferAccounts(partitions: number): readonly PartitionAccounts[] {
  return Array.from({ length: partitions }, (_, partition) => {
    const named = (role: string): string => nameIn(partition, partitions, role);
    return {
      bank: named('bank'),
      customers: Array.from({ length: ACCOUNTS_PER_PARTITION }, (_unused, at) => named(`customer${at + 1}`)),
      euroPayer: named('euro-payer'),
      euroPayee: named('euro-payee'),
      missing: named('missing'),
    };
  });
}

export function namesOf({ bank, customers, euroPayer, euroPayee }: PartitionAccounts): readonly string[] {
  return [bank, ...customers, euroPayer, euroPayee];
}

export function openingsOf({ bank, customers }: PartitionAccounts): readonly Command[] {
  const limited = customers.map((name, at) => openAccount(name, at === 1 ? { max: '25' } : {}));
  return [openAccount(bank, { min: 'none' }), ...limited];
}

/** Returns the first name for this role that hashes to the given partition. */
function nameIn(partition: number, partitions: number, role: string): string {
  for (let suffix = 0; ; suffix += 1) {
    const name = `p${partition}-${role}-${suffix}`;
    if (partitionOfKey(name, partitions) === partition) return name;
  }
}

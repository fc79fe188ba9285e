/**
 * The seal of a closed period: a Merkle tree (RFC 6962) of the closing balances, in the byte order of the account
 * names. The tree has a leaf for each account with a posting before the close:
 *
 * ```
 * SHA-256(0x00, salt, name, 0x00, credits minus debits in minor units as decimal digits)
 * ```
 * Each leaf has its own salt, so the hashes in one account's proof reveal nothing about the other accounts.
 */
import { createHmac } from 'node:crypto';
import { type Seal } from '../ledger/accounting/accounting-commands';
import { ACCOUNT_TYPES, type Chart } from '../ledger/accounting/chart';
import { LEAVES_PER_BLOCK, MerkleTree, sha256 } from './merkle-tree';

const ZERO_BYTE = Buffer.of(0);

/** The inputs of a seal other than the balances. */
export interface SealParameters {
  readonly salt: Buffer;
  readonly chart: Chart | undefined;
}

export function accountSalt({ salt }: Pick<SealParameters, 'salt'>, name: string): Buffer {
  return createHmac('sha256', salt).update(`account ${name}`).digest();
}

export function totalsSalt({ salt }: Pick<SealParameters, 'salt'>): Buffer {
  return createHmac('sha256', salt).update('totals').digest();
}

export function balanceLeaf(salt: Buffer, name: string, balance: bigint): Buffer {
  return sha256(Buffer.concat([ZERO_BYTE, salt, Buffer.from(`${name}\0${balance}`, 'utf8')]));
}

/**
 * Hashes the totals. Nodes sign this hash instead of the totals, because if an account type has only one account, that
 * type's total would reveal the account's balance.
 */
export function totalsHash(salt: Buffer, totals: readonly bigint[]): Buffer {
  return sha256(Buffer.concat([salt, Buffer.from(totals.join(' '), 'utf8')]));
}

/** Compares account names in the order of the seal's leaves. This is also the order of the Postgres collation "C". */
export function compareNames(a: string, b: string): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    // Compare code points, because UTF-8 bytes sort in that order and UTF-16 code units do not.
    if (a.charCodeAt(i) !== b.charCodeAt(i)) return (a.codePointAt(i) as number) - (b.codePointAt(i) as number);
  }
  return a.length - b.length;
}

/** Builds the Merkle tree of a seal. */
export class SealTree {
  readonly tree = new MerkleTree();
  /** The last account name in each block of leaves. */
  readonly lastNames: string[] = [];
  private readonly totals: bigint[] = [0n, ...ACCOUNT_TYPES.map(() => 0n)];

  constructor(private readonly parameters: SealParameters) {}

  /** Adds an account. Accounts must be added in the order of `compareNames`. */
  add(name: string, balance: bigint): void {
    const lastName = this.lastNames.at(-1);
    if (lastName !== undefined && compareNames(lastName, name) >= 0) {
      throw new Error(`The closing balance of "${name}" is out of order.`);
    }
    this.lastNames[Math.floor(this.tree.size / LEAVES_PER_BLOCK)] = name;
    this.tree.append(balanceLeaf(accountSalt(this.parameters, name), name, balance));
    const type = this.parameters.chart?.entryOf(name)?.type;
    const index = type ? ACCOUNT_TYPES.indexOf(type) + 1 : 0;
    this.totals[index] = (this.totals[index] as bigint) + balance;
  }

  get seal(): Seal {
    return { root: this.tree.root(), accounts: this.tree.size, totals: this.totals };
  }
}

export function isSameSeal(a: Seal, b: Seal): boolean {
  return a.root.equals(b.root) && a.accounts === b.accounts && a.totals.join() === b.totals.join();
}

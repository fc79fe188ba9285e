import type { AccountView, BalanceView, LedgerReader } from '../../src/ledger/reader';
import { violated } from './violation';

const ALL = 1_000_000;
/** Only this ledger gets forced transfers, so only its accounts may be outside their limits. */
export const FORCED_LEDGER = 'FORCED';

/** Checks the accounting invariants that must hold at every offset, using only what readers can see. */
export function expectBalanced(name: string, index: number, reader: LedgerReader): void {
  const posted = new Map<string, bigint>();
  const held = new Map<string, bigint>();
  for (const account of reader.accountsFrom(1, ALL)) {
    const balance = reader.balance(account.handle);
    if (!balance) violated('money', `${name} has no balance for account ${account.name} at index ${index}`);
    const { code } = account.ledger;
    posted.set(code, (posted.get(code) ?? 0n) + balance.posted);
    held.set(code, (held.get(code) ?? 0n) + balance.debitsPending - balance.creditsPending);
    if (code !== FORCED_LEDGER && isOutsideLimits(reader, account, balance)) {
      violated('money', `account ${account.name} has ${balance.posted} at index ${index}, outside its limits`);
    }
  }
  for (const [code, sum] of posted) {
    if (sum !== 0n) violated('money', `the balances of ledger ${code} sum to ${sum} at index ${index} on ${name}`);
  }
  for (const [code, sum] of held) {
    if (sum !== 0n) violated('money', `the holds of ledger ${code} sum to ${sum} at index ${index} on ${name}`);
  }
}

export function isOutsideLimits(reader: LedgerReader, account: AccountView, balance: BalanceView): boolean {
  const { handle, minBalance, maxBalance } = account;
  const { paid, received } = passingThrough(reader, handle);
  const low = balance.posted - atLeastZero(balance.debitsPending - received);
  const high = balance.posted + atLeastZero(balance.creditsPending - paid);
  return (minBalance !== undefined && low < minBalance) || (maxBalance !== undefined && high > maxBalance);
}

/** A multi-payer transaction may hold more than a limit allows, by as much as it moves in the other direction first. */
function passingThrough({ inFlight }: LedgerReader, handle: number): { paid: bigint; received: bigint } {
  const paid = [...inFlight.outgoing(handle)].reduce((sum, one) => sum + (one.multiPayer ? one.moved : 0n), 0n);
  const received = [...inFlight.incoming(handle)].reduce((sum, { amount }) => sum + amount, 0n);
  return { paid, received: paid === 0n ? 0n : received };
}

function atLeastZero(amount: bigint): bigint {
  return amount < 0n ? 0n : amount;
}

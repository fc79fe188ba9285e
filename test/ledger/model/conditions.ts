import { type Condition } from '../../../src/ledger/commands/conditions';
import { readDecimal } from './decimals';
import { type Facts, type ModelAccount } from './facts';
import { find } from './transfers';

/** Undefined for an account without a minimum. */
export function availableOf({
  credits,
  debits,
  debitsHeld,
  min,
}: Pick<ModelAccount, 'credits' | 'debits' | 'debitsHeld' | 'min'>): bigint | undefined {
  return min === undefined ? undefined : credits - debits - debitsHeld - min;
}

/**
 * Whether the current state meets the versions, or the other conditions.
 * @param parties accounts that the transfer opens if they are missing. Their version is 0.
 */
export function areMet(
  facts: Facts,
  conditions: readonly Condition[],
  part: 'versions' | 'balances',
  parties: readonly string[] = [],
): boolean {
  return conditions
    .filter(({ test }) => (test === 'version') === (part === 'versions'))
    .every((one) => isMet(facts, one, parties));
}

function isMet(facts: Facts, { account: name, test, value }: Condition, parties: readonly string[]): boolean {
  const account = find(facts, { name });
  if (account === undefined) return parties.includes(name) && value === '0';
  if (test === 'version') return account.version === Number(value);
  const held = test === 'posted_less_holds_gte' ? account.debitsHeld : 0n;
  const min = account.min ?? (account.ledger.hasRules9 ? 0n : undefined);
  const balance = test === 'available_gte' ? availableOf({ ...account, min }) : account.credits - account.debits - held;
  if (balance === undefined) return true;
  const { coefficient, digits } = readDecimal(value);
  const [has, bound] = [balance * 10n ** BigInt(digits), coefficient * 10n ** BigInt(account.ledger.scale)];
  return test === 'posted_lte' ? has <= bound : has >= bound;
}

/** Orders the legs that reverse a transaction whose holds were posted in several parts. */
import { type FollowUp, type Leg } from './split';

type Targets = FollowUp['targets'];

/** An account's balance over a series of legs, counted from its balance before them. */
interface Swing {
  balance: bigint;
  lowest: bigint;
  highest: bigint;
}

/**
 * The rounding balances whole legs of the original transaction. So if the given order would take an account lower or higher
 * on the way, the posts of each original leg are reversed together.
 */
export function inSteadyOrder(legs: readonly Leg[], targets: Targets): readonly Leg[] {
  const originalOf = ({ selector }: Leg): number => targets[selector >>> 1]?.leg ?? 0;
  const grouped = legs.toSorted((a, b) => originalOf(b) - originalOf(a));
  const allowed = swingsOf(grouped, targets);
  const swingsFurther = [...swingsOf(legs, targets)].some(([account, { lowest, highest }]) => {
    const bound = allowed.get(account) as Swing;
    return lowest < bound.lowest || highest > bound.highest;
  });
  return swingsFurther ? grouped : legs;
}

function swingsOf(legs: readonly Leg[], targets: Targets): Map<string, Swing> {
  const swings = new Map<string, Swing>();
  const add = (account: string, change: bigint): void => {
    const swing = swings.get(account) ?? { balance: 0n, lowest: 0n, highest: 0n };
    swing.balance += change;
    if (swing.balance < swing.lowest) swing.lowest = swing.balance;
    if (swing.balance > swing.highest) swing.highest = swing.balance;
    swings.set(account, swing);
  };
  for (const { selector, amount } of legs) {
    const { debit, credit } = targets[selector >>> 1] as Targets[number];
    add(debit, -amount);
    add(credit, amount);
  }
  return swings;
}

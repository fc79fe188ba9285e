import type { SeededRandom } from '../support/seeded-random';
import type { ClientHistory, TransferOperation } from './client-history';

/** The account that funds the others. It may have a negative balance. */
export const BANK = 'mint';
/** Accounts between which large amounts move. */
export const RICH_ACCOUNTS: readonly string[] = Array.from({ length: 8 }, (_, at) => `rich-${at + 1}`);

/** Near this magnitude, floating-point sums stop being exact. */
const LARGE = 2 ** 50;

/** Draws a random transfer between two accounts. Some come from the bank, and some have large amounts. */
export function drawTransfer(
  random: SeededRandom,
  accounts: readonly string[],
  history: ClientHistory,
  id: string,
): TransferOperation {
  if (random.chance(0.1)) {
    const credit = pick(random, RICH_ACCOUNTS);
    const other = pick(random, RICH_ACCOUNTS);
    const debit = other === credit || random.chance(0.7) ? BANK : other;
    return history.call(id, debit, credit, BigInt(LARGE * (1 + random.below(4)) - random.below(1_000)));
  }
  const debit = random.chance(0.25) ? BANK : pick(random, accounts);
  let credit = pick(random, accounts);
  if (credit === debit) credit = debit === accounts[0] ? accounts[1]! : accounts[0]!;
  return history.call(id, debit, credit, BigInt(1 + random.below(4_000)));
}

function pick(random: SeededRandom, accounts: readonly string[]): string {
  return accounts[random.below(accounts.length)]!;
}

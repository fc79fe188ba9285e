import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { resultName } from '../../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../../src/ledger/reader';
import { type Facts, type ModelOutcome } from '../model/facts';

/** Converts an outcome row to the model's representation. */
export function outcomeAt(rows: Buffer, i: number): ModelOutcome {
  const row = decodeOutcomeRow(rows, i * OUTCOME_ROW_BYTES);
  const { replayed, effect, hold, offset, timestamp: time } = row;
  // The row of a refused leg keeps the amount that the leg would have had.
  const amount = row.leg && resultName(row.result) !== 'ok' ? 0n : row.amount;
  return { result: resultName(row.result), replayed, amount, effect, hold, offset, time };
}

/**
 * Throws an Error that describes the difference if the values are not equal.
 * @param what a function if the text is costly
 */
export function expectEqual(found: unknown, expected: unknown, what: string | (() => string)): void {
  if (found === expected) return;
  const [left, right] = [text(found), text(expected)];
  if (left !== right)
    throw new Error(`It must be ${right}, but is ${left}: ${typeof what === 'string' ? what : what()}.`);
}

function text(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? `${part}n` : part)) ?? 'undefined';
}

/** Checks that the balances and holds match the model. */
export function expectFacts(reader: LedgerReader, { accounts, holds }: Facts): void {
  accounts.forEach((account, i) => {
    const { debitsPosted, creditsPosted, debitsPending, creditsPending } = reader.balance(i + 1) ?? {};
    const { debits, credits, debitsHeld, creditsHeld, name } = account;
    const state = {
      debits: debitsPosted,
      credits: creditsPosted,
      debitsHeld: debitsPending,
      creditsHeld: creditsPending,
    };
    expectEqual(state, { debits, credits, debitsHeld, creditsHeld }, `the balance of ${name}`);
  });
  for (const { number, status } of holds)
    expectEqual(reader.hold(number)?.status, status, `the status of hold ${number}`);
}

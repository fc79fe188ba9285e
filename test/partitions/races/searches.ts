/**
 * The searches of `./scripts/races` that every commit gets. A test file has several parts, because the first part in a
 * process also pays for optimizing the code.
 */
import { cleanOutputOf, race } from '../../simulator/simulate-command';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { PAIRS_PER_SWEEP } from './pair-plan';
import { RACES_PER_BLOCK } from './race-plan';

const SEED = testSeed('LEDGER_SEED');

/** A search repeats the earlier races of its first block, so it should begin with a block. */
export const FIRST_SEED = SEED - (SEED % RACES_PER_BLOCK);

const FAULTY_RACES_PER_PART = testSize(350, 1_000);
/** An ordinary run has each pair under one limit, and a nightly run under all. */
const PAIRS = testSize(PAIRS_PER_SWEEP / 3, PAIRS_PER_SWEEP);

export async function expectSerialOrders(first: number, count: number, ...flags: readonly string[]): Promise<string> {
  const text = cleanOutputOf(await race('--bail', '--show', 1, '--seed', first, '--seeds', count, ...flags));
  expect(text).toMatch(new RegExp(`^${count} races, 0 failed`, 'm'));
  return text;
}

/** @param part from 1 on */
export async function searchWithFaults(part: number): Promise<void> {
  const first = FIRST_SEED + (part - 1) * FAULTY_RACES_PER_PART;
  // The search fails if it misses one of the states that it lists.
  expect(await expectSerialOrders(first, FAULTY_RACES_PER_PART, '--faults', 'all')).toContain('rare states:');
}

export async function searchPairs(part: 1 | 2): Promise<void> {
  const middle = Math.round(PAIRS / 2 / RACES_PER_BLOCK) * RACES_PER_BLOCK;
  await (part === 1 ? expectSerialOrders(0, middle, '--pairs') : expectSerialOrders(middle, PAIRS - middle, '--pairs'));
}

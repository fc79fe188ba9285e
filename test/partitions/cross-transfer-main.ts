import { parseArgs } from 'node:util';
import { runCrossTransfers } from './cross-transfer-run';

const USAGE = `usage: ./scripts/cross-transfer-simulation [--seed N] [--seeds COUNT] [--kill-at MESSAGE]

Runs transfers between partitions whose leaders die, over a network that loses and repeats messages.
  --seed N           the first seed (default 1)
  --seeds COUNT      the number of runs (default 1; without --seed 10000)
  --kill-at MESSAGE  one transfer, whose leaders die before this message instead of at random times
`;

/** @returns the exit status: 0 if no violation was found, 1 if one was, 2 for wrong usage */
export async function main(argv: readonly string[], print: (text: string) => void): Promise<number> {
  const options = { seed: { type: 'string' }, seeds: { type: 'string' }, 'kill-at': { type: 'string' } } as const;
  let values: { readonly seed?: string; readonly seeds?: string; readonly 'kill-at'?: string };
  try {
    ({ values } = parseArgs({ args: [...argv], options }));
  } catch (error) {
    print(`${(error as Error).message}\n${USAGE}`);
    return 2;
  }
  const first = Number(values.seed ?? 1);
  const count = Number(values.seeds ?? (values.seed === undefined ? 10_000 : 1));
  const killAt = values['kill-at'] === undefined ? undefined : Number(values['kill-at']);
  if (![first, count, killAt ?? 0].every(Number.isSafeInteger) || count < 1) {
    print(`Seeds, counts and messages are whole numbers.\n${USAGE}`);
    return 2;
  }
  for (let seed = first; seed < first + count; seed++) {
    try {
      await runCrossTransfers({ seed, ...(killAt !== undefined && { killAt, transfers: 1 }) });
    } catch (error) {
      const at = killAt === undefined ? '' : ` --kill-at ${killAt}`;
      print(`${(error as Error).stack}\nTo repeat: ./scripts/cross-transfer-simulation --seed ${seed}${at}\n`);
      return 1;
    }
    if ((seed - first + 1) % 1_000 === 0) print(`${seed - first + 1} runs, nothing found\n`);
  }
  print(`${count} ${count === 1 ? 'run' : 'runs'}, nothing found\n`);
  return 0;
}

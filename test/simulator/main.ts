import { parseRunOptions, commandFor, USAGE, type RunOptions } from './run-options';
import { runSeed, type SeedFailure, type SeedResult } from './seed-run';
import { inWorkers } from './seed-workers';
import { shrink } from './shrink';
import { Summary } from './summary';

export { serveSeeds } from './seed-workers';

/** A worker takes time to start, but runs seeds faster. */
const MAX_SEEDS_WITHOUT_WORKER = 9;

type Print = (text: string) => void;

/**
 * Runs the simulations selected by the arguments and prints the results.
 * @param script the script that starts worker processes if several jobs are requested
 * @returns the exit status
 */
export async function main(argv: readonly string[], print: Print, script = ''): Promise<number> {
  let choice: RunOptions;
  try {
    choice = parseRunOptions(argv);
  } catch (error) {
    print(`${(error as Error).message}\n${USAGE}`);
    return 2;
  }
  const sum = new Summary();
  const endsAt = performance.now() + choice.minutes * 60_000;
  let status = 0;
  const usesWorkers = choice.jobs > 1 || (choice.seeds > MAX_SEEDS_WITHOUT_WORKER && !choice.trace && script !== '');
  for await (const result of usesWorkers ? inWorkers(choice, script) : inThisProcess(choice, print)) {
    if (result.kind === 'clean') {
      sum.add(result.report);
      const { seed, nodes, partitions, hash } = result.report;
      print(
        `seed ${seed}, ${nodes} nodes, ${partitions} ${partitions === 1 ? 'partition' : 'partitions'}: trace ${hash}\n`,
      );
    } else {
      status = 1;
      sum.addFailure();
      await tell(result.seed, result.failure, choice, print);
      if (!choice.keepGoing) break;
    }
    if (performance.now() >= endsAt) break;
  }
  print(sum.text());
  const isNarrowed = choice.partitions !== undefined || choice.without.length > 0;
  if (isNarrowed || !sum.missesState) return status;
  print('The search fails, because it never reached one of the rare states.\n');
  return 1;
}

async function* inThisProcess(choice: RunOptions, print: Print): AsyncGenerator<SeedResult> {
  const everyLine = choice.trace ? (line: string) => print(`${line}\n`) : () => undefined;
  for (let seed = choice.seed; seed < choice.seed + choice.seeds; seed += 1)
    yield await runSeed(seed, choice, everyLine);
}

async function tell(seed: number, failure: SeedFailure, choice: RunOptions, print: Print): Promise<void> {
  print(failureText(seed, failure, choice));
  if (!choice.shrink) return;
  const smaller = await shrink(choice, failure);
  print(`\nshrunk in ${smaller.runs} runs:\n${failureText(seed, smaller.failure, smaller.choice)}`);
}

function failureText(seed: number, { lastLines, message, stack }: SeedFailure, choice: RunOptions): string {
  const repeat = `Repeat it with: ${commandFor(seed, choice)} [--trace] [--shrink]`;
  return [...lastLines, `seed ${seed}: ${message}`, stack, '', repeat, ''].join('\n');
}

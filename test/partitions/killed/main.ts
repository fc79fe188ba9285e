import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { KilledNodes } from './killed-nodes';
import { MOMENTS, tableOf } from './moments';

const USAGE = `usage: ./scripts/cross-transfer-crashes [--minutes M] [--seed N] [--step STEP] [--spread]

Kills real nodes with SIGKILL at every step of requests between partitions, and checks every answer and every log.
  --minutes M   how long nodes are killed, 0.1 to 1440 (default 6)
  --seed N      what the payments and the order of the kills are drawn from (default: by chance)
  --step STEP   only at this step: start, reserve, decide, resolve, finish, epoch, lock, commit or apply
  --spread      five nodes with three replicas of each partition, so that the coordinator reads from other nodes
The exit status is 1 if something was found, and 3 if there was no time for some of the steps.
`;

interface Choice {
  readonly minutes: number;
  readonly seed: number;
  readonly isSpread: boolean;
  readonly moments: typeof MOMENTS;
  /** The command that reproduces the run. */
  readonly command: string;
}

function chosen(argv: readonly string[]): Choice {
  const option = { type: 'string' } as const;
  const options = {
    minutes: option,
    seed: option,
    step: option,
    spread: { type: 'boolean' },
    help: { type: 'boolean' },
  } as const;
  const { values } = parseArgs({ args: [...argv], options });
  if (values.help) throw new RangeError('');
  const minutes = Number(values.minutes ?? 6);
  const seed = Number(values.seed ?? randomInt(1_000_000));
  const moments = MOMENTS.filter(({ step }) => step === (values.step ?? step));
  if (!(minutes >= 0.1 && minutes <= 1_440)) throw new RangeError('--minutes is a number from 0.1 to 1440.');
  if (!Number.isSafeInteger(seed) || seed < 0) throw new RangeError('--seed is a whole number.');
  if (moments.length === 0) throw new RangeError(`There is no step ${values.step}.`);
  const only = values.step === undefined ? '' : ` --step ${values.step}`;
  const command = `./scripts/cross-transfer-crashes --seed ${seed} --minutes ${minutes}${only}${values.spread ? ' --spread' : ''}`;
  return { minutes, seed, moments, command, isSpread: values.spread === true };
}

/**
 * Runs the test that the arguments describe, and prints the findings.
 * @returns the exit status
 */
export async function main(argv: readonly string[], print: (text: string) => void): Promise<number> {
  let choice: Choice;
  try {
    choice = chosen(argv);
  } catch (error) {
    print(`${(error as Error).message}\n${USAGE}`);
    return 2;
  }
  const { minutes, seed, moments, command, isSpread } = choice;
  print(`${command}\n`);
  const run = new KilledNodes(seed, moments, isSpread, print);
  const findings = await run.toTheEnd(minutes * 60_000);
  print(`kills:\n${tableOf(moments, run.kills)}`);
  for (const finding of findings.slice(0, 20)) print(`FOUND ${finding}\n`);
  print(findings.length === 0 ? 'nothing found\n' : `${findings.length} found. To repeat: ${command}\n`);
  if (findings.length > 0) return 1;
  return run.kills.size < moments.length ? 3 : 0;
}

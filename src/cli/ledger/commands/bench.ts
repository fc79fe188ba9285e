/** The `bench` command: runs the load generator of scripts/bench against a running cluster. */
import { type Command } from 'commander';
import { runSuite, type SuiteStep, STEP_NAMES } from '../../../bench/load/suite';
import { wholeNumberParser } from '../arguments';
import { type Session } from '../session';
import { UsageError } from '../terminal';

interface BenchOptions {
  readonly seconds: number;
  readonly accounts: number;
  readonly only?: string;
  readonly localRows?: true;
}

export function addBenchCommand(program: Command, session: () => Session): void {
  program
    .command('bench')
    .description('benchmark a running cluster, using a ledger named BENCH')
    .option('--seconds <n>', 'duration of each step', wholeNumberParser('--seconds', 1, 3600), 5)
    .option('--accounts <n>', 'number of accounts to use', wholeNumberParser('--accounts', 2, 1_000_000), 1_000)
    .option('--only <step,...>', `steps to run: ${STEP_NAMES.join(', ')} (default: all)`)
    .option('--local-rows', 'keep each batch of packed rows within one partition')
    .action((options: BenchOptions) => runBench(session(), options));
}

async function runBench(session: Session, options: BenchOptions): Promise<void> {
  const { output, terminal, timeoutMs } = session;
  const { addresses, ...credentials } = session.settings;
  const only = options.only?.split(',').map((name) => name.trim());
  const unknownStep = only?.find((name) => !STEP_NAMES.includes(name));
  if (unknownStep !== undefined) throw new UsageError(`--only: "${unknownStep}" is none of ${STEP_NAMES.join(', ')}`);
  const { seconds, accounts } = options;
  const steps: SuiteStep[] = await runSuite({
    addresses,
    credentials,
    seconds,
    accounts,
    only,
    hasLocalRows: options.localRows === true,
    timeoutMs,
    signal: terminal.signal,
    onStep: (name) => output.note(`${name} …`),
  });
  output.list(
    { seconds, accounts, steps },
    ['step', 'in flight', 'per second', 'p50 ms', 'p99 ms', 'calls'],
    steps.map(({ name, inFlight, result }) => [
      name,
      inFlight,
      Math.round(result.perSecond).toLocaleString('en'),
      result.p50Ms.toFixed(2),
      result.p99Ms.toFixed(2),
      result.calls,
    ]),
  );
}

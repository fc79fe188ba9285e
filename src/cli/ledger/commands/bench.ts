/** The `bench` command: runs the load generator of scripts/bench against a running cluster. */
import { randomBytes } from 'node:crypto';
import { type Command } from 'commander';
import { runSuite, type SuiteStep, STEP_NAMES } from '../../../bench/load/suite';
import { LEDGER } from '../../../bench/load/workload';
import { type LedgerClient } from '../../../client';
import { wholeNumberParser } from '../arguments';
import { type Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';

interface BenchOptions {
  readonly seconds: number;
  readonly accounts: number;
  readonly only?: string;
  readonly localRows?: true;
  readonly yes?: true;
}

/** A killed run can leave its stream behind. */
const OWN_STREAM_PATTERN = /^bench-[0-9a-f]{16}$/;
/** So many records at each end of the default stream are searched for the values of producers. */
const SAMPLED_RECORDS = 1_000;

export function addBenchCommand(program: Command, session: () => Session): void {
  program
    .command('bench')
    .description('benchmark a cluster without other data, using a ledger named BENCH and a temporary stream')
    .option('--seconds <n>', 'duration of each step', wholeNumberParser('--seconds', 1, 3600), 5)
    .option('--accounts <n>', 'number of accounts to use', wholeNumberParser('--accounts', 2, 1_000_000), 1_000)
    .option('--only <step,...>', `steps to run: ${STEP_NAMES.join(', ')} (default: all)`)
    .option('--local-rows', 'keep each batch of packed rows within one partition')
    .option(
      '--yes',
      'run although the cluster has other data; the transfers stay in its log for ever, and its consumers get them',
    )
    .action((options: BenchOptions) => runBench(session(), options));
}

/** Names something that no benchmark has made. Rejects if the caller may not look. */
async function otherData(client: LedgerClient<'return'>): Promise<string | undefined> {
  const stream = (await client.streams()).find(({ name }) => name !== '' && !OWN_STREAM_PATTERN.test(name));
  if (stream) return `the stream ${JSON.stringify(stream.name)}`;
  const { partitions, positions } = await client.describeStream();
  if (positions.length > 0 || (await client.webhooks()).length > 0) return 'consumers or webhooks';
  for await (const { account } of client.iterateAccounts())
    if (account.ledger !== LEDGER) return `accounts in the ledger ${account.ledger}`;
  for (const { partition, firstOffset, nextOffset } of partitions) {
    for (const from of new Set([firstOffset, Math.max(firstOffset, nextOffset - SAMPLED_RECORDS)])) {
      const until = Math.min(nextOffset, from + SAMPLED_RECORDS);
      if (from === until) continue;
      for await (const { type } of client.stream().consume({ partition, from, until }))
        if (type === 0) return 'the records of a producer';
    }
  }
  return undefined;
}

async function runBench(session: Session, options: BenchOptions): Promise<void> {
  const { output, terminal, timeoutMs } = session;
  const { addresses, ...credentials } = session.settings;
  const only = options.only?.split(',').map((name) => name.trim());
  const unknownStep = only?.find((name) => !STEP_NAMES.includes(name));
  if (unknownStep !== undefined) throw new UsageError(`--only: "${unknownStep}" is none of ${STEP_NAMES.join(', ')}`);
  const { seconds, accounts } = options;
  const found = options.yes ? undefined : await session.connected(otherData);
  if (found !== undefined) {
    throw new CommandRefusedError(
      'cluster_has_data',
      `this cluster has ${found}. A benchmark slows it down, and adds transfers to its log that cannot be removed and that ` +
        'its consumers and webhooks receive. Use an empty cluster, or add --yes',
    );
  }
  const produces = (only ?? STEP_NAMES).some((name) => name.startsWith('produce'));
  const stream = produces ? `bench-${randomBytes(8).toString('hex')}` : undefined;
  if (stream)
    await session.connected(async (client) =>
      client.createStream(stream, (await client.describeStream()).partitions.length),
    );
  const steps: SuiteStep[] = await runSuite({
    stream,
    addresses,
    credentials,
    seconds,
    accounts,
    only,
    hasLocalRows: options.localRows === true,
    timeoutMs,
    signal: terminal.signal,
    onStep: (name) => output.note(`${name} …`),
  }).finally(() => stream && session.connected((client) => client.deleteStream(stream)));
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

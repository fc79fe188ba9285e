import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { gapsIn, type JobOptions, runOrders } from './order-job';

const USAGE = `usage: ./scripts/orders [--orders N] [--visits N] [--kills N] [--metadata-bytes N] [--projection] [--seed N]
                        [--upgrade-from DIR] [--partitions N] [--audit-interval DURATION|off]

Sends marketplace and card orders to three real nodes, and checks every answer and the balances against a model.
It ends with "ledger audit".
  --orders N          the number of orders (default 1000000)
  --visits N          retries, captures, voids, refunds, label changes and lookups of earlier orders (default: 5 % of the orders)
  --kills N           how often a node is killed and started again (default 6)
  --metadata-bytes N  the metadata of each order, up to 1024; with more, rows leave memory sooner (default 0)
  --projection        runs the embedded Postgres of each node, which takes several times as long
  --partitions N      the number of partitions (default 1); with several, the job does not track where the rows are
  --audit-interval D  is passed to the nodes
  --seed N            decides the requests (default: random)
  --upgrade-from DIR  begins with this built checkout of 0.8.0 or later; the first three kills upgrade the nodes
`;

function parse(argv: readonly string[]): Omit<JobOptions, 'onProgress'> {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  const numbers = { orders: text, visits: text, kills: text, 'metadata-bytes': text, partitions: text, seed: text };
  const { values } = parseArgs({
    args: [...argv],
    options: { ...numbers, projection: flag, 'upgrade-from': text, 'audit-interval': text, help: flag },
  });
  if (values.help) throw new RangeError('');
  const number = (name: keyof typeof numbers, fallback: number): number => {
    if (!/^\d{1,15}$/.test(values[name] ?? '0')) throw new RangeError(`--${name} must be a whole number.`);
    return Number(values[name] ?? fallback);
  };
  const orders = number('orders', 1_000_000);
  return {
    orders,
    visits: number('visits', Math.ceil(orders / 20)),
    kills: number('kills', 6),
    metadataBytes: number('metadata-bytes', 0),
    partitions: number('partitions', 1),
    auditInterval: values['audit-interval'],
    seed: number('seed', randomInt(1_000_000)),
    program: values['upgrade-from'] && resolve(values['upgrade-from'], 'dist/cli/ledger-node.js'),
    database: values.projection ? 'embedded' : 'off',
  };
}

/** @returns the exit status */
export async function main(argv: readonly string[], print: (text: string) => void): Promise<number> {
  let options: ReturnType<typeof parse>;
  try {
    options = parse(argv);
  } catch (error) {
    print(`${(error as Error).message}\n${USAGE}`);
    return 2;
  }
  print(`To repeat this run: ${['./scripts/orders', ...argv, '--seed', options.seed].join(' ')}\n`);
  const startedAt = performance.now();
  const onProgress = (text: string) =>
    print(`${((performance.now() - startedAt) / 1_000).toFixed(0).padStart(5)} s  ${text}\n`);
  // The nodes are killed when this process exits, but not when a signal ends it.
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
  const coverage = await runOrders({ ...options, onProgress });
  onProgress('The balances equal the model, the audit passes, no node ended by itself, and no prefetch was missed.');
  if (options.partitions !== 1) return 0;
  for (const [action, { memory, both, disk }] of Object.entries(coverage))
    print(`${action}: ${memory} in memory, ${disk} on disk, ${both} in both\n`);
  const gaps = gapsIn(coverage);
  if (gaps.length > 0) print(`The run was too short to reach: ${gaps.join(', ')}.\n`);
  return gaps.length > 0 ? 1 : 0;
}

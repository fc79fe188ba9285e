/**
 * `./scripts/bench audit`: what the audit in the background costs. One cluster alternates between rounds in which every node
 * audits once and rounds without an audit. Rounds that are shorter than the audit's interval magnify its cost, which the noise
 * of a shared machine would otherwise hide.
 */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Command } from 'commander';
import { runClosedLoop } from '../src/bench/load/closed-loop';
import { valueOf } from '../src/bench/metrics-text';
import { parseInteger, parseSeconds } from './arguments';
import { medianOf, runAlternating } from './load/alternating-runs';
import { runFixedRate } from './load/fixed-rate';
import { figure, markdownTable } from './orders/markdown-table';
import { BUYER_STRIDE, Shop, TIMEOUT_MS } from './orders/shop';
import { onStep } from './progress';
import { machine, machineText } from './report';

const IN_FLIGHT = 256;
const WARM_UP_SECONDS = 10;

type AuditFlags = Record<'buyers' | 'database' | 'rounds' | 'seconds', string> & { readonly latency: boolean };
type Round = (seconds: number) => Promise<number>;

export function addAuditOptions(command: Command): Command {
  return command
    .description('rate of orders on three nodes, in rounds with one audit on every node and in rounds without')
    .option('--latency', 'instead: p99 of single transfers at half of their maximum rate', false)
    .option('--buyers <n>', 'buyers, with two accounts each', '20000')
    .option('--database <off|embedded|url>', 'the projection of every node', 'off')
    .option('--rounds <n>', 'pairs of rounds, after the warm-up', '30')
    .option('--seconds <n>', 'seconds per round', '3');
}

export async function measureAudit(flags: AuditFlags, signal: AbortSignal): Promise<string> {
  const buyers = parseInteger('--buyers', flags.buyers, 100, 10_000_000);
  const rounds = parseInteger('--rounds', flags.rounds, 1, 100);
  const seconds = parseSeconds('--seconds', flags.seconds);
  onStep(`opening the accounts of ${figure(buyers)} buyers`);
  const shop = await Shop.start({
    nodes: 3,
    partitions: 1,
    buyers,
    database: flags.database,
    isSecure: false,
    program: join(__dirname, 'audit-on-signal.cjs'),
    flags: ['--audit-interval', 'off'],
  });
  try {
    const title = flags.latency ? 'p99 of transfers in the median second, ms' : 'orders/s';
    onStep(title);
    const round = flags.latency ? await latencyRound(shop, signal) : orderRound(shop, signal);
    const audited = withAudit(shop, round);
    await audited(WARM_UP_SECONDS);
    const results = await runAlternating([audited, round], { rounds, seconds, signal });
    signal.throwIfAborted();
    const cells = results.map(
      (all) => `${figure(medianOf(all))} (${figure(Math.min(...all))}–${figure(Math.max(...all))})`,
    );
    const ratio = figure(medianOf(results[0]!) / medianOf(results[1]!), 2);
    const table = markdownTable(['', 'with an audit (range)', 'without', 'ratio'], [[title, ...cells, ratio]]);
    return `${table}\n\nMedians of ${rounds} alternating rounds of ${seconds} s; ${buyers} buyers; ${machineText(machine())}.`;
  } finally {
    await shop.close();
  }
}

function orderRound(shop: Shop, signal: AbortSignal): Round {
  return async (seconds) => {
    const startedAt = performance.now();
    const { items } = await runClosedLoop({ inFlight: IN_FLIGHT, seconds, signal, call: () => shop.order() });
    await shop.untilProjected();
    return (1_000 * items) / (performance.now() - startedAt);
  };
}

async function latencyRound({ client, options }: Shop, signal: AbortSignal): Promise<Round> {
  const call = async (n: number): Promise<number> => {
    const debitAccount = `customers:${(n * BUYER_STRIDE) % options.buyers}:cash`;
    await client.transfer({ debitAccount, creditAccount: 'income:fees', amount: '0.01' });
    return 1;
  };
  const maximum = await runClosedLoop({ inFlight: IN_FLIGHT, seconds: WARM_UP_SECONDS, signal, call });
  const isOver = (elapsed: number): boolean => elapsed >= 1;
  // One stall of the machine would decide the p99 of a whole round, so a round reports that of its median second.
  return async (seconds) => {
    const percentiles: number[] = [];
    while (percentiles.length < seconds && !signal.aborted)
      percentiles.push((await runFixedRate({ perSecond: maximum.perSecond / 2, call, isOver })).percentile(0.99));
    return medianOf(percentiles);
  };
}

/** The round ends only when each audit has passed, so that none extends into a round without an audit. */
function withAudit({ cluster }: Shop, round: Round): Round {
  return async (seconds) => {
    const startedAt = Math.floor(Date.now() / 1_000);
    for (const node of cluster.nodes) process.kill(node.pid!, 'SIGUSR2');
    const result = await round(seconds);
    for (const node of cluster.nodes) {
      await node.until('its audit to pass', TIMEOUT_MS, async () => {
        const passedAt = valueOf(await node.metrics(), 'ledger_audit_passed_timestamp_seconds');
        return passedAt >= startedAt || pause(200, false);
      });
    }
    return result;
  };
}

/** `./scripts/bench starts`: how snapshots, starts and memory depend on the number of runs and log entries. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Command } from 'commander';
import { freePorts } from '../../src/bench/free-ports';
import { valueOf } from '../../src/bench/metrics-text';
import { NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { hashSeedOf } from '../../src/group/storage/group-storage';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { groupFolder } from '../../src/raft/stable/group-folders';
import { parseInteger } from '../arguments';
import { figure, markdownTable } from '../orders/markdown-table';
import { memoryOf } from '../process-memory';
import { cpuSecondsOf } from '../process-usage';
import { onStep, sayResult } from '../progress';
import { machine, machineText } from '../report';
import { addRunFiles, measureRunList } from './run-list-cost';
import { extendHistory, type HistorySize } from './synthetic-history';

const TIMEOUT_MS = 120_000;
/** Five years at 300 orders per second, each in an entry of its own. */
const GOAL = { rows: 190e9, runs: 300_000, entries: 47e9 };
const HEADER = ['history', 'runs', 'entries', 'snapshot, KiB', 'start, s of processor time', 'memory, MiB'];

type StartsFlags = Record<'percent' | 'starts', string>;

export function addStartsOptions(command: Command): Command {
  return command
    .description('snapshots, starts and memory with the runs and log entries of a long history; takes two minutes')
    .option('--starts <n>', 'measured starts of each history', '3')
    .option('--percent <n>', 'the share of all sizes that is used, for a quick trial', '100');
}

export async function measureStarts(flags: StartsFlags, signal: AbortSignal): Promise<string> {
  const starts = parseInteger('--starts', flags.starts, 1, 100);
  const share = parseInteger('--percent', flags.percent, 1, 100) / 100;
  const sizeOf = (rows: number, runRows = rows): HistorySize => ({
    runs: Math.ceil((share * GOAL.runs * runRows) / GOAL.rows),
    entries: Math.ceil((share * GOAL.entries * rows) / GOAL.rows),
  });
  const histories: [name: string, size: HistorySize, files?: number][] = [
    ['as for 2^27 rows', sizeOf(2 ** 27)],
    ['as for 2^30 rows', sizeOf(2 ** 30)],
    ['the entries of five years', sizeOf(GOAL.rows, 2 ** 27)],
    ['and a file for each of their runs', sizeOf(GOAL.rows, 2 ** 27), Math.ceil(share * GOAL.runs)],
  ];
  const rows: string[][] = [];
  for (const [name, size, files = 0] of histories) {
    signal.throwIfAborted();
    onStep(name);
    const figures = await inTemporaryFolder((folder) => measureNode(folder, size, files, files > 0 ? 1 : starts));
    rows.push([name, figure(size.runs + files), figure(size.entries), ...figures]);
    sayResult(rows.at(-1)!.join(' | '));
  }
  onStep('the runs of five years');
  const runList = await inTemporaryFolder((folder) => measureRunList(folder, Math.ceil(share * GOAL.runs)));
  const setting = `Medians of ${starts} starts, and one start in the last row. The node's runs have 64 rows each; ${machineText(machine())}.`;
  return `${markdownTable(HEADER, rows)}\n\n${setting}\n\n${runList}`;
}

async function inTemporaryFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-starts-'));
  return work(folder).finally(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
}

async function measureNode(folder: string, size: HistorySize, files: number, starts: number): Promise<string[]> {
  const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
  const joinFlags = { first: ['--bootstrap'], again: [] };
  const node = new NodeProcess('node-1', { rpc, gossip, http }, folder, ['--database-url', 'off'], joinFlags);
  try {
    const bytes = await extendHistory(groupFolder(node.dataDir, 0), await createLedger(node), size);
    addRunFiles(groupFolder(node.dataDir, 0), files);
    const [seconds, mebibytes]: [number[], number[]] = [[], []];
    // The first start replaces the node's short log, and is not counted.
    for (let start = 0; start <= starts; start++) {
      node.start();
      await node.untilReady(TIMEOUT_MS);
      seconds.push(cpuSecondsOf(node.pid));
      mebibytes.push(memoryOf(node.pid).peak);
      if (valueOf(await node.metrics(), 'ledger_raft_applied_index') < size.entries)
        throw new Error(`The node has not started from the synthetic snapshot:\n${node.log()}`);
      await node.kill9();
    }
    return [figure(bytes / 1024), figure(median(seconds.slice(1)), 2), figure(median(mebibytes.slice(1)))];
  } finally {
    await node.kill9();
  }
}

/** Leaves the node stopped, with a snapshot that has two accounts. */
async function createLedger(node: NodeProcess): Promise<Parameters<typeof extendHistory>[1]> {
  node.start();
  await node.untilReady(TIMEOUT_MS);
  const client = await LedgerClient.connect({
    addresses: [node.addresses.rpc],
    timeoutMs: TIMEOUT_MS,
    refusals: 'return',
  });
  try {
    const hasNewestRules = async (): Promise<boolean> =>
      (await client.status())[0]?.status?.groups[0]?.rulesVersion === RULES_VERSIONS.length;
    await node.until('the newest rules', TIMEOUT_MS, hasNewestRules);
    const accounts = ['bank', 'shop'].map((name) => ({ name, ledger: 'USD', minBalance: null }));
    const [bank, shop] = await client.openAccounts(accounts);
    await client.takeSnapshot();
    const { clusterId, nodeId } = await client.head();
    const payment = { debitHandle: bank!.handle, creditHandle: shop!.handle, amountMinor: 100n };
    return { clusterId, seed: hashSeedOf(nodeId), payment };
  } finally {
    await client.close();
    await node.stop();
  }
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!;
}

/** A node with a long history in its projection. The history can be kept, so that several measurements share it. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { valueOf } from '../../src/bench/metrics-text';
import { type NodeAddresses, NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { type Landmarks, type Sizes, writeMarketplace } from './marketplace';

export const TIMEOUT_MS = 3_600_000;
const POLL_INTERVAL_MS = 250;

export interface LargeHistoryOptions {
  /** A folder that keeps the node's data. If it has a history, that one is used and `sizes` do not apply. */
  readonly keep: string | undefined;
  /** An empty database, or the one that was used with `keep` before. Undefined selects the embedded Postgres. */
  readonly postgres: string | undefined;
  readonly sizes: Sizes;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

export interface LargeHistory extends Sizes, Landmarks {
  readonly node: NodeProcess;
  readonly folder: string;
}

/** What has to stay the same when the node starts again. */
interface NodeSettings {
  readonly clusterName: string;
  readonly addresses: NodeAddresses;
}

export async function withLargeHistory<T>(
  options: LargeHistoryOptions,
  measure: (history: LargeHistory) => Promise<T>,
): Promise<T> {
  const { keep, postgres, signal, onStep } = options;
  const folder = keep ?? mkdtempSync(join(tmpdir(), 'ledger-history-'));
  mkdirSync(folder, { recursive: true });
  try {
    const settings = await keptIn(join(folder, 'node.json'), newNodeSettings);
    const contents = await keptIn(join(folder, 'history.json'), () => fill(folder, settings, options));
    onStep('waiting for the node and its projection');
    return await withNode(nodeOf(folder, settings, postgres, []), async (node) => {
      await node.until('the projection to catch up', TIMEOUT_MS, async () => {
        signal.throwIfAborted();
        const metrics = await node.metrics();
        if (valueOf(metrics, 'ledger_projection_lag_records') === 0) return true;
        await pause(POLL_INTERVAL_MS);
        return false;
      });
      return measure({ ...contents, node, folder });
    });
  } finally {
    if (keep === undefined) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Returns the value in a JSON file, and creates the file if there is none. */
async function keptIn<T>(file: string, create: () => Promise<T>): Promise<T> {
  if (!existsSync(file)) writeFileSync(file, JSON.stringify(await create()));
  return JSON.parse(readFileSync(file, 'utf8')) as T;
}

async function newNodeSettings(): Promise<NodeSettings> {
  const [rpc = '', gossip = '', http = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  return { clusterName: 'large-history', addresses: { rpc, gossip, http } };
}

/** The node has no database yet, because the projection is much faster when it catches up in bulk. */
function fill(folder: string, settings: NodeSettings, options: LargeHistoryOptions): Promise<Sizes & Landmarks> {
  const writer = nodeOf(folder, settings, 'off', ['--bootstrap']);
  if (existsSync(writer.dataDir)) throw new Error(`${folder} holds an unfinished history. Delete it and start again.`);
  options.onStep('writing the history');
  return withNode(writer, async (node) => {
    const client = await LedgerClient.connect({
      addresses: [node.addresses.rpc],
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    try {
      return { ...options.sizes, ...(await writeMarketplace(client, options.sizes, folder, options.signal)) };
    } finally {
      await client.close();
    }
  });
}

function nodeOf(folder: string, settings: NodeSettings, database: string | undefined, first: string[]): NodeProcess {
  const flags = ['--cluster-name', settings.clusterName, ...(database ? ['--database-url', database] : [])];
  return new NodeProcess('node-1', settings.addresses, folder, flags, { first, again: [] });
}

async function withNode<T>(node: NodeProcess, work: (node: NodeProcess) => Promise<T>): Promise<T> {
  node.start();
  try {
    await node.untilReady(TIMEOUT_MS);
    return await work(node);
  } finally {
    await node.stop();
  }
}

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { makeSystemClockMovable } from '../platform/environment';
import { exitProcess } from '../platform/process-exit';
import { disablePretenuring, reduceFullCollections } from '../platform/tuning/heap-settings';
import type { NodeConfig } from './config/node-config';
import { nodeLogger } from './event-log';
import { LedgerNode } from './ledger-node';

/** Time limit for a shutdown. The next start recovers anything that was not closed by then. */
const STOP_TIMEOUT_MS = 9_500;

/** Writes the data of `--demo` to the node at a gRPC address, and a bank statement to the folder. */
type FillDemo = (address: string, folder: string) => Promise<{ readonly statement?: string }>;

/**
 * Runs a node until a signal stops it. The node stays a member of its cluster.
 * @returns the exit status
 */
export async function runNode(initialConfig: NodeConfig, fillDemo?: FillDemo): Promise<number> {
  reduceFullCollections();
  disablePretenuring();
  const config = initialConfig.dev
    ? { ...initialConfig, dataDir: await mkdtemp(join(tmpdir(), 'ledger-node-dev-')) }
    : initialConfig;
  if (config.dev) makeSystemClockMovable();
  const { log, output } = nodeLogger(config);
  const fatal = (error: unknown): void => {
    log.fatal(
      { err: error },
      'this node cannot go on and ends; everything that was acknowledged is on a majority of the nodes',
    );
    exitProcess(1);
  };
  process.on('uncaughtException', fatal);
  process.on('unhandledRejection', fatal);
  try {
    const parts = { environment: process.env, isTemporary: config.dev, droppedLogLines: () => output.droppedLines };
    const node = new LedgerNode(config, log, fatal, parts);
    return await runUntilStopped(node, log, fillDemo && (() => fillDemo(node.addresses.rpc, config.dataDir)));
  } finally {
    if (config.dev) await rm(config.dataDir, { recursive: true, force: true });
  }
}

/** A node drains once, so a SIGTERM that follows its removal neither shortens nor repeats the period. */
class Drain {
  private readonly skipRequest = new AbortController();
  private draining: Promise<void> | undefined;

  constructor(private readonly node: LedgerNode) {}

  run(): Promise<void> {
    return (this.draining ??= this.node.drain(this.skipRequest.signal));
  }

  skip(): void {
    this.skipRequest.abort();
  }
}

async function runUntilStopped(node: LedgerNode, log: Logger, fillDemo?: () => ReturnType<FillDemo>): Promise<number> {
  const drain = new Drain(node);
  const stopped = Promise.race([stopOnSignals(node, drain, log), stopWhenRemoved(node, drain, log)]);
  try {
    await node.start();
    if (fillDemo) {
      const files = await Promise.race([fillDemo(), stopped.then(() => ({}))]);
      if (!node.isStopping)
        log.info(
          { http: node.addresses.http, ...files },
          'the demo data is ready; open the console at the HTTP address',
        );
    }
  } catch (error) {
    if (node.isStopping) return stopped;
    await node.stop();
    throw error;
  }
  return stopped;
}

/**
 * Waits until the node is removed from the cluster, and then drains and stops the node. If the node is restarted, the leader
 * notifies it of the removal again.
 */
async function stopWhenRemoved(node: LedgerNode, drain: Drain, log: Logger): Promise<number> {
  await node.untilRemoved;
  log.fatal(
    'this node was removed from the cluster and stops. To bring it back, run "ledger member add" with its name and start it ' +
      'again, or remove its data directory and let it join as a new node',
  );
  await Promise.all([drain.run(), node.leaveGroups()]);
  await node.stop();
  return 1;
}

function stopOnSignals(node: LedgerNode, drain: Drain, log: Logger): Promise<number> {
  return new Promise((resolve) => {
    const stop = (): void => {
      if (node.isStopping) return;
      const stopTimer = setTimeout(() => {
        log.error('the stop took too long; the next start will recover the rest');
        exitProcess(0);
      }, STOP_TIMEOUT_MS);
      stopTimer.unref();
      void node.stop().then(() => {
        log.info('stopped');
        resolve(0);
      });
    };
    let draining: Promise<void> | undefined;
    const onSignal = (signal: NodeJS.Signals): void => {
      // Service managers send SIGTERM. The other signals come from a person, who should not have to wait.
      if (signal !== 'SIGTERM') drain.skip();
      if (draining || node.isStopping) return;
      log.info({ signal }, 'stopping');
      draining = drain.run().then(stop);
    };
    process.on('SIGTERM', onSignal);
    process.on('SIGINT', onSignal);
    // A terminal sends SIGHUP when it closes. Handle SIGHUP only if there is a terminal, because a handler would undo
    // the effect of nohup.
    if (process.stdin.isTTY || process.stdout.isTTY || process.stderr.isTTY) process.on('SIGHUP', onSignal);
  });
}

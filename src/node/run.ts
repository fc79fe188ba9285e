import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeSystemClockMovable } from '../platform/environment';
import { exitProcess } from '../platform/process-exit';
import { disablePretenuring, reduceFullCollections } from '../platform/tuning/heap-settings';
import type { NodeConfig } from './config/node-config';
import { nodeLogger } from './event-log';
import { LedgerNode } from './ledger-node';
import { terminalOfProcess } from './membership/confirmation';
import { type DemoFiles, type NodeHost, runUntilStopped } from './run-until-stopped';

/** Writes the data of `--demo` to the node at a gRPC address, and a bank statement to the folder. */
type FillDemo = (address: string, folder: string) => Promise<DemoFiles>;

const thisProcess: NodeHost = {
  onStopSignal(listener) {
    process.on('SIGTERM', listener);
    process.on('SIGINT', listener);
    // A terminal sends SIGHUP when it closes. Handle SIGHUP only if there is a terminal, because a handler would undo
    // the effect of nohup.
    if (process.stdin.isTTY || process.stdout.isTTY || process.stderr.isTTY) process.on('SIGHUP', listener);
  },
  exit: exitProcess,
};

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
    const parts = {
      environment: process.env,
      isTemporary: config.dev,
      droppedLogLines: () => output.droppedLines,
      askOperator: terminalOfProcess(),
    };
    const node = new LedgerNode(config, log, fatal, parts);
    const fill = fillDemo && (() => fillDemo(node.addresses.rpc, config.dataDir));
    return await runUntilStopped(node, log, thisProcess, fill);
  } finally {
    if (config.dev) await rm(config.dataDir, { recursive: true, force: true });
  }
}

#!/usr/bin/env node
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { ADDRESS_ATTEMPT_MS } from '../platform/name-lookup';
import { exitWhenOnlyLookupsRemain } from '../platform/process-exit';
import { enlargeThreadPool } from '../platform/tuning/thread-pool';
import { runLedger } from './ledger/program';
import { exitOnOldNode, onStdoutClosed, reportUncaughtErrors, retryPartialStdoutWrites } from './process-end';

const interruptController = new AbortController();
let exitOnClosedStdout = true;

// The first Ctrl-C stops streams and benchmarks, which then print their results so far. A second Ctrl-C ends the
// process.
process.once('SIGINT', () => interruptController.abort());

exitOnOldNode('ledger');
enlargeThreadPool();
// The libraries of the relay open their own sockets.
setDefaultAutoSelectFamilyAttemptTimeout(ADDRESS_ATTEMPT_MS);
reportUncaughtErrors('ledger');
retryPartialStdoutWrites();
onStdoutClosed(() => {
  if (exitOnClosedStdout) process.exit();
});

// Replace the default warning handler, which adds the process id and advice about Node.js flags.
process.removeAllListeners('warning');
process.on('warning', ({ message }) => process.stderr.write(`ledger: warning: ${message}\n`));

async function main(): Promise<void> {
  const { env: environment, stdin, stdout, stderr } = process;
  process.exitCode = await runLedger(process.argv.slice(2), {
    stdin,
    stdout,
    stderr,
    environment,
    colors: stdout.isTTY && environment['NO_COLOR'] === undefined,
    signal: interruptController.signal,
    continueIfStdoutCloses: () => {
      exitOnClosedStdout = false;
    },
  });
}

void main().then(exitWhenOnlyLookupsRemain);

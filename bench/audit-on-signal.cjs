'use strict';

/** Runs `ledger-node` with an auditor that begins a run in the background on SIGUSR2. */
const { runPatchedNode } = require('./patched-node.cjs');

const IN_CONSTRUCTOR = 'this.lastRun = options.wallMicros();';

runPatchedNode(
  IN_CONSTRUCTOR,
  `${IN_CONSTRUCTOR} process.on('SIGUSR2', () => { this.dueAt = 0; this.wakeUp.notify(); });`,
);

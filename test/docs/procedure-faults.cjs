'use strict';

/**
 * Preloaded into ledger-node to put it on a faulty machine. A file `data/NODE.FAULT` starts a fault:
 * - `memory`: the process grows to that many resident bytes, and does so again after a restart.
 * - `sync`: syncs fail with EIO.
 * - those of state-faults.cjs.
 * - those of faulty-disk.cjs, if the node has `--data-dir`.
 */
const { setImmediate, setInterval } = require('node:timers');
const fs = require('node:fs');
const { basename } = require('node:path');
require('../support/faulty-disk.cjs');
const { plantStateFaults } = require('./state-faults.cjs');

const isNode = process.argv[2].startsWith('--');
/** An offline command runs on the machine of the node whose directory it gets. */
const node = basename(process.argv[process.argv.indexOf(isNode ? '--node-name' : '--data-dir') + 1]);
const pathOf = (fault) => `data/${node}.${fault}`;
const has = (fault) => fs.existsSync(pathOf(fault));
const valueOf = (fault) => fs.readFileSync(pathOf(fault), 'utf8');

const held = [];
setInterval(() => {
  const missing = has('memory') ? Number(valueOf('memory')) - process.memoryUsage.rss() : 0;
  if (missing > 0) held.push(Buffer.alloc(Math.min(missing, 64 << 20), 1));
}, 100).unref();

const { fdatasync, fdatasyncSync } = fs;
const ioError = () => Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO' });
fs.fdatasync = (fd, done) => (has('sync') ? setImmediate(done, ioError()) : fdatasync(fd, done));
fs.fdatasyncSync = (fd) => {
  if (has('sync')) throw ioError();
  fdatasyncSync(fd);
};

const plantFaults = ({ LedgerMachine }) => plantStateFaults(LedgerMachine, () => `data/${node}`);

if (isNode) {
  // A node has its own copy of the class in its bundle, which audit-preload.cjs passes to this function.
  const { onNodeClasses } = globalThis;
  globalThis.onNodeClasses = (classes) => {
    plantFaults(classes);
    onNodeClasses(classes);
  };
} else plantFaults(require('../../dist/group/ledger-machine.js'));

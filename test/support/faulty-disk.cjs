'use strict';

/**
 * Preloaded into a node (`NODE_OPTIONS=--require`). A fault lasts while a file exists whose path is that of the data
 * directory plus a suffix:
 * - `.hung`: no asynchronous sync finishes.
 * - `.frozen`: the next sync blocks the main thread.
 * - `.free`: the disk has as many free bytes as the file says.
 */
const fs = require('node:fs');

const dataDir = process.argv[process.argv.indexOf('--data-dir') + 1];
const has = (fault) => fs.existsSync(`${dataDir}.${fault}`);
const POLL_MS = 50;
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);

for (const name of ['fsync', 'fdatasync']) {
  const real = fs[name];
  fs[name] = (fd, done) => {
    // On a busy machine, the node may never choose the main thread by itself.
    while (has('frozen')) block();
    return has('hung') ? setTimeout(fs[name], POLL_MS, fd, done) : real(fd, done);
  };
}

const { fdatasyncSync, statfs } = fs;
fs.fdatasyncSync = (fd) => {
  while (has('frozen')) block();
  // One slow sync moves the next ones to the thread pool.
  if (has('hung')) block();
  fdatasyncSync(fd);
};

fs.statfs = (path, done) =>
  statfs(path, (error, stats) =>
    fs.readFile(`${dataDir}.free`, 'utf8', (_absent, bytes) =>
      done(error, stats && bytes ? { ...stats, bavail: Math.floor(bytes / stats.bsize) } : stats),
    ),
  );

'use strict';

/**
 * Preloaded into a node (`NODE_OPTIONS=--require`). No asynchronous sync finishes while a file exists whose path is
 * that of the data directory plus `.hung`.
 */
const fs = require('node:fs');

const marker = `${process.argv[process.argv.indexOf('--data-dir') + 1]}.hung`;
const POLL_MS = 50;

for (const name of ['fsync', 'fdatasync']) {
  const real = fs[name];
  fs[name] = (fd, done) => (fs.existsSync(marker) ? setTimeout(fs[name], POLL_MS, fd, done) : real(fd, done));
}

// A hang on the main thread would stop the heartbeats too. One slow sync moves the next ones to the thread pool.
const { fdatasyncSync } = fs;
fs.fdatasyncSync = (fd) => {
  if (fs.existsSync(marker)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  fdatasyncSync(fd);
};

'use strict';

// Jest creates an AsyncLocalStorage for each test file and never disables it. Before Node.js 24, every promise then pays
// for all files that its worker has run.
const { AsyncLocalStorage } = require('node:async_hooks');

const used = new Set();
const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (...args) {
  used.add(this);
  return run.apply(this, args);
};

/** Call this when a test file has ended. */
function disableUsedStorages() {
  for (const storage of used) storage.disable();
  used.clear();
}

module.exports = { disableUsedStorages };

'use strict';

// Before Node.js 24, every promise of a process pays for each AsyncLocalStorage that is in use.
const { AsyncLocalStorage } = require('node:async_hooks');

const used = new Set();
const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (store, ...args) {
  if (store?.test?.type === 'test' || store?.describeBlock?.type === 'describeBlock')
    return runAlone(this, store, ...args);
  used.add(this);
  return run.call(this, store, ...args);
};

/** Jest stores the running test or hook. They run one at a time, so a variable can replace its storage. */
async function runAlone(storage, store, work) {
  if (store.test?.concurrent) throw new Error('This environment runs one test at a time. Remove `.concurrent`.');
  const { getStore } = storage;
  storage.getStore = () => store;
  try {
    return await work();
  } finally {
    storage.getStore = getStore;
  }
}

/** Call this when a test file has ended. */
function disableUsedStorages() {
  for (const storage of used) storage.disable();
  used.clear();
}

module.exports = { disableUsedStorages };

'use strict';

const GRACE_MS = 30_000;

/**
 * Jest's global teardown. Jest normally ends by itself, but would wait forever for a process or socket that a failed test
 * has left behind. The exit status remains that of the tests.
 */
module.exports = ({ watch, watchAll }) => {
  if (watch || watchAll) return;
  setTimeout(() => {
    const open = [...new Set(process.getActiveResourcesInfo())].join(', ');
    console.error(`A test has left something open (${open}), so jest is ended. Find it with --detectOpenHandles.`);
    process.exit();
  }, GRACE_MS).unref();
};

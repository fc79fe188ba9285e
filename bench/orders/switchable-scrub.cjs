'use strict';

/**
 * Runs `ledger-node` with a scrub that pauses while the benchmark's marker file exists, to measure what the scrub costs.
 * The product has no such setting.
 */
/** @type {any} */
const Module = require('node:module');
const { tmpdir } = require('node:os');
const { join } = require('node:path');

const DIST = join(__dirname, '..', '..', 'dist');
const TICK = 'this.scrub.tick()';
const MARKER = JSON.stringify(join(tmpdir(), `ledger-no-scrub-${process.ppid}`));
const compile = Module.prototype._compile;

Module.prototype._compile = function (text, path, ...rest) {
  if (path !== join(DIST, 'node', 'run.js')) return compile.call(this, text, path, ...rest);
  if (!text.includes(TICK)) throw new Error(`${path} does not call ${TICK}. Update bench/orders/switchable-scrub.cjs.`);
  return compile.call(this, text.replace(TICK, `(require('node:fs').existsSync(${MARKER}) || ${TICK})`), path, ...rest);
};
process.argv[1] = join(DIST, 'cli', 'ledger-node.js');
Module.runMain();

'use strict';

/** Runs `ledger-node` without its scrub, to measure what the scrub costs. The product has no such setting. */
const Module = require('node:module');
const { join } = require('node:path');

const DIST = join(__dirname, '..', '..', 'dist');
const TICK = 'this.scrub.tick()';
const compile = Module.prototype._compile;

Module.prototype._compile = function (text, path, ...rest) {
  if (path !== join(DIST, 'node', 'run.js')) return compile.call(this, text, path, ...rest);
  if (!text.includes(TICK)) throw new Error(`${path} does not call ${TICK}. Update bench/orders/unscrubbed-node.cjs.`);
  return compile.call(this, text.replace(TICK, 'undefined'), path, ...rest);
};
process.argv[1] = join(DIST, 'cli', 'ledger-node.js');
Module.runMain();

'use strict';

/** Runs `ledger-node` with a changed bundle, for benchmarks that need a switch that the product does not have. */
/** @type {any} */
const Module = require('node:module');
const { join } = require('node:path');

const DIST = join(__dirname, '..', 'dist');

/**
 * @param {string} code must occur in the bundle
 * @param {string} replacement
 */
function runPatchedNode(code, replacement) {
  const compile = Module.prototype._compile;
  Module.prototype._compile = function (text, path, ...rest) {
    if (path !== join(DIST, 'node', 'run.js')) return compile.call(this, text, path, ...rest);
    if (!text.includes(code)) throw new Error(`${path} does not contain "${code}". Update the benchmark's patch.`);
    return compile.call(this, text.replace(code, replacement), path, ...rest);
  };
  process.argv[1] = join(DIST, 'cli', 'ledger-node.js');
  Module.runMain();
}

module.exports = { runPatchedNode };

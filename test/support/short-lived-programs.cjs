'use strict';

// Jest's workers and every program that a test starts load this file.

/**
 * V8 optimizes PGlite's WebAssembly in the background, which accounts for two thirds of the CPU time of its startup.
 * That pays off in a node that runs for hours, but not in a test. With this budget, only very hot functions are
 * optimized.
 */
function delayWasmOptimization() {
  require('node:v8').setFlagsFromString('--wasm-tiering-budget=1000000000');
}

/**
 * Does the same for JavaScript, which each test file and each node compiles anew. This saves 10 to 20 % of a test's CPU
 * time. A node would lower the budget again (see early-optimisation.ts), so its request is ignored. Only Node.js 20 has
 * this flag.
 */
function delayOptimization() {
  if (!process.versions.node.startsWith('20.')) return;
  const v8 = require('node:v8');
  const { setFlagsFromString } = v8;
  setFlagsFromString('--interrupt-budget=1000000');
  v8.setFlagsFromString = (flag) => {
    if (!flag.startsWith('--interrupt-budget=')) setFlagsFromString(flag);
  };
}

// Setting a flag slows the start of a program, so only the programs that gain from one get it.
const program = process.argv[1] ?? '';
const isProjection = /[\\/]projection[\\/]main\.js$/.test(program);
if (isProjection) delayWasmOptimization();
if (isProjection || /[\\/]ledger-node\.js$/.test(program)) delayOptimization();

module.exports = { delayOptimization, delayWasmOptimization };

'use strict';

/**
 * V8 optimizes PGlite's WebAssembly in the background, which accounts for two thirds of the CPU time of its startup.
 * That pays off in a node that runs for hours, but not in a test. With this budget, only very hot functions are
 * optimized.
 */
function delayWasmOptimization() {
  require('node:v8').setFlagsFromString('--wasm-tiering-budget=1000000000');
}

// Every program that a test starts preloads this file. Only the projection needs the flag, and it slows the start of others.
if (/[\\/]projection[\\/]main\.js$/.test(process.argv[1] ?? '')) delayWasmOptimization();

module.exports = { delayWasmOptimization };

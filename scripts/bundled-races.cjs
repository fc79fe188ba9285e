'use strict';

/** Runs test/partitions/races from a bundle, which is faster than separate modules. */
const { load } = require('./bundled-simulator.cjs');

/** @type {typeof import('../test/partitions/races/main').main} */
async function main(argv, print) {
  const races = await load('../partitions/races/main.ts', { hasSourceMap: argv.includes('--verbose') });
  return /** @type {{ main: typeof main }} */ (races).main(argv, print);
}

module.exports = { main };

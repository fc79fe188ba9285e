'use strict';

/** Runs test/partitions/races from a bundle, which is faster than separate modules. */
const { editorOf, load } = require('./bundled-simulator.cjs');

/** @type {typeof import('../../test/partitions/races/main').main} */
async function main(argv, print) {
  const races = await load('../partitions/races/main.ts', {
    edit: await editorOf(argv),
    hasSmallSizes: true,
    hasSourceMap: argv.includes('--verbose'),
  });
  return /** @type {{ main: typeof main }} */ (races).main(argv, print);
}

module.exports = { main };

// The tests and the search for planted bugs start this file directly.
if (require.main === module) {
  void main(process.argv.slice(2), (text) => process.stdout.write(text)).then((status) => (process.exitCode = status));
}

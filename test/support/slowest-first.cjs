'use strict';

const { default: Sequencer } = require('@jest/test-sequencer');
const { isUnitTest, nameOf, NIGHTLY_FILES, SLOW_FILES } = require('./tiers.cjs');

/**
 * Starts the slow files first, so that the run does not end with one worker on a slow file. In a fresh clone, jest
 * knows only file sizes.
 */
module.exports = class SlowestFirst extends Sequencer {
  sort(tests) {
    const slowFiles = [...NIGHTLY_FILES, ...SLOW_FILES];
    const positions = new Map(slowFiles.map((name, position) => [name, position]));
    // A new file that starts processes may be slow too, so it does not wait for the end of the list.
    const rank = ({ path }) => positions.get(nameOf(path)) ?? slowFiles.length / (isUnitTest(path) ? 1 : 2);
    const ranks = new Map(tests.map((test) => [test, rank(test)]));
    return super.sort(tests).sort((a, b) => ranks.get(a) - ranks.get(b));
  }
};

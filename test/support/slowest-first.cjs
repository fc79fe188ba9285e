'use strict';

const { default: Sequencer } = require('@jest/test-sequencer');
const { isUnitTest, nameOf, SLOW_FILES } = require('./tiers.cjs');

/**
 * Starts the slow files first, so that the run does not end with one worker on a slow file. In a fresh clone, jest
 * knows only file sizes.
 */
module.exports = class SlowestFirst extends Sequencer {
  sort(tests) {
    const rank = ({ path }) => (SLOW_FILES.includes(nameOf(path)) ? 0 : isUnitTest(path) ? 2 : 1);
    const ranks = new Map(tests.map((test) => [test, rank(test)]));
    return super.sort(tests).sort((a, b) => ranks.get(a) - ranks.get(b));
  }
};

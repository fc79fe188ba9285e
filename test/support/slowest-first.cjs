'use strict';

const { default: Sequencer } = require('@jest/test-sequencer');
const { secondsOf } = require('./tiers.cjs');

/**
 * Starts the slow files first, so that the run does not end with one worker on a slow file. In a fresh clone, jest
 * knows only file sizes.
 */
module.exports = class SlowestFirst extends Sequencer {
  sort(tests) {
    return super.sort(tests).sort((a, b) => secondsOf(b.path) - secondsOf(a.path));
  }
};

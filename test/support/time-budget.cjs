'use strict';

/** The processor time that the suite may use, on a machine that is as fast as the recorded times. */
const FILE_SECONDS = 150;
const TOTAL_SECONDS = 6_500;
/** The recorded times get no margin. A run gets one for noise, and a single file varies more than the sum. */
const RECORDED = { file: 1, total: 1 };
const MEASURED = { file: 2, total: 1.2 };
/** Shorter files, or fewer of them, say little about a machine. */
const REFERENCE_SECONDS = 3;
const MIN_REFERENCE_FILES = 100;
/** Beyond this, the cause is more likely a change that has slowed all tests. */
const MAX_SLOWNESS = 2.5;

/**
 * Returns how many times longer than recorded the typical file took. The same commit takes almost twice as long on some
 * machines as on others, which must not decide whether it passes.
 * @param {[recorded: number, measured: number][]} files
 */
function slownessOf(files) {
  const ratios = files
    .filter(([recorded]) => recorded >= REFERENCE_SECONDS)
    .map(([recorded, measured]) => measured / recorded)
    .sort((a, b) => a - b);
  if (ratios.length < MIN_REFERENCE_FILES) return 1;
  return Math.min(MAX_SLOWNESS, Math.max(1, ratios[ratios.length >> 1]));
}

/**
 * @param {[name: string, seconds: number][]} files
 * @returns {string[]} a sentence for each limit that is exceeded
 */
function overBudget(files, margin) {
  const total = files.reduce((sum, [, seconds]) => sum + seconds, 0);
  const limits = [
    ...files.map(([name, seconds]) => [name, seconds, FILE_SECONDS * margin.file]),
    ['the whole suite', total, TOTAL_SECONDS * margin.total],
  ];
  return limits
    .filter(([, seconds, limit]) => seconds > limit)
    .map(
      ([name, seconds, limit]) =>
        `${name} uses ${Math.ceil(seconds)} processor seconds, and may use ${limit}; ` +
        'see "The time budget" in docs/internals/tests.md',
    );
}

module.exports = { MEASURED, overBudget, RECORDED, slownessOf };

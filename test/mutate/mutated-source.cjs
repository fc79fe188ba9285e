'use strict';

/**
 * Changes source text while jest loads it, so that ./scripts/mutate never touches the working tree. LEDGER_MUTANTS names
 * a JSON file with `mutants`. If it also has `reachedFile`, the mutants are not applied. Instead, each test file appends
 * to that file which of them it reaches.
 */
const { readFileSync } = require('node:fs');
const { join } = require('node:path');

const ROOT = join(__dirname, '..', '..');
const planFile = process.env['LEDGER_MUTANTS'];
const PLAN = planFile ? JSON.parse(readFileSync(planFile, 'utf8')) : { mutants: [] };

function withMutant(source, { start, end, isStatement, replacement }) {
  return source.slice(0, start) + (isStatement ? replacement : `(${replacement})`) + source.slice(end);
}

function withProbes(source, mutants, reachedFile) {
  // Ranges can nest. At one position, ranges end before others begin, and an outer range encloses an inner one.
  const depthOf = ({ start, end, isStatement }) => (start - end) * 2 - Number(isStatement);
  const insertions = mutants.flatMap((mutant) => {
    const { number, start, end, isStatement } = mutant;
    const [before, after] = isStatement ? [`{ $reached(${number}); `, ' }'] : [`($reached(${number}), `, ')'];
    return [
      { at: start, isStart: 1, order: depthOf(mutant), text: before },
      { at: end, isStart: 0, order: -depthOf(mutant), text: after },
    ];
  });
  insertions.sort((a, b) => a.at - b.at || a.isStart - b.isStart || a.order - b.order);
  const parts = insertions.map(({ at, text }, i) => source.slice(insertions[i - 1]?.at ?? 0, at) + text);
  return `${parts.join('')}${source.slice(insertions.at(-1).at)}
function $reached(number) {
  if ($reached[number]) return;
  $reached[number] = true;
  require('node:fs').appendFileSync(${JSON.stringify(reachedFile)}, number + ' ' + globalThis.expect.getState().testPath + '\\n');
}`;
}

function mutatedSource(source, path, { mutants, reachedFile } = PLAN) {
  const own = mutants.filter(({ file }) => join(ROOT, file) === path);
  if (own.length === 0) return source;
  return reachedFile ? withProbes(source, own, reachedFile) : withMutant(source, own[0]);
}

module.exports = { mutatedSource };

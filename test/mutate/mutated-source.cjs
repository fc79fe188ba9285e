'use strict';

/**
 * Changes source text while jest loads it, so that ./scripts/mutate never touches the working tree. LEDGER_MUTANTS names
 * a JSON file with `mutants`. The changed code has all of them, and uses two globals of mutant-environment.cjs:
 * `$mutant` is the number of the one that is switched on, and `$reached` notes those whose place has run.
 */
const { readFileSync } = require('node:fs');
const { join } = require('node:path');

const ROOT = join(__dirname, '..', '..');
const planFile = process.env['LEDGER_MUTANTS'];
const readPlan = () => (planFile ? JSON.parse(readFileSync(planFile, 'utf8')) : { mutants: [] });
const MUTANTS = readPlan().mutants;

function withSwitches(source, mutants) {
  // Ranges can nest. At one position, ranges end before others begin, and an outer range encloses an inner one.
  const depthOf = ({ start, end, isStatement }) => (start - end) * 2 - Number(isStatement);
  const insertions = mutants.flatMap((mutant) => {
    const { number, start, end, isStatement, replacement } = mutant;
    const isOn = `($reached[${number}] = 1, $mutant === ${number})`;
    const [before, after] = isStatement
      ? [`{ if ${isOn} ${replacement} else `, ' }']
      : [`(${isOn} ? (${replacement}) : (`, '))'];
    return [
      { at: start, isStart: 1, order: depthOf(mutant), text: before },
      { at: end, isStart: 0, order: -depthOf(mutant), text: after },
    ];
  });
  insertions.sort((a, b) => a.at - b.at || a.isStart - b.isStart || a.order - b.order);
  const parts = insertions.map(({ at, text }, i) => source.slice(insertions[i - 1]?.at ?? 0, at) + text);
  return parts.join('') + source.slice(insertions.at(-1).at);
}

function mutatedSource(source, path, mutants = MUTANTS) {
  const own = mutants.filter(({ file }) => join(ROOT, file) === path);
  return own.length === 0 ? source : withSwitches(source, own);
}

module.exports = { mutatedSource, readPlan };

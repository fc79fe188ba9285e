'use strict';

/**
 * Tries many mutants in one run of a test file, because loading the file costs far more than most of its cases. After the
 * file has passed, the cases that reach a mutant are appended to it again, one at a time. They must be repeatable.
 */
const { appendFileSync } = require('node:fs');

/** With a mutant, a case may take this many times its usual time and steps, and the following margins. */
const SLOWDOWN = 10;
const EXTRA_MS = 2_000;
const EXTRA_STEPS = 300_000;
const STEPS_PER_CLOCK_READ = 256;

module.exports = class Sweep {
  cases = [];
  steps = 0;
  maxSteps = Infinity;
  deadline = Infinity;

  constructor(global, { numbers, killsFile }) {
    this.global = global;
    this.numbers = numbers;
    this.killsFile = killsFile;
    Object.defineProperty(global, '$mutant', { get: () => this.step() });
  }

  /** No timer fires in an endless loop, so the switches in the loop have to end it. */
  step() {
    if (++this.steps % STEPS_PER_CLOCK_READ === 0 && Date.now() > this.deadline) this.maxSteps = 0;
    if (this.steps <= this.maxSteps || this.active === undefined) return this.active;
    this.active = undefined;
    throw new Error('The mutant does not end.');
  }

  handleTestEvent({ name, test }, state, allCases) {
    const { children } = state.rootDescribeBlock;
    if (name === 'test_started') {
      this.steps = 0;
      this.global.$reached.fill(0);
    } else if (name === 'test_done') {
      if (!this.trials) {
        this.cases.push({ test, steps: this.steps, reached: this.global.$reached.slice() });
        if (test !== allCases.at(-1) || allCases.some(({ errors }) => errors.length > 0)) return;
        this.before = { children: children.length, errors: state.unhandledErrors.length };
        this.trials = this.tryAll();
      }
      const { value: next } = this.trials.next();
      if (next) children.push(next);
    } else if (name === 'run_finish' && this.before) {
      children.length = this.before.children;
      state.unhandledErrors.length = this.before.errors;
      // A case that a mutant made time out may still be running. Its verdict is known, and the process ends soon.
      process.on('unhandledRejection', () => undefined);
    }
  }

  *tryAll() {
    this.cases.sort((a, b) => a.test.duration - b.test.duration);
    for (const number of this.numbers) {
      for (const one of this.cases.filter(({ reached }) => reached[number])) {
        if (!(yield* this.kills(one, number))) continue;
        appendFileSync(this.killsFile, `${number}\n`);
        break;
      }
    }
  }

  /** A pause of the machine, or what an earlier mutant has left running, can fail any one run. So a failure must recur. */
  *kills(one, number) {
    if (yield* this.passes(one, number)) return false;
    return (yield* this.passes(one, undefined)) && !(yield* this.passes(one, number));
  }

  *passes({ test, steps }, number) {
    const timeout = EXTRA_MS + SLOWDOWN * test.duration;
    const copy = { ...test, timeout, errors: [], unhandledRejectionErrorByPromise: new Map() };
    this.maxSteps = EXTRA_STEPS + SLOWDOWN * steps;
    this.deadline = Date.now() + timeout;
    this.active = number;
    yield copy;
    this.active = undefined;
    return copy.errors.length === 0 && this.steps <= this.maxSteps;
  }
};

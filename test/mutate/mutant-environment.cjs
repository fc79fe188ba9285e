'use strict';

const { appendFileSync, writeFileSync } = require('node:fs');
const { relative } = require('node:path');
const TestEnvironment = require('../support/jest-environment.cjs');
const { readPlan } = require('./mutated-source.cjs');
const Sweep = require('./sweep.cjs');

const casesOf = (block) => block.children.flatMap((child) => (child.children ? casesOf(child) : [child]));

/** Jest's environment under ./scripts/mutate. It follows the `Plan` of jest-process.ts, and ends a file at its first failure. */
module.exports = class MutantEnvironment extends TestEnvironment {
  constructor(config, context) {
    super(config, context);
    this.file = relative(config.projectConfig.rootDir, context.testPath);
    this.plan = readPlan();
    if (this.plan.sweep) this.sweep = new Sweep(this.global, this.plan.sweep);
    else this.global.$mutant = this.plan.active;
    this.global.$reached = new Uint8Array(Math.max(0, ...this.plan.mutants.map(({ number }) => number)) + 1);
    this.reportedAt = Date.now();
  }

  handleTestEvent(event, state) {
    super.handleTestEvent(event, state);
    if (event.name === 'run_start') {
      const { indexes, lastIndex = Infinity } = this.plan;
      this.cases = casesOf(state.rootDescribeBlock);
      this.skip((index) => index > lastIndex || indexes?.includes(index) === false);
    } else if (this.sweep) {
      this.sweep.handleTestEvent(event, state, this.cases);
    } else if (event.name === 'test_started') {
      this.report(undefined);
      if (this.plan.startedFile) writeFileSync(this.plan.startedFile, String(this.cases.indexOf(event.test)));
    } else if (event.name === 'test_done') {
      const own = this.cases.indexOf(event.test);
      this.report(own);
      if (event.test.errors.length > 0) this.skip((index) => index > own);
    } else if (event.name === 'run_finish') this.report(undefined);
  }

  skip(isSkipped) {
    for (const [index, test] of this.cases.entries()) if (isSkipped(index)) test.mode = 'skip';
  }

  /** Reports what has run since the previous report. */
  report(index) {
    if (!this.plan.casesFile) return;
    const [{ $reached }, now] = [this.global, Date.now()];
    const reached = [...$reached.keys()].filter((number) => $reached[number]);
    const line = JSON.stringify({ file: this.file, index, millis: now - this.reportedAt, reached });
    appendFileSync(this.plan.casesFile, `${line}\n`);
    $reached.fill(0);
    this.reportedAt = now;
  }
};

'use strict';

// Runs jest once for each message of jest-process.ts.
const { runCLI } = require('jest');
const config = require('../../jest.config.cjs');

const MAX_HEAP_BYTES = 800 << 20;
const CONFIG = JSON.stringify({
  ...config,
  testEnvironment: require.resolve('./mutant-environment.cjs'),
  globalTeardown: undefined,
  reporters: [],
  // With this limit, jest would start a process even for a single file.
  workerIdleMemoryLimit: undefined,
});

process.env.NODE_ENV ??= 'test';
process.on('disconnect', () => process.exit());
process.on('message', async (tests) => {
  const { results } = await runCLI({ _: tests, config: CONFIG, runTestsByPath: true, runInBand: tests.length === 1 }, [
    process.cwd(),
  ]);
  const failures = results.testResults
    .filter(({ numFailingTests, testExecError }) => numFailingTests > 0 || testExecError)
    .map(({ testFilePath, failureMessage }) => ({ path: testFilePath, message: failureMessage ?? '' }));
  // What a test has left running could disturb the next one.
  const hasLeftovers = process.getActiveResourcesInfo().some((kind) => /Timeout|Server|Process/.test(kind));
  process.send({ failures, isReusable: !hasLeftovers && process.memoryUsage().heapUsed < MAX_HEAP_BYTES });
});

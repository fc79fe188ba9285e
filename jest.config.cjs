'use strict';

const { availableParallelism } = require('node:os');

/** Unit tests load the sources through SWC; integration tests start what `npm run build` put into dist/. */
module.exports = {
  testEnvironment: '<rootDir>/test/support/jest-environment.cjs',
  roots: ['<rootDir>/test'],
  testMatch: ['<rootDir>/test/**/*.test.ts'],
  transform: { '^.+\\.ts$': '<rootDir>/test/support/transform.cjs' },
  moduleNameMapper: {
    // Modules that are loaded when they are needed are named as Node.js wants them, with .js.
    '^(\\.{1,2}/.*)\\.js$': ['$1', '$1.js'],
  },
  // For what hangs. A machine with much else to do takes many times as long as one that has not.
  testTimeout: 600_000,
  // Many tests wait for timeouts, elections and the disk. The reporter uses the further workers only at such times.
  maxWorkers: 3 * availableParallelism(),
  reporters: ['<rootDir>/test/support/start-when-idle.cjs', 'default'],
  globalTeardown: '<rootDir>/test/support/exit-deadline.cjs',
  testSequencer: '<rootDir>/test/support/slowest-first.cjs',
  // A worker keeps what its tests leave behind, which slows all later files. See test/support/resident-memory.cjs.
  workerIdleMemoryLimit: '1300MB',
};

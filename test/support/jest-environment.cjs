'use strict';

const { appendFileSync } = require('node:fs');
const { join } = require('node:path');
const { types } = require('node:util');
const { setFlagsFromString } = require('node:v8');
const { constants, createContext, runInContext } = require('node:vm');
const { TestEnvironment } = require('jest-environment-node');
const { auditVariables } = require('./audit-requests.cjs');
const { shareCompiledModules } = require('./compile-once.cjs');
const { trackTimers } = require('./leftover-timers.cjs');
const { measureProcessorTime } = require('./processor-time.cjs');
const { reportResidentMemory } = require('./resident-memory.cjs');

// Optimizing all of PGlite's WebAssembly takes two thirds of the CPU time of its startup, and does not pay off in a test.
setFlagsFromString('--wasm-tiering-budget=1000000000');
// By default, V8 marks a worker's whole heap after every 64 MiB of buffers, which some tests allocate a hundred times.
setFlagsFromString('--external-memory-accounted-in-global-limit');
// V8's cache of compiled code would keep the context of every test file alive, with all its modules and data.
setFlagsFromString('--no-compilation-cache');
setFlagsFromString('--retain-maps-for-n-gc=0');
// A later file needs the code that compile-once.cjs has kept.
setFlagsFromString('--no-flush-bytecode');
shareCompiledModules();
const reportedMemory = reportResidentMemory();
// The modules of built-module.ts run outside a test's context, and must recognise its dates.
Object.defineProperty(Date, Symbol.hasInstance, { value: types.isDate, configurable: true });
// The tests start the built programs thousands of times, and much of each start would go into compiling them.
process.env.NODE_COMPILE_CACHE ??= join(__dirname, '../../node_modules/.cache/ledger-node-bytecode');
Object.assign(process.env, auditVariables(process.env.NODE_OPTIONS));
// A node tolerates a missed prefetch, but no test does. Nodes that a test starts inherit the variable.
process.env.LEDGER_TEST_STRICT_PREFETCH = '1';

// ./scripts/test collects the processor times in this file. A test that runs jest itself must not add to them.
const TIMES_FILE = process.env.LEDGER_TEST_TIMES;
delete process.env.LEDGER_TEST_TIMES;

// Tests reach only servers on this machine. Those that install packages get the proxy through npm's own variables.
for (const name of Object.keys(process.env).filter((name) => /^(https?|all|no)_proxy$/i.test(name))) {
  const setting = { https_proxy: 'https_proxy', http_proxy: 'proxy', no_proxy: 'noproxy' }[name.toLowerCase()];
  if (setting !== undefined) process.env[`npm_config_${setting}`] ??= process.env[name];
  delete process.env[name];
}

// With this variable, Node.js parses all its certificates at every start. Only tests that install packages need it.
if (process.env.NODE_EXTRA_CA_CERTS !== undefined) {
  process.env.LEDGER_TEST_EXTRA_CA_CERTS = process.env.NODE_EXTRA_CA_CERTS;
  delete process.env.NODE_EXTRA_CA_CERTS;
}

/**
 * Jest's Node.js environment with a plain global object. Jest's default global is a proxy behind interceptors, so V8
 * cannot optimize any use of `Math`, `Buffer` or `Infinity`, and CPU-bound code runs up to ten times slower than in
 * production.
 */
module.exports = class PlainGlobalEnvironment extends TestEnvironment {
  constructor(config, context) {
    super(config, context);
    this.testPath = context.testPath;
    this.processorSeconds = measureProcessorTime();
    // Jest replaces a worker that has too much memory only after it has given it the next file, and then repeats that file.
    this.isWorkerDoomed = reportedMemory() > (config.globalConfig.workerIdleMemoryLimit ?? Infinity);
    const prepared = this.global;
    this.context = createContext(constants.DONT_CONTEXTIFY);
    this.global = runInContext('globalThis', this.context);
    copyGlobals(prepared, this.global);
    this.clearTimers = trackTimers(this.global);

    const { global } = this;
    this.moduleMocker = new this.moduleMocker.constructor(global);
    this.fakeTimersModern = new this.fakeTimersModern.constructor({ config: config.projectConfig, global });
    this.lateFailures = global.lateFailures = [];
    // See built-module.ts.
    global.nativeRequire = require;
  }

  /** Reports the failures that a tear-down has noted instead of throwing them; see final-audit.ts. */
  handleTestEvent(event, state) {
    // Jest silently runs a file again if its worker exits. The report notices that from this line.
    if (event.name === 'run_start' && !this.isWorkerDoomed) noteTime(this.testPath, null);
    const endsHook = event.name === 'hook_success' || event.name === 'hook_failure';
    if (event.name === 'test_done') event.test.errors.push(...this.lateFailures.splice(0));
    else if (event.name === 'run_finish' || (endsHook && !event.test))
      state.unhandledErrors.push(...this.lateFailures.splice(0));
  }

  async teardown() {
    this.clearTimers();
    await super.teardown();
    noteTime(this.testPath, this.processorSeconds());
  }
};

/** @param {number | null} seconds null at the start of the file */
function noteTime(path, seconds) {
  if (TIMES_FILE !== undefined) appendFileSync(TIMES_FILE, `${JSON.stringify([path, seconds])}\n`);
}

/** Adds what Node.js and jest provide to a context that has only the language's own globals. */
function copyGlobals(from, to) {
  for (const key of Reflect.ownKeys(from)) {
    if (key in to) continue;
    const { enumerable, value, get } = Object.getOwnPropertyDescriptor(from, key);
    const define = (found) => Object.defineProperty(to, key, { value: found, writable: true, configurable: true });
    // Reading some of Node's globals loads a large module, so they stay lazy.
    const lazy = { get: () => define(from[key])[key], set: define };
    Object.defineProperty(to, key, { enumerable, configurable: true, ...(get ? lazy : { value, writable: true }) });
  }
  // Node's own modules create and expect instances of these classes.
  Object.assign(to, { global: to, ArrayBuffer, Uint8Array });
  to.Error.stackTraceLimit = from.Error.stackTraceLimit;
}

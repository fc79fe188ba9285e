'use strict';

/**
 * Preloaded into a node (`NODE_OPTIONS=--require`) to kill it at a chosen step of a cross-partition transfer. The file
 * named by DEATH_ORDER specifies the step, and the node reads it on SIGUSR2. The first node that reaches the step
 * claims the order and kills itself. See moments.ts.
 */
const { openSync, readFileSync, writeSync } = require('node:fs');
const { createRequire, Module } = require('node:module');
const { join } = require('node:path');
const { compileFunction } = require('node:vm');
const { isMainThread } = require('node:worker_threads');

/** @param {string} file in dist/ */
const built = (file) => require(`../../../dist/${file}`);
/** @type {{ path: string, step: string, moment: string } | undefined} */
let order;

/** @param {string} moment @param {() => readonly Buffer[]} records */
function reach(moment, records) {
  if (order === undefined || order.moment !== moment) return;
  const { decodeCommand } = built('ledger/codecs/command-codec.js');
  const { path, step } = order;
  if (!stepsOf(records().map((record) => decodeCommand(record))).includes(step)) return;
  order = undefined;
  try {
    writeSync(openSync(`${path}.taken`, 'wx'), process.argv[process.argv.indexOf('--node-name') + 1]);
  } catch (error) {
    if (error.code === 'EEXIST') return;
    throw error;
  }
  process.kill(process.pid, 'SIGKILL');
}

/** The records of a delivery have the same kinds as the steps of a three-step transfer, but are no such steps. */
function stepsOf(commands) {
  const steps = [];
  for (let i = 0; i < commands.length; i += 1 + (commands[i]?.effects?.length ?? 0))
    steps.push(commands[i]?.deliveries?.length === 0 ? 'epoch' : commands[i]?.kind?.split('_')[0]);
  return steps;
}

/** @param {Buffer} payload */
function recordsIn(payload) {
  const { iterateChunks, RecordType } = built('log/chunk.js');
  return iterateChunks(payload)
    .filter(({ type, width }) => type === RecordType.Ledger && width === 0)
    .flatMap((chunk) => Array.from({ length: chunk.count }, (_, i) => chunk.record(i)));
}

/** Replaces a method with a wrapper that receives the original. */
function wrap(file, name, method, wrapper) {
  const { prototype } = built(file)[name];
  const inner = prototype[method];
  if (typeof inner !== 'function') throw new Error(`${name} in ${file} has no method ${method} any more.`);
  prototype[method] = function (...args) {
    return wrapper.call(this, () => inner.apply(this, args), ...args);
  };
}

/**
 * A node runs dist/node/run.js, a bundle whose classes cannot be wrapped from outside. This replaces the bundle with
 * its entry module, which loads the separate files of dist/.
 */
function avoidBundle() {
  const { transformSync } = require('@swc/core');
  const source = readFileSync(join(__dirname, '../../../src/node/run.ts'), 'utf8');
  const options = { jsc: { target: 'es2022', parser: { syntax: 'typescript' } }, module: { type: 'commonjs' } };
  const path = require.resolve('../../../dist/node/run.js');
  const entry = { exports: {} };
  compileFunction(transformSync(source, options).code, ['exports', 'require'], { filename: path })(
    entry.exports,
    createRequire(path),
  );
  require.cache[path] = Object.assign(new Module(path), entry, { loaded: true });
  // The final audit would otherwise get these classes from the bundle.
  const files = ['audit/audit.js', 'node/ledger-node.js', 'errors/node-error.js'];
  globalThis.onNodeClasses?.(Object.assign({}, ...files.map((file) => built(file))));
}

if (isMainThread && process.env.DEATH_ORDER) {
  avoidBundle();
  process.on('SIGUSR2', () => (order = JSON.parse(readFileSync(process.env.DEATH_ORDER, 'utf8'))));
  wrap('partitions/cross/cross-transfer-batcher.js', 'CrossTransferBatcher', 'send', async function (send, chunk) {
    const { encodeRecords, RecordType } = built('log/chunk.js');
    const records = () =>
      chunk.flatMap(({ body, count }) => recordsIn(encodeRecords(RecordType.Ledger, [body], count)));
    reach('sent', records);
    await send();
    reach('heard', records);
  });
  wrap('partitions/coordinator/epoch-writer.js', 'EpochWriter', 'write', async function (write, _to, command, before) {
    const { encodeCommand } = built('ledger/codecs/command-codec.js');
    const records = () => [...(before ? recordsIn(before) : []), encodeCommand(command)];
    reach('sent', records);
    const committed = await write();
    reach('heard', records);
    return committed;
  });
  wrap('raft/replica/replica.js', 'Replica', 'submit', async function (write, _kind, chunk) {
    reach('taken', () => recordsIn(chunk));
    const committed = await write();
    reach('done', () => recordsIn(chunk));
    return committed;
  });
  let partitions = () => [];
  wrap('node/groups/ledger-groups.js', 'LedgerGroups', 'start', function (start) {
    const { count, group } = this.options;
    partitions = () => Array.from({ length: count }, (_, partition) => group(partition));
    start();
  });
  wrap('group/ledger-machine.js', 'LedgerMachine', 'apply', function (apply, batch) {
    const { payloadOf } = built('log/batch.js');
    const outcomes = apply();
    const isFollower = () => partitions().some((one) => one?.machine === this && !one.replica.isLeader);
    if (order?.moment === 'followed' && isFollower()) reach('followed', () => recordsIn(payloadOf(batch)));
    return outcomes;
  });
}

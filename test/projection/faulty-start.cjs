/**
 * Starts the embedded Postgres as the projection process does after a crash, and meets a real fault before one step.
 * A step is the first use of a file operation on a kind of file within a phase. Prints each step, and the error if any.
 * Usage: faulty-start.cjs FOLDER [kill|memory|disk STEP]
 */
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const { join } = require('node:path');
const { EmbeddedOpener } = require('../../dist/projection/embedded/embedded-opener');

const [, , dir, fault, faultyStep] = process.argv;
const { writeSync, openSync } = fs;
const steps = new Set();
const paths = new Map();
let phase = 'recovery';
let isInjecting = false;

const FAULTS = {
  kill: () => process.kill(process.pid, 'SIGKILL'),
  memory: () => execFileSync('prlimit', [`--pid=${process.pid}`, '--data=1', '--core=0']),
  disk: () => {
    const { bavail, bsize } = fs.statfsSync(dir);
    execFileSync('fallocate', [`--length=${bavail * bsize}`, join(dir, '..', 'filler')]);
  },
};

function beforeOperation(name, target) {
  const path = String(paths.get(target) ?? target);
  if (isInjecting || !path.startsWith(dir)) return;
  // Every file of a rolled back folder is synced, which is one step.
  const kind =
    name === 'fsyncSync' && path.includes('/data/') ? 'data' : path.slice(dir.length).replace(/\d[^/]*/g, 'N');
  const step = `${phase} ${name} ${kind}`;
  if (steps.has(step)) return;
  steps.add(step);
  writeSync(1, `${step}\n`);
  isInjecting = true;
  if (step === faultyStep) FAULTS[fault]();
  isInjecting = false;
}

fs.openSync = (path, ...rest) => {
  const descriptor = openSync(path, ...rest);
  paths.set(descriptor, path);
  return descriptor;
};
for (const module of [fs, fs.promises]) {
  for (const name of Object.keys(module).filter((key) =>
    /^(write|rename|rm$|unlink|f?truncate|f(data)?sync)/.test(key),
  )) {
    const original = module[name];
    module[name] = (target, ...rest) => {
      beforeOperation(name, target);
      return original(target, ...rest);
    };
  }
}

async function start() {
  const node = { fetch: () => Promise.reject(new Error('the log was trimmed')) };
  const opener = new EmbeddedOpener(dir, 1, node, new globalThis.AbortController().signal);
  await opener.makeClean();
  phase = 'start';
  await opener.open();
}

start().then(
  () => process.exit(0),
  (error) => {
    writeSync(2, `${error.name}: ${error.message}\n`);
    process.exit(1);
  },
);

'use strict';

/*
 * Runs one gossip node in its own process:
 *   node gossip-process.cjs '{"name", "nodeId", "bindAddr", "joinAddrs", "key", "suspectMs"}'
 * Prints a JSON line once it is bound and after every change: {"gossipAddr", "states": {name: state}}. SIGTERM stops
 * it. The sources are compiled on load, so the test does not need a build.
 */
const { performance } = require('node:perf_hooks');
const { transformFileSync } = require('@swc/core');

/**
 * @param {NodeJS.Module & { _compile(code: string, path: string): void }} module
 * @param {string} path
 */
function compile(module, path) {
  const { code } = transformFileSync(path, {
    jsc: { target: 'es2022', parser: { syntax: 'typescript' } },
    module: { type: 'commonjs' },
  });
  module._compile(code, path);
}

Reflect.set(require.extensions, '.ts', compile);

const { Gossip } = require('../../src/discovery/gossip');
const { Keyring } = require('../../src/discovery/keyring');

const nothing = () => undefined;

/** @param {{ name: string, nodeId: string, bindAddr: string, joinAddrs: string[], key: string, suspectMs: number }} given */
async function run({ name, nodeId, bindAddr, joinAddrs, key, suspectMs }) {
  const gossip = await Gossip.start({
    bindAddr,
    joinAddrs,
    keyring: Keyring.parse(key),
    tags: {
      clusterId: 'c1'.repeat(16),
      nodeId,
      name,
      rpcAddr: '127.0.0.1:8300',
      role: 'member',
      nonVoter: false,
      formatVersion: 1,
    },
    intervals: { suspectMs },
    clock: { wallMicros: () => Date.now() * 1_000, monotonicMs: () => performance.now() },
    random: new (require('../support/seeded-random.ts').SeededRandom)(require('node:zlib').crc32(name)),
    log: { debug: nothing, info: nothing, warn: nothing },
  });
  const report = () => {
    const states = Object.fromEntries(gossip.members().map((member) => [member.tags.name, member.state]));
    process.stdout.write(`${JSON.stringify({ gossipAddr: gossip.gossipAddr, states })}\n`);
  };
  gossip.on('change', report);
  report();
  process.on('SIGTERM', () => void gossip.stop().then(() => process.exit(0)));
  // Exit when the parent process has gone away, which closes stdin.
  process.stdin.on('end', () => process.exit(0)).resume();
}

void run(JSON.parse(process.argv[2] ?? ''));

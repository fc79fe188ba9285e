'use strict';

const { quickFiles, shardFiles } = require('./tiers.cjs');

/** The module for jest's --filter option. ./scripts/test sets LEDGER_TEST_TIER to `quick` or to a shard such as `2/3`. */
module.exports = (paths) => {
  const tier = process.env['LEDGER_TEST_TIER'] ?? 'quick';
  const [number, count] = tier.split('/').map(Number);
  return { filtered: tier === 'quick' ? quickFiles(paths) : shardFiles(paths, number, count) };
};

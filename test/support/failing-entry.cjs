'use strict';

/** Runs ledger-node with a bug in its state machine: applying a batch that contains a certain text fails. */
const Module = require('node:module');
const { join } = require('node:path');

const APPLY = /\bdecide\((batch), header\) \{/;
const compile = Module.prototype._compile;

Module.prototype._compile = function (source, ...rest) {
  const changed = source.replace(
    APPLY,
    `$& if ($1.includes('fails-when-applied')) throw new TypeError('a planted bug');`,
  );
  return compile.call(this, changed, ...rest);
};

require(join(__dirname, '../../dist/cli/ledger-node.js'));

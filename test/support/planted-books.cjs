'use strict';

/**
 * Runs ledger-node with bugs that break the books. A batch that contains the text `plant:NAME` triggers one of them in its
 * partition, in the same way on every node.
 */
const Module = require('node:module');
const { join } = require('node:path');

const [DEBITS, CREDITS] = [0, 4];

function add({ accounts }, table, name, word, amount) {
  const handle = accounts.findText(name);
  if (handle !== 0) accounts[table].writablePageOf(handle)[accounts[table].startOf(handle) + word] += amount;
}

const BUGS = {
  'extra-credit': (tables) => add(tables, 'hot', 'c', CREDITS, 863),
  'one-side': (tables) => {
    add(tables, 'hot', 'd', DEBITS, 700);
    add(tables, 'hot', 'in-transit:1:0:USD', CREDITS, 700);
  },
  'extra-held': (tables) => {
    add(tables, 'cold', 'c', DEBITS, 5);
    add(tables, 'cold', 'g', CREDITS, 5);
  },
  'no-expiry': ({ expiries }) => (expiries.first = () => 0),
  'lock-stays': ({ rounds }) => {
    const locks = (rounds.locks = { ...rounds.locks, keys: ['nothing'], uses: Buffer.of(1) });
    // A coordinator would release a lock that it does not know.
    Object.defineProperty(rounds, 'locks', { get: () => locks, set: () => {}, configurable: true });
  },
};

globalThis.plantBug = (tables, batch) => {
  for (const [name, plant] of Object.entries(BUGS)) if (batch.includes(`plant:${name}`)) plant(tables);
};

const APPLY = /\bdecide\((batch), header\) \{/;
const compile = Module.prototype._compile;

Module.prototype._compile = function (source, ...rest) {
  return compile.call(this, source.replace(APPLY, '$& globalThis.plantBug(this.state.tables, $1);'), ...rest);
};

require(join(__dirname, '../../dist/cli/ledger-node.js'));

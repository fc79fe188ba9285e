'use strict';

/**
 * The faults of a node's state machine, which also work in the test's process. A file `data/NODE.FAULT` starts a fault:
 * - `flip`: the next batch flips that bit of the credits of `shop`, once.
 * - `no-expiry`: from the next batch until its restart, the node overlooks expired holds.
 * - `apply`: applying a batch that contains that text fails.
 */
const fs = require('node:fs');

const CREDITS = 4;

function injectFaults({ accounts, expiries }, batch, prefix) {
  const pathOf = (fault) => `${prefix}.${fault}`;
  const has = (fault) => fs.existsSync(pathOf(fault));
  const valueOf = (fault) => fs.readFileSync(pathOf(fault), 'utf8');
  if (has('apply') && batch.includes(valueOf('apply'))) throw new TypeError('a planted bug');
  if (has('flip')) {
    const shop = accounts.findText('shop');
    accounts.hot.writablePageOf(shop)[accounts.hot.startOf(shop) + CREDITS] ^= 1 << Number(valueOf('flip'));
    fs.rmSync(pathOf('flip'));
  }
  if (has('no-expiry')) {
    expiries.first = () => 0;
    fs.rmSync(pathOf('no-expiry'));
  }
}

/**
 * Returns a function that removes the faults again.
 * @param {(machine: object) => string | undefined} prefixOf returns `data/NODE` of a machine that can have faults
 */
function plantStateFaults({ prototype }, prefixOf) {
  const { decide } = prototype;
  prototype.decide = function (batch, header) {
    const prefix = prefixOf(this);
    if (prefix !== undefined) injectFaults(this.state.tables, batch, prefix);
    return decide.call(this, batch, header);
  };
  return () => void (prototype.decide = decide);
}

module.exports = { plantStateFaults };

'use strict';

/** Loaded into a node with `--require`. Injects the fault named by PLANTED_FAULT into the node's code at load time. */
const Module = require('node:module');

/** @type {Record<string, [RegExp, string]>} */
const FAULTS = {
  'reused-id': [/\(claimedParties \|\| debit \|\| credit \?/, '(false ?'],
  'joining-node': [/needsNoPolicy && isCertified \?/, 'true ?'],
  'open-stream': [
    /(const check = \(\) => checkCall\(permission, caller, )this\.rules([^]*?grantsOf\(caller, )this\.rules/,
    'const atFirst = this.rules.permissions(); ' +
      'const rules = /Submit|Watch/.test(call) ? { ...this.rules, permissions: () => atFirst } : this.rules; $1rules$2rules',
  ],
  'whole-batch': [/\? "batch" : "excerpt"/, '? "batch" : "batch"'],
  'lagging-follower': [/policy\.confirm\?\.\(timeoutMs\)/, 'undefined'],
};

const name = process.env['PLANTED_FAULT'] ?? '';
const compile = Reflect.get(Module.prototype, '_compile');
Reflect.set(Module.prototype, '_compile', function (code, path, ...rest) {
  if (!/[\\/]node[\\/]run\.js$/.test(path)) return compile.call(this, code, path, ...rest);
  const [pattern, replacement] = FAULTS[name];
  if (!pattern.test(code)) throw new Error(`The fault "${name}" no longer fits the code. Update planted-faults.cjs.`);
  return compile.call(this, code.replace(pattern, replacement), path, ...rest);
});

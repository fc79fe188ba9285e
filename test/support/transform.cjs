'use strict';

const { readFileSync } = require('node:fs');
const { hash } = require('node:crypto');
const { createTransformer } = require('@swc/jest');
const { mutatedSource } = require('../mutate/mutated-source.cjs');
const { withPieceSizes } = require('./piece-sizes.cjs');

const swc = createTransformer({
  jsc: { target: 'es2022', parser: { syntax: 'typescript' }, keepClassNames: true },
  module: { type: 'commonjs' },
  sourceMaps: true,
});
const VERSION = hash('sha1', readFileSync(require.resolve('./transform.cjs')));

/**
 * SWC exports through getters, so every use of an import is a call. Once a module has run, this replaces them with their
 * values. Modules in an import cycle keep the object with the getters.
 */
const PLAIN_EXPORTS = `\n;if (exports.__esModule) module.exports = Object.defineProperty({ ...exports }, '__esModule', { value: true });`;
/** A variable can change later, and in an import cycle another module's export may not exist yet. */
const NEEDS_GETTERS = /^export (let |\*|\{)/m;

const changedSource = (source, path) => withPieceSizes(mutatedSource(source, path), path);

/** Jest's transformer for TypeScript. */
module.exports = {
  getCacheKey: (source, path, ...args) => swc.getCacheKey(changedSource(source, path), path, ...args) + VERSION,
  process(source, path, ...args) {
    const { code, map } = swc.process(changedSource(source, path), path, ...args);
    return { code: NEEDS_GETTERS.test(source) ? code : code + PLAIN_EXPORTS, map };
  },
};

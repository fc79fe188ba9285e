'use strict';

/** Makes `require` compile TypeScript source files on demand, as jest does for the tests. */
const { readFileSync } = require('node:fs');
const Module = require('node:module');
const { join, relative, sep } = require('node:path');
const { transformSync } = require('@swc/core');

const SOURCES = join(__dirname, '..', '..', 'src');
const BUILD = join(__dirname, '..', '..', 'dist');
let usesBuiltModules = false;

/** @type {Record<string, (module: { exports: unknown, _compile(code: string, path: string): void }, path: string) => void>} */
const loaders = Reflect.get(Module, '_extensions');
loaders['.ts'] = (loading, path) => {
  if (usesBuiltModules && path.startsWith(SOURCES + sep)) {
    loading.exports = require(join(BUILD, relative(SOURCES, path)).replace(/\.ts$/, '.js'));
    return;
  }
  const { code } = transformSync(readFileSync(path, 'utf8'), {
    filename: path,
    jsc: { target: 'es2022', parser: { syntax: 'typescript' }, keepClassNames: true },
    module: { type: 'commonjs' },
    sourceMaps: 'inline',
  });
  loading._compile(code, path);
};

process.setSourceMapsEnabled(true);

/** Makes imports from src/ load their counterparts in dist/, so that a benchmark measures the code that users run. */
function useBuiltModules() {
  usesBuiltModules = true;
  // Users run without source maps, which make errors and stack traces more expensive.
  process.setSourceMapsEnabled(false);
}

module.exports = { useBuiltModules };

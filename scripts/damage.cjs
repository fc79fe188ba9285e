'use strict';

/** Runs test/damage without a build. Each source file is compiled on demand, as jest does for the tests. */
const { readFileSync } = require('node:fs');
const Module = require('node:module');
const { transformSync } = require('@swc/core');

/** @type {Record<string, (module: { _compile(code: string, path: string): void }, path: string) => void>} */
const loaders = Reflect.get(Module, '_extensions');
loaders['.ts'] = (module, path) => {
  const { code } = transformSync(readFileSync(path, 'utf8'), {
    filename: path,
    jsc: { target: 'es2022', parser: { syntax: 'typescript' }, keepClassNames: true },
    module: { type: 'commonjs' },
    sourceMaps: 'inline',
  });
  module._compile(code, path);
};

process.setSourceMapsEnabled(true);
/** @type {typeof import('../test/damage/main')} */
const { main } = Reflect.apply(require, undefined, ['../test/damage/main.ts']);
main(process.argv.slice(2), (text) => process.stdout.write(text)).then(
  (status) => process.exit(status),
  (error) => {
    console.error(error);
    process.exit(1);
  },
);

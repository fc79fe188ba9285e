'use strict';

const nativeRequire = Reflect.get(globalThis, 'nativeRequire');

// The library runs outside the test's context, and needs the polyfill there.
nativeRequire('reflect-metadata');
module.exports = nativeRequire('@peculiar/x509');

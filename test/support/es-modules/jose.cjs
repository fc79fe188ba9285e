'use strict';

module.exports = Reflect.get(globalThis, 'nativeRequire')('jose');

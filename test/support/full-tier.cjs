'use strict';

const { isNightlyFile } = require('./tiers.cjs');

/** The module for jest's --filter option, which selects the files of `./scripts/test --all`. */
module.exports = (paths) => ({ filtered: paths.filter((path) => !isNightlyFile(path)) });

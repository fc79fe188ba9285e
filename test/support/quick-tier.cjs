'use strict';

const { isQuick } = require('./tiers.cjs');

/** The module for jest's --filter option, which selects the files of the quick tier. */
module.exports = (paths) => ({ filtered: paths.filter(isQuick) });

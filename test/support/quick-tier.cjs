'use strict';

const { isQuick } = require('./tiers.cjs');

/** For jest's --filter. */
module.exports = (paths) => ({ filtered: paths.filter(isQuick) });

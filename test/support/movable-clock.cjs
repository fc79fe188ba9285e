'use strict';

/**
 * Preloaded into a program (`NODE_OPTIONS=--require`) so that a test can set its wall clock. The file named by
 * CLOCK_FILE contains the clock's offset in milliseconds.
 */
const { readFileSync } = require('node:fs');

const RealDate = Date;
const ahead = () => Number(readFileSync(process.env.CLOCK_FILE, 'utf8'));

globalThis.Date = class extends RealDate {
  constructor(...parts) {
    super(...(parts.length === 0 ? [RealDate.now() + ahead()] : parts));
  }

  static now() {
    return RealDate.now() + ahead();
  }
};

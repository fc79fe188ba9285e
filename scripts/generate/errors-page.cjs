'use strict';

/** Writes the tables of docs/errors.md. Run it after changing a result or a reason. */
const { readFileSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
require('../run/load-typescript.cjs');

/** @type {typeof import('../../test/docs/errors-page')} */
const { withTables } = require('../../test/docs/errors-page.ts');

const page = join(module.path, '..', '..', 'docs', 'errors.md');
writeFileSync(page, withTables(readFileSync(page, 'utf8')));

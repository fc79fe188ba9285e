'use strict';

/** How a test asks a node in another process for its audit: it creates a file, sends a signal, and gets a file back. */
const { tmpdir } = require('node:os');
const { join } = require('node:path');

/** A process ignores this signal until it has a handler, so it cannot end a node that has only just started. */
const AUDIT_SIGNAL = 'SIGURG';
const PRELOAD = `--require ${JSON.stringify(join(__dirname, 'audit-preload.cjs'))}`;
/** Some nodes get a TMPDIR of their own. */
const FOLDER = process.env.LEDGER_TEST_AUDIT_FOLDER ?? tmpdir();

/** Returns the environment variables with which a node answers. */
function auditVariables(nodeOptions = '') {
  const NODE_OPTIONS = nodeOptions.includes(PRELOAD) ? nodeOptions : `${nodeOptions} ${PRELOAD}`.trim();
  return { NODE_OPTIONS, LEDGER_TEST_AUDIT_FOLDER: FOLDER };
}

/** @param {number} pid */
function auditFiles(pid) {
  const path = join(FOLDER, `ledger-audit-${pid}`);
  return { request: `${path}.request`, draft: `${path}.draft`, answer: `${path}.json` };
}

module.exports = { AUDIT_SIGNAL, auditFiles, auditVariables };

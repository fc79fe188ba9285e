'use strict';

/** Runs `ledger-node` with a scrub that pauses while the benchmark's marker file exists, to measure what the scrub costs. */
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { runPatchedNode } = require('../patched-node.cjs');

const TICK = 'this.scrub.tick()';
const MARKER = JSON.stringify(join(tmpdir(), `ledger-no-scrub-${process.ppid}`));

runPatchedNode(TICK, `(require('node:fs').existsSync(${MARKER}) || ${TICK})`);

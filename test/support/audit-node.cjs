'use strict';

/**
 * The audit with which a test ends, as it runs inside one node. It uses the product's checks, but not its API: a test may
 * end under any policy, and a full audit waits a long time for leaders and for Postgres. docs/internals/tests.md lists what is
 * checked under which conditions. This file is JavaScript because nodes in other processes load it too.
 */
const { setImmediate, setTimeout } = require('node:timers/promises');

/** How long the leaders, and then the projection, may take to answer. After that, their checks are left out. */
const MAX_WAIT_MS = 10_000;

/** @typedef {{ differences: string[], unchecked: string[] }} Findings */

/** Returns a view of the ledger in which some methods are replaced. */
const withMethods = (ledger, methods) => Object.assign(Object.create(ledger), methods);

/** Resolves to the reason why the node cannot read the newest state of all partitions, or to undefined if it can. */
async function outageOf(ledger, NodeError) {
  try {
    for (let partition = 0; partition < ledger.partitionCount; partition++) {
      if (ledger.partition(partition).leaderId() === '') return new NodeError('NO_LEADER', 'A leader is missing.');
    }
    await ledger.barrier({ level: 'LINEARIZABLE' }, MAX_WAIT_MS);
    return undefined;
  } catch (error) {
    if (error instanceof NodeError) return error;
    throw error;
  }
}

/**
 * @param node a `LedgerNode`
 * @param classes `Audit` and `NodeError` of the node's own build
 * @returns {Promise<Findings>}
 */
async function auditNode(node, { Audit, NodeError }) {
  if (node.servers === undefined || node.isStopping)
    return { differences: [], unchecked: ['everything: The node is starting or stopping.'] };
  const { options } = node.audit.auditor;
  const { ledger } = options;
  const unchecked = [];
  const run = {
    ...options,
    isFull: true,
    pause: (ms) => (ms ? setTimeout(ms) : setImmediate()),
    onProgress: () => undefined,
    onStep: () => undefined,
    onUnchecked: (step, error) => unchecked.push(`${step}: ${error.message}`),
  };
  const outage = await outageOf(ledger, NodeError);
  // These are new audits, because the node's own may still remember a difference that the test has repaired.
  const [local, audit] = [new Audit(undefined), new Audit(options.guard)];
  // This pass waits for nobody. Its reads across partitions find nothing, because they belong to the full pass.
  await local.checkBooks({ ...run, isFull: false, ledger: withMethods(ledger, { read: async () => ({ value: [] }) }) });
  if (outage) run.onUnchecked('all but the books of each partition', outage);
  else {
    await audit.checkBooks(run);
    const projection = options.projection();
    const readRows = (request, token) => ledger.readRows(request, token, MAX_WAIT_MS);
    if (projection?.state === 'available') {
      const rowsRun = { ...run, ledger: withMethods(ledger, { readRows }) };
      await audit.checkProjection(rowsRun);
      if (process.env.LEDGER_TEST_AUDIT_HISTORY && unchecked.length === 0) await audit.checkHistory(rowsRun);
    } else if (projection) unchecked.push(`the balances in Postgres: The projection is ${projection.state}.`);
  }
  const found = [...local.differences, ...audit.differences].map(({ cause, message }) => `${cause}: ${message}`);
  return { differences: [...new Set(found)], unchecked };
}

module.exports = { auditNode };

'use strict';

/**
 * The constants that the simulator and the races lower while they load the sources. With the real sizes, a run would
 * never fill a page or a cache, and each start of a node would allocate megabytes. No result depends on these sizes.
 * Each run draws one value from a list. A constant from which others are computed must have a single value.
 */
const { basename, join } = require('node:path');

/** @type {Record<string, Record<string, number | number[]>>} */
const SMALL_SIZES = {
  'row-store/spilled-runs.ts': { RECENT_BLOCKS: [1, 8] },
  'row-store/run-checks.ts': { BLOCKS_PER_READ: 4 },
  'row-store/id-index.ts': { VERIFIED_BLOCKS_PER_READ: [1, 64] },
  'row-store/index-merge.ts': { BLOCKS_PER_READ: 2, ENTRIES_PER_WRITE: 64 },
  'row-store/levels/id-level.ts': { PROBE_BLOCK_IDS: 4 },
  'row-store/levels/id-times.ts': { MAX_PENDING_SECONDS: [2, 16] },
  'row-store/levels/shard-file.ts': { PAGES_PER_READ: [2, 256] },
  'row-store/run-repair.ts': { ROWS_PER_LISTING: [128, 65_536] },
  'row-store/index-writer.ts': { BLOCKS_PER_WRITE: 2 },
  'row-store/run-writer.ts': { UNITS_PER_WRITE: [1, 4] },
  'row-store/run-list.ts': { MAX_OPEN_RUNS: [2, 256] },
  'row-store/run-list-opening.ts': { CHECKED_RUNS: [1, 16] },
  'group/pages/snapshot-pages.ts': { TREE_PAGE_BLOCKS: [1, 1, 2], LIST_NAMES: [2, 3], BATCHES_BETWEEN_RETRIES: 8 },
  'group/storage/batch-outcomes.ts': { RECORDS_PER_READ: [4, 1_024] },
  'log/log-writer.ts': { MAX_FLUSH_BATCHES: [4, 1_000] },
  'log/outcomes.ts': { COPY_BYTES: [1_024, 1 << 20] },
  'log/repair/segment-salvage.ts': { STEP_BYTES: [1_024, 65_536] },
  'log/segment.ts': { SPACING_BYTES: [1_024, 65_536] },
  'log/tail-analysis.ts': { STEP_BYTES: [1_024, 65_536] },
  'ledger/spending/policy-cache.ts': { MAX_POLICIES: [2, 8_192] },
  'ledger/spending/spending-policies.ts': { MAX_CACHED_SETTINGS: [2, 4_096] },
  'ledger/splits/shares.ts': { MAX_KNOWN_SHARES: [2, 1_000] },
  'ledger/tables/expiry-queue.ts': { MIN_CLEANUP_HEAP_SIZE: [4, 1_024] },
  'ledger/tables/temporary-holds.ts': { MAX_ADDITIONS_WITHOUT_LOOKUP: [2, 65_536] },
  'ledger/tables/account-table.ts': { HOT_PAGE_SHIFT: 6, COLD_PAGE_SHIFT: [6, 8] },
  'ledger/containers/byte-arena.ts': { ARENA_PAGE_BYTES: 16_384 },
  'ledger/tables/extras-table.ts': { EXTRAS_PAGE_BYTES: 16_384, BLOCK_SHIFT: 7 },
  // The simulator chooses this one itself.
  'ledger/tables/first-number.ts': { FIRST_NUMBER: [0] },
  'ledger/tables/hold-table.ts': { HOLD_PAGE_SHIFT: [5, 7] },
  'ledger/tables/limit-table.ts': { LIMIT_PAGE_SHIFT: 6 },
  'ledger/tables/note-table.ts': { NOTE_PAGE_SHIFT: [5, 7] },
  'ledger/containers/paged-rows.ts': { BLOCK_ROWS: 8 },
  'ledger/tables/reversal-table.ts': { REVERSAL_PAGE_SHIFT: [5, 7] },
  'ledger/tables/spill-store.ts': { MAX_CACHED_ROWS: [2, 64, 4_096] },
  'ledger/tables/spending-table.ts': { SPENDING_PAGE_SHIFT: [5, 7] },
  'ledger/tables/transaction-table.ts': { TRANSACTION_PAGE_SHIFT: [5, 7] },
  'ledger/tables/transfer-row.ts': { TRANSFER_PAGE_SHIFT: 7 },
  'partitions/coordinator/request-queue.ts': { MAX_ROUND_COMMANDS: [4, 32, 1_024, 1_024] },
  'partitions/cross/cross-transfer-batcher.ts': { MAX_RECORDS: [2, 1_000] },
  'partitions/cross/step-sender.ts': { MAX_FINISHED_PER_RECORD: [2, 1_000] },
  'partitions/id-claims.ts': { MAX_CLAIMS_PER_WRITE: [2, 4_096] },
  'partitions/outbox.ts': { MAX_COMMANDS: [4, 1_024] },
  'partitions/reads/recent-accounts.ts': { MAX_ENTRIES: [8, 100_000] },
  'streams/position-writer.ts': { MAX_COMMANDS: [2, 1_000] },
  'raft/core/read-queue.ts': { MAX_ROUNDS: [2, 8] },
  'raft/replica/applier.ts': { READ_BYTES: [4_096, 1 << 20] },
  'raft/replica/entries.ts': { SCAN_BYTES: [4_096, 1 << 20] },
  'raft/snapshot/sequential-reader.ts': { BLOCK_BYTES: 16_384 },
};

const SIZES_BY_PATH = new Map(
  Object.entries(SMALL_SIZES).map(([file, sizes]) => [join(__dirname, '..', '..', 'src', file), sizes]),
);

/** @type {(path: string, text: string) => string} */
function withSmallSizes(path, text) {
  return Object.entries(SIZES_BY_PATH.get(path) ?? {}).reduce((changed, [name, value]) => {
    const definition = new RegExp(`const ${name} = [^;]+`);
    if (!definition.test(changed))
      throw new Error(`${path} has no constant ${name}. Update scripts/run/small-sizes.cjs.`);
    if (!Array.isArray(value)) return changed.replace(definition, `const ${name} = ${value}`);
    // test/support/drawn-sizes.ts calls the setter.
    const key = JSON.stringify(`${name} in ${basename(path)}`);
    const entry = `(globalThis.variableSizes ??= {})[${key}] = [[${value.join()}], (size) => (${name} = size)]`;
    return changed.replace(definition, `let ${name} = ${value[0]}; ${entry}`);
  }, text);
}

module.exports = { withSmallSizes };

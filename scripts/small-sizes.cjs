'use strict';

/**
 * The constants that the simulator lowers while it loads the sources. With the real sizes, a run would never fill a page
 * or a cache, and each start of a node would allocate megabytes. No result of a request depends on these sizes.
 */
const { join } = require('node:path');

/** @type {Record<string, Record<string, number>>} */
const SMALL_SIZES = {
  'ids/id-run.ts': { BLOCKS_PER_READ: 4 },
  'ids/index-merge.ts': { BLOCKS_PER_READ: 2 },
  'ids/index-writer.ts': { BLOCKS_PER_WRITE: 2 },
  'ids/run-writer.ts': { UNITS_PER_WRITE: 4 },
  'ledger/tables/account-table.ts': { HOT_PAGE_SHIFT: 6, COLD_PAGE_SHIFT: 6 },
  'ledger/tables/byte-arena.ts': { ARENA_PAGE_BYTES: 16_384 },
  'ledger/tables/extras-table.ts': { EXTRAS_PAGE_BYTES: 16_384, BLOCK_SHIFT: 7 },
  'ledger/tables/hold-table.ts': { HOLD_PAGE_SHIFT: 5 },
  'ledger/tables/limit-table.ts': { LIMIT_PAGE_SHIFT: 6 },
  'ledger/tables/note-table.ts': { NOTE_PAGE_SHIFT: 5 },
  'ledger/tables/paged-rows.ts': { BLOCK_ROWS: 8 },
  'ledger/tables/reversal-table.ts': { REVERSAL_PAGE_SHIFT: 5 },
  'ledger/tables/row-archive.ts': { MAX_CACHED_ROWS: 64 },
  'ledger/tables/spending-table.ts': { SPENDING_PAGE_SHIFT: 5 },
  'ledger/tables/transaction-table.ts': { TRANSACTION_PAGE_SHIFT: 5 },
  'ledger/tables/transfer-row.ts': { TRANSFER_PAGE_SHIFT: 7 },
  'raft/snapshot/sequential-reader.ts': { BLOCK_BYTES: 16_384 },
};

const SIZES_BY_PATH = new Map(
  Object.entries(SMALL_SIZES).map(([file, sizes]) => [join(__dirname, '..', 'src', file), sizes]),
);

/** @type {(path: string, text: string) => string} */
function withSmallSizes(path, text) {
  return Object.entries(SIZES_BY_PATH.get(path) ?? {}).reduce((changed, [name, value]) => {
    const definition = new RegExp(`(?<=const ${name} = )[^;]+`);
    if (!definition.test(changed)) throw new Error(`${path} has no constant ${name}. Update scripts/small-sizes.cjs.`);
    return changed.replace(definition, String(value));
  }, text);
}

module.exports = { withSmallSizes };

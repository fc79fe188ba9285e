'use strict';

/**
 * The sizes of pages, slices and spans that a test file lowers by importing small-pieces.ts, so that a few dozen rows
 * cross every boundary. No result may depend on these sizes. A key is a file or a folder in src/.
 */
const { join } = require('node:path');

/** @type {Record<string, Record<string, number>>} */
const PIECE_SIZES = {
  // The audit
  'audit/projection-check.ts': { PAGE_ACCOUNTS: 4, PAGES_PER_RUN: 2 },
  'audit/in-transit-check.ts': { PAIRS_PER_READ: 2 },
  'audit/history/': {
    ACCOUNTS_PER_SLICE: 4,
    ROWS_PER_SLICE: 8,
    DATED_TOTALS_PER_SLICE: 16,
    LEDGERS_PER_PAGE: 2,
    TRANSFERS_PER_TURN: 2,
  },
  'ledger/audit/books-scan.ts': { SLICE_ROWS: 2, PAGE_ACCOUNTS: 2 },

  // The projection. A span must consist of whole blocks.
  'projection/schema/migrations/': { OFFSETS_PER_SPAN: 16, OFFSETS_PER_BLOCK: 4 },
  'projection/rows/group-catch-up.ts': { ACCOUNTS_PER_STEP: 7, OFFSETS_PER_STEP: 50 },
  'projection/compare/': { PAGE_SIZE: 4, SPANS_PER_QUERY: 2, OFFSETS_PER_STATEMENT: 16 },

  'projection/retirement/': { PAGES_PER_STEP: 1, MAX_MERGED_ROWS: 16 },
  'node/history-retention.ts': { TRANSFERS_PER_TURN: 2 },

  // Seals, statements and lists
  'service/accounting/period-sealer.ts': { ACCOUNTS_PER_QUERY: 3, ACCOUNTS_PER_TURN: 2 },
  'projection/history/label-sums-query.ts': { MAX_LOOKED_UP_ACCOUNTS: 3 },
  'proof/merkle-tree.ts': { LEAVES_PER_BLOCK: 4 },
  'projection/history/': {
    INITIAL_WINDOW_ROWS: 2,
    MAX_WINDOW_ROWS: 4,
    MAX_ROWS_PER_READ: 2,
    MAX_ROWS_PER_PAGE: 8,
    CANDIDATES_PER_READ: 2,
    BALANCES_PER_READ: 2,
    ACCOUNTS_PER_GENERATION: 3,
  },
  'service/history/': { PARTS_PER_READ: 3, WINDOW_ROWS: 4 },
  'service/ledger/account-pages.ts': { SCAN_STEP: 2 },
  'cli/ledger/commands/': { MAX_PAGE_SIZE: 16, PAGE_SIZE: 16 },

  // Imports
  'cli/ledger/import/input-chunks.ts': { MAX_ROWS: 3 },
  'cli/ledger/': { NAMES_PER_CALL: 2 },
  'books/import-files/': { RECORDS_PER_WRITE: 2 },

  // Copies of the ledger
  'partitions/ledger-setup.ts': { MAX_LEDGERS_PER_WRITE: 2 },
  'offline/': { PAGE_SIZE: 2, MAX_CLAIMS_PER_ENTRY: 2, MAX_COMMANDS_PER_ENTRY: 2 },

  // The indexes and levels of ids
  'row-store/': { ENTRIES_PER_WRITE: 64, VERIFIED_BLOCKS_PER_READ: 1, IDS_PER_FILTER: 64 },
  'row-store/levels/': { MAX_PENDING_SECONDS: 8, PROBE_BLOCK_IDS: 4, PAGES_PER_READ: 2, PAGES_PER_PARITY_PAGE: 4 },

  // The archive
  'archive/': { LIST_PAGE_SIZE: 3, FIRST_PAGE_SIZE: 2 },
};

/**
 * The pages and caches of the ledger's state, which small-tables.ts lowers alone. With the real sizes, a short history
 * fills none of them, and each new state allocates megabytes.
 * @type {Record<string, Record<string, number>>}
 */
const TABLE_SIZES = {
  'ledger/containers/': { ARENA_PAGE_BYTES: 16_384, CHAIN_PAGE_SHIFT: 6 },
  'ledger/containers/paged-rows.ts': { BLOCK_ROWS: 8 },
  'ledger/tables/': {
    HOT_PAGE_SHIFT: 6,
    COLD_PAGE_SHIFT: 6,
    EXTRAS_PAGE_BYTES: 16_384,
    BLOCK_SHIFT: 7,
    HOLD_PAGE_SHIFT: 5,
    LIMIT_PAGE_SHIFT: 6,
    NOTE_PAGE_SHIFT: 5,
    REVERSAL_PAGE_SHIFT: 5,
    SPENDING_PAGE_SHIFT: 5,
    TRANSACTION_PAGE_SHIFT: 5,
    TRANSFER_PAGE_SHIFT: 7,
    MIN_CLEANUP_HEAP_SIZE: 4,
    MAX_ADDITIONS_WITHOUT_LOOKUP: 4,
  },
  'ledger/spending/': { MAX_POLICIES: 4, MAX_CACHED_SETTINGS: 4 },
  'ledger/splits/shares.ts': { MAX_KNOWN_SHARES: 4 },
};

const SOURCES = join(__dirname, '..', '..', 'src');

const definitionOf = (name) => new RegExp(`^(?:export )?const ${name} = `, 'm');

/** Makes the constants of a source file take their small values if the global `flag` is set. */
function withSizes(source, path, sizesByPlace, flag) {
  return Object.entries(sizesByPlace)
    .filter(([place]) => path.startsWith(join(SOURCES, place)))
    .flatMap(([, sizes]) => Object.entries(sizes))
    .reduce((text, [name, size]) => text.replace(definitionOf(name), `$&globalThis.${flag} ? ${size} : `), source);
}

function withPieceSizes(source, path) {
  return withSizes(withSizes(source, path, PIECE_SIZES, 'hasSmallPieces'), path, TABLE_SIZES, 'hasSmallTables');
}

module.exports = { definitionOf, PIECE_SIZES, SOURCES, TABLE_SIZES, withPieceSizes };

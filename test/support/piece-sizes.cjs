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
  },
  'service/ledger/account-pages.ts': { SCAN_STEP: 2 },
  'cli/ledger/commands/': { MAX_PAGE_SIZE: 16, PAGE_SIZE: 16 },

  // Imports
  'cli/ledger/import/input-chunks.ts': { MAX_ROWS: 3 },
  'cli/ledger/': { NAMES_PER_CALL: 2 },
  'books/import-files/': { RECORDS_PER_WRITE: 2 },

  // Copies of the ledger
  'partitions/ledger-setup.ts': { MAX_LEDGERS_PER_WRITE: 2 },
  'offline/': { PAGE_SIZE: 2, MAX_CLAIMS_PER_ENTRY: 2, MAX_COMMANDS_PER_ENTRY: 2 },

  // The archive
  'archive/': { LIST_PAGE_SIZE: 3, FIRST_PAGE_SIZE: 2 },
};

const SOURCES = join(__dirname, '..', '..', 'src');

const definitionOf = (name) => new RegExp(`^(?:export )?const ${name} = `, 'm');

/** Makes the constants of a source file take their small values if the global `hasSmallPieces` is set. */
function withPieceSizes(source, path) {
  return Object.entries(PIECE_SIZES)
    .filter(([place]) => path.startsWith(join(SOURCES, place)))
    .flatMap(([, sizes]) => Object.entries(sizes))
    .reduce(
      (text, [name, size]) => text.replace(definitionOf(name), `$&globalThis.hasSmallPieces ? ${size} : `),
      source,
    );
}

module.exports = { definitionOf, PIECE_SIZES, SOURCES, withPieceSizes };

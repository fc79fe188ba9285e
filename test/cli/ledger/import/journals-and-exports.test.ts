/** Imports of journals, exports and plain rows on nodes in memory. The suites share a file, so that the command is loaded and optimized once. */
import './entries-suite';
import './journal-layouts-suite';
import './without-history-suite';
import './import-suite';
import './exports-suite';
import './file-formats-suite';
import './import-dry-run-suite';
import './old-exports-suite';

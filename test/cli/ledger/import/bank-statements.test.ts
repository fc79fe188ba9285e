/** Imports of bank statements on nodes in memory. The suites share a file, so that the command is loaded and optimized once. */
import './statements-suite';
import './unknown-columns-suite';
import './changed-cells-suite';
import './first-message-suite';
import './id-conflicts-suite';
import './imported-before-suite';
import './omitted-descriptions-suite';
import './quotes-in-text-suite';
import './random-statements-suite';
import './row-order-suite';
import './providers-suite';

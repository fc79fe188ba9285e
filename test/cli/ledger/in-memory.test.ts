/** The commands of `ledger` on nodes in memory. The suites share a file, so that the command is loaded and optimized once. */
import './commands-suite';
import './kinds-of-transfers-suite';
import './command-permissions-suite';
import './shell-scripts-suite';
import './streams-suite';
import './holds-export-suite';

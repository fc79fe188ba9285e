/** The queries of the history, in both kinds of database. */
import { shareDatabases } from '../databases';
import './history-suite';
import './amounts-suite';
import './sparse-lists-suite';
import './balance-by-effect-suite';
import './shifted-times-suite';
import './labels-suite';
import './held-sums-suite';
import './closing-limit-suite';
import '../pending-lists-suite';
import '../read-rows-suite';
import '../callers-suite';
import '../controls-suite';

shareDatabases();

/** How rows are written, compared with the log, rebuilt and migrated, in both kinds of database. */
import { shareDatabases } from './databases';
import './projector-suite';
import './transfer-parts-suite';
import './part-indexer-suite';
import './spend-ids-suite';
import './compare-log-suite';
import './rebuild-suite';
import './migrate-suite';

shareDatabases();

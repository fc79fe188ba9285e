/** What the rows of a server, and users' objects and copies, look like after restores and rebuilds. */
import { shareDatabases } from './databases';
import './adoption-suite';
import './events-suite';
import './incremental-copy-suite';
import './provisional-accounts-suite';
import './missing-parts-suite';
import './users-objects-suite';
import './access-rules-suite';

shareDatabases();

import { describeLastCopies } from './last-copy-tests';
import { describeNewestFiles } from './newest-files-tests';
import { describeRepairTable, RepairFixture } from './repair-table';

const fixture = new RepairFixture(1);

describeRepairTable(fixture);
describeNewestFiles(fixture);
describeLastCopies(fixture);

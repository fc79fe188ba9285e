import { describeRepairTable, RepairFixture } from './repair-table';

describeRepairTable(new RepairFixture(4));

import { testSize } from '../support/test-size';
import { describeRepairTable, RepairFixture } from './repair-table';

// Every run has more combinations with one partition, in repair-one-partition.test.ts.
describeRepairTable(new RepairFixture(testSize(2, 4)), testSize(1, 4) === 1);

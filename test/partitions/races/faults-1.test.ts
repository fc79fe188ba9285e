import { searchWithFaults } from './searches';

test.each([1, 2, 3])('overlapping calls match a serial order under every kind of fault, part %i', searchWithFaults);

import { searchWithFaults } from './searches';

test.each([4, 5, 6])('overlapping calls match a serial order under every kind of fault, part %i', searchWithFaults);

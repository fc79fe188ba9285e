import { testSize } from '../support/test-size';
import { expectFewUnknown } from './burst';

test.each([
  { factor: 10, clientCount: 1, via: 'four partitions', partitions: 4 },
  { factor: testSize(30, 100), clientCount: 1, via: 'four partitions', partitions: 4 },
  { factor: 10, clientCount: 10, via: 'four partitions', partitions: 4 },
  { factor: testSize(20, 30), clientCount: testSize(20, 30), via: 'four partitions', partitions: 4 },
  {
    factor: testSize(20, 30),
    clientCount: testSize(20, 30),
    via: 'four partitions with many accounts',
    partitions: 4,
    shops: 101,
  },
])('$factor times the usual load from $clientCount clients through $via leaves few outcomes unknown', expectFewUnknown);

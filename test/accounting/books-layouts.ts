/** The clusters that books.test.ts shares with the tests of reconciliation. */
import { testSize } from '../support/test-size';
import { BooksSite } from './books-site';

export const SITES = [
  new BooksSite({ partitions: 1, nodes: 1 }),
  new BooksSite({ partitions: 4, nodes: testSize(1, 2) }),
];

/** Pages of history on three nodes with one partition, while the projection lags. */
import { describeLaggingPages } from './lagging-pages';

describeLaggingPages({ partitions: 1, crossings: [false] });

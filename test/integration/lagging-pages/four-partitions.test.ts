/** Pages of history on three nodes with four partitions, while the projection lags. */
import { describeLaggingPages } from './lagging-pages';

describeLaggingPages({ partitions: 4, crossings: [false, true] });

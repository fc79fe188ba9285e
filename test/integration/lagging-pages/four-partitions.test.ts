/** Pages of history with four partitions, while the projection lags. The last node has only the first partition. */
import { describeLaggingPages } from './lagging-pages';

describeLaggingPages({ partitions: 4, nonVoters: 1, flags: ['--partition-replicas', '3'] });

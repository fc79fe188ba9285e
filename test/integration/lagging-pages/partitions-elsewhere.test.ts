/** Pages of history while the projection lags, where the last node reads all accounts through the other two. */
import { describeLaggingPages } from './lagging-pages';

describeLaggingPages({ partitions: 3, crossings: [true], nonVoters: 1, flags: ['--partition-replicas', '3'] });

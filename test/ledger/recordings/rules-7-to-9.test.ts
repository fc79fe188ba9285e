import { describeRecordings } from './recorded-versions';

describeRecordings(7, 9);

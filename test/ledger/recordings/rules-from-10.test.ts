import { describeRecordings } from './recorded-versions';

describeRecordings(10);

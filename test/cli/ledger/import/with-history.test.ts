/** Imports that compare a file with the history of a real node. */
import './changed-journals-suite';
import './monthly-routine-suite';
import './changed-statements-suite';
import { runJobsInProcess } from '../../../accounting/jobs-in-process';

runJobsInProcess();

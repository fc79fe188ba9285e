/** Copies between a cluster with one partition and one with four. */
import './copy-cases-suite';
import './random-copies-suite';
import { runJobsInProcess } from './jobs-in-process';

runJobsInProcess();

/**
 * Entry point of the dry-run worker thread (DryRunThread). It handles `DryRunStream` requests on a copy of the state.
 */
import { runDryRunWorker } from '../../group/dry-run/dry-run-worker';
import { DryRunCopy } from '../../service/ledger/dry-run-copy';
import { ApiError } from '../../service/errors';
import { decodeDryRun, dryRunToWire, dryRunRefusal, encodeDryRun } from './dry-run-codec';

runDryRunWorker((partitions, { limits, position }) => {
  const copy = new DryRunCopy(partitions, limits, position);
  return {
    decide: (request) => {
      try {
        return encodeDryRun(dryRunToWire(copy.applyBatch(decodeDryRun(request))));
      } catch (error) {
        if (error instanceof ApiError) return encodeDryRun(dryRunRefusal(error, position));
        throw error;
      }
    },
    balances: () => {
      const page = copy.nextBalances();
      return page && encodeDryRun(dryRunToWire(page));
    },
  };
});

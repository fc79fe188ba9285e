/**
 * Entry point of the dry-run worker thread (DryRunThread). It handles `DryRunStream` requests on a copy of the state.
 */
import { runDryRunWorker } from '../../group/dry-run/dry-run-worker';
import { DryRunCopy } from '../../service/ledger/dry-run-copy';
import { ApiError } from '../../service/errors';
import { decodeDryRun, dryRunOut, dryRunRefusal, encodeDryRun } from './dry-run-codec';

runDryRunWorker((state, { limits, position }) => {
  const copy = new DryRunCopy(state, limits, position);
  return {
    decide: async (request) => {
      try {
        return encodeDryRun(dryRunOut(await copy.applyBatch(decodeDryRun(request))));
      } catch (error) {
        if (error instanceof ApiError) return encodeDryRun(dryRunRefusal(error, position));
        throw error;
      }
    },
    balances: () => {
      const page = copy.nextBalances();
      return page && encodeDryRun(dryRunOut(page));
    },
  };
});

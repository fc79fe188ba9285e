/** The dry run that precedes an import of history. */
import { type LedgerClient } from '../../../client';
import { type FilePasses, interruptedError } from '../../../books/import-files/file-passes';
import { withForcedRows } from './forced-rows';
import { chunksOf } from './input-chunks';
import { isDryRunUnavailable } from './known-ids';
import { RowDryRunner } from './row-dry-runner';
import { type RowResult, type RowSink } from './row-sender';

/** Results that use up an id, although the transfer succeeded in the source. */
export const LIMIT_RESULT =
  /^(?:insufficient_funds|exceeds_max_balance|spending_limit_exceeded)$|_account_(?:frozen|closed)$/;

interface CheckOptions {
  readonly force?: boolean;
  readonly wrap?: (sink: RowSink) => RowSink;
}

/** Passes the result of each row to `check`. Returns a note if the dry run is not available. */
export async function checkWithDryRun(
  client: LedgerClient,
  passes: FilePasses,
  signal: AbortSignal,
  check: (result: RowResult) => void,
  { force = false, wrap = (sink) => sink }: CheckOptions = {},
): Promise<string[]> {
  const dryRunner = new RowDryRunner(client);
  const sink = wrap(force ? withForcedRows(dryRunner) : dryRunner);
  try {
    for await (const { units, isWholeInput } of chunksOf(passes.file.open().stream, passes.reader)) {
      if (signal.aborted) throw interruptedError();
      for (const result of await sink.submit(units, isWholeInput)) check(result);
    }
    return [];
  } catch (error) {
    if (!isDryRunUnavailable(error)) throw error;
    return [`the rows could not be checked with a dry run first: ${error.message}`];
  } finally {
    dryRunner.close();
  }
}

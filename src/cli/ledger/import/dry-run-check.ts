/** The dry run that precedes an import of history. */
import { type LedgerClient } from '../../../client';
import { type FilePasses, interruptedError } from '../../../books/import-files/file-passes';
import { chunksOf, withReadAhead } from './input-chunks';
import { isDryRunUnavailable } from './known-ids';
import { RowDryRunner } from './row-dry-runner';
import { partsOf, type RowResult, type RowSink } from './row-sender';

/** Results that use up an id, although the transfer succeeded in the source. */
export const LIMIT_RESULT =
  /^(?:insufficient_funds|exceeds_max_balance|spending_limit_exceeded)$|_account_(?:frozen|closed)$/;

/**
 * Passes the result of each row to `check`. If the caller or the node cannot dry-run the whole file, each part is tried
 * by itself. That still finds used ids, and all refusals except those of limits.
 * @returns a note if no dry run is available
 */
export async function checkWithDryRun(
  client: LedgerClient<'return'>,
  passes: FilePasses,
  signal: AbortSignal,
  check: (result: RowResult) => void,
  wrap = (sink: RowSink): RowSink => sink,
): Promise<string | undefined> {
  const dryRunner = new DryRunnerOfParts(client);
  const sink = wrap(dryRunner);
  const { stream } = passes.file.open();
  try {
    for await (const { units, isWholeInput } of withReadAhead(chunksOf(stream, passes.reader))) {
      if (signal.aborted) throw interruptedError();
      for (const result of await sink.submit(units, isWholeInput)) check(result);
    }
    return undefined;
  } catch (error) {
    if (!isDryRunUnavailable(error)) throw error;
    return `the rows could not be checked with a dry run first: ${error.message}`;
  } finally {
    stream.destroy();
    dryRunner.close();
  }
}

class DryRunnerOfParts implements RowSink {
  private whole: RowDryRunner | undefined;

  constructor(private readonly client: LedgerClient<'return'>) {
    this.whole = new RowDryRunner(client);
  }

  async submit(...[units, isWholeInput]: Parameters<RowSink['submit']>): Promise<RowResult[]> {
    try {
      if (this.whole) return await this.whole.submit(units, isWholeInput);
    } catch (error) {
      if (!isDryRunUnavailable(error)) throw error;
      this.close();
    }
    const results: RowResult[] = [];
    for (const part of partsOf(units))
      for (const one of await new RowDryRunner(this.client).submit(part, true))
        // The parts before it may bring the money.
        results.push(!one.replayed && LIMIT_RESULT.test(one.result) ? { ...one, result: 'ok', message: '' } : one);
    return results;
  }

  close(): void {
    this.whole?.close();
    this.whole = undefined;
  }
}

/** Streams the current balances and every later change, using ledger.v1.Ledger.WatchBalances. */
import { clientDefinition } from '../../proto/load';
import { resumableStream, type ResumeOptions } from './resumable-stream';
import { type SeenPosition } from '../seen-position';
import { balanceView, consistencyToWire, positionOf } from '../wire-views';
import { type BalanceChanges, type BalanceView, type WatchOptions } from '../types';

const LEDGER_SERVICE = clientDefinition('ledger.v1.Ledger');

/**
 * Yields only balances that have changed. If the connection is lost, resumes on another server from a state that is at
 * least as recent.
 */
export function balanceStream(
  names: readonly string[],
  resumeOptions: ResumeOptions,
  seen: SeenPosition,
  options: Pick<WatchOptions, 'consistency'>,
): AsyncGenerator<BalanceChanges, void, undefined> {
  const lastFingerprints = new Map<string, string>();
  let latestToken: string | undefined;
  return resumableStream(resumeOptions, async function* (open) {
    const consistency = consistencyToWire(
      latestToken === undefined ? options.consistency : { atLeast: latestToken },
      seen.token,
    );
    for await (const response of open(LEDGER_SERVICE.WatchBalances, { accounts: [...names], consistency })) {
      const position = positionOf(response.position);
      latestToken = position.token;
      seen.observe(position.token, position.offset);
      const balances = response.balances
        .map(balanceView)
        .filter((balance) => recordIfChanged(lastFingerprints, balance));
      if (balances.length > 0) yield { balances, position };
    }
  });
}

function recordIfChanged(lastFingerprints: Map<string, string>, balance: BalanceView): boolean {
  const fingerprint = `${balance.ledger} ${balance.version} ${balance.available}`;
  if (lastFingerprints.get(balance.account) === fingerprint) return false;
  lastFingerprints.set(balance.account, fingerprint);
  return true;
}

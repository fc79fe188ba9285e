/** Validates the accounts that a request opens, for both APIs. */
import { type OpenAccountCommand } from '../../ledger/codecs/command-codec';
import { type LedgerReader } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { type AccountSpec } from '../../proto/generated/ledger-v1';
import { isAmbiguousZone } from '../../text/zone-names';
import { type CallContext } from '../call-context';
import { openAccountCommand } from './account-item';
import { type ItemError } from './item-error';
import { loadTimeZonesOf, withLedgerZones } from './spending-items';
import { remainingWorkMs } from '../deadline';

export async function accountOpeningItems(
  ledger: Ledger,
  given: readonly AccountSpec[],
  context: CallContext,
): Promise<(OpenAccountCommand | ItemError)[]> {
  const specs = await withLedgerZones(ledger, given, (spec) => ({ ledgers: [spec.ledger], opens: spec.name }), context);
  await loadTimeZonesOf(specs);
  const itemsOf = (reader: LedgerReader): (OpenAccountCommand | ItemError)[] =>
    specs.map((spec) => openAccountCommand(spec, reader));
  // Such a zone is compared with the stored account, whose partition may be on another node.
  const readsAccounts = specs.some((spec) =>
    spec.spending_limits?.limits.some(({ time_zone }) => isAmbiguousZone(time_zone)),
  );
  return readsAccounts ? ledger.lookUp(remainingWorkMs(context.budget), itemsOf) : itemsOf(ledger.reader);
}

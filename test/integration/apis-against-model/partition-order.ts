/** Leaves out the requests whose results depend on the order between partitions; see docs/partitions.md. */
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { keyOf } from '../../ledger/model/facts';
import { type Model } from '../../ledger/model/model';
import { type TransferRequest, type Unit } from './transfer-request';

/** Returns the units of a call that share no account with an earlier one. */
export function independentUnits(units: readonly Unit[], model: Model): Unit[] {
  const touched = new Set<string>();
  return units.filter((unit) => {
    const names = unit.transfers.flatMap((transfer) => partiesOf(transfer, model));
    if (names.some((name) => touched.has(name))) return false;
    for (const name of names) touched.add(name);
    return true;
  });
}

/** Returns the accounts that a transfer names, and those of the stored transfer that it refers to. */
function partiesOf({ from, to, refersTo }: TransferRequest, { facts }: Model): readonly string[] {
  const id = normaliseId(refersTo);
  const { debit, credit } = (id && facts.transfers.get(keyOf(id))) ?? {};
  return [from, to, debit?.name ?? '', credit?.name ?? ''].filter((name) => name !== '');
}

/** Recognizes the requests that docs/partitions.md lists under "What differs from one partition". */
import { normaliseId } from '../../../src/ledger/commands/identifiers';

import { keyOf } from '../../ledger/model/facts';
import { Model } from '../../ledger/model/model';
import { commandsOf, type TransferRequest, type Unit } from './transfer-request';

/** Returns the units, without the transfers that a ledger with several partitions may decide differently than the model. */
export function comparableUnits(units: readonly Unit[], model: Model): Unit[] {
  const touched = new Set<string>();
  return units
    .flatMap((unit) => longestComparablePart(unit, model) ?? [])
    .filter((unit) => {
      const parties = unit.transfers.map((transfer) => partiesOf(transfer, model));
      // Transfers of one call that share an account are in no particular order if several partitions decide them.
      const names = parties.flat();
      if (names.some((name) => touched.has(name))) return false;
      for (const name of names) touched.add(name);
      return true;
    });
}

function longestComparablePart(unit: Unit, model: Model): Unit | undefined {
  for (let size = unit.transfers.length; size > 0; size--) {
    const part = { group: unit.group, transfers: unit.transfers.slice(0, size) };
    const parties = part.transfers.map((transfer) => partiesOf(transfer, model));
    if (part.group === '' || isComparableTransaction(part, parties, model)) return part;
  }
  return undefined;
}

/** Returns the payer and the payee, or nothing for a transfer that refers to an unknown one and names no accounts. */
function partiesOf({ from, to, refersTo, kind }: TransferRequest, { facts }: Model): readonly string[] {
  if (from !== '') return [from, to];
  const id = normaliseId(refersTo);
  const { debit, credit } = (id && facts.transfers.get(keyOf(id))) ?? {};
  if (!debit || !credit) return [];
  return kind === 'reverse' ? [credit.name, debit.name] : [debit.name, credit.name];
}

function isComparableTransaction(unit: Unit, parties: readonly (readonly string[])[], model: Model): boolean {
  if (unit.transfers.some(({ fault }) => fault !== undefined)) return true;
  const isNew = (name: string): boolean =>
    name.includes('DEV') && !model.facts.accounts.some((account) => account.name === name);
  // A new payer is opened before the later transfers are checked, and so is a new payee that one of them uses.
  const opensEarly = parties.some(
    ([payer = '', payee = ''], i) =>
      isNew(payer) ||
      (isNew(payee) &&
        parties
          .slice(i + 1)
          .flat()
          .includes(payee!)),
  );
  return !(opensEarly && isRefused(unit, model));
}

function isRefused(unit: Unit, { facts }: Model): boolean {
  const copy = new Model();
  copy.facts = structuredClone(facts);
  return copy.applyAll(commandsOf(unit), 0, Date.now() * 1000).some(({ result }) => result !== 'ok');
}

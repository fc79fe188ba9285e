/** Recognizes the requests that docs/partitions.md lists under "What differs from one partition". */
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { partitionOfKey } from '../../../src/partitions/key-partition';
import { keyOf } from '../../ledger/model/facts';
import { Model } from '../../ledger/model/model';
import { commandsOf, type TransferRequest, type Unit } from './transfer-request';

/** Returns the units, without the transfers that a ledger with several partitions may decide differently than the model. */
export function comparableUnits(units: readonly Unit[], model: Model, partitions: number): Unit[] {
  const touched = new Set<string>();
  return units
    .flatMap((unit) => longestComparablePart(unit, model, partitions) ?? [])
    .filter((unit) => {
      const parties = unit.transfers.map((transfer) => partiesOf(transfer, model));
      // Transfers of one call that share an account are in no particular order if several partitions decide them.
      const names = parties.flat();
      if (names.some((name) => touched.has(name))) return false;
      for (const name of names) touched.add(name);
      return true;
    });
}

function longestComparablePart(unit: Unit, model: Model, partitions: number): Unit | undefined {
  for (let size = unit.transfers.length; size > 0; size--) {
    const part = { group: unit.group, transfers: unit.transfers.slice(0, size) };
    // A post, void or reversal with the wrong accounts is refused before its imported time is checked.
    if (part.transfers.some(({ refersTo, from, importedTime }) => refersTo !== '' && from !== '' && importedTime > 0))
      continue;
    if (part.transfers.some((transfer) => repeatsTransferWithoutLedger(transfer, model))) continue;
    const parties = part.transfers.map((transfer) => partiesOf(transfer, model));
    if (part.group === '' || isComparableTransaction(part, parties, model, partitions)) return part;
  }
  return undefined;
}

/** The partition of a missing payer cannot take the ledger from the payee, so it has none to compare a retry with. */
function repeatsTransferWithoutLedger({ id, ledger }: TransferRequest, { facts }: Model): boolean {
  const known = normaliseId(id);
  return (
    ledger === '' &&
    known !== undefined &&
    facts.transfers.get(keyOf(known))?.outcome.result === 'debit_account_not_found'
  );
}

/** Returns the payer and the payee, or nothing for a transfer that refers to an unknown one and names no accounts. */
function partiesOf({ from, to, refersTo, kind }: TransferRequest, { facts }: Model): readonly string[] {
  if (from !== '') return [from, to];
  const id = normaliseId(refersTo);
  const { debit, credit } = (id && facts.transfers.get(keyOf(id))) ?? {};
  if (!debit || !credit) return [];
  return kind === 'reverse' ? [credit.name, debit.name] : [debit.name, credit.name];
}

function isComparableTransaction(
  unit: Unit,
  parties: readonly (readonly string[])[],
  model: Model,
  partitions: number,
): boolean {
  if (unit.transfers.some(({ fault }) => fault !== undefined)) return true;
  const partitionsOf = (names: readonly string[]): number =>
    new Set(names.map((name) => partitionOfKey(name, partitions))).size;
  const names = parties.flat();
  // A transfer whose id another payer has used is sent to that payer's partition, which adds a payer to the transaction.
  const hasOtherPayer = ({ id, from }: TransferRequest): boolean => {
    const stored = model.facts.transfers.get(keyOf(normaliseId(id)!));
    return stored !== undefined && stored.debit?.name !== from;
  };
  if (unit.transfers.length > 1 && unit.transfers.some(hasOtherPayer)) return false;
  if (parties.some(({ length }) => length === 0)) return unit.transfers.length === 1;
  if (partitionsOf(names) === 1 && unit.transfers.every(({ refersTo }) => refersTo === '')) return true;
  const isNew = (name: string): boolean =>
    name.startsWith('DEV') && !model.facts.accounts.some((account) => account.name === name);
  // A new payer is opened before the later transfers are checked, and so is a new payee that one of them uses.
  const opensEarly = parties.some(
    ([payer, payee], i) =>
      isNew(payer!) ||
      (isNew(payee!) &&
        parties
          .slice(i + 1)
          .flat()
          .includes(payee!)),
  );
  if (opensEarly && isRefused(unit, model)) return false;
  if (new Set(unit.transfers.map(({ id }) => id)).size < parties.length) return false;
  return unit.transfers.every(
    ({ kind, refersTo }) => refersTo === '' || (kind === 'reverse' && hasMoved(refersTo, model)),
  );
}

function hasMoved(id: string, { facts }: Model): boolean {
  return (facts.transfers.get(keyOf(normaliseId(id)!))?.moved ?? 0n) > 0n;
}

function isRefused(unit: Unit, { facts }: Model): boolean {
  const copy = new Model();
  copy.facts = structuredClone(facts);
  return copy.applyAll(commandsOf(unit), 0, Date.now() * 1000).some(({ result }) => result !== 'ok');
}

/**
 * Finds the accounts whose reconciliation a write changes through its labels. To reconcile an account, a caller must be
 * allowed to read it, so the permission to pay into it is not enough for such a write.
 */
import { Use } from '../../ledger/commands/access-set';
import { type AccountRef, type Command } from '../../ledger/commands/commands';
import { accessOf } from '../../ledger/commands/definitions';
import { type LabelChange } from '../../ledger/labels/labels';
import { type LedgerReader } from '../../ledger/reader';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { bankDaysLabel, DISTANT_LABEL, isMatchLabel, reconciledLabel } from './reconciled-label';

export interface MatchChange {
  readonly account: AccountRef;
  /** The code of the ledger, or an empty string if the command names none. */
  readonly ledger: string;
}

const NO_CHANGES: readonly MatchChange[] = [];

/** Returns undefined if the command has labels of a reconciliation, but refers to a transfer that the reader lacks. */
export function matchChangesOf(command: Command, reader: LedgerReader): readonly MatchChange[] | undefined {
  const labels = labelsOf(command);
  if (!labels || !Object.keys(labels).some(isMatchLabel)) return NO_CHANGES;
  // Without this label, a later run would not find the match of either account.
  const hidesMatches = Object.hasOwn(labels, DISTANT_LABEL.key) && labels[DISTANT_LABEL.key] !== DISTANT_LABEL.value;
  const isChanged = (account: AccountRef): boolean => {
    const name = 'name' in account ? account.name : reader.accountByHandle(account.handle)?.name;
    if (hidesMatches || name === undefined) return true;
    return Object.hasOwn(labels, reconciledLabel(name)) || Object.hasOwn(labels, bankDaysLabel(name));
  };
  const request = command.kind === 'split' ? command.request : command;
  const ledger = request && 'ledger' in request ? request.ledger : '';
  return accountsOf(command, reader)
    ?.filter(isChanged)
    .map((account) => ({ account, ledger }));
}

function labelsOf(command: Command): LabelChange | undefined {
  if (command.kind === 'transfer' || command.kind === 'refer') return command.labels;
  if (command.kind === 'split') return command.request?.labels;
  return command.kind === 'label_transfer' ? command.change : undefined;
}

function accountsOf(command: Command, reader: LedgerReader): AccountRef[] | undefined {
  const { accounts, references } = accessOf([command]);
  const parties = accounts.filter(({ use }) => use !== Use.EXCLUSIVE).map(({ account }) => account);
  if (!references[0] || parties.length >= 2 * references.length) return parties;
  const view = reader.transferById(references[0].id, NO_PARTS);
  return view && [{ handle: view.debitHandle }, { handle: view.creditHandle }];
}

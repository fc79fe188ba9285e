/**
 * Finds the accounts whose reconciliation a write changes through its labels. To reconcile an account, a caller must be
 * allowed to read it, so the permission to pay into it is not enough for such a write.
 */
import { type AccountRef, type Command } from '../../ledger/commands/commands';
import { type LabelChange } from '../../ledger/labels/labels';
import { type LedgerReader } from '../../ledger/reader';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { bankDaysLabel, DISTANT_LABEL, isMatchLabel, reconciledLabel } from './reconciled-label';
import { namedPartiesOf } from './named-parties';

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

/** Whether a change stores or removes a match of this account, and does nothing else. */
export function changesOnlyMatchOf(account: string, change: LabelChange): boolean {
  const ownKeys = [reconciledLabel(account), bankDaysLabel(account)];
  return (
    ownKeys.some((key) => Object.hasOwn(change, key)) &&
    Object.entries(change).every(
      ([key, value]) => ownKeys.includes(key) || (key === DISTANT_LABEL.key && value === DISTANT_LABEL.value),
    )
  );
}

function labelsOf(command: Command): LabelChange | undefined {
  if (command.kind === 'transfer' || command.kind === 'refer') return command.labels;
  if (command.kind === 'split') return command.request?.labels;
  return command.kind === 'label_transfer' ? command.change : undefined;
}

function accountsOf(command: Command, reader: LedgerReader): readonly AccountRef[] | undefined {
  const { accounts, inheritedFrom } = namedPartiesOf(command);
  if (inheritedFrom === undefined) return accounts;
  const view = reader.transferById(inheritedFrom, NO_PARTS);
  return view && [{ handle: view.debitHandle }, { handle: view.creditHandle }];
}

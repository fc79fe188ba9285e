/** The payers and payees of a command. Permissions depend on these roles, whatever locks the command takes. */
import { type AccountRef, type Command } from '../../ledger/commands/commands';
import { type TransferId } from '../../ledger/commands/identifiers';
import { payeesOf, payersOf } from '../../ledger/splits/split';

export interface NamedParties {
  readonly accounts: readonly AccountRef[];
  /** The stored transfer that has the accounts which the command omits. */
  readonly inheritedFrom?: TransferId;
}

export function namedPartiesOf(command: Command): NamedParties {
  switch (command.kind) {
    case 'transfer':
      return { accounts: [command.debit, command.credit] };
    case 'refer': {
      const accounts = [command.debit, command.credit].filter((account) => account !== undefined);
      return accounts.length === 2 ? { accounts } : { accounts, inheritedFrom: command.to };
    }
    case 'split': {
      const order = command.request?.order;
      return { accounts: order ? [...payersOf(order), ...payeesOf(order)].map((name) => ({ name })) : [] };
    }
    case 'label_transfer':
      return { accounts: [], inheritedFrom: command.id };
    default:
      return { accounts: [] };
  }
}

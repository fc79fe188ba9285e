/** A request is what succeeds or fails as a whole: one command, or all records of a transaction or a split. */
import { encodeCommands } from '../ledger/codecs/command-codec';
import { type AccountRef, type Command, type EncodedStep } from '../ledger/commands/commands';
import { unitSize } from '../ledger/commands/definitions';
import { type TransferId, mapKeyOf } from '../ledger/commands/identifiers';
import { RecordType, encodeRecords } from '../log/chunk';

export interface LedgerRequest {
  /** Index of the first command in the call. */
  readonly first: number;
  readonly commands: readonly Command[];
}

export function requestsOf(commands: readonly Command[]): LedgerRequest[] {
  const requests: LedgerRequest[] = [];
  for (let first = 0; first < commands.length;) {
    const commandCount = Math.max(1, unitSize(commands[first]));
    requests.push({ first, commands: commands.slice(first, first + commandCount) });
    first += commandCount;
  }
  return requests;
}

export function idKey(id: TransferId, isTransaction: boolean): string {
  return isTransaction ? `transaction ${mapKeyOf(id)}` : mapKeyOf(id);
}

/** Returns the command with each of its account references replaced. A split has only names, and stays as it is. */
export function withAccounts<C extends Command>(command: C, replace: (account: AccountRef) => AccountRef): C {
  const known: Command = command;
  if (known.kind === 'update_account') return { ...command, account: replace(known.account) };
  if (known.kind !== 'transfer' && known.kind !== 'refer') return command;
  const [debit, credit] = [known.debit && replace(known.debit), known.credit && replace(known.credit)];
  return debit === known.debit && credit === known.credit ? command : { ...command, debit, credit };
}

export function chunkOf(commands: readonly (Command | EncodedStep)[]): Buffer {
  return encodeRecords(RecordType.Ledger, [encodeCommands(commands)], commands.length);
}

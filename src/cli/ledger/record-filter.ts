/** The options with which `ledger consume` and `ledger webhook create` select records. */
import { type Command } from 'commander';
import { type RecordFilter } from '../../client';

export interface RecordFilterFlags {
  readonly account?: readonly string[];
  readonly ledger?: readonly string[];
  readonly result?: readonly string[];
  readonly command?: readonly string[];
  readonly type?: number;
}

export function addFilterOptions(command: Command): Command {
  return command
    .option('--account <name>', 'only records about this account; can be repeated', collectRepeated)
    .option('--ledger <code>', 'only records of this ledger; can be repeated', collectRepeated)
    .option('--result <name>', 'only records with this result, such as ok; can be repeated', collectRepeated)
    .option('--command <name>', 'only records with this command, such as transfer; can be repeated', collectRepeated);
}

function collectRepeated(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}

export function filterOf({ account, ledger, result, command, type }: RecordFilterFlags): RecordFilter | undefined {
  if ([account, ledger, result, command, type].every((given) => given === undefined)) return undefined;
  return {
    ...(account && { accounts: account }),
    ...(ledger && { ledgers: ledger }),
    ...(result && { results: result }),
    ...(command && { commands: command }),
    ...(type !== undefined && { types: [type] }),
  };
}

/** The options with which `ledger consume` and `ledger webhook create` select records. */
import { type Command } from 'commander';
import { type RecordFilter } from '../../client';
import { definedFields } from '../../platform/values';
import { collectRepeated } from './arguments';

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

export function filterOf({ account, ledger, result, command, type }: RecordFilterFlags): RecordFilter | undefined {
  if ([account, ledger, result, command, type].every((flag) => flag === undefined)) return undefined;
  const types = type === undefined ? undefined : [type];
  return definedFields({ accounts: account, ledgers: ledger, results: result, commands: command, types });
}

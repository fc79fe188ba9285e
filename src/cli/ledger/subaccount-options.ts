/** The options with which a command also covers the accounts below the one that it names. */
import { type Command } from 'commander';
import { UsageError } from './terminal';

export const SUBACCOUNTS_HELP = 'also cover the accounts below it, such as NAME:bonus, in one ledger';

export interface SubaccountFlags {
  readonly subaccounts?: boolean;
  readonly ledger?: string;
}

export function addSubaccountOptions(command: Command): Command {
  return command
    .option('--subaccounts', SUBACCOUNTS_HELP)
    .option('--ledger <code>', 'with --subaccounts: their ledger (default: that of the account)');
}

export function subaccountsOf({ subaccounts, ledger }: SubaccountFlags): SubaccountFlags {
  if (subaccounts) return { subaccounts, ...(ledger !== undefined && { ledger }) };
  if (ledger !== undefined) throw new UsageError('--ledger: give --subaccounts too');
  return {};
}

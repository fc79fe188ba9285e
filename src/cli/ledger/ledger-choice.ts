import { type LedgerClient, LedgerError, type LedgerInfo } from '../../client';
import { CommandRefusedError, UsageError } from './terminal';

export const LEDGER_OPTION = ['--ledger <code>', 'ledger (default: the only one)'] as const;

/** Finds the ledger that `--ledger` names. Without the option, exactly one ledger must be visible to the caller. */
export async function chosenLedger(client: LedgerClient<'return'>, code: string | undefined): Promise<LedgerInfo> {
  const ledgers = await client.accounting.ledgers();
  const matchingLedger = ledgers.find((ledger) => (code === undefined ? ledgers.length === 1 : ledger.code === code));
  if (matchingLedger) return matchingLedger;
  const ledgerCodes = ledgers
    .slice(0, 20)
    .map((ledger) => ledger.code)
    .join(', ');
  if (code === undefined) throw new UsageError(`choose a ledger with --ledger${ledgerCodes && `: ${ledgerCodes}`}`);
  throw new CommandRefusedError(
    'ledger_not_found',
    `there is no ledger ${code} that you may read; the ledgers are ${ledgerCodes}`,
  );
}

/** An account can never move to another ledger, so the ledger in which to open one is never guessed. */
export async function ledgerToOpenIn(client: LedgerClient<'return'>, code: string | undefined): Promise<string> {
  if (code !== undefined) return code;
  try {
    return (await chosenLedger(client, undefined)).code;
  } catch (error) {
    if (!(error instanceof LedgerError) || error.code !== 'PERMISSION_DENIED') throw error;
    throw new UsageError('add --ledger, such as --ledger USD, because you may not list the ledgers');
  }
}

/** The default ledger of a read with subaccounts is that of the parent. If it is no account, the usual default applies. */
export async function ledgerOfParent(client: LedgerClient<'return'>, name: string): Promise<string> {
  try {
    return (await client.account(name)).account.ledger;
  } catch (error) {
    // A caller that may read only the names below the parent cannot look it up.
    if (!(error instanceof LedgerError) || !['NOT_FOUND', 'PERMISSION_DENIED'].includes(error.code)) throw error;
    return (await chosenLedger(client, undefined)).code;
  }
}

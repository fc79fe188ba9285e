/** The `lookup` command, which finds a transfer or a transaction by its id. */
import { type Command } from 'commander';
import { type GetTransferOptions, type LedgerClient, LedgerError } from '../../../client';
import { addLookupOptions, type LookupOptions, lookupOptionsOf } from '../lookup-options';
import { type Session } from '../session';
import { printTransaction } from './flows';
import { printTransfer } from './kinds-of-transfers';

type Found = Awaited<ReturnType<LedgerClient<'return'>['getTransfer' | 'getTransaction']>>;

export function addLookupCommand(program: Command, session: () => Session): void {
  addLookupOptions(program.command('lookup'))
    .description('show a transfer or a transaction, and its state')
    .argument('<id>')
    .option('--page-token <token>', 'continue after the page that printed this token')
    .action((id: string, options: LookupOptions) => lookUp(session(), id, lookupOptionsOf(options)));
}

async function lookUp(session: Session, id: string, options: GetTransferOptions): Promise<void> {
  const found = await session.withClient((client) => find(client, id, options));
  if ('transfers' in found) printTransaction(session, found);
  else printTransfer(session, found);
}

async function find(client: LedgerClient<'return'>, id: string, options: GetTransferOptions): Promise<Found> {
  try {
    return await client.getTransfer(id, options);
  } catch (transferError) {
    // Only a transfer has further pages.
    if (!hasReason(transferError, ['TRANSFER_NOT_FOUND']) || options.pageToken !== undefined) throw transferError;
    return client.getTransaction(id, options).catch((error: unknown) => {
      if (!hasReason(error, ['TRANSACTION_NOT_FOUND'])) throw error;
      // Scripts recognise an unknown id by `transfer_not_found`.
      transferError.message += ' No transaction has this id either.';
      throw transferError;
    });
  }
}

function hasReason(error: unknown, reasons: readonly string[]): error is LedgerError {
  return error instanceof LedgerError && reasons.includes(error.reason);
}

/** The `holds` command. */
import { type Command } from 'commander';
import { wholeNumberParser } from '../arguments';
import { type ConsistencyOptions, addConsistencyOptions } from '../consistency';
import { lookupOptionsOf } from '../lookup-options';
import { timeText } from '../output';
import { oneOf, type Session } from '../session';
import { addSubaccountOptions, type SubaccountFlags, subaccountsOf } from '../subaccount-options';

interface HoldsOptions extends ConsistencyOptions, SubaccountFlags {
  readonly side?: 'debit' | 'credit';
  readonly limit: number;
  readonly pageToken?: string;
}

export function addHoldsCommand(program: Command, session: () => Session): void {
  addConsistencyOptions(
    addSubaccountOptions(
      program.command('holds').description('list the open holds of an account, oldest first').argument('<name>'),
    ),
  )
    .option(
      '--side <debit|credit>',
      'only holds from the account, or only holds for it',
      oneOf('--side', ['debit', 'credit']),
    )
    .option('--limit <count>', 'holds per page', wholeNumberParser('--limit', 1, 1000), 100)
    .option('--page-token <token>', 'continue after the page that printed this token')
    .action((name: string, options: HoldsOptions) => listHolds(session(), name, options));
}

async function listHolds(session: Session, name: string, options: HoldsOptions): Promise<void> {
  const { output } = session;
  const query = { ...lookupOptionsOf(options), ...subaccountsOf(options), ...(options.side && { side: options.side }) };
  const { transfers, nextPageToken, position } = await session.withClient((client) => client.listHolds(name, query));
  output.list(
    {
      transfers: transfers.map((one) => ({ ...one, metadata: one.metadata.toString('base64') })),
      nextPageToken,
      ...position,
    },
    ['id', 'from', 'to', 'held', 'time', 'expires at'],
    transfers.map(({ id, debitAccount, creditAccount, hold, timestamp }) => [
      id,
      debitAccount,
      creditAccount,
      hold?.amount,
      timeText(timestamp),
      hold?.expiresAt ? timeText(hold.expiresAt) : undefined,
    ]),
  );
  if (!output.json && nextPageToken !== '') output.note(`more: --page-token ${nextPageToken}`);
}

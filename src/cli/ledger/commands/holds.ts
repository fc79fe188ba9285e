/** The `holds` command. */
import { type Command } from 'commander';
import { type TransferView } from '../../../client';
import { wholeNumberParser } from '../arguments';
import { type ConsistencyOptions, addConsistencyOptions } from '../consistency';
import { lookupOptionsOf } from '../lookup-options';
import { type Cell, timeText } from '../output';
import { oneOf, type Session } from '../session';
import { addSubaccountOptions, type SubaccountFlags, subaccountsOf } from '../subaccount-options';
import { throwIfInterrupted } from '../terminal';

const COLUMNS = ['id', 'from', 'to', 'held', 'time', 'expires at'];

interface HoldsOptions extends ConsistencyOptions, SubaccountFlags {
  readonly side?: 'debit' | 'credit';
  readonly limit?: number;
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
    .option(
      '--limit <count>',
      'holds per page; default: 100, and all holds in CSV',
      wholeNumberParser('--limit', 1, 1000),
    )
    .option('--page-token <token>', 'continue after the page that printed this token')
    .action((name: string, options: HoldsOptions) => listHolds(session(), name, options));
}

async function listHolds(session: Session, name: string, options: HoldsOptions): Promise<void> {
  const { output } = session;
  const query = { ...lookupOptionsOf(options), ...subaccountsOf(options), ...(options.side && { side: options.side }) };
  if (output.format === 'csv' && options.limit === undefined) {
    return session.connected((client) => {
      async function* pages(): AsyncGenerator<Cell[][]> {
        let pageToken = options.pageToken ?? '';
        do {
          throwIfInterrupted(session.terminal);
          const page = await client.listHolds(name, { ...query, pageSize: 1_000, pageToken });
          yield page.transfers.map(rowOf);
          pageToken = page.nextPageToken;
        } while (pageToken !== '');
      }
      return output.longCsv(COLUMNS, pages());
    });
  }
  const { transfers, nextPageToken, position } = await session.withClient((client) =>
    client.listHolds(name, { ...query, pageSize: options.limit ?? 100 }),
  );
  output.list(
    {
      transfers: transfers.map((one) => ({ ...one, metadata: one.metadata.toString('base64') })),
      nextPageToken,
      ...position,
    },
    COLUMNS,
    transfers.map(rowOf),
  );
  if (!output.json && nextPageToken !== '') output.note(`more: --page-token ${nextPageToken}`);
}

function rowOf({ id, debitAccount, creditAccount, hold, timestamp }: TransferView): Cell[] {
  const expiry = hold?.expiresAt ? timeText(hold.expiresAt) : undefined;
  return [id, debitAccount, creditAccount, hold?.amount, timeText(timestamp), expiry];
}

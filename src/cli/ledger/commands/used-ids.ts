/**
 * The `used-ids` command. Its rows are not part of `ledger transfers`, whose readers expect a transfer in every row. They
 * come from the events, because the projection has no row for a send that moved nothing.
 */
import { type Command } from 'commander';
import { momentRow, USED_ID_COLUMNS } from '../../../books/import-files/sources/used-ids';
import { type LedgerClient, LedgerError, type LedgerEvent } from '../../../client';
import { type Cell } from '../output';
import { type Session } from '../session';
import { CommandRefusedError, throwIfInterrupted, UsageError } from '../terminal';

const PAGE_SIZE = 1_000;

export function addUsedIdsCommand(program: Command, session: () => Session): void {
  program
    .command('used-ids')
    .description('export the ids of refusals and empty sends, so that their retries cannot pay in a copy')
    .action(() => printUsedIds(session()));
}

async function printUsedIds(session: Session): Promise<void> {
  const { output } = session;
  if (output.format !== 'csv') throw new UsageError('used-ids: it writes a file for `ledger import`; add --output csv');
  await session.connected(async (client) => {
    // This call refuses a tenant, whose events would lack the sends that moved nothing.
    await client.logRange();
    await output.longCsv(USED_ID_COLUMNS, pagesOf(session, client));
    // This comes last, because retention may delete records while the list is read.
    const { partitions } = await client.describeStream();
    for (const { partition, nextOffset } of partitions) {
      if (nextOffset === 0 || (await canReadFirstRecord(client, partition))) continue;
      throw new CommandRefusedError(
        'offset_not_retained',
        'the list is incomplete, because retention has deleted the oldest records, and a retry of such a request can pay in ' +
          'a copy. Move this ledger with a backup, or give its nodes the --archive-url that has these records',
      );
    }
  });
}

/** The leader's first offset does not show what its peers and the archive really have. */
async function canReadFirstRecord(client: LedgerClient<'return'>, partition: number): Promise<boolean> {
  const records = client.stream().consume({ partition, from: 0 });
  try {
    return !(await records.next()).done;
  } catch (error) {
    if (error instanceof LedgerError && error.reason === 'OFFSET_NOT_RETAINED') return false;
    throw error;
  } finally {
    await records.return();
  }
}

async function* pagesOf(session: Session, { events }: LedgerClient<'return'>): AsyncGenerator<Cell[][]> {
  // This is read first, so that the list has at least every request up to that time.
  const [newest] = (await events.list({ newestFirst: true, pageSize: 1 })).events;
  yield [momentRow(newest?.time)];
  let count = 0;
  for (let after: string | undefined, hasMore = true; hasMore;) {
    const page = await events.list({ types: ['transfer.refused', 'transaction.*'], after, pageSize: PAGE_SIZE });
    const rows = page.events.flatMap(rowsOf);
    yield rows;
    session.reportPrinted((count += rows.length), 'ids');
    throwIfInterrupted(session.terminal);
    [after, hasMore] = [page.nextCursor, page.hasMore];
  }
  session.progress.clear();
}

function rowsOf({ type, data, time }: LedgerEvent): Cell[][] {
  if (!('result' in data)) return [];
  if (!('transfers' in data)) return [[data.id, 'transfer', data.result, time]];
  const row = [data.id, 'transaction', data.result, time];
  // The transfer that failed has used up its own id too, and can be sent again without its transaction.
  if (type === 'transaction.refused')
    return [row, ...data.transfers.map(({ id }) => [id, 'transfer', data.result, time])];
  return type !== 'transaction.labelled' && data.transfers.length === 0 ? [row] : [];
}

/** The `transaction` command: applies several transfers atomically. */
import { type Command } from 'commander';
import { type Controls, uuidV7 } from '../../../client';
import { definedFields } from '../../../platform/values';
import { runDryRun } from '../dry-run';
import { type Session } from '../session';
import { readDocument } from '../read-document';
import { readTransaction } from '../transaction-text';
import { balanceJson, printResultingBalances } from '../balance-output';
import { refusalOf, addControlOptions, writeRequestOf } from './transfers';
import { membersOf } from '../../../client/ids/transaction-ids';
import { addFlowCommands } from './flows';
import { addSettleCommand } from './settle';
import { TIME_ZONE_OPTION } from '../zoned-times';

interface TransactionOptions extends Controls {
  readonly id?: string;
  readonly timeZone?: string;
  readonly dryRun: boolean;
}

export function addTransactionCommand(program: Command, session: () => Session): void {
  addControlOptions(program.command('transaction'))
    .description('apply several transfers atomically: all of them succeed, or none does')
    .argument(
      '[file]',
      'JSON file with {"id", "transfers": […]} or just the array of transfers (default, or "-": stdin)',
    )
    .option('--id <id>', 'transaction id; each id is applied only once (default: the one in the file, or a new UUID)')
    .option(...TIME_ZONE_OPTION)
    .option('--dry-run', 'show the result and the resulting balances without changing anything', false)
    .action((file: string | undefined, options: TransactionOptions) => runTransaction(session(), file, options));
  addFlowCommands(program, session);
  addSettleCommand(program, session);
}

async function runTransaction(session: Session, file: string | undefined, options: TransactionOptions): Promise<void> {
  const {
    dryRun,
    id: givenId,
    ...document
  } = readTransaction(await readDocument(session.terminal, 'transaction', file ?? '-'), options.id, options.timeZone);
  const input = { ...document, ...definedFields({ force: options.force, returnBalances: options.returnBalances }) };
  if (options.dryRun || dryRun) {
    const id = givenId ?? uuidV7();
    return runDryRun(session, { transfers: membersOf(input).map((transfer) => ({ ...transfer, transaction: id })) });
  }
  const outcome = await session.write(writeRequestOf(givenId, input.transfers[0]), (client, id) =>
    client.transaction({ id, ...input }),
  );
  const { transfers, result, replayed, failed } = outcome;
  session.output.list(
    { ...outcome, failed: failed ?? null, balances: outcome.balances?.map(balanceJson) },
    ['id', 'result', 'moved', 'held', 'offset'],
    transfers.map(({ id: transferId, result: transferResult, amountMoved, amountHeld, offset }) => [
      transferId,
      transferResult,
      amountMoved === '' ? undefined : amountMoved,
      amountHeld === '' ? undefined : amountHeld,
      offset < 0 ? undefined : offset,
    ]),
  );
  printResultingBalances(session.output, outcome.balances);
  if (result !== 'ok') throw refusalOf(outcome);
  if (!session.output.json) session.output.note(`transaction ${outcome.id}${replayed ? ', a repeat' : ''}: all done`);
}

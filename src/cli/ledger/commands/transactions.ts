/** The `transaction` command: applies several transfers atomically. */
import { readFile } from 'node:fs/promises';
import { type Command } from 'commander';
import { decodeJson } from '../../../service/text/json-text';
import { uuidV7 } from '../../../client';
import { reasonOf } from '../../../platform/error-text';
import { runDryRun } from '../dry-run';
import { type Session } from '../session';
import { UsageError } from '../terminal';
import { readTransaction } from '../transaction-text';
import { refusalOf } from './transfers';
import { membersOf } from '../../../client/transaction-ids';
import { addFlowCommands } from './flows';

/** Limit on the JSON input. The server accepts 1 MiB, but JSON text is larger than the encoded request. */
const MAX_BYTES = 8 * 1024 * 1024;

interface TransactionOptions {
  readonly id?: string;
  readonly dryRun: boolean;
}

export function addTransactionCommand(program: Command, session: () => Session): void {
  program
    .command('transaction')
    .description('apply several transfers atomically: all of them succeed, or none does')
    .argument(
      '[file]',
      'JSON file with {"id", "transfers": […]} or just the array of transfers (default, or "-": stdin)',
    )
    .option('--id <id>', 'transaction id; each id is applied only once (default: the one in the file, or a new UUID)')
    .option('--dry-run', 'show the result and the resulting balances without changing anything', false)
    .action((file: string | undefined, options: TransactionOptions) => transaction(session(), file, options));
  addFlowCommands(program, session);
}

async function transaction(session: Session, file: string | undefined, options: TransactionOptions): Promise<void> {
  if (options.id === '') throw new UsageError('transaction: --id is empty; an id has 1 to 64 bytes');
  const { dryRun, id = uuidV7(), ...input } = readTransaction(await readInput(session, file), options.id);
  if (options.dryRun || dryRun) {
    return runDryRun(session, { transfers: membersOf(input).map((one) => ({ ...one, transaction: id })) });
  }
  const outcome = await session.write(id, (client) => client.transaction({ id, ...input }));
  const { transfers, result, replayed, failed } = outcome;
  session.output.list(
    { ...outcome, failed: failed ?? null },
    ['id', 'result', 'moved', 'held', 'offset'],
    transfers.map(({ id: transferId, result: one, amountMoved, amountHeld, offset }) => [
      transferId,
      one,
      amountMoved === '' ? undefined : amountMoved,
      amountHeld === '' ? undefined : amountHeld,
      offset < 0 ? undefined : offset,
    ]),
  );
  if (result !== 'ok') throw refusalOf(outcome);
  if (!session.output.json) session.output.note(`transaction ${outcome.id}${replayed ? ', a repeat' : ''}: all done`);
}

async function readInput(session: Session, file: string | undefined): Promise<string> {
  if (file !== undefined && file !== '-') {
    const bytes = await readFile(file).catch((error: unknown) => {
      throw new UsageError(`transaction: ${file}: ${reasonOf(error)}`);
    });
    return decodeInput(bytes);
  }
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of session.terminal.stdin as AsyncIterable<Buffer | string>) {
    const piece = Buffer.from(part as string, 'utf8');
    bytes += piece.length;
    if (bytes > MAX_BYTES) throw new UsageError(`transaction: stdin has more than ${MAX_BYTES} bytes`);
    parts.push(piece);
  }
  return decodeInput(Buffer.concat(parts));
}

function decodeInput(bytes: Buffer): string {
  try {
    return decodeJson(bytes);
  } catch (error) {
    throw new UsageError(`transaction: ${(error as Error).message}`);
  }
}

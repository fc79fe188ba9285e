/** The `transfer`, `hold`, `post`, `void`, `adjust`, `reverse` and `label` commands. */
import { type Command } from 'commander';
import { type ReadPosition, type TransferInput, type TransferView } from '../../../client';
import { durationMs } from '../arguments';
import { type Cell, timeText } from '../output';
import { type Session } from '../session';
import { addHoldsCommand } from './holds';
import {
  addBalanceCommand,
  addCommonOptions,
  addTransferOptions,
  type CommonOptions,
  commonInput,
  send,
  transferInput,
  type TransferOptions,
} from './transfers';
import { TRANSFER_ATTRIBUTES } from '../../../ledger/commands/transfer-attributes';
import { labelChangeOf, labelRows } from '../label-options';
import { definedFields } from '../../../platform/values';

/**
 * An `--expires-in` value below this requires a unit, because a hold of less than a second is almost certainly a
 * mistake.
 */
const MIN_MS_WITHOUT_UNIT = 1000;

interface HoldOptions extends TransferOptions {
  readonly expiresIn?: string;
}

interface PostOptions extends CommonOptions {
  readonly from?: string;
  readonly to?: string;
}

export type TransferSubmitter = (transfer: TransferInput, options: CommonOptions) => Promise<void>;

export function addTransferCommands(program: Command, session: () => Session): void {
  addTransferKinds(program, (transfer, options) => send(session(), transfer, options));
  program
    .command('label')
    .description('set and delete labels of a transfer')
    .argument('<id>')
    .argument('[key=value...]', 'labels to set')
    .option('--delete <key...>', 'labels to delete')
    .action(async (id: string, pairs: string[], options: { readonly delete?: string[] }) => {
      const change = labelChangeOf(pairs, options.delete);
      printTransfer(session(), await session().withClient((client) => client.labelTransfer(id, change)));
    });
  addBalanceCommand(program, session);
  addHoldsCommand(program, session);
}

/**
 * Adds the commands that move money. Inside a transaction in the shell, `submit` collects the transfers instead of
 * sending them.
 */
export function addTransferKinds(program: Command, submit: TransferSubmitter): void {
  const transfer = program.command('transfer').description('move money from one account to another');
  addTransferOptions(transfer).action((from: string, to: string, amount: string, options: TransferOptions) =>
    submit(transferInput(from, to, amount, options), options),
  );
  const hold = program.command('hold').description('hold money for another account, to be posted or voided later');
  addTransferOptions(hold)
    .option('--expires-in <duration>', 'release the hold after this time, such as 30m or 7d (default: never)')
    .action((from: string, to: string, amount: string, options: HoldOptions) => {
      const timeout = timeoutOf(options);
      return submit({ ...transferInput(from, to, amount, options), kind: 'pending', ...timeout }, options);
    });
  const postCommand = program
    .command('post')
    .description('post a hold: move the amount, and release the rest')
    .argument('<hold>', 'id of the hold')
    .argument('[amount]', 'partial amount (default: the whole amount)');
  addCommonOptions(postCommand)
    .option('--keep-rest', 'leave the rest on hold, for further posts')
    .option('--from <account>', 'the payer; with --force, --to and an amount, it pays even if the hold is unknown')
    .option('--to <account>', 'the payee')
    .action((pendingId: string, amount: string | undefined, options: PostOptions) =>
      submit(
        {
          ...commonInput(options),
          kind: 'post',
          pendingId,
          ...definedFields({ amount }),
          ...definedFields({ debitAccount: options.from, creditAccount: options.to }),
        },
        options,
      ),
    );
  const voidCommand = program
    .command('void')
    .description('release a hold, fully or in part')
    .argument('<hold>', 'id of the hold')
    .argument('[amount]', 'amount to release (default: the whole hold)');
  addCommonOptions(voidCommand)
    .option('--keep-rest', 'leave the rest on hold, which an amount implies')
    .action((pendingId: string, amount: string | undefined, options: CommonOptions) => {
      const part = amount !== undefined && { amount, keepRest: true };
      return submit({ ...commonInput(options), kind: 'void', pendingId, ...part }, options);
    });
  addAdjustCommand(program, submit);
  const reverseCommand = program
    .command('reverse')
    .description('reverse a transfer, fully or in part')
    .argument('<transfer>', 'id of the transfer; for a posted hold, the id of the post')
    .argument('[amount]', 'partial amount (default: the whole amount)');
  addCommonOptions(reverseCommand).action((reverses: string, amount: string | undefined, options: CommonOptions) =>
    submit({ ...commonInput(options), reverses, ...definedFields({ amount }) }, options),
  );
}

function addAdjustCommand(program: Command, submit: TransferSubmitter): void {
  const adjustCommand = program
    .command('adjust')
    .description('change the amount or the expiry of a hold')
    .argument('<hold>', 'id of the hold')
    .argument('[amount]', 'the new amount on hold');
  addCommonOptions(adjustCommand)
    .option('--expires-in <duration>', 'release the hold after this time from now, such as 30m or 7d')
    .action((pendingId: string, amount: string | undefined, options: HoldOptions) => {
      const change = { ...definedFields({ amount }), ...timeoutOf(options) };
      return submit({ ...commonInput(options), kind: 'adjust', pendingId, ...change }, options);
    });
}

export function timeoutOf({ expiresIn }: { readonly expiresIn?: string }): { readonly timeoutMs?: number } {
  return expiresIn === undefined ? {} : { timeoutMs: durationMs('--expires-in', expiresIn, MIN_MS_WITHOUT_UNIT) };
}

export function printTransfer(
  session: Session,
  transferView: TransferView & { readonly position: ReadPosition },
): void {
  // The transfer has its own `offset` field, so the log position at which it was read is nested under `asOf`.
  const { position, ...transfer } = transferView;
  const { hold = null, metadata } = transfer;
  const { token } = position;
  session.output.record({ ...transfer, hold, metadata: metadata.toString('base64'), asOf: position, token }, [
    ...transferRows(transfer),
    ['as of offset', position.offset],
  ]);
  if (!session.output.json && transfer.nextPageToken !== undefined)
    session.output.note(`more: look it up with --page-token ${transfer.nextPageToken}`);
}

function transferRows(transfer: TransferView): [string, Cell][] {
  const { amount, amountMoved, code, hold, pendingId, reverses, reversedBy, transaction, userData } = transfer;
  const rows: [string, Cell, boolean?][] = [
    ['id', transfer.id],
    ['kind', transfer.balancing ? `${transfer.kind}, balancing` : transfer.kind],
    ['forced', 'yes', transfer.force === true],
    ['from', transfer.debitAccount],
    ['to', transfer.creditAccount],
    ['ledger', transfer.ledger],
    ['amount', amount],
    ['result', transfer.result],
    ['moved', amountMoved],
    ['hold', hold?.status, hold !== undefined],
    ['held', hold?.amount, hold !== undefined],
    ['expires at', timeText(hold?.expiresAt ?? 0), (hold?.expiresAt ?? 0) !== 0],
    ['resolved by', hold?.resolvedBy, (hold?.resolvedBy ?? '') !== ''],
    ['changed by', hold?.changedBy?.join(', '), hold?.changedBy !== undefined],
    ['of the hold', pendingId, pendingId !== ''],
    ['reverses', reverses, reverses !== ''],
    ['reversed by', reversedBy.join(', '), reversedBy.length > 0],
    ['transaction', transaction, transaction !== ''],
    ['asked for by', transfer.subject, transfer.subject !== undefined],
    ['code', code],
    ['user data', userData],
    ['metadata', transfer.metadata.toString('utf8')],
    ...labelRows(transfer.labels),
    ['offset', transfer.offset],
    ['time', timeText(transfer.timestamp)],
    ...TRANSFER_ATTRIBUTES.map(({ label, key }): [string, Cell, boolean] => [
      label,
      timeText(transfer[key]),
      transfer[key] !== 0,
    ]),
  ];
  return rows.filter(([, , isShown = true]) => isShown).map(([name, value]) => [name, value]);
}

/** The `send` command, and the commands that act on a transaction as a whole. */
import { type Command } from 'commander';
import {
  type FlowInput,
  type FlowOutcome,
  type LedgerClient,
  type SendDestination,
  type SendSource,
  uuidV7,
} from '../../../client';
import { TRANSFER_ATTRIBUTES } from '../../../ledger/commands/transfer-attributes';
import { definedFields } from '../../../platform/values';
import { collectRepeated } from '../arguments';
import { addLookupOptions, type LookupOptions, lookupOptionsOf } from '../lookup-options';
import { printBalances } from '../dry-run';
import { labelRows } from '../label-options';
import { amountCell, timeText } from '../output';
import { type Session } from '../session';
import { balanceJson } from './accounts';
import { optionalAmount, timeoutOf } from './kinds-of-transfers';
import { addCommonOptions, commonInput, type CommonOptions, refusalOf } from './transfers';

interface SendOptions extends CommonOptions {
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly hold: boolean;
  readonly expiresIn?: string;
  readonly ledger?: string;
}

const ACTION_DESCRIPTIONS = {
  post: 'post the holds of a transaction, fully or in part',
  void: 'release the holds of a transaction, fully or in part',
  reverse: 'refund a transaction, fully or in part',
} as const;

export function addFlowCommands(program: Command, session: () => Session): void {
  const sendCommand = program
    .command('send')
    .description('move an amount from several accounts to several others, all or nothing')
    .argument('<amount>', 'a decimal, or "all" for whatever the sources have available')
    .requiredOption(
      '--from <account[=max]>',
      'a source; may be repeated, and they are drained in order',
      collectRepeated,
    )
    .requiredOption(
      '--to <account[=part]>',
      'a destination with 4.90, 85%, 1/3 or remaining; may be repeated',
      collectRepeated,
    )
    .option('--hold', 'make holds, to be posted or voided later', false)
    .option('--expires-in <duration>', 'with --hold: release the holds after this time, such as 30m or 7d')
    .option('--ledger <code>', 'ledger of the send (default: that of its accounts)');
  addFlowOptions(sendCommand).action((amount: string, options: SendOptions) => {
    const { from, to, hold: pending, ledger } = options;
    const sendFields = {
      amount,
      from: from.map(sourceOf),
      to: to.map(destinationOf),
      pending,
      ...definedFields({ ledger }),
    };
    const input = { ...flowInput(options), ...sendFields, ...timeoutOf(options) };
    return runFlow(session(), input, (client) => client.send(input));
  });
  addLookupOptions(
    program
      .command('lookup-transaction')
      .description('show a transaction, and how much is on hold, posted and reversed')
      .argument('<id>'),
  ).action((id: string, options: LookupOptions) => lookup(session(), id, options));
  for (const action of ['post', 'void', 'reverse'] as const) {
    const command = program
      .command(`${action}-transaction`)
      .description(ACTION_DESCRIPTIONS[action])
      .argument('<transaction>', 'id of the transaction or send')
      .argument('[amount]', 'partial amount, divided in proportion (default: everything that is left)');
    if (action === 'post') command.option('--keep-rest', 'leave the rest on hold, for further posts');
    addFlowOptions(command).action((transaction: string, amount: string | undefined, options: CommonOptions) => {
      const input = { ...flowInput(options), ...optionalAmount(amount) };
      return runFlow(session(), input, (client) => client[`${action}Transaction`](transaction, input));
    });
  }
}

function addFlowOptions(command: Command): Command {
  return addCommonOptions(
    command,
    TRANSFER_ATTRIBUTES.filter(({ key }) => key === 'effectiveTime'),
  );
}

type FlowRequest = FlowInput & { readonly id: string };

function flowInput(options: CommonOptions): FlowRequest {
  return { ...commonInput(options), id: options.id ?? uuidV7(), dryRun: options.dryRun === true };
}

/** Splits `ACCOUNT=PART` at the last `=`. To give the account `a=b` without a part, the user must write `a=b=`. */
function splitParty(text: string): [account: string, part: string] {
  const at = text.lastIndexOf('=');
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

function sourceOf(text: string): SendSource {
  const [account, max] = splitParty(text);
  return max === '' ? { account } : { account, max };
}

function destinationOf(text: string): SendDestination {
  const [account, part] = splitParty(text);
  if (part === '') return { account };
  return /^[\d.]+$/.test(part) ? { account, amount: part } : { account, share: part };
}

async function runFlow(
  session: Session,
  { id, dryRun }: FlowRequest,
  call: (client: LedgerClient) => Promise<FlowOutcome>,
): Promise<void> {
  const { output } = session;
  const outcome = await (dryRun ? session.withClient(call) : session.write(id, call));
  const { transfers, balances, result, replayed } = outcome;
  output.list(
    { ...outcome, dryRun, balances: balances.map(balanceJson) },
    ['id', 'from', 'to', dryRun ? 'would be' : 'result', 'moved', 'held'],
    transfers.map((leg) => [
      leg.id,
      leg.from,
      leg.to,
      leg.result,
      amountCell(leg.amountMoved),
      amountCell(leg.amountHeld),
    ]),
  );
  if (dryRun && !output.json) printBalances(output, { balances });
  if (result !== 'ok') throw refusalOf(outcome);
  if (dryRun || output.json) return;
  output.note(
    `transaction ${outcome.id}${replayed ? ', a repeat' : ''}: ${transfers.length === 0 ? 'nothing to move' : 'all done'}`,
  );
}

async function lookup(session: Session, id: string, options: LookupOptions): Promise<void> {
  const { output } = session;
  const { position, ...transactionView } = await session.withClient((client) =>
    client.getTransaction(id, lookupOptionsOf(options)),
  );
  const transfers = transactionView.transfers.map((leg) => ({
    ...leg,
    hold: leg.hold ?? null,
    metadata: leg.metadata.toString('base64'),
  }));
  if (output.json) return output.document({ ...transactionView, transfers, asOf: position });
  output.record({}, [
    ['id', transactionView.id],
    ['result', transactionView.result],
    ['held', amountCell(transactionView.held)],
    ['posted', amountCell(transactionView.posted)],
    ['reversed', amountCell(transactionView.reversed)],
    ...labelRows(transactionView.labels),
    ['time', timeText(transactionView.timestamp)],
  ]);
  output.line('');
  output.list(
    {},
    ['id', 'from', 'to', 'amount', 'held', 'posted', 'reversed'],
    transfers.map((leg) => [
      leg.id,
      leg.debitAccount,
      leg.creditAccount,
      ...[leg.amount, leg.held, leg.posted, leg.reversed].map(amountCell),
    ]),
  );
}

/** The `send` command, and the commands that act on a transaction as a whole. */
import { type Command } from 'commander';
import {
  type FlowInput,
  type FlowOutcome,
  type LedgerClient,
  type SendDestination,
  type SendInput,
  type SendSource,
  type TransactionView,
  uuidV7,
  type FollowUpInput,
} from '../../../client';
import { UsageError } from '../terminal';
import { TRANSFER_ATTRIBUTES } from '../../../ledger/commands/transfer-attributes';
import { definedFields } from '../../../platform/values';
import { collectRepeated } from '../arguments';
import { addLookupOptions, type LookupOptions, lookupOptionsOf } from '../lookup-options';
import { printBalances } from '../dry-run';
import { labelRows, labelChangeOf } from '../label-options';
import { amountCell, timeText, type Cell } from '../output';
import { type Session, type WriteRequest, oneOf } from '../session';
import { balanceJson, printResultingBalances } from '../balance-output';
import { timeoutOf } from './kinds-of-transfers';
import { addCommonOptions, commonInput, type CommonOptions, refusalOf } from './transfers';

export interface PartyOptions {
  readonly from?: readonly string[];
  readonly to?: readonly string[];
  readonly keep?: readonly string[];
  readonly max?: readonly string[];
  readonly upTo?: readonly string[];
  readonly grants?: readonly string[];
}

interface SendOptions extends CommonOptions, PartyOptions {
  readonly hold: boolean;
  readonly expiresIn?: string;
  readonly ledger?: string;
}

type FollowUpOptions = CommonOptions & Pick<FollowUpInput, 'ledger' | 'share' | 'divide'>;

const ACTION_DESCRIPTIONS = {
  post: 'post the holds of a transaction, fully or in part',
  void: 'release the holds of a transaction, fully or in part',
  reverse: 'refund a transaction, fully or in part',
} as const;

export function addFlowCommands(program: Command, session: () => Session): void {
  const sendCommand = program
    .command('send')
    .description('move an amount from several accounts to several others, all or nothing')
    .argument('<amount>', 'a decimal, or "all" for whatever the sources have available');
  addPartyOptions(sendCommand, 'requiredOption')
    .option('--hold', 'make holds, to be posted or voided later', false)
    .option('--expires-in <duration>', 'with --hold: release the holds after this time, such as 30m or 7d')
    .option('--ledger <code>', 'ledger of the send (default: that of its accounts)');
  addFlowOptions(sendCommand).action((amount: string, options: SendOptions) => {
    const { hold: pending, ledger } = options;
    const sendFields = { amount, ...partiesOf(options), pending, ...definedFields({ ledger }) };
    const input = { ...flowInput(options), ...sendFields, ...timeoutOf(options) };
    return runFlow(session(), { ...input, payer: input.from[0]?.account }, (client, id) =>
      client.send({ ...input, id }),
    );
  });
  addTransactionCommands(program, session);
}

export function addPartyOptions(command: Command, option: 'option' | 'requiredOption'): Command {
  command[option](
    '--from <account[=max]>',
    'a source; may be repeated, and they are drained in order',
    collectRepeated,
  );
  command[option](
    '--to <account[=part]>',
    'a destination with 4.90, 85%, 1/3 or remaining; may be repeated',
    collectRepeated,
  );
  return command
    .option(
      '--keep <[account=]balance>',
      'take only what a source, or every source, has above this balance',
      collectRepeated,
    )
    .option(
      '--max <account=amount>',
      'the most that a destination gets; the excess goes to "remaining"',
      collectRepeated,
    )
    .option(
      '--up-to <account=balance>',
      'fill a destination up to this balance, such as 0 to repay a debt; may be repeated',
      collectRepeated,
    )
    .option('--grants <account>', 'spend the unexpired grants of this source first', collectRepeated);
}

export function partiesOf({ from = [], to = [], ...bounds }: PartyOptions): Pick<SendInput, 'from' | 'to'> {
  return {
    from: withGrants(withBounds(from.map(sourceOf), 'keep', bounds.keep), bounds.grants),
    to: withBounds(withBounds(to.map(destinationOf), 'max', bounds.max), 'upTo', bounds.upTo),
  };
}

function addTransactionCommands(program: Command, session: () => Session): void {
  addLookupOptions(
    program
      .command('lookup-transaction')
      .description('show a transaction, and how much is on hold, posted and reversed')
      .argument('<id>'),
  ).action((id: string, options: LookupOptions) =>
    showTransaction(session(), (client) => client.getTransaction(id, lookupOptionsOf(options))),
  );
  program
    .command('label-transaction')
    .description('set and delete labels of all transfers of a transaction')
    .argument('<id>')
    .argument('[key=value...]', 'labels to set')
    .option('--delete <key...>', 'labels to delete')
    .action((id: string, pairs: string[], options: { readonly delete?: string[] }) => {
      const change = labelChangeOf(pairs, options.delete);
      return showTransaction(session(), (client) => client.labelTransaction(id, change));
    });
  for (const action of ['post', 'void', 'reverse'] as const) {
    const command = program
      .command(`${action}-transaction`)
      .description(ACTION_DESCRIPTIONS[action])
      .argument('<transaction>', 'id of the transaction or send')
      .argument('[amount]', 'what the net payers pay or get back (default: everything that is left)')
      .option(
        '--ledger <code>',
        'ledger of the amount, if the transaction is in several; the others follow in proportion',
      )
      .option('--share <share>', 'in place of an amount: a part of what is left, such as 50% or 1/3')
      .option(
        '--divide <division>',
        `proportional; in_order, which uses up the payers from ${action === 'post' ? 'first to last' : 'last to first'}; or per_payee, which does so within each payee's share and is the default if a grant paid`,
        oneOf('--divide', ['proportional', 'in_order', 'per_payee']),
      );
    if (action === 'post') command.option('--keep-rest', 'leave the rest on hold, for further posts');
    addFlowOptions(command).action((transaction: string, amount: string | undefined, options: FollowUpOptions) => {
      const { ledger, share, divide } = options;
      const input = { ...flowInput(options), ...definedFields({ amount, ledger, share, divide }) };
      return runFlow(session(), { ...input, reference: transaction }, (client, id) =>
        client[`${action}Transaction`](transaction, { ...input, id }),
      );
    });
  }
}

function addFlowOptions(command: Command): Command {
  return addCommonOptions(
    command,
    TRANSFER_ATTRIBUTES.filter(({ key }) => key === 'effectiveTime'),
  );
}

function flowInput(options: CommonOptions): FlowInput {
  return { ...commonInput(options), dryRun: options.dryRun === true };
}

/** Splits `ACCOUNT=PART` at the last `=`. To give the account `a=b` without a part, the user must write `a=b=`. */
function splitParty(text: string): [account: string, part: string] {
  const at = text.lastIndexOf('=');
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

/** An empty part usually comes from an unset shell variable, and must not be taken to mean that there is no bound. */
function partyOf(flag: string, text: string): [account: string, part: string] {
  if (text.endsWith('=') && text.indexOf('=') === text.length - 1)
    throw new UsageError(`${flag}: "${text}" has nothing after "="; give a value, or leave the "=" out`);
  return splitParty(text);
}

function sourceOf(text: string): SendSource {
  const [account, max] = partyOf('--from', text);
  return max === '' ? { account } : { account, max };
}

function destinationOf(text: string): SendDestination {
  const [account, part] = partyOf('--to', text);
  if (part === '') return { account };
  return /^[\d.]+$/.test(part) ? { account, amount: part } : { account, share: part };
}

/** Adds the values of `--keep`, `--max` or `--up-to` to the parties that they name. A value without a name is for all others. */
function withBounds<Party extends { readonly account: string }>(
  parties: readonly Party[],
  field: 'keep' | 'max' | 'upTo',
  values: readonly string[] = [],
): Party[] {
  const flag = field === 'upTo' ? '--up-to' : `--${field}`;
  const bounds = new Map<string | undefined, string>();
  for (const text of values) {
    const [name, bound] = field === 'keep' && !text.includes('=') ? [undefined, text] : splitParty(text);
    if (name !== undefined && !parties.some(({ account }) => account === name))
      throw new UsageError(`${flag}: "${name}" is not an account in ${field === 'keep' ? '--from' : '--to'}`);
    if (bound === '') throw new UsageError(`${flag}: "${text}" has no amount; write ACCOUNT=AMOUNT`);
    if (bounds.has(name)) throw new UsageError(`${flag}: "${text}" is a second value for the same account`);
    bounds.set(name, bound);
  }
  return parties.map((party) => ({
    ...party,
    ...definedFields({ [field]: bounds.get(party.account) ?? bounds.get(undefined) }),
  }));
}

function withGrants(sources: readonly SendSource[], owners: readonly string[] = []): SendSource[] {
  const stranger = owners.find((owner) => !sources.some(({ account }) => account === owner));
  if (stranger !== undefined) throw new UsageError(`--grants: "${stranger}" is not an account in --from`);
  return sources.map((source) => (owners.includes(source.account) ? { ...source, grants: true } : source));
}

async function runFlow(
  session: Session,
  { dryRun, ...request }: FlowInput & WriteRequest,
  call: (client: LedgerClient<'return'>, id: string) => Promise<FlowOutcome>,
): Promise<void> {
  const { output } = session;
  const outcome = await (dryRun
    ? session.withClient((client) => call(client, request.id ?? uuidV7()))
    : session.write(request, call));
  const { transfers, balances, result, replayed } = outcome;
  printLegs(output, { ...outcome, dryRun, balances: balances.map(balanceJson) }, outcome, dryRun);
  if (result !== 'ok') throw refusalOf(outcome);
  if (dryRun || output.json) return;
  output.note(
    `transaction ${outcome.id}${replayed ? ', a repeat' : ''}: ${transfers.length === 0 ? 'nothing to move' : 'all done'}`,
  );
}

/** @param document what `--output json` prints */
export function printLegs(
  output: Session['output'],
  document: object,
  { transfers, balances }: Pick<FlowOutcome, 'transfers' | 'balances'>,
  isDryRun = false,
): void {
  output.list(
    document,
    ['id', 'from', 'to', isDryRun ? 'would be' : 'result', 'moved', 'held'],
    transfers.map((leg) => [
      leg.id,
      leg.from,
      leg.to,
      leg.result,
      amountCell(leg.amountMoved),
      amountCell(leg.amountHeld),
    ]),
  );
  if (isDryRun && !output.json) printBalances(output, { balances });
  else printResultingBalances(output, balances);
}

async function showTransaction(
  session: Session,
  call: (client: LedgerClient<'return'>) => Promise<TransactionView>,
): Promise<void> {
  printTransaction(session, await session.withClient(call));
}

export function printTransaction({ output }: Session, { position, ...transactionView }: TransactionView): void {
  const transfers = transactionView.transfers.map((leg) => ({
    ...leg,
    hold: leg.hold ?? null,
    metadata: leg.metadata.toString('base64'),
  }));
  if (output.json) return output.document({ ...transactionView, transfers, asOf: position });
  // A CSV file has only one table, so it gets only the transfers.
  if (output.format !== 'csv') {
    output.record({}, [
      ['id', transactionView.id],
      ['result', transactionView.result],
      ['held', amountCell(transactionView.held)],
      ['posted', amountCell(transactionView.posted)],
      ['reversed', amountCell(transactionView.reversed)],
      ...netRows(transactionView),
      ...labelRows(transactionView.labels),
      ['time', timeText(transactionView.timestamp)],
      ...effectiveTimeRows(transactionView),
    ]);
    output.line('');
    if (transfers.length === 0) return output.line('This transaction made no transfers.');
  }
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

/** Each transfer can have its own effective time. */
function effectiveTimeRows({ transfers, timestamp }: Omit<TransactionView, 'position'>): [string, Cell][] {
  if (transfers.every(({ effectiveTime }) => !effectiveTime)) return [];
  const times = transfers.map(({ effectiveTime }) => effectiveTime || timestamp);
  const range = new Set([Math.min(...times), Math.max(...times)]);
  return [['effective at', [...range].map((time) => timeText(time)).join(' to ')]];
}

/** The net totals differ from the others only if money passes through an account. */
function netRows({ netTotals, ...gross }: Omit<TransactionView, 'position'>): [string, Cell][] {
  const names = ['held', 'posted', 'reversed'] as const;
  if (!netTotals || names.every((name) => netTotals[name] === gross[name])) return [];
  return names.map((name) => [`net ${name}`, amountCell(netTotals[name])]);
}

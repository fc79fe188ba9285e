/** The `balance` command, and the options and output shared by all kinds of transfers. */
import { type Command } from 'commander';
import {
  type Condition,
  type Controls,
  type FollowingInput,
  type ItemOutcome,
  type TransferInput,
  type TransferOutcome,
  type PointInTime,
} from '../../../client';
import { type TimeBasis } from '../../../client/types';
import { definedFields } from '../../../platform/values';
import { addUserDataOptions, userDataInput, type UserDataOptions, wholeNumberParser } from '../arguments';
import { addConsistencyOptions, type ConsistencyOptions, consistencyOf } from '../consistency';
import { runDryRun } from '../dry-run';
import { type Cell, timeText } from '../output';
import { oneOf, type Session, type WriteRequest } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';
import { BEFORE_OPTION, type PastPointFlags, pastPointOf, TIME_ZONE_OPTION, timeForClient } from '../zoned-times';
import { balanceJson, balanceRows, expiryCell, printResultingBalances } from '../balance-output';
import { TRANSFER_ATTRIBUTES, type AttributeKey, attributesByKey } from '../../../ledger/commands/transfer-attributes';
import { addCondition } from '../label-options';

export const TIME_BASES = ['posting', 'effective'] as const;

/** Options shared by all kinds of transfers. */
export interface CommonOptions extends Partial<Record<AttributeKey, string>>, Controls, UserDataOptions {
  readonly timeZone?: string;
  readonly id?: string;
  readonly code?: number;
  readonly if?: readonly Condition[];
  readonly keepRest?: boolean;
  readonly dryRun?: boolean;
}

/** Options of plain transfers and holds, which don't refer to an earlier transfer. */
export interface TransferOptions extends CommonOptions {
  readonly ledger?: string;
  readonly balancing: boolean;
}

interface BalanceOptions extends ConsistencyOptions, PastPointFlags {
  readonly grants: boolean;
}

export function addBalanceCommand(program: Command, session: () => Session): void {
  addConsistencyOptions(
    program.command('balance').description('show the balance of an account, now or in the past').argument('<name>'),
  )
    .option('--at <time|offset>', 'show the balance at this time, or just after the record at this offset')
    .option(...BEFORE_OPTION)
    .option(...TIME_ZONE_OPTION)
    .option(
      '--by <basis>',
      `which transfer time --at or --before refers to: ${TIME_BASES.join(', ')} (default: effective)`,
      oneOf('--by', TIME_BASES),
    )
    .option('--grants', 'also show the unexpired grants, and what is spendable with them', false)
    .action((name: string, options: BalanceOptions) => printBalance(session(), name, options));
}

/**
 * Adds the options that all kinds of transfers share.
 * @param attributes the time options that the command accepts
 */
export function addCommonOptions(command: Command, attributes = TRANSFER_ATTRIBUTES.slice()): Command {
  command
    .option(
      '--id <id>',
      'a UUID, or another text of 1 to 64 bytes; each id moves money only once (default: a new UUID)',
    )
    .option('--code <number>', 'any 32-bit number', wholeNumberParser('--code', 0, 2 ** 32 - 1));
  addUserDataOptions(command).option(
    '--if <condition>',
    'such as "u17 version=7" or "u17 available>=10" (without a minimum balance, use posted_less_holds>=10); may be repeated',
    addCondition,
  );
  for (const { name, help } of attributes) command.option(`${flagOf(name)} <time>`, help);
  command.option(...TIME_ZONE_OPTION);
  return addControlOptions(command).option(
    '--dry-run',
    'show the result and the resulting balances without changing anything',
    false,
  );
}

export function addControlOptions(command: Command): Command {
  return command
    .option('--force', 'ignore balance limits, spending limits and freezes; a post may exceed or outlast its hold')
    .option('--return-balances', 'also show the balances as of this write');
}

/** Adds the arguments and options of `transfer` and `hold`. */
export function addTransferOptions(command: Command): Command {
  return addCommonOptions(command)
    .argument('<from>', 'the account that pays')
    .argument('<to>', 'the account that is paid')
    .argument('<amount>', 'a decimal, such as 0.50')
    .option('--ledger <code>', 'ledger of the transfer; required if it opens an account automatically')
    .option('--balancing', 'move as much as the payer has available, up to the amount', false);
}

export function commonInput(options: CommonOptions): FollowingInput {
  const { id, code, keepRest, force, returnBalances } = options;
  const input = {
    ...definedFields({ id, code, if: options.if, keepRest, force, returnBalances }),
    ...userDataInput(options),
  };
  const times = attributesByKey(({ key, name }) => {
    const text = options[key];
    return (text !== undefined && timeForClient(flagOf(name), text, options.timeZone)) || undefined;
  });
  return { ...input, ...definedFields(times) };
}

function flagOf(attribute: string): string {
  return `--${attribute.replaceAll('_', '-')}`;
}

export function transferInput(from: string, to: string, amount: string, options: TransferOptions): TransferInput {
  const { ledger, balancing } = options;
  return {
    ...commonInput(options),
    debitAccount: from,
    creditAccount: to,
    amount,
    balancing,
    ...definedFields({ ledger }),
  };
}

export function writeRequestOf(id: string | undefined, first: TransferInput | undefined): WriteRequest {
  return {
    id,
    payer: first?.debitAccount,
    payerHandle: Number(first?.debitHandle),
    reference: first?.pendingId ?? first?.reverses,
  };
}

/** Sends one transfer and prints the outcome. */
export async function send(session: Session, input: TransferInput, { dryRun }: CommonOptions): Promise<void> {
  if (dryRun === true) return runDryRun(session, { transfers: [input] });
  const outcome = await session.write(writeRequestOf(input.id, input), (client, id) =>
    client.transfer({ ...input, id }),
  );
  const { result, offset, timestamp, replayed, amountMoved, amountHeld } = outcome;
  session.output.record({ ...outcome, balances: outcome.balances?.map(balanceJson) }, [
    ['id', outcome.id],
    [
      'result',
      replayed ? `${result} (${result === 'ok' ? 'a repeat; nothing moved again' : 'refused before'})` : result,
    ],
    ['moved', amountMoved || undefined],
    ...(amountHeld === '' ? [] : [['held', amountHeld] as const]),
    ['offset', offset < 0 ? undefined : offset],
    ['time', timestamp === 0 ? undefined : timeText(timestamp)],
    ...expiryRow(input, outcome),
    ['token', outcome.token],
  ]);
  printResultingBalances(session.output, outcome.balances);
  if (result !== 'ok') throw refusalOf(outcome);
}

/**
 * Converts an outcome to an error. The ledger remembers some refusals and returns them again for the same id, so the
 * message of a replayed refusal advises a new id.
 */
export function refusalOf({ message, replayed, result }: ItemOutcome): CommandRefusedError {
  return new CommandRefusedError(
    result,
    replayed ? `${message} This id was refused before and stays refused: use a new id.` : message,
  );
}

/** Shows when a hold expires, so that a wrong unit in `--expires-in` gets noticed. */
function expiryRow({ kind, timeoutMs = 0 }: TransferInput, { result, timestamp }: TransferOutcome): [string, Cell][] {
  if ((kind !== 'pending' && kind !== 'adjust') || timeoutMs === 0 || result !== 'ok') return [];
  return [['expires at', timeText(timestamp + timeoutMs * 1000)]];
}

async function printBalance(session: Session, name: string, options: BalanceOptions): Promise<void> {
  const { point: at, options: pointInTime } = pastPointOf(options);
  requireTimeForEffectiveBasis(at, options.by);
  const { grants } = options;
  if (grants && at !== undefined) throw new UsageError('balance: --grants is only for the current balance');
  const consistency = consistencyOf(options);
  const { position, ...view } = await session.withClient((client) =>
    client.balance(name, { consistency, grants, ...pointInTime }),
  );
  const basis = at === undefined ? 'now' : (options.by ?? ('time' in at ? 'effective' : 'posting'));
  const { output } = session;
  output.record({ ...balanceJson(view), ...(grants && { spendable: view.spendable ?? null }), ...position }, [
    ['account', view.account],
    ['ledger', view.ledger],
    ...balanceRows(view, basis),
    ...(grants ? [['spendable', view.spendable ?? 'no limit'] as const] : []),
    ['as of offset', position.offset],
    ['token', position.token],
  ]);
  // JSON already has the grants, and a CSV file has only one table.
  if (output.format !== 'table' || !view.grants?.length) return;
  output.line('');
  output.list(
    {},
    ['grant', 'priority', 'expires at', 'posted', 'spendable'],
    view.grants.map((grant) => [grant.account, grant.priority, expiryCell(grant), grant.posted, grant.spendable]),
  );
}

/**
 * Rejects `--by effective` without `--at <time>`. The current balance includes all transfers, even those with an
 * effective time in the future, so the option would have no effect.
 */
function requireTimeForEffectiveBasis(at: PointInTime | undefined, by: TimeBasis | undefined): void {
  if (by !== 'effective' || (at !== undefined && 'time' in at)) return;
  const hint = at === undefined ? '' : '; an offset has no effective time';
  throw new UsageError(
    `balance: --by effective needs --at or --before with a time, such as --before 2024-06-01${hint}`,
  );
}

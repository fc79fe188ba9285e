/** The subcommands of `account` that change existing accounts. */
import { type Command } from 'commander';
import { type AccountChange, type LedgerClient, LedgerError } from '../../../client';
import { type Side, SIDES } from '../../../ledger/commands/freezes';
import { MAX_BATCH_ITEMS } from '../../../platform/batch-limit';
import { definedFields } from '../../../platform/values';
import { type LimitOptions, limitOrNone, collectRepeated } from '../arguments';
import { oneOf, type Session } from '../session';
import {
  REPLACE_LIMITS_OPTION,
  replacesLimits,
  SPENDING_LIMIT_HELP,
  type SpendingOptions,
  parseSpendingOptions,
} from '../spending-options';
import { CommandRefusedError, UsageError } from '../terminal';
import { labelChangeOf } from '../label-options';

interface LimitChangeOptions extends LimitOptions, SpendingOptions {
  readonly locked?: boolean;
}

/**
 * Adds the subcommands that change an account.
 * @param account the parent command, `ledger account`
 */
export function addAccountChangeCommands(account: Command, session: () => Session): void {
  account
    .command('close')
    .description('close accounts to new debits and credits; existing holds can still be posted and voided')
    .argument('<name...>')
    .action((names: string[]) => updateAccounts(session(), names, { closed: true }));
  account
    .command('reopen')
    .description('reopen closed accounts')
    .argument('<name...>')
    .action((names: string[]) => updateAccounts(session(), names, { closed: false }));
  account
    .command('freeze')
    .description('refuse new debits, credits or both; existing holds can still be posted and voided')
    .argument('<name...>')
    .option('--only <debits|credits>', 'freeze one side, and leave the other as it is', oneOf('--only', SIDES))
    .option('--locked', 'only an administrator can change this freeze')
    .option('--no-locked', 'remove that lock')
    .action((names: string[], { only, locked }: { readonly only?: Side; readonly locked?: boolean }) =>
      updateAccounts(session(), names, { frozen: only ?? 'all', ...definedFields({ locked }) }),
    );
  account
    .command('unfreeze')
    .description('accept debits and credits again')
    .argument('<name...>')
    .option('--only <debits|credits>', 'unfreeze one side, and leave the other as it is', oneOf('--only', SIDES))
    .action((names: string[], { only }: { readonly only?: Side }) =>
      updateAccounts(session(), names, only ? { unfreeze: only } : { frozen: 'none' }),
    );
  account
    .command('label')
    .description('set and delete labels of an account')
    .argument('<name>')
    .argument('[key=value...]', 'labels to set')
    .option('--delete <key...>', 'labels to delete')
    .action((name: string, pairs: string[], options: { readonly delete?: string[] }) =>
      updateAccounts(session(), [name], { labels: labelChangeOf(pairs, options.delete) }),
    );
  for (const [name, locked] of [
    ['lock', true],
    ['unlock', false],
  ] as const)
    account
      .command(name)
      .description(`${name} the freeze and the limits; only an administrator can change what is locked`)
      .argument('<name...>')
      .action((names: string[]) => updateAccounts(session(), names, { locked }));
  addLimitsCommand(account, session);
}

function addLimitsCommand(account: Command, session: () => Session): void {
  account
    .command('limits')
    .description('change the balance limits and spending limits of accounts')
    .argument('<name...>')
    .option('--min-balance <amount|none|default>', "minimum balance; 'default' uses the ledger's setting")
    .option('--max-balance <amount|none|default>', "maximum balance; 'default' uses the ledger's setting")
    .option(
      '--spending-limit <limit|none|default>',
      `${SPENDING_LIMIT_HELP}; list all limits; 'default' uses the chart`,
      collectRepeated,
    )
    .option(...REPLACE_LIMITS_OPTION)
    .option('--locked', 'only an administrator can change the limits')
    .option('--no-locked', 'remove that lock')
    .action((names: string[], options: LimitChangeOptions) => {
      const { minBalance, maxBalance, spendingLimit, locked } = options;
      if ((minBalance ?? maxBalance ?? spendingLimit) === undefined) {
        throw new UsageError('account limits: give --min-balance, --max-balance or --spending-limit');
      }
      const spendingLimits =
        spendingLimit?.join() === 'default'
          ? ('default' as const)
          : spendingLimit && parseSpendingOptions(spendingLimit);
      return updateAccounts(
        session(),
        names,
        definedFields({
          minBalance: limitOrNone(minBalance),
          maxBalance: limitOrNone(maxBalance),
          spendingLimits,
          replaceLimits: replacesLimits(options),
          locked,
        }),
      );
    });
}

async function updateAccounts(session: Session, names: readonly string[], update: AccountChange): Promise<void> {
  if (names.length > MAX_BATCH_ITEMS) throw new UsageError(`account: at most ${MAX_BATCH_ITEMS} accounts at once`);
  const changes = names.map((account) => ({ account, ...update }));
  const frozen = update.frozen ?? update.unfreeze;
  const results = await session.withClient(async (client) => {
    const readFreezes = async (): Promise<(string | null)[] | undefined> =>
      frozen && Promise.all(names.map((name) => freezeOf(client, name)));
    const before = await readFreezes();
    const outcomes = await client.updateAccounts(changes);
    const after = await readFreezes();
    return outcomes.map((outcome, i) => ({
      name: names[i]!,
      ...outcome,
      ...(before && after && { frozenBefore: before[i], frozen: after[i] }),
    }));
  });
  session.output.list(
    { results },
    ['account', 'result', ...(frozen ? ['frozen before', 'frozen now'] : [])],
    results.map((one) => [one.name, one.result, ...(frozen ? [one.frozenBefore ?? '-', one.frozen ?? '-'] : [])]),
  );
  const refusedOutcome = results.find((outcome) => outcome.result !== 'ok');
  if (refusedOutcome)
    throw new CommandRefusedError(refusedOutcome.result, `${refusedOutcome.name}: ${refusedOutcome.message}`);
}

/** Returns null if the account cannot be read. The update then either needs no such permission, or says what is wrong. */
async function freezeOf(client: LedgerClient<'return'>, name: string): Promise<string | null> {
  try {
    return (await client.account(name)).account.frozen ?? 'none';
  } catch (error) {
    if (error instanceof LedgerError && ['NOT_FOUND', 'PERMISSION_DENIED', 'INVALID_ARGUMENT'].includes(error.code))
      return null;
    throw error;
  }
}

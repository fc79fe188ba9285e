/** Loads the modules that define the commands of `ledger`. Loading all of them takes longer than most commands run. */
import { type Command } from 'commander';
import { type Session } from './session';

type AddCommands = (program: Command, session: () => Session) => void;

/** Each key lists the commands that its module adds. */
export const COMMAND_MODULES: Readonly<Record<string, () => Promise<AddCommands>>> = {
  'produce consume': async () => (await import('./commands/records.js')).addRecordCommands,
  events: async () => (await import('./commands/events.js')).addEventsCommand,
  stream: async () => (await import('./commands/streams.js')).addStreamCommands,
  relay: async () => (await import('./commands/relay.js')).addRelayCommand,
  signup: async () => (await import('./commands/signup.js')).addSignupCommand,
  'create-ledger set-time-zone account': async () => (await import('./commands/accounts.js')).addAccountCommands,
  'transfer hold post void adjust reverse label balance holds': async () =>
    (await import('./commands/kinds-of-transfers.js')).addTransferCommands,
  lookup: async () => (await import('./commands/lookup.js')).addLookupCommand,
  'statement daily-balances transfers': async () => (await import('./commands/history.js')).addHistoryCommands,
  'totals report': async () => (await import('./commands/reports.js')).addReportCommands,
  'ledgers chart period export reconcile': async () => (await import('./commands/accounting.js')).addAccountingCommands,
  sweep: async () => (await import('./commands/sweep.js')).addSweepCommand,
  'transaction send lookup-transaction label-transaction post-transaction void-transaction reverse-transaction settle':
    async () => (await import('./commands/transactions.js')).addTransactionCommand,
  import: async () => (await import('./commands/import.js')).addImportCommand,
  'used-ids': async () => (await import('./commands/used-ids.js')).addUsedIdsCommand,
  'compare-balances': async () => (await import('./commands/compare-balances.js')).addCompareBalancesCommand,
  watch: async () => (await import('./commands/watch.js')).addWatchCommand,
  'proof keys verify-proof': async () => (await import('./commands/proofs.js')).addProofCommands,
  saga: async () => (await import('./commands/sagas.js')).addSagaCommands,
  'members status leader member partition snapshot': async () =>
    (await import('./commands/cluster.js')).addClusterCommands,
  health: async () => (await import('./commands/health.js')).addHealthCommand,
  audit: async () => (await import('./commands/audit.js')).addAuditCommand,
  token: async () => (await import('./commands/tokens.js')).addTokenCommands,
  policy: async () => (await import('./commands/policy.js')).addPolicyCommands,
  bench: async () => (await import('./commands/bench.js')).addBenchCommand,
  sql: async () => (await import('./commands/sql.js')).addSqlCommand,
  context: async () => (await import('./commands/contexts.js')).addContextCommands,
  errors: async () => (await import('./commands/errors.js')).addErrorsCommand,
  top: async () => (await import('./commands/top.js')).addTopCommand,
  webhook: async () => (await import('./commands/webhooks.js')).addWebhookCommands,
};

/**
 * Returns the loader of the command that the arguments run. It is undefined if all commands are needed, as they are for
 * the help, the shell, completions and the suggestion after a typo.
 * @param program must have its global options
 */
export function loaderOfCommand(program: Command, args: readonly string[]): (() => Promise<AddCommands>) | undefined {
  let at = 0;
  for (; args[at]?.startsWith('-'); at++) {
    const word = args[at]!;
    const option = program.options.find(({ long }) => long === word.split('=')[0]);
    if (!option) return undefined;
    if (option.required && word === option.long) at++;
  }
  return Object.entries(COMMAND_MODULES).find(([names]) => names.split(' ').includes(args[at] ?? ''))?.[1];
}

/** The code for grants, `up_to`, `per_payee` and the ledger of an amount in files that also have other jobs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Sweep } from './guard-runs';
import { type GuardMutant } from './guard-table';
import { ROOT } from './source-lines';

/**
 * A name selects a whole function, and a pattern selects the lines that match it. A sweep loads each file only once, so it
 * cannot try the code that runs while a file is loaded.
 */
type Part = string | RegExp;

const LEDGER: Record<string, Part[]> = {
  'src/ledger/codecs/account-codec.ts': [/MAX_GRANT_PRIORITY/],
  'src/ledger/commands/access-set.ts': ['addOpening', 'addSend', /this\.addSend/],
  'src/ledger/commands/field-versions.ts': [/=== 'send'|GRANTS_VERSION|UP_TO_VERSION|AMOUNT_LEDGER_VERSION/],
  'src/ledger/reader.ts': ['grantsOf', 'grantsOfSend', /view\.grant/],
  'src/ledger/rules/account-rules.ts': ['checkGrant', /grant/i],
};

const PARTITIONS: Record<string, Part[]> = {
  'src/ledger/participant/row-copies.ts': [/grant/i],
  'src/partitions/ledger-partitions.ts': ['ofGrants'],
  'src/partitions/reads/committed-view.ts': ['grantsOf', 'grantsOfSend'],
  'src/partitions/reads/home-read.ts': ['grantsOfSend'],
  'src/partitions/routing.ts': ['refusalOfDistantOwner'],
};

const SERVICE: Record<string, Part[]> = {
  'src/ledger/account-search.ts': ['unsweptIn', /unsweptAt/],
  'src/ledger/resulting-balances.ts': [/grants/],
  'src/security/permissions/write-authorization.ts': [
    'allowsExistingAccount',
    'authorizeOpening',
    'authorizeFilledAccounts',
    'authorizeListedGrant',
    /this\.authorize(Opening|FilledAccounts|ListedGrant)/,
  ],
  'src/service/ledger/account-item.ts': ['grantTermsOf', /grant/],
  'src/service/ledger/account-pages.ts': ['isUnswept', /unsweptAt/],
  'src/service/ledger/grant-balances.ts': [/./],
  'src/service/ledger/returned-balances.ts': [/hasGrants|spendable|mayRead/],
  'src/service/transactions/follow-up.ts': ['divisionWithGrants', 'amountOf', 'hasGrantPaid', /\(ledger &&|GrantPaid/],
  'src/service/transactions/run-transaction.ts': ['ownerToReturn', /\bowner\b|ownerToReturn|withSpendable/],
  'src/service/transactions/send.ts': [/ownerOf|source\.grants|split &&/],
  'src/service/transactions/send-grants.ts': [/./],
  'src/service/transactions/send-order.ts': [/./],
};

const GRPC: Record<string, Part[]> = {
  'src/api/grpc/list-handlers.ts': [/hasOutdatedGrants|sendWithCurrentGrants|isCurrent/],
  'src/api/grpc/ledger-codec.ts': [/grant|spendable/i],
  'src/api/grpc/ledger-service.ts': [/grants|readOwner|unswept/i],
};

const HTTP: Record<string, Part[]> = {
  'src/api/http/json/account-json.ts': [/grant|spendable/i],
  'src/api/http/json/record-json.ts': [/grantFieldsOf/],
  'src/api/http/routes/accounts.ts': [/grant|unswept|micros/],
  'src/api/http/routes/balances.ts': [/grants|readOwner|spendable/i],
  'src/api/http/zoned-body.ts': [/grant/],
  'src/proto/grant-fields.ts': [/./],
};

const EVENTS: Record<string, Part[]> = {
  'src/proto/event-json.ts': [/grant|spendable/],
  'src/service/events/account-event.ts': [/terms/],
  'src/service/events/event-content.ts': [/grants|spendable/],
  'src/service/events/event-size.ts': [/NAME_BYTES/],
  'src/service/events/readable-event.ts': ['readableBalances', 'allPayersOf', 'hasWholeSide', /allPayersOf/],
  'src/service/events/record-event.ts': [/request\.returnBalances|balancesAfter|grantsOfSend|legOf !== storedLeg/],
  'src/service/events/refused-request.ts': [/grants|namedPayersOf/],
  'src/service/events/stored-rows.ts': ['grantsOfSend'],
  'src/webhooks/webhook-event.ts': [/spendable/],
};

const CLIENT: Record<string, Part[]> = {
  'src/client/arguments.ts': [/readTimeInput\(value as Time\)\) === 0|'expired'/],
  'src/client/control-fields.ts': [/rule\.later|SPECIAL_LISTS\./],
  'src/client/flows/flow-messages.ts': ['sourceToWire', 'destinationToWire'],
  'src/client/grant-messages.ts': [/./],
  'src/client/ledger-calls.ts': [/grants|unswept/],
  'src/client/streams/ledger-record.ts': [/grantFieldsOf/],
  'src/client/wire-views.ts': [/grant|spendable/],
};

const SETTLEMENT: Record<string, Part[]> = {
  'src/service/transactions/settle.ts': [/./],
};

const IMPORT: Record<string, Part[]> = {
  'src/books/import-files/formats/file-header.ts': ['isOwnColumn', /GRANT_COLUMNS\.includes/],
  'src/books/import-files/grant-values.ts': ['withGrantColumns', 'grantOf'],
  'src/books/import-files/row-columns.ts': ['readGrantPriority'],
  'src/books/import-files/row-reader.ts': [/grant|flatEntries/i],
};

const REPARTITION: Record<string, Part[]> = {
  'src/offline/repartition/balance-report.ts': [/grant &&/],
  'src/offline/repartition/ledger-replay.ts': ['assertStaysWithOwner', /command\.grant|isFirstLeg/],
  'src/offline/repartition/new-partition.ts': ['finish'],
  'src/offline/repartition/repartition.ts': [/oldVersion/],
  'src/offline/repartition/transfer-placer.ts': ['dependsOnTime', /dependsOnTime/],
};

const AUDIT: Record<string, Part[]> = {
  'src/audit/history/ledger-rows.ts': ['isSameGrant', /isSameGrant/],
};

const COMPARISON: Record<string, Part[]> = {
  'src/projection/compare/accounts.ts': [/grant_/],
};

const COMMAND: Record<string, Part[]> = {
  'src/cli/ledger/balance-output.ts': ['expiryCell', /[sS]pendable/],
  'src/cli/ledger/commands/accounting.ts': [/unsweptGrants/],
  'src/cli/ledger/commands/accounts.ts': ['grantOf', 'listsGrant', 'grantRows', /[gG]rant|[sS]pendable|unswept/],
  'src/cli/ledger/commands/cluster.ts': ['rulesText'],
  'src/cli/ledger/commands/flows.ts': ['withGrants', /upTo|bound === ''|ledger, share/],
  'src/cli/ledger/commands/transfers.ts': [/grants/],
  'src/cli/ledger/dry-run.ts': [/[sS]pendable/],
  'src/cli/ledger/export-rows.ts': [/withGrants/],
};

const SWEEP_COMMAND: Record<string, Part[]> = {
  'src/cli/ledger/commands/sweep.ts': [/./],
  'src/cli/ledger/grant-sweeper.ts': [/./],
};

const TOOLS = { ...IMPORT, ...REPARTITION, ...AUDIT, ...COMPARISON, ...COMMAND, ...SWEEP_COMMAND };
const PARTS = { ...SETTLEMENT, ...LEDGER, ...PARTITIONS, ...SERVICE, ...GRPC, ...HTTP, ...EVENTS, ...CLIENT, ...TOOLS };

const sweepOf = (parts: object, ...names: string[]): Sweep => ({
  files: Object.keys(parts),
  tests: names.map((name) => `test/${name}.test.ts`),
});

export const SHARED_SWEEPS: readonly Sweep[] = [
  sweepOf(LEDGER, 'ledger/grants/openings', 'ledger/money-flows/filled-destinations', 'ledger/grants/sends'),
  sweepOf(PARTITIONS, 'partitions/grants'),
  sweepOf(SERVICE, 'api/grant-requests', 'security/permissions/grants', 'api/grants'),
  sweepOf(GRPC, 'api/grants', 'api/grant-requests'),
  sweepOf(HTTP, 'api/http/computed-amounts'),
  sweepOf(EVENTS, 'events/grant-events'),
  sweepOf(CLIENT, 'client/kinds-of-transfers'),
  sweepOf(SETTLEMENT, 'partitions/settlements'),
  sweepOf(IMPORT, 'cli/ledger/import/grant-columns'),
  sweepOf(REPARTITION, 'offline/repartition-short-logs', 'offline/repartition-grants'),
  sweepOf(AUDIT, 'audit/ledger-rows'),
  sweepOf(COMPARISON, 'projection/compared-grants'),
  sweepOf(COMMAND, 'cli/ledger/grant-options'),
  sweepOf(SWEEP_COMMAND, 'cli/ledger/grant-sweeper', 'cli/ledger/sweep'),
];

/** Returns those of a shared file's mutants that are in its selected parts. */
export function selectedMutants(file: string, mutants: readonly GuardMutant[]): GuardMutant[] {
  const lines = readFileSync(join(ROOT, file), 'utf8').split('\n');
  const all = mutants.filter((mutant) => mutant.file === file);
  const selected = PARTS[file]!.flatMap((part) => {
    const own = all.filter(({ key, line }) =>
      typeof part === 'string' ? key.startsWith(`${part}: `) : part.test(lines[line - 1]!),
    );
    if (own.length === 0) throw new Error(`${file} has nothing to mutate for ${part}. Update line-sweeps.ts.`);
    return own;
  });
  return [...new Set(selected)];
}

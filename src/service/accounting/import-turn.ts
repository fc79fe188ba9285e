/** Decides what the turn of an import covers, and asks the cluster for it; see docs/internals/imports.md. */
import { normaliseName } from '../../ledger/commands/identifiers';
import { type LedgerReader } from '../../ledger/reader';
import { ledgerCoverage } from '../../security/permissions/ledger-coverage';
import { accountObject, type AccountOperation, actionOf } from '../../security/permissions/objects';
import { type Grants } from '../../security/permissions/permissions';
import { ALL_NAMES, type Backend, type Cluster, type TurnRequest } from '../backend';
import { type CallContext } from '../call-context';
import { remainingWorkMs } from '../deadline';
import { ApiError, invalid } from '../errors';

const MAX_ACCOUNTS = 1_000;
const MAX_ID_LENGTH = 64;

interface ImportTurnRequest {
  readonly step: TurnRequest['step'];
  readonly id: string;
  readonly accounts: readonly string[];
  readonly isJournal: boolean;
}

/** Resolves to the key of the turn, or to an empty text if the caller does not have it. */
export async function importTurn(
  { ledger, cluster }: Backend,
  { step, id, accounts, isJournal }: ImportTurnRequest,
  { caller: { subject }, access: { grants }, budget }: CallContext,
): Promise<string> {
  if (id === '' || id.length > MAX_ID_LENGTH)
    throw invalid('id', 'FILTER_INVALID', `The id of a turn must have 1 to ${MAX_ID_LENGTH} characters.`);
  if (accounts.length > MAX_ACCOUNTS)
    throw invalid('accounts', 'FILTER_INVALID', `A turn can name at most ${MAX_ACCOUNTS} accounts.`);
  if (step === 'keep' || step === 'end') return ask(cluster, step, subject, id);
  if (step === 'add-all') {
    if (ledger.reader.ledgers().every(({ code }) => mayImportAll(grants, code)))
      return ask(cluster, step, subject, id, [ALL_NAMES]);
    const message =
      'A file with so many accounts excludes all other imports, which needs the permission to read and change the accounts of all ledgers. Split the file, or import it as such a caller.';
    throw invalid('step', 'FILTER_INVALID', message);
  }
  // No account can have an invalid name, so the import refuses such a row itself.
  const valid = accounts.flatMap((name) => normaliseName(name) ?? []);
  const names = await ledger.lookUp(remainingWorkMs(budget), (reader) => {
    ledger.prefetch((touched) => valid.forEach((name) => touched.account(name)));
    return namesToLock(reader, grants, valid, isJournal);
  });
  // A NUL cannot be part of an account's name.
  if (isJournal) names.push(`\0journals of ${subject}`);
  return ask(cluster, step, subject, id, names);
}

async function ask(
  { reconciliationLocks: locks }: Cluster,
  step: TurnRequest['step'],
  subject: string,
  id: string,
  names: readonly string[] = [],
): Promise<string> {
  if (!locks) throw new ApiError('NOT_READY', 'The node has not joined its cluster yet.');
  return locks.importTurn({ step, run: JSON.stringify([subject, id]), caller: subject, names });
}

function mayImport(allows: (operation: AccountOperation) => boolean): boolean {
  return allows('read') && (allows('debit') || allows('credit'));
}

function mayImportAll(grants: Grants, code: string): boolean {
  return mayImport((use) => grants.allowsPrefix(actionOf(use), accountObject(use, code, '')));
}

/** Leaves out what the caller may not both read and change, so that it neither blocks nor observes other tenants. */
function namesToLock(reader: LedgerReader, grants: Grants, accounts: readonly string[], isJournal: boolean): string[] {
  const codes = reader.ledgers().map(({ code }) => code);
  const wholeLedgers = new Set(codes.filter((code) => mayImportAll(grants, code)));
  const uses = ['read', 'debit', 'credit'] as const;
  const otherLedgers = [
    ...new Set(uses.flatMap((use) => ledgerCoverage(grants, use, reader.ledgers()).dependingOnName)),
  ];
  const names = new Set<string>();
  for (const name of accounts) {
    const isAllowedIn = (code: string): boolean =>
      mayImport((use) => grants.allows(actionOf(use), accountObject(use, code, name)));
    const code = reader.account(name)?.ledger.code;
    // An account that the import opens could be in any ledger.
    if (code === undefined ? wholeLedgers.size > 0 || otherLedgers.some(isAllowedIn) : isAllowedIn(code))
      names.add(name);
    if (isJournal && code !== undefined && wholeLedgers.has(code)) names.add(`\0journals in ${code}`);
  }
  return [...names];
}

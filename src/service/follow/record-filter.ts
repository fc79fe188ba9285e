/** Filters records on the server, so that unwanted ones never leave the node. */
import { Use } from '../../ledger/commands/access-set';
import { type AccountRef, type Command } from '../../ledger/codecs/command-codec';
import { accessOf, COMMAND_KINDS, isSystemCommand } from '../../ledger/commands/definitions';
import { isLedgerCode } from '../../ledger/commands/identifiers';
import { type LedgerReader } from '../../ledger/reader';
import { type LogRecord, type Outcome } from '../../ledger/records/record-value';
import { ResultCode, resultCodeByName, resultName } from '../../ledger/commands/result-codes';
import { RecordType } from '../../log/chunk';
import { emptyValue, invalid } from '../errors';
import { type Limits } from '../../group/limits';
import { type LogRecordView } from '../../group/node-port';
import { AccountSelection } from './account-selection';
import { crossingRequestOf } from './crossing-requests';
import { contentOf } from './record-content';

/** The caller's criteria. A record must match one entry of every non-empty list. */
export interface FilterRequest {
  readonly types: readonly number[];
  readonly commands: readonly string[];
  readonly ledgers: readonly string[];
  /** Account names and patterns. */
  readonly accounts: readonly string[];
  /** Account handles as decimal strings. */
  readonly handles: readonly string[];
  readonly results: readonly string[];
  /** Only for events; see `deliveryFilterOf`. */
  readonly event_types?: readonly string[];
}

/** The lists of a filter, in the order of their field numbers in log.v1.RecordFilter, which begin with 1. */
export const FILTER_LISTS = ['types', 'commands', 'ledgers', 'accounts', 'handles', 'results', 'event_types'] as const;

function hasNoItems(filter: FilterRequest): boolean {
  return FILTER_LISTS.every((list) => !filter[list]?.length);
}

/** In gRPC, a filter whose only list is empty arrives without any list, and would select everything. */
export function refuseEmptyFilter(filter: FilterRequest | null | undefined): void {
  if (filter && hasNoItems(filter)) throw emptyValue('filter');
}

const COMMAND_NAMES = new Set([
  ...COMMAND_KINDS.filter((kind) => kind !== 'refer' && !isSystemCommand(kind)),
  'undecodable',
  // No consumer sees these commands, but stored filters may name them.
  'set_dedup_age',
  'use_placement_keys',
]);
const RECORD_TYPES: ReadonlySet<number> = new Set([RecordType.Value, RecordType.Ledger]);
const UNREFUSED_RESULTS: ReadonlySet<ResultCode | undefined> = new Set([
  ResultCode.OK,
  ResultCode.TRANSFER_UNDER_WAY,
  ResultCode.PARTITION_UNAVAILABLE,
  ResultCode.RECORD_UNUSED,
]);

/** A validated record filter for one reader. */
export class RecordFilter {
  private readonly types: ReadonlySet<number>;
  private readonly commands: ReadonlySet<string>;
  private readonly ledgers: ReadonlySet<string>;
  private readonly results: ReadonlySet<string>;
  private readonly accounts: AccountSelection;
  private readonly handles: Set<number>;
  /** Account names whose handle is not known yet, because the account may be opened later. */
  private readonly unresolved: Set<string>;
  private readonly wantsLedgerOnly: boolean;
  private readonly wantsAccounts: boolean;

  /** Validates the criteria. Throws INVALID_ARGUMENT for a criterion that no record could ever match. */
  constructor(request: FilterRequest, limits: Limits) {
    checkCount(request, limits);
    if (request.event_types?.length) throw filterError('event_types', 'filter.event_types needs the format "events".');
    this.types = new Set(request.types.map(checkedType));
    this.commands = new Set(request.commands.map(checkedCommand));
    this.ledgers = new Set(request.ledgers.map(checkedLedger));
    this.results = new Set(request.results.map(checkedResult));
    this.accounts = new AccountSelection(request.accounts, 'filter.accounts');
    this.handles = new Set(request.handles.map(checkedHandle));
    this.unresolved = new Set(this.accounts.names);
    this.wantsAccounts = !this.accounts.isEmpty || this.handles.size > 0;
    this.wantsLedgerOnly = this.wantsAccounts || this.commands.size + this.ledgers.size + this.results.size > 0;
  }

  /** Whether one step stands for each request across partitions, because the filter passes no others. */
  get selectsRequests(): boolean {
    return this.commands.size > 0 && ![...this.commands].some((command) => command.endsWith('_crossing'));
  }

  /** Whether the filter selects the records of the account that paid in this outcome. Its handles are those of another partition. */
  selectsPayerOf({ debitAccount = '' }: Outcome): boolean {
    return this.accounts.includes(debitAccount);
  }

  /** The names that `matches` is going to look up. */
  get unresolvedNames(): readonly string[] {
    return [...this.unresolved];
  }

  /**
   * Whether the record matches the filter.
   * @param ledger a state at least as new as the record, so that every account in the record has a handle
   */
  matches(record: LogRecordView, ledger: Pick<LedgerReader, 'account'>): boolean {
    if (this.types.size > 0 && !this.types.has(record.type)) return false;
    if (!this.wantsLedgerOnly) return true;
    if (record.type !== RecordType.Ledger) return false;
    const content = contentOf(record);
    if (content === undefined) throw new Error(`The record at offset ${record.offset} is not a LogRecord.`);
    const { outcome } = content;
    if (this.commands.size > 0 && !this.hasWantedCommand(content, record.timestamp)) return false;
    if (this.ledgers.size > 0 && !this.ledgers.has(outcome?.ledger ?? '')) return false;
    if (this.results.size > 0 && (!outcome || !this.results.has(resultName(outcome.result)))) return false;
    return !this.wantsAccounts || this.involvesWantedAccount(content, ledger);
  }

  private hasWantedCommand(content: LogRecord, batchTime: number): boolean {
    if (this.commands.has(commandName(content.command))) return true;
    const request = crossingRequestOf(content, batchTime);
    if (!request || !this.commands.has(request.command)) return false;
    // The payee's record is needed only if the accounts of the filter leave out the payer's.
    return request.side === 'payer' || (this.wantsAccounts && !(request.payer && this.isWanted(request.payer)));
  }

  private isWanted(party: AccountRef): boolean {
    return 'name' in party ? this.accounts.includes(party.name) : this.handles.has(party.handle);
  }

  private involvesWantedAccount({ command, outcome }: LogRecord, ledger: Pick<LedgerReader, 'account'>): boolean {
    for (const name of this.unresolved) {
      const account = ledger.account(name);
      if (account === undefined) continue;
      this.handles.add(account.handle);
      this.unresolved.delete(name);
    }
    if (outcome && (this.handles.has(outcome.debitHandle) || this.handles.has(outcome.creditHandle))) return true;
    if ([outcome?.debitAccount, outcome?.creditAccount].some((name) => name && this.accounts.includes(name)))
      return true;
    // A refused record may name accounts that don't exist, so look at the command and not at handles.
    return partiesOf(command, outcome?.result).some((party) => this.isWanted(party));
  }
}

function commandName(command: Command | undefined): string {
  if (command === undefined) return 'undecodable';
  return command.kind === 'refer' ? 'transfer' : command.kind;
}

/** Returns the accounts that a record concerns. A filter may feed a tenant, so the coordinator's records have none. */
function partiesOf(command: Command | undefined, result: ResultCode | undefined): readonly AccountRef[] {
  // A payee who gets a share of a send must not learn its total.
  if (command === undefined || command.kind === 'split') return [];
  // Unless a cross-partition transfer is refused, each of its accounts gets a record in its own partition.
  if ('transfer' in command && UNREFUSED_RESULTS.has(result)) return [];
  const { accounts, ids } = accessOf([command]);
  // A transfer uses an account exclusively only to check a condition.
  return accounts.filter(({ use }) => ids.length === 0 || use !== Use.EXCLUSIVE).map(({ account }) => account);
}

function checkCount(request: FilterRequest, limits: Limits): void {
  const { types, commands, ledgers, accounts, handles, results } = request;
  const count = [types, commands, ledgers, accounts, handles, results].reduce((sum, list) => sum + list.length, 0);
  if (count <= limits.pageItems) return;
  const message = `A filter has at most ${limits.pageItems} items, not ${count}.`;
  throw invalid('filter', 'FILTER_TOO_LARGE', message);
}

function checkedType(type: number): number {
  if (RECORD_TYPES.has(type)) return type;
  throw filterError('types', `The record type must be 0 or 1, not ${type}.`);
}

function checkedCommand(command: string): string {
  if (COMMAND_NAMES.has(command)) return command;
  throw filterError(
    'commands',
    `There is no command ${JSON.stringify(command)}; use one of ${[...COMMAND_NAMES].join(', ')}.`,
  );
}

function checkedLedger(code: string): string {
  if (isLedgerCode(code)) return code;
  throw filterError('ledgers', `${JSON.stringify(code)} is not a valid ledger code.`);
}

function checkedResult(name: string): string {
  if (resultCodeByName(name) !== undefined) return name;
  throw filterError(
    'results',
    `There is no result ${JSON.stringify(name)} in the log; docs/errors.md lists the results.`,
  );
}

function checkedHandle(text: string): number {
  const handle = Number(text);
  if (/^\d{1,16}$/.test(text) && Number.isSafeInteger(handle) && handle > 0) return handle;
  throw filterError('handles', `${JSON.stringify(text)} is not a valid account handle.`);
}

function filterError(field: string, message: string): Error {
  return invalid(`filter.${field}`, 'FILTER_INVALID', message);
}

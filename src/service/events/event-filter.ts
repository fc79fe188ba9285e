/** Selects events by the caller's criteria and permissions. */
import { type Limits } from '../../group/limits';
import { WILDCARD } from '../../ledger/accounting/name-pattern';
import { isLedgerCode } from '../../ledger/commands/identifiers';
import { type Ledger } from '../../partitions/ledger';
import { EVENT_RECORD_TYPE, EVENT_TYPES } from '../../proto/event-types';
import { type Access } from '../../security/access';
import { type Budget, remainingWorkMs } from '../deadline';
import { errorForResult, invalid, refusalInfo } from '../errors';
import { AccountSelection } from '../follow/account-selection';
import { type FilterRequest, RecordFilter } from '../follow/record-filter';
import { truncateEcho } from '../text/echoed-text';
import { type EventMessage } from './event-content';
import { readablePart } from './readable-event';

export type EventCriteria = Readonly<Record<'types' | 'accounts' | 'ledgers', readonly string[]>>;
/** What each list is called in the request, for error messages. */
export type CriteriaNames = Readonly<Record<keyof EventCriteria, string>>;

export class EventFilter {
  readonly types: ReadonlySet<string>;
  readonly accounts: AccountSelection;
  readonly ledgers: ReadonlySet<string>;

  /** Throws INVALID_ARGUMENT for a criterion that no event could match. */
  constructor(
    { types, accounts, ledgers }: EventCriteria,
    private readonly names: CriteriaNames,
    { pageItems }: Limits,
  ) {
    const count = types.length + accounts.length + ledgers.length;
    if (count > pageItems)
      throw invalid(names.accounts, 'FILTER_TOO_LARGE', `A filter has at most ${pageItems} items, not ${count}.`);
    if (!ledgers.every(isLedgerCode)) throw errorForResult(refusalInfo('ledger_code_invalid'), names.ledgers);
    this.types = new Set(types.flatMap((type) => typesMatching(type, names.types)));
    this.accounts = new AccountSelection(accounts, names.accounts);
    this.ledgers = new Set(ledgers);
  }

  matches(event: EventMessage): boolean {
    const { types, accounts, ledgers } = this;
    if (types.size > 0 && !types.has(event.type)) return false;
    return (accounts.isEmpty && ledgers.size === 0) || someParty(event, this.isWanted);
  }

  /** Returns what the caller may read of a matching event. */
  select(event: EventMessage, access: Access): EventMessage | undefined {
    const readable = this.matches(event) ? readablePart(event, access.grants) : undefined;
    // The filter runs again on the readable part, so that it cannot reveal who else took part in a transaction.
    return readable === event || (readable && this.matches(readable)) ? readable : undefined;
  }

  /** Refuses `wallets*`, which would silently match nothing, unless an account really has that name. */
  async refusePartialWildcards(ledger: Ledger, budget: Budget, access: Access): Promise<void> {
    for (const name of this.accounts.names) {
      if (!name.endsWith(WILDCARD)) continue;
      const account = await ledger.lookUp(remainingWorkMs(budget), (reader) => reader.account(name));
      if (account && (access.isAdmin() || access.mayRead(account))) continue;
      const message = `${JSON.stringify(name)} is no account. In a pattern, * must be a whole segment, as in wallets:*.`;
      throw invalid(this.names.accounts, 'FILTER_INVALID', message);
    }
  }

  private readonly isWanted = (ledger: string, name: string): boolean =>
    (this.ledgers.size === 0 || this.ledgers.has(ledger)) && (this.accounts.isEmpty || this.accounts.includes(name));
}

/** Calls `test` with the accounts that an event concerns, until it returns true. A period has an empty name. */
export function someParty(event: EventMessage, test: (ledger: string, name: string) => boolean): boolean {
  const { transfer, transaction, account, period, refusal } = event;
  if (account) return test(account.ledger, account.name);
  if (period) return test(period.ledger, '');
  const legs = transfer ? [transfer] : (transaction?.transfers ?? []);
  return (
    legs.some((leg) => test(leg.ledger, leg.debit_account) || test(leg.ledger, leg.credit_account)) ||
    (refusal?.attempts.some(({ ledger, from, to }) => [...from, ...to].some((name) => test(ledger, name))) ?? false)
  );
}

function typesMatching(pattern: string, field: string): readonly string[] {
  const types = EVENT_TYPES.filter((type) => type === pattern || `${type.split('.')[0]}.*` === pattern);
  if (types.length > 0) return types;
  throw invalid(
    field,
    'FILTER_INVALID',
    `There is no event type ${JSON.stringify(truncateEcho(pattern))}; use one of ${EVENT_TYPES.join(', ')}.`,
  );
}

/** Validates the filter of a webhook or a named consumer, which may ask for events instead of records. */
export function deliveryFilterOf(request: FilterRequest, limits: Limits): EventFilter | RecordFilter {
  const { types, event_types = [], accounts, ledgers } = request;
  if (!types.includes(EVENT_RECORD_TYPE)) return new RecordFilter(request, limits);
  const unusable = types.some((type) => type !== EVENT_RECORD_TYPE)
    ? 'types'
    : (['commands', 'handles', 'results'] as const).find((list) => request[list].length > 0);
  if (unusable) {
    const message = `filter.${unusable} selects records. Select events by event_types, accounts and ledgers.`;
    throw invalid(`filter.${unusable}`, 'FILTER_INVALID', message);
  }
  const names = { types: 'filter.event_types', accounts: 'filter.accounts', ledgers: 'filter.ledgers' };
  return new EventFilter({ types: event_types, accounts, ledgers }, names, limits);
}

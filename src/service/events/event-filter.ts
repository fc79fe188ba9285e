/** Selects events by the caller's criteria and permissions. */
import { type Limits } from '../../group/limits';
import { isLedgerCode } from '../../ledger/commands/identifiers';
import { EVENT_RECORD_TYPE, EVENT_TYPES } from '../../proto/event-types';
import { accountObject } from '../../security/permissions/objects';
import { type Grants } from '../../security/permissions/permissions';
import { errorForResult, invalid, refusalInfo } from '../errors';
import { type FilterRequest, RecordFilter } from '../follow/record-filter';
import { checkedAccountName } from '../ledger/readable';
import { truncateEcho } from '../text/echoed-text';
import { type Leg } from './event-content';
import { type EventMessage } from './page-events';

export type EventCriteria = Readonly<Record<'types' | 'accounts' | 'ledgers', readonly string[]>>;
/** What each list is called in the request, for error messages. */
export type CriteriaNames = Readonly<Record<keyof EventCriteria, string>>;

export class EventFilter {
  private readonly types: ReadonlySet<string>;
  private readonly accounts: ReadonlySet<string>;
  private readonly ledgers: ReadonlySet<string>;

  /** Throws INVALID_ARGUMENT for a criterion that no event could match. */
  constructor({ types, accounts, ledgers }: EventCriteria, names: CriteriaNames, { pageItems }: Limits) {
    const count = types.length + accounts.length + ledgers.length;
    if (count > pageItems)
      throw invalid(names.accounts, 'FILTER_TOO_LARGE', `A filter has at most ${pageItems} items, not ${count}.`);
    if (!ledgers.every(isLedgerCode)) throw errorForResult(refusalInfo('ledger_code_invalid'), names.ledgers);
    this.types = new Set(types.flatMap((type) => typesMatching(type, names.types)));
    this.accounts = new Set(accounts.map((name) => checkedAccountName(name, names.accounts)));
    this.ledgers = new Set(ledgers);
  }

  matches({ type, transfer, transaction, account, period }: EventMessage): boolean {
    const { types, accounts, ledgers } = this;
    if (types.size > 0 && !types.has(type)) return false;
    if (accounts.size + ledgers.size === 0) return true;
    const isWanted = (ledger: string, ...names: string[]): boolean =>
      (ledgers.size === 0 || ledgers.has(ledger)) && (accounts.size === 0 || names.some((name) => accounts.has(name)));
    if (account) return isWanted(account.ledger, account.name);
    if (period) return isWanted(period.ledger);
    return (transfer ? [transfer] : (transaction?.transfers ?? [])).some((leg) =>
      isWanted(leg.ledger, leg.debit_account, leg.credit_account),
    );
  }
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

/** Returns what the caller may read of an event. As in a lookup, one of a transfer's two accounts is enough. */
export function readablePart(event: EventMessage, grants: Grants): EventMessage | undefined {
  if (grants.allowsAll('read')) return event;
  const { transfer, transaction, account, period } = event;
  const mayRead = (ledger: string, name: string): boolean =>
    ledger !== '' && name !== '' && grants.allows('read', accountObject('read', ledger, name));
  const mayReadLeg = (leg: Leg): boolean =>
    (leg.result !== 'debit_account_not_found' && mayRead(leg.ledger, leg.debit_account)) ||
    (leg.result !== 'credit_account_not_found' && mayRead(leg.ledger, leg.credit_account));
  if (transaction) {
    const transfers = transaction.transfers.filter(mayReadLeg);
    return transfers.length > 0 ? { ...event, transaction: { ...transaction, transfers } } : undefined;
  }
  const isReadable =
    (transfer && mayReadLeg(transfer)) ??
    (account && mayRead(account.ledger, account.name)) ??
    (period && grants.allowsPrefix('read', accountObject('read', period.ledger, '')));
  return isReadable ? event : undefined;
}

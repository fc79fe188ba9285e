/** The time zone of a ledger: sets it, and finds it for every day that a request gives without one. */
import { type Consistency } from '../../group/node-port';
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { normaliseId, normaliseName } from '../../ledger/commands/identifiers';
import { type AccountView, type LedgerReader } from '../../ledger/reader';
import { UTC } from '../../ledger/spending/calendar';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type Ledger } from '../../partitions/ledger';
import { type Access } from '../../security/access';
import {
  ACCOUNT_OPERATIONS,
  accountObject,
  actionOf,
  EVERYTHING,
  ledgerObject,
} from '../../security/permissions/objects';
import { DIFFERENT_ZONES_MESSAGE, usualZoneName } from '../../text/zone-names';
import { type Backend } from '../backend';
import { type CallContext } from '../call-context';
import { type Read, readAt } from '../ledger/reads';
import { withChangeKey } from '../ledger/repeated-changes';
import { writeAccounting } from './accounting-writes';
import { checkedZone, zoneRefusal } from './calendar';
import { checkLedgerCode, existingLedger } from './ledger-lookup';

/** What a request says about its ledgers; see `ledger.v1.ZoneSubject`. The values need not be valid. */
export interface ZoneSubject {
  readonly ledgers?: readonly string[];
  readonly accounts?: readonly string[];
  readonly handles?: readonly number[];
  readonly refersTo?: string | undefined;
  readonly id?: string | undefined;
  readonly opens?: string | undefined;
  /** The ledger of a write whose accounts do not exist. */
  readonly defaultLedger?: string | undefined;
}

type Context = Pick<CallContext, 'access' | 'budget'>;

const LINEARIZABLE: Consistency = { level: 'LINEARIZABLE' };

/** Resolves to the zone that the ledger has afterwards, which after a late retry may be a newer one. */
export async function setTimeZone(
  node: Backend,
  code: string,
  name: string,
  context: CallContext,
): Promise<Read<string>> {
  checkLedgerCode(code);
  const { access, budget } = context;
  // This read also brings this node's copy of the access policy up to date.
  await readAt(node.ledger.ofSettings([]), LINEARIZABLE, budget, (reader) => {
    access.revalidate();
    access.authorize('open', ledgerObject(code));
    existingLedger(reader, code);
  });
  if (name === '') throw zoneRefusal('The time zone is missing. Give a name such as Europe/Paris, or UTC.');
  checkedZone(name);
  const command = { kind: 'set_time_zone', ledger: code, timeZone: usualZoneName(name) } as const;
  await writeAccounting(node, withChangeKey(context, command), context);
  const { token, offset } = node.ledger.position();
  return { value: zoneOfBooks(node.ledger.reader.books(code)), position: { token, offset } };
}

/** Resolves to the zone of a request's days. Rejects if its ledgers have different zones. */
export async function zoneOfRequest(
  ledger: Ledger,
  subject: ZoneSubject,
  context: Context,
  consistency: Consistency = LINEARIZABLE,
): Promise<string> {
  const [zone] = await zonesOfRequests(ledger, [subject], context, consistency);
  return requireZone(zone);
}

export function requireZone(zone: string | undefined): string {
  if (zone === undefined) throw zoneRefusal(DIFFERENT_ZONES_MESSAGE);
  return zone;
}

/**
 * Resolves to the zone of each subject, or to undefined if its ledgers have different zones. An account that the caller may
 * not use counts as missing, so the answer does not reveal it.
 */
export async function zonesOfRequests(
  ledger: Ledger,
  subjects: readonly ZoneSubject[],
  { access, budget }: Context,
  consistency: Consistency = LINEARIZABLE,
): Promise<(string | undefined)[]> {
  const names = subjects.flatMap((subject) => [...namesOf(subject), ...validNames([subject.opens ?? ''])]);
  const zonesIn = (reader: LedgerReader, readsIds: boolean): (string | undefined | typeof NEEDS_IDS)[] => {
    const finder = new ZoneFinder(reader, access.grants, readsIds);
    return subjects.map((subject) => finder.zoneOf(subject));
  };
  // Most requests need only the settings, which involve fewer partitions than their ids.
  const hasHandles = subjects.some(({ handles = [] }) => handles.length > 0);
  const port = hasHandles ? ledger : ledger.ofSettings([...new Set(names)]);
  let { value: zones } = await readAt(port, consistency, budget, (reader) => zonesIn(reader, hasHandles));
  if (zones.includes(NEEDS_IDS))
    ({ value: zones } = await readAt(ledger, consistency, budget, (reader) => zonesIn(reader, true)));
  return zones.filter((zone) => zone !== NEEDS_IDS);
}

const NEEDS_IDS = Symbol('needs ids');

function validNames(texts: readonly string[]): string[] {
  return texts.flatMap((text) => normaliseName(text.trim()) ?? []);
}

function namedLedgers({ ledgers = [] }: ZoneSubject): string[] {
  return ledgers.filter((code) => code !== '');
}

function namesOf(subject: ZoneSubject): string[] {
  return namedLedgers(subject).length > 0 ? [] : validNames(subject.accounts ?? []);
}

/** Finds the zones in one state of the ledger. */
class ZoneFinder {
  private usable: ReadonlySet<string> | undefined;
  private hasAnyZone: boolean | undefined;

  constructor(
    private readonly reader: LedgerReader,
    private readonly grants: Access['grants'],
    private readonly readsIds: boolean,
  ) {}

  zoneOf(subject: ZoneSubject): string | undefined | typeof NEEDS_IDS {
    const { reader } = this;
    const codes = this.ledgersOf(subject);
    if (codes === NEEDS_IDS) return codes;
    const hasChanged = codes.some(
      (code) => (reader.books(code).zones.at(-1)?.since ?? 0) > (reader.ledger(code)?.createdAt ?? 0),
    );
    if (hasChanged && subject.id && !this.readsIds) return NEEDS_IDS;
    const time = hasChanged ? this.firstAttemptOf(subject) : undefined;
    const zones = new Set(codes.map((code) => zoneOfBooks(reader.books(code), time)));
    return zones.size > 1 ? undefined : ([...zones][0] ?? UTC.name);
  }

  private ledgersOf(subject: ZoneSubject): readonly string[] | typeof NEEDS_IDS {
    const { accounts = [], handles = [], refersTo, id, defaultLedger } = subject;
    const { reader } = this;
    const named = namedLedgers(subject);
    if (named.length > 0) return named.filter((code) => this.mayUseLedger(code));
    const views = [
      ...namesOf(subject).map((name) => reader.account(name)),
      ...handles.map((handle) => reader.accountByHandle(handle)),
    ];
    const found = views.flatMap((account) => (account && this.mayUse(account) ? account.ledger.code : []));
    if (found.length > 0) return found;
    this.hasAnyZone ??= reader.ledgers().some(({ code }) => reader.books(code).zones.length > 0);
    if (!this.hasAnyZone) return [];
    if (refersTo && !this.readsIds) return NEEDS_IDS;
    const referred = refersTo ? this.storedUnder(refersTo) : [];
    if (referred.length > 0) return referred.map(({ code }) => code);
    if (defaultLedger !== undefined) return [defaultLedger];
    // A read of something unknown is going to fail. A write may follow one that opens its accounts, in any ledger.
    const namesSomething = accounts.some((name) => name !== '') || handles.length > 0 || Boolean(refersTo);
    if (namesSomething && !id) return [];
    return [
      ...(this.usable ??= new Set(reader.ledgers().flatMap(({ code }) => (this.mayUseLedger(code) ? code : [])))),
    ];
  }

  private firstAttemptOf({ id, opens }: ZoneSubject): number | undefined {
    const [account] = validNames([opens ?? '']).map((name) => this.reader.account(name));
    if (account && this.mayUse(account)) return account.openedAt;
    return id ? this.storedUnder(id)[0]?.timestamp : undefined;
  }

  /** Returns the transfer with an id, or else the transfers of the transaction, as far as the caller may know of them. */
  private storedUnder(text: string): { code: string; timestamp: number }[] {
    const { reader } = this;
    const id = normaliseId(text);
    const transfer = id && reader.transferById(id, NO_PARTS);
    const members = transfer ? [{ transfer }] : ((id && reader.transactionById(id, NO_PARTS)?.members) ?? []);
    return members.flatMap(({ transfer: { ledger, debitAccount, creditAccount, timestamp } }) =>
      ledger && [debitAccount, creditAccount].some((name) => this.mayUse({ name, ledger }))
        ? { code: ledger.code, timestamp }
        : [],
    );
  }

  private mayUse({ name, ledger }: Pick<AccountView, 'name' | 'ledger'>): boolean {
    const { grants } = this;
    return ACCOUNT_OPERATIONS.some((operation) =>
      grants.allows(actionOf(operation), accountObject(operation, ledger.code, name)),
    );
  }

  private mayUseLedger(code: string): boolean {
    const { grants } = this;
    return (
      grants.allows('open', ledgerObject(code)) ||
      grants.allows('consume', EVERYTHING) ||
      grants.allows('admin', EVERYTHING) ||
      ACCOUNT_OPERATIONS.some((operation) =>
        grants.allowsAnyWithPrefix(actionOf(operation), accountObject(operation, code, '')),
      )
    );
  }
}

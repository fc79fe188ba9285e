/**
 * Gives a request the time zone of its ledger, if it has a day or a time without an offset but names no zone. This happens
 * before the handler runs, so a handler sees the same request as if the caller had written `time_zone`.
 */
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import { type Ledger } from '../../partitions/ledger';
import { isObject } from '../../platform/values';
import { requireZone, zoneOfRequest, zonesOfRequests, type ZoneSubject } from '../../service/accounting/ledger-zones';
import { type CallContext } from '../../service/call-context';
import { splitList } from '../../text/rates';
import { needsZone } from '../../text/time-text';
import { type JsonObject } from './body';
import { DEFAULT_LEDGER } from './payment-ledger';
import { consistencyOf } from './query';
import { type Route } from './route';

type Params = Readonly<Record<string, string | undefined>>;

const TIME_PARAMETERS = ['at', 'before', 'from', 'to', 'close', 'from_time'];
const TIME_FIELDS = [...TRANSFER_ATTRIBUTES.map(({ name }) => name), 'before', 'time'];

/** Adds `time_zone` to the query. Returns undefined, without waiting, if it needs none. */
export function addZoneToQuery(
  ledger: Ledger,
  { route, params, query }: { readonly route: Route; readonly params: Params; readonly query: URLSearchParams },
  context: CallContext,
): Promise<void> | undefined {
  if (!route.queryNames?.once.includes('time_zone') || query.get('time_zone')) return undefined;
  const showsTimes = query.get('format') === 'csv' && route.queryNames.once.includes('local_times');
  if (!showsTimes && !TIME_PARAMETERS.some((name) => needsZone(query.get(name)))) return undefined;
  const subject = {
    ledgers: [params['code'] ?? '', ...query.getAll('ledger'), ...query.getAll('ledgers').flatMap(splitList)],
    // The accounts in a filter of events can be patterns, and need not exist yet.
    accounts: [params['name'] ?? '', ...(query.has('from_time') ? [] : query.getAll('account'))],
  };
  return zoneOfRequest(ledger, subject, context, consistencyOf(query)).then((zone) => query.set('time_zone', zone));
}

/** Adds `time_zone` to the body, and to each of its transfers. Returns undefined, without waiting, if none needs it. */
export function addZonesToBody(
  ledger: Ledger,
  { route, params }: { readonly route: Route; readonly params: Params },
  json: JsonObject,
  context: CallContext,
): Promise<void> | undefined {
  if (json['time_zone'] || !route.body?.fields.has('time_zone')) return undefined;
  // A stream other than the ledger's log has nothing to do with ledgers.
  if (params['consumer'] !== undefined && params['name'] !== undefined) return undefined;
  const members = Array.isArray(json['transfers']) ? json['transfers'].filter(isObject) : [];
  const parts = [json, ...members].filter((part) => !part['time_zone'] && hasDay(part));
  if (parts.length === 0) return undefined;
  const subjects = parts.map((part) =>
    part === json ? subjectOfBody(route, params, json) : subjectOfTransfer(part, idOf(json)),
  );
  return zonesOfRequests(ledger, subjects, context).then((zones) => {
    for (const [i, part] of parts.entries()) Object.assign(part, { time_zone: requireZone(zones[i]) });
  });
}

function hasDay(json: JsonObject): boolean {
  const { grant } = json;
  return TIME_FIELDS.some((name) => needsZone(json[name])) || (isObject(grant) && needsZone(grant['expires_at']));
}

function subjectOfBody({ id }: Route, params: Params, json: JsonObject): ZoneSubject {
  if (params['consumer'] !== undefined) return {};
  if (params['code'] !== undefined) return { ledgers: [params['code']] };
  if (id === 'openAccount')
    return { ledgers: textsOf(json['ledger'] ?? DEFAULT_LEDGER), opens: textsOf(json['name'])[0] };
  // The `ledger` of such a request is only that of its amount.
  const refersTo = params['request_id'] ?? params['id'];
  if (refersTo !== undefined) return { refersTo, id: idOf(json) };
  const { send } = json;
  if (isObject(send)) return subjectOfTransfer(send, idOf(json));
  const subject = subjectOfTransfer(json, undefined);
  return id === 'createTransfer' && !subject.refersTo ? { ...subject, defaultLedger: DEFAULT_LEDGER } : subject;
}

/** @param outerId the id of the transaction, if the transfer or send is in one */
function subjectOfTransfer(json: JsonObject, outerId: string | undefined): ZoneSubject {
  const parties = [json['from'], json['to']].flat().map((party) => (isObject(party) ? party['account'] : party));
  return {
    ledgers: textsOf(json['ledger']),
    accounts: parties.flatMap((party) => textsOf(party)),
    refersTo: textsOf(json['pending_id'], json['reverses'])[0],
    id: outerId ?? idOf(json),
  };
}

function idOf(json: JsonObject): string | undefined {
  return textsOf(json['id'], json['request_id'])[0];
}

function textsOf(...values: unknown[]): string[] {
  return values.filter((value): value is string => typeof value === 'string' && value !== '');
}

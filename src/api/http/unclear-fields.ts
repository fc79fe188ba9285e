/**
 * Refuses the values of a body that do not say what the caller meant. An absent amount often means all of it, and
 * `JSON.stringify` writes `NaN` as null, so a miscalculation could refund or capture everything. An ambiguous time zone
 * could date a payment in another month, and a null could turn a hold or a refund into a payment. Earlier releases accepted
 * all these, so the repeat of a stored request passes.
 */
import { normaliseId } from '../../ledger/commands/identifiers';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type Ledger } from '../../partitions/ledger';
import { isObject } from '../../platform/values';
import { zoneRefusal } from '../../service/accounting/calendar';
import { type Budget } from '../../service/deadline';
import { type ApiError, errorForResult, refusalInfo } from '../../service/errors';
import { ItemError } from '../../service/ledger/item-error';
import { readAt } from '../../service/ledger/reads';
import { isAmbiguousZone, zoneProblem } from '../../text/zone-names';
import { type JsonObject } from './body';

/** The fields that decide how much moves or may be spent. In a balance limit, null has a meaning of its own. */
const AMOUNT_FIELDS = new Set(['amount', 'share', 'max', 'keep', 'up_to', 'count']);
const CONDITION_FIELD_PATTERN = /^(?:if|version|\w+_[gl]te)$/;
/** Without one of these fields, a request does something else. The values are their refusals. */
const KIND_FIELDS: ReadonlyMap<string, Parameters<typeof refusalInfo>[0]> = new Map([
  ['kind', 'flags_invalid'],
  ['reverses', 'reverses_invalid'],
  ['keep_rest', 'keep_rest_invalid'],
]);
const NESTING_FIELDS = new Set(['transfers', 'send', 'from', 'to', 'if', 'accounts', 'spending_limits']);
/** The lists in a body nest no deeper, but their items have not been validated yet. */
const MAX_DEPTH = 2;

/**
 * Returns the refusal of the first unclear field, if there is one.
 * @param parent the field that has this object, or `transfers` for a transfer that is a whole body
 */
export function unclearFieldOf(json: JsonObject, parent = '', path = '', depth = 0): ItemError | undefined {
  for (const name in json) {
    const value = json[name];
    let refusal: ItemError | undefined;
    if (value === null || value === '') {
      if (name !== 'amount' || !needsAmount(json, parent)) refusal = blankRefusal(name, value, path + name);
    } else if (name === 'time_zone') {
      // A spending limit may keep the zone that it is stored with; see spending-items.ts.
      if (parent !== 'spending_limits') refusal = zoneRefusalOf(value, path + name);
    } else if (typeof value === 'object' && NESTING_FIELDS.has(name) && depth < MAX_DEPTH) {
      refusal = nestedRefusal(value, name, path + name, depth + 1);
    }
    if (refusal) return refusal;
  }
  return undefined;
}

/** These requests are invalid without an amount, and their own validation says so. */
function needsAmount(json: JsonObject, parent: string): boolean {
  return parent === 'send' || (parent === 'transfers' && !json['reverses'] && !json['pending_id']);
}

function nestedRefusal(value: object, name: string, path: string, depth: number): ItemError | undefined {
  if (!Array.isArray(value)) return unclearFieldOf(value as JsonObject, name, `${path}.`, depth);
  for (const [i, item] of value.entries()) {
    const refusal = isObject(item) ? unclearFieldOf(item, name, `${path}[${i}].`, depth) : undefined;
    if (refusal) return refusal;
  }
  return undefined;
}

function blankRefusal(name: string, value: null | '', field: string): ItemError | undefined {
  const result = blankResultOf(name, value);
  if (result === undefined) return undefined;
  const message = `${field} is ${value === null ? 'null' : 'empty'}, so nothing was done. Give a value, or leave the field out.`;
  return new ItemError({ ...refusalInfo(result), message }, field);
}

function blankResultOf(name: string, value: null | ''): Parameters<typeof refusalInfo>[0] | undefined {
  if (AMOUNT_FIELDS.has(name)) return 'amount_invalid';
  if (CONDITION_FIELD_PATTERN.test(name)) return 'condition_invalid';
  // The validation of these fields refuses empty text.
  return value === null ? KIND_FIELDS.get(name) : undefined;
}

function zoneRefusalOf(zone: unknown, field: string): ItemError | undefined {
  if (typeof zone !== 'string' || !isAmbiguousZone(zone)) return undefined;
  return new ItemError({ ...refusalInfo('time_invalid'), message: `The time zone ${zoneProblem(zone)}.` }, field);
}

/** Returns the error of a whole request. An ambiguous zone gets the same reason as an unknown one. */
export function unclearFieldError({ info, field }: ItemError): ApiError {
  return info.name === 'time_invalid' ? zoneRefusal(info.message, field) : errorForResult(info, field);
}

export type IdKind = 'transfer' | 'transaction';

/** Says of each id whether it is used up. A request with such an id moves no money, whatever its fields say. */
export async function areIdsUsed(
  ledger: Ledger,
  kind: IdKind,
  texts: readonly string[],
  budget: Budget,
): Promise<boolean[]> {
  const ids = texts.map((text) => normaliseId(text));
  // A linearizable read waits for a first attempt that is still in flight.
  const port = ids.length === 1 ? ledger.ofId(ids[0]) : ledger;
  const { value } = await readAt(port, { level: 'LINEARIZABLE' }, budget, (reader) =>
    ids.map(
      (id) => id && (kind === 'transfer' ? reader.transferById(id, NO_PARTS) : reader.transactionById(id, NO_PARTS)),
    ),
  );
  return value.map((stored) => stored !== undefined);
}

/** Rejects with the refusal of an unclear field, unless the request repeats a stored one. */
export async function refuseUnlessRepeated(
  refusal: ItemError,
  ledger: Ledger,
  kind: IdKind,
  id: string,
  budget: Budget,
): Promise<void> {
  const [isUsed] = await areIdsUsed(ledger, kind, [id], budget);
  if (!isUsed) throw unclearFieldError(refusal);
}

/** The encodings of a write end here: items, transcoded transfers and packed rows each become a `Write`. */
import { type Limits } from '../group/limits';
import { type Command, decodeCommands, encodeCommands } from '../ledger/codecs/command-codec';
import { PACKED_ROW_BYTES } from '../ledger/codecs/packed-rows';
import { accessOf } from '../ledger/commands/definitions';
import { type OutcomeRow } from '../ledger/records/outcome-row';
import { IDEMPOTENCY_KEY_MAX_BYTES, type ProducedRecord, RECORD_KEY_MAX_BYTES } from '../log/produced-record';
import { type GrowthRefusals } from '../partitions/growth-check';
import { type Destination, type Ledger, type Outcome, type Write, type Written } from '../partitions/ledger';
import { transferAt } from '../partitions/packed-rows';
import { type Access } from '../security/access';
import * as permit from '../security/permissions/write-authorization';
import { RefusedError } from '../security/refused';
import { type CallContext } from './call-context';
import { type Budget, remainingWorkMs } from './deadline';
import { errorForResult, invalid } from './errors';
import { withFailedCondition } from './ledger/condition-items';
import { type PlannedCall, planRefunds } from './ledger/delayed-refunds';
import { ItemError } from './ledger/item-error';
import { catchUp, readAt, type ReadPosition } from './ledger/reads';
import { type TranscodedTransfers } from './ledger/transcoded-transfers';

/** The items of one call, after validation. */
export type Items = readonly (Command | ItemError)[];

export interface CallWrite extends Write, Partial<Pick<ItemsWrite, 'items' | 'asked' | 'field' | 'denial' | 'plan'>> {
  /** Throws or rejects unless the current policy permits an encoded write. It is repeated if the policy changes. */
  authorize?(): Promise<void> | undefined;
}

type Names = readonly string[] | undefined;
export type Writes = readonly CallWrite[];

export interface Submitted {
  /** One outcome per item, in the same order. Packed rows have theirs in `committed`. */
  readonly outcomes: readonly (OutcomeRow | ItemError)[];
  /** Undefined if every item failed validation, so that nothing reached the log. */
  readonly committed: Written | undefined;
  readonly position: ReadPosition;
}

/** The valid items of a call. The checks may still change `list`, so it is encoded only when it is handed over. */
export class ItemsWrite implements Write {
  readonly form = 'commands';
  readonly asked: permit.Writes;
  list: readonly Command[];
  destination: Destination | undefined;
  denial: Error | undefined;
  plan: PlannedCall | undefined;
  private refusals: GrowthRefusals['byCommand'] | undefined;
  private encoded: Buffer | undefined;

  constructor(
    readonly items: Items,
    readonly field: string,
    limits: Limits,
  ) {
    checkCount(items.length, limits, field);
    this.asked = writesOfItems(items);
    this.list = this.asked.commands;
  }

  get count(): number {
    return this.list.length;
  }

  readonly commands = (): readonly Command[] => this.list;
  readonly bytes = (): Buffer => (this.encoded ??= encodeCommands(this.list));

  /** Leaves out the commands that have a refusal. */
  refuse(refusals: GrowthRefusals['byCommand']): void {
    this.refusals = refusals;
    this.list = this.list.filter((_, at) => !refusals[at]);
  }

  /** Returns the outcome of each valid item, given those of `list`. */
  outcomesOf(written: readonly Outcome[]): readonly Outcome[] {
    let next = 0;
    const planned = this.refusals?.map((refusal) => refusal ?? (written[next++] as Outcome)) ?? written;
    return this.plan?.outcomesOf(planned) ?? planned;
  }
}

/** Checks the permissions of writes of one form. Only packed rows, which come alone, and items may have to wait. */
export function authorize(ledger: Ledger, writes: Writes, context: CallContext): Promise<void> | undefined {
  if (writes[0] instanceof ItemsWrite) return authorizeItems(ledger, writes as ItemsWrite[], context);
  return writes.map((one) => one.authorize?.())[0];
}

/** Gives each call the commands that it may write, or its denial. The calls share their lookups. */
async function authorizeItems(ledger: Ledger, calls: readonly ItemsWrite[], context: CallContext): Promise<void> {
  const state = knownState(ledger, context.budget, () => accountNamesOf(calls.flatMap(({ items }) => items)));
  const [{ access }, asked] = [context, calls.map((call) => call.asked)];
  const authorized = asked[1]
    ? await permit.authorizeCalls(access, asked, state)
    : [await permit.authorizeWrites(access, asked[0]!, state)];
  const permitted = authorized.map((commands) => (commands instanceof Error ? [] : commands));
  const planning = planRefunds(ledger, permitted, context);
  const plans = planning && (await planning);
  calls.forEach((call, i) => {
    call.denial = authorized[i] instanceof Error ? authorized[i] : undefined;
    call.plan = plans?.[i];
    call.list = call.plan?.commands ?? permitted[i]!;
  });
}

/** The smallest scale among the first `count` ledgers, which never change. */
const smallestScales = new WeakMap<Ledger, { scale: number; count: number }>();

/** Whether the transfers are certainly permitted and valid in every ledger. If not, their items explain any refusal. */
export function mayStayTranscoded(ledger: Ledger, transfers: TranscodedTransfers, access: Access): boolean {
  const [{ reader }, known] = [ledger, smallestScales.get(ledger) ?? { scale: Infinity, count: 0 }];
  if (known.count === 0) smallestScales.set(ledger, known);
  for (let next; (next = reader.ledgerByNumber(known.count + 1)); known.count++)
    known.scale = Math.min(known.scale, next.scale);
  // While memory is short, each transfer has to be looked at.
  const isValid = transfers.places <= known.scale && reader.dedupAgeMs() === 0 && !ledger.memoryShortage();
  return isValid && permits(ledger, transfers, access);
}

function permits({ partitionCount, reader }: Ledger, transfers: TranscodedTransfers, { grants }: Access): boolean {
  if (grants.allowsAll('transfer') && (!transfers.hasConditions || grants.allowsAll('read'))) return true;
  // With several partitions, the accounts may have to be fetched from other nodes.
  return partitionCount === 1 && transfers.everyUse((...use) => permit.allowsExistingAccount(grants, reader, ...use));
}

/** `mayStayTranscoded` must have returned true in the current synchronous task. */
export function transcodedWrite(ledger: Ledger, transfers: TranscodedTransfers, { access }: CallContext): CallWrite {
  const [{ count, records }, checkedGrants] = [transfers, access.grants];
  const check = (): undefined => {
    if (access.grants !== checkedGrants && !permits(ledger, transfers, access))
      throw new RefusedError('POLICY_CHANGED', 'The policy changed during the call. Ask again.');
  };
  const [bytes, commands] = [() => records, () => decodeCommands(records)];
  const destination = ledger.partitionCount === 1 ? 0 : undefined;
  return { form: 'records', field: 'transfers', count, destination, bytes, commands, authorize: check };
}

/** @param rows packed rows whose format and size have been validated */
export function rowsWrite(ledger: Ledger, rows: Buffer, { access, budget }: CallContext): CallWrite {
  const count = rows.length / PACKED_ROW_BYTES;
  const commands = (): Command[] => Array.from({ length: count }, (_, i) => transferAt(rows, i));
  const check = (): Promise<void> => permit.authorizeRows(access, rows, knownState(ledger, budget));
  return { form: 'rows', count, destination: undefined, bytes: () => rows, commands, authorize: check };
}

/** Returns the outcome of every item, given the outcomes of the items that passed validation. */
export function mergeOutcomes(items: Items, outcomes: readonly Outcome[], field: string): Submitted['outcomes'] {
  let next = 0;
  return items.map((item) => {
    if (item instanceof ItemError) return item;
    const outcome = outcomes[next++] as Outcome;
    if (!('result' in outcome)) return new ItemError(outcome, field);
    if (outcome.condition === undefined || !('conditions' in item)) return outcome;
    return withFailedCondition(outcome, item.conditions);
  });
}

/** Rejects with the item's error, or with PERMISSION_DENIED if that would reveal an account that the caller may not use. */
export async function refuseItem(ledger: Ledger, item: ItemError, { access, budget }: CallContext): Promise<never> {
  await permit.authorizeWrites(access, writesOfItems([item]), knownState(ledger, budget));
  throw errorForResult(item.info, item.field);
}

/** Returns the writes and account lookups that must be authorized for these items. */
export function writesOfItems(items: Items): permit.Writes {
  const isCommand = (item: Command | ItemError): item is Command => !(item instanceof ItemError);
  if (items.every(isCommand)) return { commands: items, lookedUp: [] };
  const lookedUp = items.flatMap((item) => (item instanceof ItemError ? item.lookedUp : []));
  return { commands: items.filter(isCommand), lookedUp };
}

/**
 * Returns the state in which authorization looks up the accounts of a write.
 * @param names returns all accounts of the write, if they are known. The state then waits for no other partitions
 */
export function knownState(ledger: Ledger, budget: Budget, names?: () => Names): permit.AuthorizationState {
  const readCurrent: permit.AuthorizationState['readCurrent'] = async (read) => {
    const known = names?.();
    return (await readAt(known ? ledger.ofSettings(known) : ledger, { level: 'LINEARIZABLE' }, budget, read)).value;
  };
  return {
    lookUp: (read) => ledger.lookUp(remainingWorkMs(budget), read),
    prefetch: (touch) => ledger.prefetch(touch),
    catchUp: () => (names && ledger.reader.placesIds() ? readCurrent(() => undefined) : catchUp(ledger, budget)),
    readCurrent,
  };
}

/** Returns undefined unless all items are payments that name all of their accounts. */
function accountNamesOf(items: Items): Names {
  const isPayment = (item: Command | ItemError): item is Command =>
    !(item instanceof ItemError) && (item.kind === 'transfer' || item.kind === 'split');
  const accounts = items.every(isPayment) ? accessOf(items).accounts.map(({ account }) => account) : undefined;
  return accounts?.every((account) => 'name' in account) ? accounts.map(({ name }) => name) : undefined;
}

export function checkCount(count: number, limits: Limits, field: string): void {
  if (count === 0) throw invalid(field, 'BATCH_EMPTY', 'A batch must have at least one item.');
  if (count <= limits.batchItems) return;
  throw invalid(field, 'BATCH_TOO_LARGE', `The batch has ${count} items; at most ${limits.batchItems} are allowed.`);
}

export function checkBytes(bytes: number, limits: Limits, field: string): void {
  // The 64 extra bytes allow for the chunk's framing around a single record of maximum size.
  if (bytes <= limits.batchBytes + 64) return;
  const message = `The batch takes ${bytes} bytes in the log; at most ${limits.batchBytes} are allowed. Send it in parts.`;
  throw invalid(field, 'BATCH_TOO_LARGE', message);
}

/** Throws INVALID_ARGUMENT if the record exceeds the limits. */
export function checkProduced({ value, key, idempotencyKey, producer }: ProducedRecord, limits: Limits): void {
  if (value.length > limits.recordBytes)
    throw invalid('record.value', 'RECORD_TOO_LARGE', tooLong('value', value, limits.recordBytes));
  if (key.length > RECORD_KEY_MAX_BYTES)
    throw invalid('record.key', 'RECORD_KEY_TOO_LONG', tooLong('key', key, RECORD_KEY_MAX_BYTES));
  if (Buffer.byteLength(idempotencyKey) > IDEMPOTENCY_KEY_MAX_BYTES) {
    const message = `An idempotency key has at most ${IDEMPOTENCY_KEY_MAX_BYTES} bytes.`;
    throw invalid('idempotency_key', 'IDEMPOTENCY_KEY_TOO_LONG', message);
  }
  if (producer && idempotencyKey !== '')
    throw invalid('idempotency_key', 'PRODUCER_INVALID', 'A record has a producer id or an idempotency key, not both.');
}

function tooLong(name: string, { length }: Buffer, limit: number): string {
  return `The ${name} has ${length} bytes; at most ${limit} are allowed.`;
}

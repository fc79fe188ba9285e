/**
 * A split is a transaction whose transfers are computed from balances by the state machine. These transfers are called
 * legs. A split is either a send, or a post, void or reversal of a whole transaction.
 *
 * Offsets are assigned before a batch is applied, so a split reserves as many consecutive records as it could possibly
 * need. Each record has the id for one leg, and the first record also has the request. The state machine turns the
 * first records into an ordinary transaction and leaves the rest unused. The outcome of each leg says which accounts
 * were chosen, so readers of the log can rebuild the transfer (see leg-records.ts) and need to know nothing about
 * splits.
 */
import { type ReferringCommand, type StartCrossTransferCommand, type TransferCommand } from '../commands/commands';
import { type Condition } from '../commands/conditions';
import { type TransferId } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { TransferFlag } from '../codecs/transfer-fields';
import {
  type Cover,
  type FollowUp,
  type Send,
  type Settlement,
  type SplitRequest,
  type Target,
} from '../commands/split-command';

export type * from '../commands/split-command';

export const MAX_SOURCES = 32;
export const MAX_DESTINATIONS = 250;
/** Under rules version 8: the most legs of a send with grants in which each source pays each destination. */
export const MAX_PROPORTIONAL_LEGS = 250;
/** Maximum number of transfers that one post, void or reversal of a transaction can refer to, and that a send can make. */
export const MAX_TARGETS = 1_000;
const RELEASE_SELECTORS = { first: 0x8000, end: 0xa000 };

/** Maximum number of grants whose owners can pay for them in one split. */
export const MAX_COVERS = 256;
/** The selectors of sources and targets are smaller. */
export const FIRST_COVER_SELECTOR = 0xf000;

/** A transfer that the state machine has computed. */
export interface Leg {
  /** A 16-bit number that selects the leg's accounts; see `sendLegSelector` and `targetLegSelector`. */
  readonly selector: number;
  /** Minor units. */
  readonly amount: bigint;
}

export function sendLegSelector(source: number, destination: number): number {
  return source * 256 + destination;
}

/**
 * Encodes the index of a target and a flag in one number.
 * @param voids true if the target's whole hold is voided, although the request has an amount or a share. This happens if
 * the hold's share of a post is zero, and from rules version 7 on if a void takes everything that is left.
 */
export function targetLegSelector(target: number, voids = false): number {
  return target * 2 + (voids ? 1 : 0);
}

export function coverLegSelector(cover: number): number {
  return FIRST_COVER_SELECTOR + cover;
}

/** Returns the cover whose owner pays in a leg, or undefined for any other leg. */
export function coverOfLeg<C extends Cover>(
  { covers }: { covers?: readonly C[] | undefined },
  leg: Leg,
): C | undefined {
  return leg.selector < FIRST_COVER_SELECTOR ? undefined : covers?.[leg.selector - FIRST_COVER_SELECTOR];
}

/** In a settlement, a leg that ends a hold has this number added to its `targetLegSelector`. No source reaches it. */
export const FIRST_HOLD_SELECTOR = 0xf800;

export function settlementOf(order: Send | FollowUp): Settlement | undefined {
  return order.action === 'send' ? order.settles : undefined;
}

/** Selects the leg of a reversal that releases a part of this one of its `listedHolds`. */
export function releaseLegSelector(hold: number): number {
  return RELEASE_SELECTORS.first + hold;
}

export function isReleaseLeg(selector: number): boolean {
  return selector >= RELEASE_SELECTORS.first && selector < RELEASE_SELECTORS.end;
}

/** Returns the transfer that a leg refers to. A retry may lack it. */
export function targetOfLeg<Transfer, Hold>(
  order: { readonly targets: readonly Transfer[]; readonly listedHolds?: readonly Hold[] },
  selector: number,
): Transfer | Hold | undefined {
  return isReleaseLeg(selector)
    ? order.listedHolds?.[selector - RELEASE_SELECTORS.first]
    : order.targets[selector >>> 1];
}

/** Returns the holds that a reversal may release. */
export function releasableHoldsOf({ listedHolds = [] }: FollowUp): Pick<Target, 'id' | 'debit' | 'credit'>[] {
  return listedHolds.flatMap(({ id, debit, credit }) => (debit && credit ? { id, debit, credit } : []));
}

/**
 * Returns how many records a split must reserve.
 * @param isWide false for rules version 8, under which a send with grants has fewer
 */
export function maxLegsOf(order: Send | FollowUp, isWide = true): number {
  const covers = order.covers?.length ?? 0;
  const holds = settlementOf(order)?.targets.length;
  if (holds !== undefined) return Math.min(holds + maxOwnLegsOf(order, MAX_TARGETS) + covers, MAX_TARGETS);
  return maxOwnLegsOf(order, isWide ? MAX_TARGETS - covers : MAX_PROPORTIONAL_LEGS) + covers;
}

function maxOwnLegsOf(order: Send | FollowUp, maxPairs: number): number {
  if (order.action !== 'send') return (order.isSingle ? 1 : order.targets.length) + releasableHoldsOf(order).length;
  const { sources, destinations } = order;
  const inOrder = sources.length + destinations.length - 1;
  if (!spendsGrants(order)) return inOrder;
  return Math.max(inOrder, Math.min(sources.length * destinations.length, maxPairs));
}

export function spendsGrants({ sources }: Send): boolean {
  return sources.some(({ grants }) => grants);
}

/** Returns the names of the accounts that may pay. */
export function payersOf(order: Send | FollowUp): readonly string[] {
  const payers = order.action === 'send' ? afterHolds(order, 'debit', order.sources) : namedPayersOf(order);
  return order.covers ? [...payers, ...order.covers.map(({ owner }) => owner)] : payers;
}

/** Like `payersOf`, but without the grants and owners that the node has listed. */
export function namedPayersOf(order: Send | FollowUp): readonly string[] {
  return order.action === 'send'
    ? afterHolds(
        order,
        'debit',
        order.sources.filter(({ isListed }) => !isListed),
      )
    : order.targets.map(({ debit }) => debit);
}

/** Returns the names of the accounts that may be paid. */
export function payeesOf(order: Send | FollowUp): readonly string[] {
  return order.action === 'send'
    ? afterHolds(order, 'credit', order.destinations)
    : [...order.targets, ...releasableHoldsOf(order)].map(({ credit }) => credit);
}

/** Returns the names of a send's parties, after those of the holds that it settles. */
function afterHolds({ settles }: Send, side: 'debit' | 'credit', parties: readonly { account: string }[]): string[] {
  const names = parties.map(({ account }) => account);
  return settles ? [...settles.targets.map((target) => target[side]), ...names] : names;
}

/**
 * Returns the conditions to check for a split that has no legs. A stale version explains a lack of funds, so it takes
 * precedence over that refusal, but over no other.
 */
export function conditionsWithoutLegs(conditions: readonly Condition[], result: ResultCode): readonly Condition[] {
  if (result === ResultCode.OK) return conditions;
  return result === ResultCode.INSUFFICIENT_FUNDS ? conditions.filter(({ test }) => test === 'version') : [];
}

/** The record that a leg occupies, and the number of legs. */
export interface LegPosition {
  readonly id: TransferId;
  readonly index: number;
  readonly size: number;
}

export type LegCommand = TransferCommand | ReferringCommand | StartCrossTransferCommand;

/** Returns the ordinary command that a leg stands for. */
export function legCommand(
  request: SplitRequest,
  leg: Leg,
  position: LegPosition,
  conditions?: readonly Condition[],
): LegCommand {
  const { order, partitions } = request;
  const transfer = legTransfer(request, leg, position, conditions);
  if (partitions === undefined) return transfer;
  const to = partitions.to[order.action === 'send' ? leg.selector % 256 : leg.selector >>> 1] ?? 0;
  return { kind: 'start_crossing', transfer, from: partitions.from, to };
}

export function legTransfer(
  request: SplitRequest,
  leg: Leg,
  position: LegPosition,
  conditions?: readonly Condition[],
): StartCrossTransferCommand['transfer'] {
  const { force, returnBalances } = request;
  const settles = leg.selector >= FIRST_HOLD_SELECTOR ? settlementOf(request.order) : undefined;
  if (settles) {
    const holdLeg = { selector: leg.selector - FIRST_HOLD_SELECTOR, amount: leg.amount };
    const { id, amount, ledger, code, userData, metadata, effectiveTime, labels } = request;
    const details = { id, amount, ledger, code, userData, metadata, effectiveTime, labels, returnBalances };
    return legTransfer({ order: settles, conditions: [], ...details }, holdLeg, position, conditions);
  }
  const transfer = legWithoutControls(request, leg, position, conditions);
  return force || returnBalances ? { ...transfer, force, returnBalances } : transfer;
}

function legWithoutControls(
  { id: transaction, order, amount: requested, ledger, code, userData, metadata, effectiveTime, labels }: SplitRequest,
  { selector, amount: minor }: Leg,
  { id, index, size }: LegPosition,
  conditions?: readonly Condition[],
): StartCrossTransferCommand['transfer'] {
  const group = { id: transaction, index, size };
  const cover = order.covers && coverOfLeg(order, { selector, amount: minor });
  if (cover || order.action === 'send') {
    const send = cover ? undefined : (order as Send);
    const debit = { name: cover?.owner ?? send?.sources[selector >>> 8]?.account ?? '' };
    const credit = { name: cover?.grant ?? send?.destinations[selector % 256]?.account ?? '' };
    return {
      kind: 'transfer',
      id,
      debit,
      credit,
      amount: { minor },
      ledger,
      code,
      userData,
      metadata,
      effectiveTime,
      labels,
      conditions,
      group,
      flags: send?.isPending ? TransferFlag.PENDING : 0,
      timeoutMs: send?.timeoutMs || undefined,
    };
  }
  const target = targetOfLeg(order, selector);
  const { action, hasAmount, keepRest } = targetChangeOf(order, requested, selector);
  return {
    kind: 'refer',
    action,
    id: hasIdOfRequest(order, selector) ? transaction : id,
    to: target?.id ?? id,
    debit: { name: target?.debit ?? '' },
    credit: { name: target?.credit ?? '' },
    amount: hasAmount ? { minor } : undefined,
    keepRest,
    ledger,
    code,
    userData,
    metadata,
    effectiveTime,
    labels,
    conditions,
    group,
  };
}

/** The caller has asked for the reversal of one transfer, and finds it under the id that it has given. */
export function hasIdOfRequest({ isSingle }: FollowUp, selector: number): boolean {
  return isSingle === true && !isReleaseLeg(selector);
}

/** What a leg does to its target. */
interface TargetChange {
  readonly action: FollowUp['action'];
  /** False if the leg voids the whole hold. */
  readonly hasAmount: boolean;
  readonly keepRest: boolean;
}

/** @param requested the amount of the whole request */
export function targetChangeOf(order: FollowUp, requested: string | undefined, selector: number): TargetChange {
  if (isReleaseLeg(selector)) return { action: 'void', hasAmount: true, keepRest: true };
  const action = selector % 2 === 1 ? 'void' : order.action;
  const voidsAll = selector % 2 === 1 || (action === 'void' && (requested ?? order.share) === undefined);
  return { action, hasAmount: !voidsAll, keepRest: !voidsAll && (action === 'void' || order.keepRest) };
}

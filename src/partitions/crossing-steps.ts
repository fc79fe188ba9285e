/**
 * Builds the follow-up records and the final outcome of a cross-partition transfer that has started; see
 * cross-transfer.ts.
 */
import { u128ToBytes } from '../ledger/commands/amounts';
import {
  type ReserveCrossingCommand,
  type ResolveCrossingCommand,
  type SettleCrossingCommand,
} from '../ledger/commands/commands';
import { decodeOutcomeRow, OutcomeFlag } from '../ledger/commands/outcome-row';
import { ResultCode, resultName } from '../ledger/commands/result-codes';
import { type CrossingView } from '../ledger/crossing-views';
import { invariant } from '../ledger/invariant';

/** Identifies the transfer in the payee's partition. */
type Place = Pick<SettleCrossingCommand, 'from' | 'start' | 'oldest'>;

const HOLD_EFFECTS = OutcomeFlag.POSTS | OutcomeFlag.POSTS_PART | OutcomeFlag.RELEASES;
/** Byte offset of the amount in an outcome row. */
export const AMOUNT_AT = 32;

export function endsHold({ kind }: CrossingView): boolean {
  return kind === 'post' || kind === 'void' || kind === 'expiry';
}

/**
 * Whether the payee's partition settles its side as soon as it has checked the payee. A transfer in a transaction has
 * to wait for the others. The end of a hold is decided by the payer's partition alone.
 */
export function settlesAtOnce(crossing: CrossingView): boolean {
  return (
    crossing.group === undefined &&
    crossing.spread === undefined &&
    crossing.decision === undefined &&
    !endsHold(crossing)
  );
}

/**
 * Builds the `reserve` record. A transfer that ends a hold has none, because the hold already reserved the amount at
 * the payee.
 */
export function reservationOf(crossing: CrossingView, place: Place): ReserveCrossingCommand {
  const { to, transfer, ledger, scale, amount, subject } = crossing;
  invariant(transfer !== undefined, 'Only the expiry of a hold has no transfer, and it needs no reservation.');
  const settles = settlesAtOnce(crossing);
  return { kind: 'reserve_crossing', ...place, to, transfer, ledger, scale, amount, subject, settles };
}

/**
 * Builds the record that settles the payee's side. Returns undefined for a refused attempt to end a hold, which the
 * payee's partition never saw.
 */
export function settlementOf(
  crossing: CrossingView,
  place: Place,
  posts: boolean,
): SettleCrossingCommand | ResolveCrossingCommand | undefined {
  if (!endsHold(crossing)) return { kind: 'settle_crossing', ...place, posts };
  const { kind, transfer, heldSince: hold, subject } = crossing;
  const amount = kind === 'post' ? crossing.amount : 0n;
  return posts ? { kind: 'resolve_crossing', ...place, hold, amount, transfer, subject } : undefined;
}

/** @throws Error if the payee's partition does not know the transfer that it was told to settle */
export function assertSettled(
  { outcome }: { readonly outcome: Buffer },
  { from, start, to, posts }: Pick<Place, 'from' | 'start'> & { readonly to: number; readonly posts: boolean },
): void {
  const { result } = decodeOutcomeRow(outcome);
  if (result === ResultCode.OK) return;
  throw new Error(
    `Partition ${to} should ${posts ? 'post' : 'release'} transfer ${start} of partition ${from}, ` +
      `but answered ${resultName(result)}: one of the two has lost records.`,
  );
}

/**
 * Converts the outcome of the decision into the transfer's outcome. Only a pending transfer reports a hold to its
 * caller; the amount was put on hold when the transfer started.
 */
export function answerOf(crossing: CrossingView, decided: Buffer): Buffer {
  const answer = Buffer.from(decided);
  const isHeld = crossing.kind === 'pending' && decided.readUInt8(0) === (ResultCode.OK as number);
  if (isHeld) u128ToBytes(crossing.amount).copy(answer, AMOUNT_AT);
  const effect = isHeld ? OutcomeFlag.HOLDS : endsHold(crossing) ? decided.readUInt16LE(2) & HOLD_EFFECTS : 0;
  answer.writeUInt16LE(OutcomeFlag.ROW_IS_SET | effect, 2);
  return answer;
}

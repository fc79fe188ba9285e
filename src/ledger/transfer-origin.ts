/** What a stored transfer did when it was decided. Every later state gives the same answer, which events rely on. */
import { TransferFlag } from './codecs/transfer-fields';
import { type Labels } from './labels/labels';
import { allLabels } from './labels/labels-codec';
import { type PastLabels, labelsOfTransferAt } from './labels/stored-labels';
import { EndScope, HoldStatus } from './tables/hold-table';
import { type Tables } from './tables/tables';
import {
  HOLD_DECREASE_DETAIL,
  isLatePost,
  LATE_LEG_DETAIL,
  TRANSACTION_END_DETAIL,
  type TransferExtras,
  UNHELD_LEG_DETAIL,
} from './tables/transfer-extras';

/** How a post or a void was requested. */
export interface HoldRequest {
  readonly keepRest: boolean;
  /** Whether it ended its hold, or followed that end, in a request for the hold's whole transaction. */
  readonly wholeTransaction: boolean;
}

const WHOLE_TRANSACTION_DETAILS = [TRANSACTION_END_DETAIL, LATE_LEG_DETAIL, UNHELD_LEG_DETAIL];

export interface TransferOrigin {
  /** Its own and its inherited labels, without later changes. */
  readonly labels: Labels;
  /** Its labels at the time that the lookup has asked for, if they had been changed by then. */
  readonly changed?: PastLabels;
  /** Minor units that it put on hold and released. */
  readonly held: bigint;
  readonly released: bigint;
  /** Set once an expiry has released the hold of a pending transfer. A forced post afterwards does not unset it. */
  readonly hasExpired?: boolean;
  /** Set for a post or void, unless it has ended its hold under rules that did not record how. */
  readonly request?: HoldRequest;
}

export function originOf(tables: Tables, row: number, extras: TransferExtras, labelsAt?: number): TransferOrigin {
  const { transfers, holds } = tables;
  const changed = labelsAt === undefined ? undefined : labelsOfTransferAt(tables, row, labelsAt);
  const request = holdRequestOf(tables, row, extras);
  const origin = {
    labels: allLabels(extras.labels),
    held: 0n,
    released: 0n,
    ...(changed && { changed }),
    ...(request && { request }),
  };
  const [hold, flags] = [transfers.hold(row), transfers.transferFlags(row)];
  if (hold === 0) return origin;
  if ((flags & TransferFlag.PENDING) !== 0) {
    const held = (flags & TransferFlag.BALANCING) === 0 ? transfers.amount(row) : extras.moved;
    return { ...origin, held, hasExpired: holds.status(hold) === HoldStatus.EXPIRED };
  }
  if ((flags & TransferFlag.ADJUST) !== 0)
    return { ...origin, [extras.detail === HOLD_DECREASE_DETAIL ? 'released' : 'held']: extras.moved };
  if (isLatePost(extras.detail)) return origin;
  return { ...origin, released: holds.resolver(hold) === row ? holds.amount(hold) : transfers.amount(row) };
}

function holdRequestOf({ transfers, holds }: Tables, row: number, { detail }: TransferExtras): HoldRequest | undefined {
  const flags = transfers.transferFlags(row);
  if ((flags & (TransferFlag.POST | TransferFlag.VOID)) === 0) return undefined;
  const hold = transfers.hold(row);
  if (hold !== 0 && holds.resolver(hold) === row && holds.endScope(hold) === EndScope.UNKNOWN) return undefined;
  return {
    keepRest: (flags & TransferFlag.KEEP_REST) !== 0,
    wholeTransaction: WHOLE_TRANSACTION_DETAILS.includes(detail),
  };
}

/** `/api/v1/dev/clock`: lets a test move the clock of a `--dev` node forward. */
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { NodeError } from '../../../errors/node-error';
import { advanceSystemClock, isSystemClockMovable, systemClock } from '../../../platform/environment';
import { needsOnAllObjects } from '../../../security/permissions/call-permissions';
import { type Backend } from '../../../service/backend';
import { type Budget, deadlineOf } from '../../../service/deadline';
import { ApiError, invalid } from '../../../service/errors';
import { readAt } from '../../../service/ledger/reads';
import * as field from '../fields';
import { ok } from '../reply';
import { type BodyOf, requestBody } from '../request-body';
import { route } from '../route';
import { Microseconds } from '../schemas';

/** Leaves room for the longest hold, whose expiry must be a safe integer. */
const LATEST_MICROS = Date.UTC(2100, 0, 1) * 1_000;
const POLL_INTERVAL_MS = 20;

const ClockRequest = requestBody(undefined, { advance_ms: field.wholeNumber.optional(), to: field.time });

/** The route has no id, because it does not belong in the clients that are generated for real clusters. */
export const DEV_CLOCK_ROUTES = [
  route('POST /api/v1/dev/clock', {
    summary: 'Move the clock of a --dev node forward, and release the holds that have expired by then',
    permission: needsOnAllObjects('admin'),
    body: ClockRequest,
    responses: { 200: ['The new time.', z.object({ time: Microseconds })] },
    async handle({ body, budget }, { node }) {
      if (!isSystemClockMovable())
        throw new ApiError('NOT_FOUND', 'Only a node that was started with "ledger-node --dev" can move its clock.');
      const now = systemClock.wallMicros();
      const time = targetOf(body, now);
      advanceSystemClock(time - now);
      await untilHoldsAreReleased(node, time, budget);
      return ok({ time });
    },
  }),
];

function targetOf({ advance_ms: ms, to }: BodyOf<typeof ClockRequest>, now: number): number {
  if ((ms === undefined) === (to === '0')) throw invalid('advance_ms', 'JSON_INVALID', 'Give either advance_ms or to.');
  const time = ms === undefined ? Number(to) : now + ms * 1_000;
  if (time < now || time >= LATEST_MICROS) {
    const shown = new Date(now / 1_000).toISOString();
    throw invalid(
      ms === undefined ? 'to' : 'advance_ms',
      'JSON_INVALID',
      `The clock shows ${shown}. It moves only forward, and not beyond the year 2099.`,
    );
  }
  return time;
}

/** The leader releases holds in the background, but a test reads the balances right after this request. */
async function untilHoldsAreReleased({ ledger }: Backend, time: number, budget: Budget): Promise<void> {
  const deadline = deadlineOf(budget, performance);
  while (!deadline.hasPassed) {
    try {
      const next = await readAt(ledger, { level: 'LINEARIZABLE' }, budget, (reader) => reader.nextExpiry());
      if (next.value === undefined || next.value > time) return;
    } catch (error) {
      // A node that has just started is still opening its partitions.
      if (!(error instanceof NodeError && error.code === 'UNAVAILABLE')) throw error;
    }
    await sleep(POLL_INTERVAL_MS);
  }
  const message = 'The clock has moved, but some expired holds are not released yet. Advance it by 0 to wait longer.';
  throw new ApiError('DEADLINE', message);
}

/** Past balances are by posting time unless the user asks, so imported history would just look empty. */
import { LedgerError, type PointInTime } from '../../client';
import { type Session } from './session';
import { type PastPointFlags, pastPointOf } from './zoned-times';

type ReadBalance = (point: { at?: PointInTime; before?: PointInTime }) => Promise<{ readonly posted: string }>;

/**
 * Tells the user if the balance by effective time is another one.
 * @param posted the balance by posting time; undefined if the account was not open yet
 */
export async function noteEffectiveBalance(
  { output }: Session,
  flags: PastPointFlags,
  posted: string | undefined,
  read: ReadBalance,
): Promise<void> {
  const { point, options } = pastPointOf({ ...flags, by: 'effective' });
  // New transfers can change the balance at a future time between the two reads.
  if (flags.by === 'effective' || !point || !('time' in point) || point.time > Date.now() * 1000) return;
  try {
    const effective = (await read(options)).posted;
    if (posted === undefined ? Number(effective) !== 0 : effective !== posted)
      output.note(`This is by posting time. With --by effective, the balance is ${effective}.`);
  } catch (error) {
    // The question that the user asked has its answer.
    if (!(error instanceof LedgerError)) throw error;
  }
}

import type { NodeId } from '../core';
import type { Clock, Scheduler } from '../../platform/environment';

/**
 * For each byte by which the log grows, a peer may be sent this many extra bytes. To catch up, the peer must receive
 * data faster than the log grows.
 */
const LOG_GROWTH_FACTOR = 2;
const MS_PER_SECOND = 1_000;

interface Debt {
  bytes: number;
  /** The time at which `bytes` was last calculated. `logGrowthBytes` is the log growth at that time. */
  at: number;
  logGrowthBytes: number;
}

/**
 * Limits the rate at which log entries and snapshots are sent to a peer that is far behind. Without a limit, catching
 * up would take disk, network and CPU away from current writes. A peer is allowed `bytesPerSecond` plus twice the
 * growth of the log, so that it catches up under any load. Bytes sent beyond that allowance are the peer's debt.
 * Nothing more is sent to the peer until the debt is paid off.
 */
export class CatchUpThrottle {
  private readonly debts = new Map<NodeId, Debt>();
  private logGrowthBytes = 0;
  /** For each waiting peer, the index from which it needs entries. */
  private readonly waitingIndexByPeer = new Map<NodeId, number>();

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly scheduler: Pick<Scheduler, 'every'>,
    private readonly bytesPerSecond: number,
  ) {
    if (!(bytesPerSecond > 0))
      throw new RangeError(`The catch-up rate must be above 0 bytes per second, not ${bytesPerSecond}.`);
  }

  logGrew(bytes: number): void {
    this.logGrowthBytes += bytes;
  }

  sent(peer: NodeId, bytes: number): void {
    const debt = this.debtOf(peer);
    debt.bytes += bytes;
    this.debts.set(peer, debt);
  }

  /** Returns a promise that resolves when more may be sent to the peer, or undefined if more may be sent now. */
  untilAllowed(peer: NodeId): Promise<void> | undefined {
    const debt = this.debtOf(peer);
    if (debt.bytes === 0) {
      this.debts.delete(peer);
      return undefined;
    }
    const delayMs = Math.ceil((debt.bytes * MS_PER_SECOND) / this.bytesPerSecond);
    return new Promise((resolve) => {
      const cancel = this.scheduler.every(delayMs, () => {
        cancel();
        resolve();
      });
    });
  }

  /**
   * Calls `load` once, when more may be sent to the peer. If the peer is already waiting, this call only updates
   * `from`, since a second load would needlessly increase the peer's debt.
   * @returns a promise that resolves after `load` was called; undefined if `load` was called immediately or an earlier
   * call is still waiting
   */
  whenAllowed(peer: NodeId, from: number, load: (from: number) => void): Promise<void> | undefined {
    if (this.waitingIndexByPeer.has(peer)) {
      this.waitingIndexByPeer.set(peer, from);
      return undefined;
    }
    const untilAllowed = this.untilAllowed(peer);
    if (untilAllowed === undefined) {
      load(from);
      return undefined;
    }
    this.waitingIndexByPeer.set(peer, from);
    return untilAllowed.then(() => {
      const newestFromIndex = this.waitingIndexByPeer.get(peer) ?? from;
      this.waitingIndexByPeer.delete(peer);
      load(newestFromIndex);
    });
  }

  private debtOf(peer: NodeId): Debt {
    const at = this.clock.monotonicMs();
    const { logGrowthBytes } = this;
    const previousDebt = this.debts.get(peer);
    if (previousDebt === undefined) return { bytes: 0, at, logGrowthBytes };
    const paidBytes =
      ((at - previousDebt.at) * this.bytesPerSecond) / MS_PER_SECOND +
      LOG_GROWTH_FACTOR * (logGrowthBytes - previousDebt.logGrowthBytes);
    return { bytes: Math.max(0, previousDebt.bytes - paidBytes), at, logGrowthBytes };
  }
}

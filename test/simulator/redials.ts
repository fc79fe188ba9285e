import type { NodeId } from '../../src/raft/core';
import type { SeededRandom } from '../support/seeded-random';
import type { FaultCounts } from './fault-counts';
import type { Network } from './network';
import type { SimNode } from './sim-node';
import { MILLISECOND, type VirtualTime } from './virtual-time';

const FIRST_WAIT = 50 * MILLISECOND;
const MAX_DIALS = 6;

/**
 * Simulates what peers observe when a process is killed but its machine stays up: their connections break, and every
 * reconnect is refused until a new process listens. A machine that has lost power or is cut off does not refuse
 * connections.
 */
export class Redials {
  constructor(
    private readonly time: VirtualTime,
    private readonly network: Network,
    private readonly random: SeededRandom,
    private readonly counts: FaultCounts,
  ) {}

  processEnded(gone: SimNode, others: readonly SimNode[]): void {
    for (const other of others) if (other !== gone) this.dial(other, gone, gone.id, 0);
  }

  private dial(from: SimNode, gone: SimNode, id: NodeId, dials: number): void {
    const wait = dials === 0 ? 0 : FIRST_WAIT * 2 ** (dials - 1);
    this.time.after(wait / 2 + this.random.below(wait / 2 + MILLISECOND), () => {
      if (gone.life || !from.life) return;
      const answered = this.network.passes(from.name, gone.name) && this.network.passes(gone.name, from.name);
      if (answered) {
        this.counts.add('connection refused');
        from.refused(id);
      }
      if (dials + 1 < MAX_DIALS) this.dial(from, gone, id, dials + 1);
    });
  }
}

import type { EventLog } from '../platform/environment';
import { EntryKind } from '../raft/core';
import { ReplicaError } from '../raft/replica/errors';
import type { Replica } from '../raft/replica/replica';

const DEADLINE_MS = 10_000;
const NO_RECORDS = Buffer.alloc(0);

/**
 * Runs on the leader after an upgrade, and writes the empty batches that move finished rows of older rules to disk (see
 * TableCleanup). Only one is in flight, so requests are served in between.
 */
export class RowMigration {
  private isBusy = false;

  constructor(
    private readonly replica: Pick<Replica, 'isLeader' | 'submit'>,
    private readonly state: { readonly isMigrating: boolean },
    private readonly events: EventLog,
  ) {}

  /** Never rejects. After a failure, the next call or the next leader continues. */
  async run(): Promise<void> {
    const { replica, state, events } = this;
    const hasWork = (): boolean => replica.isLeader && state.isMigrating;
    if (this.isBusy || !hasWork()) return;
    this.isBusy = true;
    try {
      while (hasWork()) await replica.submit(EntryKind.system, NO_RECORDS, 0, DEADLINE_MS);
      if (!state.isMigrating) events.info({}, 'finished transactions of older rules no longer stay in memory');
    } catch (error) {
      if (error instanceof ReplicaError) events.debug({ reason: error.reason }, 'older rows were not migrated yet');
      else events.error({ err: error }, 'older rows were not migrated; trying again');
    } finally {
      this.isBusy = false;
    }
  }
}

/**
 * Ensures that the statements of one history query read rows that are recent enough. A server can lose committed rows in
 * a crash or a failover, so a position that was seen on one connection says nothing about another.
 */
import { type AsOf } from '../../ledger/history';
import { type ProjectorIdentity } from '../checkpoint';
import { type TextRow } from '../database';
import { HistoryNotReadyError, type RunStatement, type StatementGuard } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { readProjectedPosition } from './query-range';

export class PositionCheck implements StatementGuard {
  private checkedSession: object | undefined;
  private requiredIndex: number;

  constructor(
    private readonly owner: Pick<ProjectorIdentity, 'clusterId' | 'group'>,
    private readonly required: AsOf,
  ) {
    this.requiredIndex = required.index;
  }

  async before(session: object, rows: RunStatement): Promise<void> {
    if (session === this.checkedSession) return;
    const position = await readProjectedPosition({ rows }, this.owner.group, this.owner.clusterId);
    if (!position || position.index < this.requiredIndex || position.offset < this.required.offset) {
      throw new HistoryNotReadyError('the database lacks rows that the query needs');
    }
    this.checkedSession = session;
  }

  /** If a statement has read the checkpoint, the query's later statements rely on the rows up to that checkpoint. */
  after([row]: readonly TextRow[]): void {
    const index = row?.['raft_index'];
    if (index) this.requiredIndex = Math.max(this.requiredIndex, parseSafeInteger(index));
  }
}

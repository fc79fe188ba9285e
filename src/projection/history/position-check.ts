/**
 * Ensures that the statements of one history query read rows that are recent enough. A server can lose committed rows in
 * a crash or a failover, so a position that was seen on one connection says nothing about another.
 */
import { type AsOf } from '../../partitions/history';
import { type ProjectorIdentity } from '../checkpoint';
import { type TextRow } from '../database';
import { HistoryNotReadyError, type RunStatements, type StatementCall, type StatementGuard } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { CHECKPOINT_QUERY, positionIn } from './query-range';

export class PositionCheck implements StatementGuard {
  /** The horizon of the retired history after the last statement. */
  retiredBefore: number | undefined;
  private checkedSession: object | undefined;
  private requiredIndex: number;

  constructor(
    private readonly owner: Pick<ProjectorIdentity, 'clusterId' | 'group'>,
    private readonly required: AsOf,
  ) {
    this.requiredIndex = required.index;
  }

  async run(session: object, calls: readonly StatementCall[], run: RunStatements): ReturnType<RunStatements> {
    const isChecked = session === this.checkedSession;
    const check = { statement: CHECKPOINT_QUERY, parameters: [String(this.owner.group)] };
    // The last check shows that no part was removed before the statements read it.
    const results = await run([...(isChecked || calls[0]?.statement.readsCheckpoint ? [] : [check]), ...calls, check]);
    if (!isChecked) {
      const position = positionIn(results[0]?.[0], this.owner.clusterId);
      if (!position || position.index < this.requiredIndex || position.offset < this.required.offset)
        throw new HistoryNotReadyError('the database lacks rows that the query needs');
      this.checkedSession = session;
    }
    const retiredBefore = results.at(-1)?.[0]?.['retired_before'];
    if (retiredBefore) this.retiredBefore = Math.max(this.retiredBefore ?? 0, parseSafeInteger(retiredBefore));
    const answers = results.slice(-calls.length - 1, -1);
    for (const rows of answers) this.raiseRequirement(rows);
    return answers;
  }

  /** If a statement has read the checkpoint, the query's later statements rely on the rows up to that checkpoint. */
  private raiseRequirement([row]: readonly TextRow[]): void {
    const index = row?.['raft_index'];
    if (index) this.requiredIndex = Math.max(this.requiredIndex, parseSafeInteger(index));
  }
}

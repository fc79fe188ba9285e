import { type ChangeSetSupplier, type ProjectionSession } from '../../src/projection/session';
import { type ChangeSet } from '../../src/projection/rows/change-set';
import { type RandomHistory } from './random-history';

/** Supplies small change sets up to the commit index, in the way that the projector supplies large ones. */
export class PartFeed implements ChangeSetSupplier {
  commits = 0;
  private readonly session: ProjectionSession;

  constructor(
    session: ProjectionSession,
    private readonly history: RandomHistory,
    private readonly isBehind: boolean,
  ) {
    this.session = session;
  }

  backlog(): number {
    return this.isBehind ? this.history.state.nextOffset : 0;
  }

  async next(): Promise<ChangeSet | undefined> {
    const fold = this.session.begin();
    const { batches } = await this.history.fetch(fold.lastIndex + 1, 1_500);
    await this.session.add(fold, batches);
    return batches.length > 0 ? fold : undefined;
  }

  onCommitted(): void {
    this.commits++;
  }
}

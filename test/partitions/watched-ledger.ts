import { endingOfReason, UNAVAILABLE_RESULT } from '../../src/errors/endings';
import { NodeError } from '../../src/errors/node-error';
import { type Command } from '../../src/ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { type Outcome, type Written } from '../../src/partitions/ledger';
import { PartitionedLedger } from '../../src/partitions/ledger-partitions';
import { onlyAnswer } from '../../src/platform/answer';
import { idsOf, type NotDoneWrites, resultOf } from '../support/not-done-writes';

/** One call's attempt at its commands. */
class WatchedCall {
  hasCommitted = false;
  private readonly denials;

  constructor(writes: NotDoneWrites, commands: readonly Command[]) {
    this.denials = commands.map((command) => writes.begin(idsOf(command)));
  }

  /** The caller keeps the original promise, because a further step would change the order of concurrent writes. */
  endWith(outcomes: Promise<readonly Outcome[]>): void {
    const noteOutcome = (outcome: Outcome, i: number): void => {
      if (resultOf(outcome) === UNAVAILABLE_RESULT) this.denials[i]!(UNAVAILABLE_RESULT);
    };
    const noteError = (error: unknown): void => {
      // The APIs turn every error after a commit into an unknown outcome.
      if (this.hasCommitted || !(error instanceof NodeError)) return;
      if (endingOfReason(error.reason, error.code) === 'not done') for (const deny of this.denials) deny(error.reason);
    };
    outcomes.then((all) => all.forEach(noteOutcome), noteError);
  }
}

/** The real ledger, which also notes each write that it tells its caller to try again because nothing was done. */
export class WatchedLedger extends PartitionedLedger {
  constructor(options: ConstructorParameters<typeof PartitionedLedger>[0], writes: NotDoneWrites) {
    super(options);
    const submit = this.outbox.submit.bind(this.outbox);
    this.outbox.submit = (all, given) => {
      if (all[0]!.produced) return submit(all, given);
      const calls = all.map((write) => new WatchedCall(writes, write.commands()));
      const onCommit = (): void => {
        for (const call of calls) call.hasCommitted = true;
        given.onCommit?.();
      };
      const answers = submit(all, { ...given, onCommit });
      for (const [i, call] of calls.entries())
        call.endWith(answers.then((list) => onlyAnswer([list[i]!])).then(outcomesOf));
      return answers;
    };
  }
}

function outcomesOf({ outcomes, rows }: Written): readonly Outcome[] {
  if (!rows) return outcomes;
  return Array.from({ length: rows.length / OUTCOME_ROW_BYTES }, (_, i) =>
    decodeOutcomeRow(rows, i * OUTCOME_ROW_BYTES),
  );
}

import { decodeCommands } from '../../../src/ledger/codecs/command-codec';
import { iterateChunks } from '../../../src/log/chunk';
import { expectEqual, expectFacts, outcomeAt } from '../../ledger/long-history/agreement';
import { Model } from '../../ledger/model/model';
import { violated } from '../../simulator/violation';
import type { Partition } from './partition';
import { show } from './trace';

/** Compares the outcomes and the final state of a ledger's only partition with the model of the rules. */
export function expectModel({ leader, log }: Partition): void {
  const model = new Model();
  try {
    for (const { batch, payload, outcomes } of log) {
      const commands = iterateChunks(payload).flatMap(({ body }) => decodeCommands(body));
      for (const [i, expected] of model.applyAll(commands, batch.baseOffset, batch.time).entries())
        expectEqual(outcomeAt(outcomes, i), expected, () => `outcome ${i} of ${show(commands)}`);
    }
    expectFacts(leader.state.reader, model.facts);
  } catch (error) {
    violated('the rules of money', (error as Error).message);
  }
}

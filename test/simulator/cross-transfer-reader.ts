import type { SeededRandom } from '../support/seeded-random';
import { namesOf } from './cross-transfer-accounts';
import type { CrossTransferClientWorld } from './cross-transfer-client';
import { balanceOf } from './cross-transfer-history';
import { violated } from './violation';
import { MILLISECOND } from './virtual-time';

const DEADLINE_MS = 500;
const MAX_PAUSE_MS = 60;

/** Makes linearizable reads of one account or of all accounts on random nodes, while transfers cross partitions. */
export async function readBalances(
  world: CrossTransferClientWorld,
  random: SeededRandom,
  stopped: () => boolean,
): Promise<void> {
  const { accounts, history, nodes, requests } = world;
  const all = accounts.flatMap(namesOf);
  while (!stopped()) {
    await requests.time.sleep(random.below(MAX_PAUSE_MS * MILLISECOND));
    const names = random.chance(0.5) ? all : [all[random.below(all.length)]!];
    const node = nodes[random.below(nodes.length)]!;
    const check = history.reads.begin();
    const attempt = await requests.attempt(node, DEADLINE_MS + 50, async ({ service }) =>
      service.ledger
        .ofAccounts(names)
        .read(
          { level: 'LINEARIZABLE' },
          DEADLINE_MS,
          (reader) => new Map(names.map((name) => [name, balanceOf(reader, name)])),
        ),
    );
    const problem = attempt.kind === 'answer' ? check(attempt.value.value) : undefined;
    if (problem !== undefined) violated('reads show one state', `${node.name} says that ${problem}`);
  }
}

import { formatted, StorageKit } from '../group/storage-kit';
import { losePowerEverywhere, type Reference, type Scenario } from '../group/storage-crash-kit';
import type { NextBatch } from '../support/batch-chain';
import { accounts, copyRuns, newestRules, applyAndSettle, texts, transfers, WITH_RUNS } from './storage-with-runs';

const TIMEOUT_MS = 300_000;

/** Applies the batches and records them as acknowledged, so they must survive a crash. */
async function applyAndAcknowledge(kit: StorageKit, reference: Reference, ...batches: NextBatch[]): Promise<void> {
  await applyAndSettle(kit, ...batches);
  reference.acknowledge(kit);
}

async function leaderOf(reference: Reference): Promise<StorageKit> {
  const leader = await StorageKit.open(await formatted(), WITH_RUNS, reference);
  const own = reference.copy();
  await applyAndAcknowledge(
    leader,
    own,
    newestRules(),
    accounts(),
    transfers(0, 100),
    texts(0, 150),
    transfers(50, 100),
  );
  await leader.storage.snapshotter.take();
  return leader;
}

const scenarios: Record<string, Scenario> = {
  'writing runs, merging their indexes, snapshots that lean on them, and repeats of what is in them': {
    flags: WITH_RUNS,
    before: (kit, reference) =>
      applyAndAcknowledge(kit, reference, accounts(), transfers(0, 70), newestRules(), texts(0, 80)),
    run: async (kit, reference) => {
      await applyAndAcknowledge(kit, reference, texts(80, 50));
      await kit.storage.snapshotter.take();
      // This completes the fourth run, whose index is merged with the other three.
      await applyAndAcknowledge(kit, reference, transfers(200, 60), transfers(0, 20), texts(10, 20));
      expect(kit.storage.ids.spillStore.indexList).toHaveLength(1);
      await kit.storage.snapshotter.take();
      await applyAndAcknowledge(kit, reference, transfers(90, 20));
    },
  },

  'a start over snapshots and runs that are there, whose indexes are not': {
    flags: WITH_RUNS,
    before: async (kit, reference) => {
      await applyAndAcknowledge(kit, reference, newestRules(), accounts(), texts(0, 150));
      await kit.storage.snapshotter.take();
      for (const file of kit.files.namesIn('/node/groups/0/ids')) {
        if (file.endsWith('.index')) await kit.files.unlink(`/node/groups/0/ids/${file}`);
      }
      await kit.files.syncDirectory('/node/groups/0/ids');
    },
    run: (kit, reference) => applyAndAcknowledge(kit, reference, texts(140, 20)),
  },

  'taking over the runs of a leader, and installing its snapshot': {
    flags: WITH_RUNS,
    before: (kit, reference) => applyAndAcknowledge(kit, reference, newestRules(), accounts(), transfers(0, 100)),
    run: async (kit, reference) => {
      const leader = await leaderOf(reference);
      await copyRuns(leader, kit, 5_000);
      await kit.install(await leader.newestSnapshot(), 8_192);
      reference.acknowledge(kit);
      await applyAndAcknowledge(kit, reference, transfers(200, 60));
      await leader.close();
    },
  },
};

describe.each(Object.keys(scenarios))('%s', (name) => {
  test(
    'survives a loss of power at every operation',
    async () => {
      expect(await losePowerEverywhere(scenarios[name] as Scenario)).toBeGreaterThan(30);
    },
    TIMEOUT_MS,
  );
});

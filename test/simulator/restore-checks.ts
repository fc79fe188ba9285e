import { type GroupPort, type SubmitRequest } from '../../src/group/node-port';
import { Coordinator } from '../../src/partitions/coordinator/coordinator';
import { PartitionSet } from '../../src/partitions/partition-set';
import { firstRulesOf } from '../../src/group/ledger-machine';
import { decodeRulesVersion, decodeSwitchFacts } from '../../src/ledger/rules-versions';
import { LedgerState } from '../../src/ledger/state';
import { BatchKind, payloadOf, readHeader } from '../../src/log/batch';
import { consistentCut, dependentEntry, type PartitionLog } from '../../src/partitions/consistent-cut';
import type { CrossTransferPartition } from '../../src/partitions/cross/cross-transfer';
import { CrossTransferDriver } from '../../src/partitions/cross/cross-transfer-driver';
import { LegacyRuns } from '../../src/partitions/legacy/legacy-runs';
import type { SeededRandom } from '../support/seeded-random';
import { areSettled, expectPartitionsAgree } from './cross-transfer-checks';
import { NEW_RULES } from './sim-rules';
import { violated } from './violation';
import { MILLISECOND, SECOND, VirtualTime } from './virtual-time';
import { COORDINATOR_VERSION } from '../../src/ledger/commands/versions';

const SETTLING_MICROS = 10 * SECOND;

/**
 * Checks that a restore neither creates nor loses money. It truncates each partition's log at a random point, as on a
 * lagging node, cuts the logs as a backup does, and lets the drivers of a new cluster finish the transfers that were in
 * flight.
 * @param logs all committed batches of each partition
 */
export async function expectRestorable(logs: readonly (readonly Buffer[])[], random: SeededRandom): Promise<void> {
  const ends = consistentCut(logs.map((batches) => logOf(batches.slice(0, 1 + random.below(batches.length)))));
  const partitions = logs.map(
    (batches, number) => new RestoredPartition(number, batches.slice(0, ends[number]!.lastIndex)),
  );
  // Partition 0 may be cut before it switched to rules that have cross-partition transfers. Its leader then does that.
  const first = partitions[0]!.state;
  if (first.rulesVersion < firstRulesOf(1)) first.switchRules(firstRulesOf(1));
  // The leaders of the other partitions follow partition 0 to its rules.
  if (first.rulesVersion >= COORDINATOR_VERSION)
    for (const { state } of partitions) state.switchRules(first.rulesVersion);
  const readers = partitions.map(({ state }) => state.reader);
  const time = new VirtualTime();
  const errors: unknown[] = [];
  const ignore = (): void => undefined;
  const clock = {
    now: () => time.now / MILLISECOND,
    after: (ms: number, task: () => void) => time.after(ms * MILLISECOND, task),
  };
  const events = {
    debug: ignore,
    info: ignore,
    warn: ignore,
    error: (fields: Record<string, unknown>) => void errors.push(fields['err']),
  };
  const port = (number: number) => partitions[number]!.port;
  const source = { partitionCount: logs.length, clusterId: '', port, reader: (number: number) => readers[number]! };
  new Coordinator({ partitions: new PartitionSet(source, clock), port, isLeader: () => true, events }).start();

  for (const [partition, reader] of readers.entries()) {
    new CrossTransferDriver({
      partition,
      olderSteps: LegacyRuns,
      ledger: () => reader,
      partitionAt: (other) => partitions[other]!,
      isLeader: () => true,
      time: clock,
      events,
    }).start();
  }
  while (!areSettled(readers) && time.now < SETTLING_MICROS && errors.length === 0) await time.step();
  if (errors.length > 0) violated('restore', `a restored partition cannot go on: ${String(errors[0])}`);
  if (!areSettled(readers)) violated('restore', 'the restored partitions do not finish their transfers');
  expectPartitionsAgree(readers, 'restored partition');
}

function logOf(batches: readonly Buffer[]): PartitionLog {
  const headers = batches.map((batch) => readHeader(batch));
  const last = headers.findLast(({ kind }) => kind === BatchKind.Records);
  const following = batches.flatMap((batch) => dependentEntry(batch) ?? []);
  return { lastIndex: batches.length, nextOffset: last ? last.baseOffset + last.count : 0, dependents: following };
}

/**
 * The state of a partition after a restore. It commits immediately, because only the rules and the drivers are tested
 * here.
 */
class RestoredPartition implements CrossTransferPartition {
  readonly state = new LedgerState();
  readonly port = {
    submit: ({ chunk, count }: SubmitRequest) => this.submit(chunk, count),
    barrier: () => Promise.resolve(),
    tokenFor: () => '',
  } as unknown as GroupPort;
  private index: number;
  private time = 0;

  constructor(number: number, batches: readonly Buffer[]) {
    this.index = batches.length;
    this.state.switchRules(firstRulesOf(number));
    for (const batch of batches) {
      const { kind, time, baseOffset, count } = readHeader(batch);
      const payload = payloadOf(batch);
      this.time = time;
      if (kind === BatchKind.Version) this.state.switchRules(decodeRulesVersion(payload), decodeSwitchFacts(payload));
      if (kind === BatchKind.System) NEW_RULES.apply(this.state, { time, baseOffset, kind: 'system' }, payload);
      if (kind === BatchKind.Records)
        NEW_RULES.apply(this.state, { time, baseOffset, kind: 'records', count }, payload);
    }
  }

  submit(chunk: Buffer, count: number): ReturnType<CrossTransferPartition['submit']> {
    this.index += 1;
    this.time += MILLISECOND;
    const { index, time, state } = this;
    const batch = { time, baseOffset: state.nextOffset, kind: 'records', count } as const;
    const outcomes = Buffer.from(NEW_RULES.apply(state, batch, chunk));
    return Promise.resolve({ outcomes, index, baseOffset: batch.baseOffset });
  }
}

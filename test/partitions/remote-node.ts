import { type GroupPort } from '../../src/group/node-port';
import { QueryReader } from '../../src/group/queries/query-reader';
import { runScript, type Script } from '../../src/group/queries/state-queries';
import { PartitionedLedger } from '../../src/partitions/ledger-partitions';
import { type InMemoryPartitions } from './in-memory-partitions';

/** Returns the ledger of a node that holds only partition 0. It cannot record a cut, so it must read idle partitions. */
export function remoteNodeOf(
  { groups, ledger }: InMemoryPartitions,
  holdsAll = (): boolean => false,
): PartitionedLedger {
  const ports = groups.map((group, partition): GroupPort => {
    const machine = { reader: group.reader, runDryRun: group['state'].dryRunSteps.bind(group['state']) };
    const call = async (name: string, [script]: [Script]): Promise<unknown> => {
      expect(name).toBe('ask');
      return runScript(machine, script, { ...group.position(), time: group['time'] + 1_000 });
    };
    const answer = (): never => {
      throw new Error(`Partition ${partition} is not on this node.`);
    };
    const absent = new QueryReader(
      partition,
      { answer, rulesVersion: () => group.reader.rulesVersion() },
      () => groups[0]!.reader,
    );
    return Object.create(ledger.partition(partition), {
      reader: { get: () => (partition === 0 || holdsAll() ? group.reader : absent) },
      withReplica: { value: (ms: number, work: (replica: typeof call, ms: number) => unknown) => work(call, ms) },
    });
  });
  const { history, readRows, beginDryRun } = ledger;
  const source = {
    partitionCount: groups.length,
    clusterId: groups[0]!.info.clusterId,
    get holdsAll() {
      return holdsAll();
    },
    holds: (partition: number) => partition === 0 || holdsAll(),
    hasLedgers: (partition: number) => groups[partition]!.reader.ledgers().length > 0,
    port: (partition: number) => ports[partition]!,
    reader: (partition: number) => ports[partition]!.reader,
  };
  return new PartitionedLedger({ source, history, readRows, beginDryRun });
}

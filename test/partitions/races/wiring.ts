/** Everything that the race test knows about how the product runs requests across partitions. */
import { type GroupRuntime } from '../../../src/group/group-runtime';
import { guardedWrite, type LeaderWrite } from '../../../src/group/write';
import { type GroupPort } from '../../../src/group/node-port';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { type LedgerReader, type TransferView } from '../../../src/ledger/reader';
import { LedgerGroups } from '../../../src/node/groups/ledger-groups';
import { type Ledger } from '../../../src/partitions/ledger';
import { PartitionedLedger } from '../../../src/partitions/ledger-partitions';
import { CLUSTER_ID } from './partition';
import { COORDINATOR_VERSION } from '../../../src/ledger/commands/versions';

/** Virtual time in milliseconds. */
export interface Timers {
  now(): number;
  after(ms: number, task: () => void): () => void;
  every(ms: number, task: () => void): () => void;
}

export interface Driver {
  /** Adds the leader's work on cross-partition requests to the function that commits a chunk. */
  wrapWrite(partition: number, write: LeaderWrite): LeaderWrite;
  start(): void;
  stop(): void;
}

/** Creates the background work of one node. */
export function newDriver(
  ports: readonly GroupPort[],
  leads: (partition: number) => boolean,
  time: Timers,
  onError: (error: unknown) => void,
): Driver {
  const ignore = (): void => undefined;
  const groups = new LedgerGroups({
    count: ports.length,
    group: (number) => ({ machine: ports[number], replica: { isLeader: leads(number) } }) as unknown as GroupRuntime,
    port: (number) => ports[number]!,
    source: sourceOf(ports),
    emptyReader: ports[0]!.reader,
    scheduler: time,
    time,
    events: { debug: ignore, info: ignore, warn: ignore, error: (fields, text) => onError(fields['err'] ?? text) },
  });
  return {
    wrapWrite: (partition, write) => guardedWrite(write, groups.guardsOf(partition)),
    start: () => groups.start(),
    stop: () => groups.stop(),
  };
}

function sourceOf(ports: readonly GroupPort[]) {
  return {
    partitionCount: ports.length,
    // Versions 5 to 7 have today's protocols, so a test can write their data.
    oldestServedRules: COORDINATOR_VERSION,
    clusterId: CLUSTER_ID,
    port: (number: number) => ports[number]!,
    reader: (number: number) => ports[number]!.reader,
  };
}

/** Creates the ledger that the service layer of one node uses. */
export function newLedger(ports: readonly GroupPort[], time: Timers): Ledger {
  const missing = (): Promise<never> => Promise.reject(new Error('A race has no projection and no worker threads.'));
  return new PartitionedLedger({
    source: sourceOf(ports),
    time,
    history: missing,
    readRows: missing,
    beginDryRun: missing,
  });
}

/** Counts the unfinished requests that a partition stores. */
export function countInFlight(reader: LedgerReader): number {
  return reader.crossTransferStarts().length + Number(reader.rounds.status().hasLocks);
}

/** Returns the payer's copy of a successful transfer, and the payee's copy if there should be one. */
export function copiesOf(ledger: Ledger, id: string): (TransferView | undefined)[] {
  const transfer = ledger.reader.transferById(normaliseId(id)!);
  if (!transfer?.crossTransfer) return [transfer];
  const { partition, start } = transfer.crossTransfer;
  return [transfer, ledger.readerOf(partition).incomingTransfer(ledger.partitionOf(transfer.debitAccount), start, id)];
}

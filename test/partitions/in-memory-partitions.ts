import { setImmediate } from 'node:timers/promises';
import { type GroupPort } from '../../src/group/node-port';
import { decodeCommand } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../src/ledger/reader';
import { iterateChunks } from '../../src/log/chunk';
import { Coordinator } from '../../src/partitions/coordinator/coordinator';
import { systemTimeouts as time } from '../../src/platform/timers';
import { CrossTransferDriver } from '../../src/partitions/cross/cross-transfer-driver';
import { LegacyRuns } from '../../src/partitions/legacy/legacy-runs';
import { completingWrite, partitionOf } from '../../src/partitions/cross/cross-transfer-ports';
import { type Outcome } from '../../src/partitions/ledger';
import { type PartitionedLedger } from '../../src/partitions/ledger-partitions';
import { PartitionSet, type PartitionSource } from '../../src/partitions/partition-set';
import { expectAuditPasses } from '../support/audit-ledger';
import { type ClusterShape, settingsOf } from '../support/new-cluster';
import { NotDoneWrites } from '../support/not-done-writes';
import { SingleNodePort } from '../support/single-node-port';
import { COORDINATOR_VERSION } from '../../src/ledger/commands/versions';
import { WatchedLedger } from './watched-ledger';
import { submitCommands } from '../support/ledger-writes';

const DEADLINE_MS = 20_000;
const QUIET = { debug: () => undefined, info: () => undefined, warn: () => undefined };

/** A record that is kept from being committed. */
export interface HeldRecord {
  /** Resolves when the record has arrived at its partition. */
  readonly arrived: Promise<void>;
  release(): void;
}

/**
 * The real ledger of several partitions and their drivers, on in-memory groups that a test can delay. It begins like a
 * new cluster, except that it has no ledger.
 */
export class InMemoryPartitions {
  readonly groups: readonly SingleNodePort[];
  readonly ledger: PartitionedLedger;
  /** What the drivers have logged as errors. A driver retries after an error, so the results alone would hide it. */
  readonly errors: unknown[] = [];
  /** A test that breaks the books on purpose sets this, and so ends without the audit. */
  hasBrokenBooks = false;
  private readonly writes = new NotDoneWrites(() => this.ledger.reader);
  /** The last one gets the requests. */
  private readonly coordinators: Coordinator[] = [];
  private readonly source: PartitionSource;
  private readonly drivers: CrossTransferDriver[];

  constructor(
    cluster: number | ClusterShape,
    rulesVersion?: number,
    newGroup = (_partition: number) => new SingleNodePort(rulesVersion),
  ) {
    const shape = typeof cluster === 'number' ? { partitions: cluster } : cluster;
    const partitionCount = shape.partitions;
    const groups = Array.from({ length: partitionCount }, (_, partition) => newGroup(partition));
    this.groups = groups;
    for (const group of groups) {
      group.isPartitioned = partitionCount > 1;
      group.switchRules(group.reader.rulesVersion());
    }
    const settings = settingsOf(shape, groups[0]!.info.clusterId, groups[0]!.reader.rulesVersion());
    if (settings && groups[0]!.batches.length === 0) groups[0]!['commit'](settings);
    this.drivers = groups.map((_, partition) => this.newDriver(partition));
    const ports = groups.map((group, partition): GroupPort => {
      const write = completingWrite((...write) => group.submit(...write), this.drivers[partition]!);
      const submit: typeof write = (request, deadline) =>
        (request.kind === 'request' ? this.coordinators.at(-1)!.decide : write)(request, deadline);
      return new Proxy(group, {
        get: (target, name): unknown => {
          const value: unknown = name === 'submit' ? submit : Reflect.get(target, name);
          return typeof value === 'function' ? value.bind(target) : value;
        },
      });
    });
    const { history, readRows, beginDryRun } = groups[0]!.backend.ledger;
    this.source = {
      partitionCount,
      // Versions 5 to 7 have today's protocols, so a test can write their data.
      oldestServedRules: COORDINATOR_VERSION,
      clusterId: groups[0]!.info.clusterId,
      port: (number: number) => ports[number]!,
      reader: (number: number) => groups[number]!.reader,
    };
    this.replaceCoordinator();
    this.ledger = new WatchedLedger({ source: this.source, history, readRows, beginDryRun }, this.writes);
    for (const driver of this.drivers) driver.start();
  }

  async submit(...commands: Command[]): Promise<readonly Outcome[]> {
    return (await submitCommands(this.ledger, commands, { subject: '', timeoutMs: DEADLINE_MS })).outcomes;
  }

  /** Submits the commands, and returns the names of their results. Replays are marked. */
  async results(...commands: Command[]): Promise<string[]> {
    return (await this.submit(...commands)).map(nameOf);
  }

  /** Reads all partitions at the linearizable level. */
  async read<T>(look: (reader: LedgerReader) => T): Promise<T> {
    return (await this.ledger.read({ level: 'LINEARIZABLE' }, DEADLINE_MS, look)).value;
  }

  /** Delays the next chunk of the partition that begins with a command of this kind, other than the start of an epoch. */
  holdBack(partition: number, kind: Command['kind']): HeldRecord {
    const group = this.groups[partition]!;
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    const arrived = new Promise<void>((resolve) => {
      group.beforeCommit = ({ chunk }) => {
        const [first] = iterateChunks(chunk);
        const command = first!.width === 0 ? decodeCommand(first!.record(0)) : ({ kind: 'transfer' } as const);
        if (command?.kind !== kind || (command.kind === 'commit_round' && command.deliveries.length === 0))
          return undefined;
        group.beforeCommit = () => undefined;
        resolve();
        return released;
      };
    });
    return { arrived, release };
  }

  /** Starts another driver, as a new leader of the partition would. The old one does not notice and continues. */
  takeOver(partition: number): void {
    const driver = this.newDriver(partition);
    this.drivers.push(driver);
    driver.start();
  }

  /** Like `takeOver`, for the coordinator. */
  replaceCoordinator(): void {
    const isLeader = (): boolean =>
      this.coordinators.at(-1) === coordinator || coordinator['state'].name === 'coordinating';
    const coordinator: Coordinator = new Coordinator({
      partitions: new PartitionSet(this.source, time),
      port: (number) => this.source.port(number),
      isLeader,
      events: { ...QUIET, error: (fields) => this.errors.push(fields) },
    });
    this.coordinators.push(coordinator);
    coordinator.start();
  }

  private newDriver(partition: number): CrossTransferDriver {
    const { groups } = this;
    return new CrossTransferDriver({
      partition,
      olderSteps: LegacyRuns,
      ledger: () => groups[partition]!.reader,
      partitionAt: (other) => partitionOf(groups[other]!),
      isLeader: () => true,
      time,
      events: { ...QUIET, error: (fields) => this.errors.push(fields) },
    });
  }

  /** Ends a test with the audit, checks that no write has succeeded which was not done, and stops the partitions. */
  async finish(): Promise<void> {
    if (this.hasBrokenBooks) return this.stop();
    for (const group of this.groups) group.beforeRead = () => undefined;
    await expectAuditPasses(this.ledger, { pause: async () => undefined }).finally(() => this.stop());
    this.writes.expectNoEffect(this.ledger.reader);
  }

  stop(): void {
    for (const worker of [...this.coordinators, ...this.drivers]) worker.stop();
  }
}

export function nameOf(outcome: Outcome): string {
  return 'result' in outcome ? `${resultName(outcome.result)}${outcome.replayed ? ' again' : ''}` : outcome.name;
}

/** The partitions need no I/O, so a request gets as far as it can within a few turns of the event loop. */
export async function letRequestsAdvance(): Promise<void> {
  for (let turn = 0; turn < 100; turn++) await setImmediate();
}

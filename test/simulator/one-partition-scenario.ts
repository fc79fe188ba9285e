import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import type { LedgerClient } from '../../src/client';
import { encodeValues } from '../../src/log/chunk';
import { BooksClient } from './books-client';
import { ControlsClient } from './controls-client';
import type { RunReport } from './client-history';
import { BANK, RICH_ACCOUNTS } from './draw-transfer';
import { HalfConnected, SETTLING_SECONDS, STEADY_SECONDS } from './half-connected';
import { KINDS_ACCOUNTS, KindsClient } from './kinds-client';
import { Leaderless, LEADERLESS_SECONDS, OUTAGE_TIMEOUT_MS, UNHEARD_SECONDS } from './leaderless';
import { LibraryClient } from './library-client';
import { quiescentLeader, Overslept } from './overslept';
import { RecordConsumer } from './record-consumer';
import { PEACE_SECONDS, RECOVERY_SECONDS, Scenario, SETUP_SECONDS } from './scenario';
import { SimClient } from './sim-client';
import { SimMember } from './sim-member';
import type { SimNode } from './sim-node';
import { SimProducer } from './sim-producer';
import { TenantClient } from './tenant-client';
import { STREAMS_VERSION } from '../../src/ledger/commands/versions';
import { Deadline } from '../../src/platform/deadline';

const CLIENTS = 4;
const LIBRARY_CLIENTS = 2;
const PRODUCERS = 2;
const MEMBERS = 3;
const FIRST_ACCOUNTS = 5;
/**
 * Several attempts are needed, because a client that does not know the leader may ask nodes that don't know it either.
 */
const MAX_ATTEMPTS = 20;
const PROPOSAL_MS = 500;
const KINDS_CHANCE = 0.4;

/**
 * A run with a single ledger partition, in which record producers and consumers work alongside the clients that move
 * money.
 */
export class OnePartitionScenario extends Scenario {
  /** Some runs also have a client that makes holds, transactions and reversals. */
  private kinds: KindsClient | undefined;
  private readonly books = BooksClient.of(this.sim);
  private readonly tenant = TenantClient.of(this.sim);

  protected override work(stopped: () => boolean): readonly Promise<void>[] {
    const clients = Array.from({ length: CLIENTS }, (_, at) => this.client(`c${at + 1}`).run(stopped));
    const library = Array.from({ length: LIBRARY_CLIENTS }, (_, at) => this.useLibrary(`l${at + 1}`, stopped));
    const consumer = this.consumeRecords('consumer', stopped);
    // These two clients draw the same ids, so a run has only one of them.
    const special = this.kinds ?? new ControlsClient(this.sim, this.client('controls'));
    const optional = [special, this.books, this.tenant].flatMap((client) => (client ? [client.run(stopped)] : []));
    return [...clients, ...library, consumer, ...optional, ...this.useStreams(stopped)];
  }

  protected override async recover(): Promise<void> {
    const { sim } = this;
    await this.serve();
    await this.finish('consumer that has every partition', RECOVERY_SECONDS, this.consumeAlone());
    await sim.until('end of the holds that expire', RECOVERY_SECONDS, () => this.hasNoHoldToExpire());
    if (this.bears('half-connected', 'half connected', 0.5)) await this.bearHalfConnected();
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
    if (this.bears('overslept', 'overslept', 0.25)) await this.bearOversleeping();
    if (this.bears('leaderless', 'leaderless', 0.25)) await this.bearLeaderless();
  }

  protected override check(): Promise<RunReport> {
    const { sim } = this;
    const { reader } = this.judge.running!.storage.machine;
    sim.committed.expectModel(reader);
    this.books?.check(reader);
    const kinds = this.kinds?.history.check(reader, KINDS_ACCOUNTS) ?? 0;
    return Promise.resolve({ ...sim.history.check(reader), kinds, crossings: 0 });
  }

  /** Starts producers of distinguishable records, and the members of a consumer that share a stream. */
  private useStreams(stopped: () => boolean): readonly Promise<void>[] {
    const { sim } = this;
    const { nodes, requests, trace, committed } = sim;
    const world = { nodes, requests, trace, produced: committed.produced, positions: committed.positions };
    const producers = Array.from({ length: PRODUCERS }, (_, at) => {
      const name = `p${at + 1}`;
      return new SimProducer(world, name, BigInt(at + 1), sim.random(`producer ${name}`)).run(stopped);
    });
    const members = Array.from({ length: MEMBERS }, (_, at) => {
      const name = `m${at + 1}`;
      return new SimMember(world, name, sim.random(`member ${name}`)).run(stopped);
    });
    return [...producers, ...members];
  }

  /**
   * Checks that, after the other members have left or crashed, one member gets all partitions and resumes each at the
   * right offset.
   */
  private consumeAlone(): Promise<boolean> {
    const { nodes, requests, trace, committed } = this.sim;
    const world = { nodes: this.serving, requests, trace, positions: committed.positions };
    if (nodes.some(({ running }) => running && running.storage.machine.rulesVersion < STREAMS_VERSION))
      return Promise.resolve(true);
    return new SimMember(world, 'last member', this.sim.random('last member')).haveAll();
  }

  private async consumeRecords(name: string, stopped: () => boolean): Promise<void> {
    const { sim } = this;
    const { accounts } = this.world;
    const client = await this.connect(name, stopped);
    const world = { time: sim.time, trace: sim.trace, records: sim.committed.records, accounts };
    if (client) await new RecordConsumer(world, name, sim.random(`library ${name}`), client).run(stopped);
  }

  /**
   * Creates a client that never gives up, for the phases without faults. It may pick a spare machine several times in a
   * row, which is not a refusal.
   */
  private patientClient(name: string): SimClient {
    return new SimClient(this.world, name, this.sim.random(`client ${name}`), 0);
  }

  /** Creates a ledger and the initial accounts. */
  protected override async prepare(): Promise<void> {
    const { sim } = this;
    await this.finish('first ledger', SETUP_SECONDS, this.createLedger());
    const first = this.patientClient('first');
    await this.finish('bank', SETUP_SECONDS, first.openAccount(BANK, undefined, undefined));
    for (let at = 1; at <= FIRST_ACCOUNTS; at += 1) {
      await this.finish('account', SETUP_SECONDS, first.openAccount(`a${at}`, 0n, at === 1 ? 9_000n : undefined));
    }
    for (const name of RICH_ACCOUNTS)
      await this.finish('account', SETUP_SECONDS, first.openAccount(name, 0n, undefined));
    if (sim.random('kinds of transfers').chance(KINDS_CHANCE)) {
      const kinds = new KindsClient(this.client('kinds'), sim.random('client of all kinds'), sim.time);
      await this.finish('account', SETUP_SECONDS, kinds.prepare());
      this.kinds = kinds;
    }
    if (this.books) await this.finish('account', SETUP_SECONDS, this.books.prepare());
    if (this.tenant) await this.finish('account', SETUP_SECONDS, this.tenant.prepare(first));
  }

  private async createLedger(): Promise<boolean> {
    const { requests, nodes } = this.sim;
    const command = encodeCommand({
      kind: 'create_ledger',
      code: 'USD',
      scale: 2,
      autoOpen: false,
      rounding: 0,
      defaultMinBalance: 0n,
      defaultMaxBalance: undefined,
    });
    const request = { type: 1, kind: 'system', chunk: encodeValues(1, [command]), count: 1, subject: '' } as const;
    for (const node of [...nodes, ...nodes, ...nodes]) {
      const attempt = await requests.attempt(node, 1_000, ({ service, writes }) =>
        writes.submit(request, new Deadline(service.ledger.time, 1_000)),
      );
      if (attempt.kind === 'answer') return true;
    }
    return false;
  }

  /** Checks that the healed cluster accepts a write and that every node reflects it. */
  private async serve(): Promise<void> {
    const client = this.patientClient('last');
    await this.finish('write', RECOVERY_SECONDS, client.transfer(1));
    for (const node of this.serving) await this.finish('read', RECOVERY_SECONDS, client.readBalance(node));
  }

  private async bearOversleeping(): Promise<void> {
    const { sim } = this;
    const nodes = this.voting;
    await sim.until('leader that rests', RECOVERY_SECONDS, () => quiescentLeader(nodes) !== undefined);
    sim.network.isHealed = false;
    const overslept = new Overslept({ ...sim, nodes }, quiescentLeader(nodes)!);
    await sim.until('next leader', RECOVERY_SECONDS, () => overslept.nextLeader !== undefined);
    const client = this.client('early');
    const write = async (): Promise<boolean> => {
      for (let tries = 0; tries < MAX_ATTEMPTS; tries += 1) {
        const leader = overslept.nextLeader;
        if (leader && (await client.propose(leader, 1, PROPOSAL_MS))) return true;
      }
      return false;
    };
    await this.finish('write', RECOVERY_SECONDS, write());
    overslept.goOn();
    // Any response is checked against the history, but a response is not required.
    await this.finish(
      'read',
      RECOVERY_SECONDS,
      client.readBalance(overslept.sleeper).then(() => true),
    );
    sim.network.mend();
    sim.network.isHealed = true;
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
  }

  private async bearLeaderless(): Promise<void> {
    const { sim } = this;
    let client: LedgerClient<'return'> | undefined;
    const connecting = this.connect('l3', () => false, OUTAGE_TIMEOUT_MS).then((connected) => (client = connected));
    await sim.until('connection', RECOVERY_SECONDS, this.watch(connecting));
    sim.network.isHealed = false;
    const leaderless = new Leaderless({ ...sim, nodes: this.serving });
    let stopping = false;
    const library = new LibraryClient(this.world, 'l3', sim.random('library l3'), client!);
    const working = this.watch(library.run(() => stopping));
    await this.pass(UNHEARD_SECONDS);
    stopping = true;
    leaderless.killLeaderAndCutLinks();
    await this.pass(LEADERLESS_SECONDS);
    sim.network.mend();
    sim.network.isHealed = true;
    await sim.until('end of the client', RECOVERY_SECONDS, working);
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
  }

  /** Checks that a connected majority keeps its leader and accepts writes, whichever other links are cut. */
  private async bearHalfConnected(): Promise<void> {
    const { sim } = this;
    // Let the last consumer finish writing. A node that missed those writes could never win an election.
    await this.pass(PEACE_SECONDS);
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
    sim.network.isHealed = false;
    const half = new HalfConnected({ ...sim, nodes: this.voting }, sim.random('half connected nodes'));
    await this.pass(SETTLING_SECONDS);
    half.settled();
    await this.pass(STEADY_SECONDS);
    half.expectSteady();
    const client = this.client('steady');
    const write = async (): Promise<boolean> => {
      for (let tries = 0; tries < MAX_ATTEMPTS; tries += 1) if (await client.transfer(1)) return true;
      return false;
    };
    await this.finish('write', RECOVERY_SECONDS, write());
    sim.network.mend();
    sim.network.isHealed = true;
  }

  private get voting(): readonly SimNode[] {
    const leader = this.serving.find(({ running }) => running?.replica.isLeader);
    const voters = leader?.running?.replica.status().configuration.voters ?? [];
    return this.serving.filter(({ id }) => voters.includes(id));
  }
}

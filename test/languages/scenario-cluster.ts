import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { Connection } from '../../src/client/transport/connection';
import { ClientCredentials } from '../../src/client/transport/credentials';
import { clientDefinition } from '../../src/proto/load';
import { TokenIssuer } from '../security/support/token-issuer';
import { ClientProxy } from '../support/client-proxy';
import { ClusterInProcess, type ClusterProcess, STEADY } from '../support/cluster-process';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { WallClock } from '../support/wall-clock';

const TOKEN_SECONDS = 1800;
const CALL_TIMEOUT_MS = 60_000;
/** The scenarios create dozens of streams, whose heartbeats all pass through the proxies. */
const FEW_HEARTBEATS = ['--heartbeat-interval', '250ms'];

/** Three nodes behind proxies, with TLS, access tokens and a small quota. Only the second node has a projection. */
export class ScenarioCluster {
  processes!: ClusterProcess;
  private issuer!: TokenIssuer;
  private postgres!: TestPostgres;
  private observer!: Connection;
  private readonly clock = new WallClock();
  private readonly proxies = [new ClientProxy(), new ClientProxy(), new ClientProxy()];
  private leaderSearch: Promise<number> | undefined;
  private secondsAhead = 0;

  /** The events that a scenario can cause. */
  readonly events: Record<string, () => unknown> = {
    'the leader is killed': async () => this.processes.kill9(await this.processes.leader()),
    'responses are lost': () => this.proxies.forEach((proxy) => (proxy.mode = 'losing-responses')),
    'responses of the leader are lost': async () =>
      (this.proxies[await this.processes.leader()]!.mode = 'losing-responses'),
    'connections are reset': () => this.proxies.forEach((proxy) => proxy.reset()),
    'advertised addresses are unreachable': () =>
      this.proxies.forEach((proxy, i) => (proxy.mode = i === 1 ? 'refusing' : 'silent')),
    'tokens expire': () => this.clock.setAhead(1000 * (this.secondsAhead += 2 * TOKEN_SECONDS)),
    'tokens are renewed': () => this.writeTokens(TOKEN_SECONDS),
    'tokens are renewed in advance': () => this.writeTokens(3 * TOKEN_SECONDS),
  };

  /** @param subjects the callers that get an access token */
  constructor(private readonly subjects: readonly string[]) {}

  /** Only a process can be killed, and has a clock of its own. */
  async start(partitions: number, needsProcesses: boolean): Promise<void> {
    this.issuer = await TokenIssuer.create();
    this.postgres = await startPostgres({ migrated: partitions === 1 });
    for (const proxy of this.proxies) await proxy.listen();
    const oidc = this.issuer.nodeFlags(...this.subjects);
    const environment = jest.replaceProperty(process, 'env', { ...process.env, ...this.clock.environment });
    this.processes = await ClusterInProcess.start({
      nodes: 3,
      processes: needsProcesses ? [0, 1, 2] : [],
      tls: true,
      databases: ['off', this.postgres.url, 'off'],
      flags: [
        ...STEADY,
        ...FEW_HEARTBEATS,
        ...oidc,
        '--partitions',
        String(partitions),
        '--max-calls-per-caller',
        '12',
      ],
      flagsOf: (i, rpc) => {
        this.proxies[i]!.target = rpc;
        return ['--advertise-rpc-addr', this.proxies[i]!.address];
      },
    }).finally(() => environment.restore());
    const events = { leaderNamed: () => undefined, admit: () => undefined };
    const credentials = new ClientCredentials(this.processes.credentials);
    this.observer = new Connection(this.processes.addresses[1]!, events, credentials);
  }

  /** Returns the arguments of `connect`. A client gets one address, and has to discover the others. */
  async connectArguments(subject: string, { via = 'leader', credentials = 'token', ...rest }): Promise<object> {
    // The clients connect at the same time, so they share one search.
    this.leaderSearch ??= this.processes.leader().finally(() => (this.leaderSearch = undefined));
    const leader = await this.leaderSearch;
    return {
      addresses: [via === 'leader' ? this.proxies[leader]!.address : this.processes.addresses[(leader + 1) % 3]],
      caFile: this.processes.credentials.caFile,
      attemptTimeoutMs: CALL_TIMEOUT_MS,
      timeoutMs: 2 * CALL_TIMEOUT_MS,
      ...(credentials === 'token' && { tokenFile: join(this.issuer.folder, subject) }),
      ...(credentials === 'certificate' && this.processes.credentials),
      ...rest,
    };
  }

  /** Reads the state of an account, a stream or the projection, bypassing the proxies and the clients under test. */
  async observe({ account, settings, stream, history }: Record<string, string>): Promise<object> {
    const { GetAccount, GetBalance, ListTransfers } = clientDefinition('ledger.v1.Ledger');
    if (account) return (await this.observer.unary(GetBalance, { account }, CALL_TIMEOUT_MS)).balance!;
    if (settings) return (await this.observer.unary(GetAccount, { name: settings }, CALL_TIMEOUT_MS)).account!;
    if (history) return this.observer.unary(ListTransfers, { account: history }, CALL_TIMEOUT_MS);
    const { DescribeStream } = clientDefinition('log.v1.Log');
    const { partitions, positions } = await this.observer.unary(DescribeStream, { name: stream }, CALL_TIMEOUT_MS);
    const total = (list: readonly { next_offset: unknown }[]) =>
      list.reduce((n, each) => n + Number(each.next_offset), 0);
    return { records: String(total(partitions)), committed: String(total(positions)) };
  }

  async freeze(account: string): Promise<void> {
    const { UpdateAccounts } = clientDefinition('ledger.v1.Ledger');
    await this.observer.unary(UpdateAccounts, { accounts: [{ account, frozen: 'all' }] }, CALL_TIMEOUT_MS);
  }

  /** Each stream is a Raft group, which would cost heartbeats and an election in every later scenario. */
  async deleteStreams(): Promise<void> {
    const { addresses, credentials } = this.processes;
    const client = await LedgerClient.connect({
      addresses,
      ...credentials,
      timeoutMs: 2 * CALL_TIMEOUT_MS,
      attemptTimeoutMs: CALL_TIMEOUT_MS,
      refusals: 'return',
    });
    try {
      for (const { name } of await client.streams()) await client.deleteStream(name);
    } finally {
      await client.close();
    }
  }

  /** Makes the next requests arrive together, even if the nodes are faster than the client. */
  async bunchRequests(): Promise<void> {
    await Promise.all(this.proxies.map((proxy) => proxy.holdRequests(200)));
  }

  async quotaRefusals(): Promise<number> {
    const metrics = await Promise.all(this.processes.nodes.map((node) => node.metrics()));
    return [...metrics.join('\n').matchAll(/too_many_calls.*\} (\d+)$/gim)].reduce(
      (n, [, count]) => n + Number(count),
      0,
    );
  }

  async close(): Promise<void> {
    this.observer?.close();
    await this.processes?.close();
    await this.postgres?.stop();
    for (const proxy of this.proxies) proxy.close();
    this.issuer.remove();
    this.clock.remove();
  }

  private async writeTokens(seconds: number): Promise<void> {
    for (const subject of this.subjects) {
      const file = join(this.issuer.folder, subject);
      writeFileSync(`${file}.new`, await this.issuer.token(subject, this.secondsAhead + seconds));
      renameSync(`${file}.new`, file);
    }
  }
}

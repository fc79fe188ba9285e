import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { LedgerClient } from '../../src/client';
import { mountSmallDisk, type SmallDisk } from '../support/small-disk';
import { fences, read, ROOT } from './documents';
import { eventually } from '../support/until';

export const WAIT_MS = 240_000;
export const DISK_BYTES = 2 ** 30;
export const THREE = ['node-1', 'node-2', 'node-3'];
/** The `ledger-node` program for which `Operator.inject` works. */
export const FAULTY_PROGRAM = join(__dirname, 'procedure-faults.cjs');
const NODES = 4;

interface RunningNode {
  readonly child: ChildProcess;
  readonly slot: number;
  log: string;
}

/** Returns the commands of a section of the manual, each as its words after `npx`. */
export function commandsOf(page: string, heading: string): string[][] {
  const sections = read(`docs/${page}`).split(/^#+ /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`${page} has no section "${heading}".`);
  return fences(section.replace(/^ +```/gm, '```'))
    .filter(({ info }) => info === 'sh')
    .flatMap(({ text }) => text.replaceAll('\\\n', ' ').split('\n'))
    .map((line) => line.trim().split(/\s+/).slice(1));
}

/**
 * Runs the manual's commands in a scratch folder. Only the addresses are replaced, with free ones on loopback. Each data
 * directory is a mount point if this process may create one.
 */
export class Operator {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-operator-'));
  readonly disks = new Map<string, SmallDisk>();
  /** Settings that the operator has put into the environment of every node. */
  readonly settings: Record<string, string> = { CLUSTER_NAME: `operator-${process.pid}` };
  program = join(ROOT, 'dist/cli/ledger-node.js');
  private readonly nodes = new Map<string, RunningNode>();
  private payments = 0;

  private constructor(private readonly ports: readonly number[]) {}

  static async create(): Promise<Operator> {
    return new Operator(await freePorts(3 * NODES));
  }

  address(slot: number, kind: 'rpc' | 'gossip' | 'http'): string {
    return `127.0.0.1:${this.ports[3 * slot + ['rpc', 'gossip', 'http'].indexOf(kind)]}`;
  }

  /** Creates the directory `data/NAME`, unless it exists. */
  disk(name: string): string {
    const path = join(this.folder, 'data', name);
    if (this.disks.has(name)) return path;
    const disk = mkdirSync(path, { recursive: true }) === undefined ? 'it exists' : mountSmallDisk(DISK_BYTES, path);
    if (typeof disk === 'string') mkdirSync(path, { recursive: true });
    else this.disks.set(name, disk);
    return path;
  }

  empty(name: string): void {
    const path = this.disk(name);
    for (const entry of readdirSync(path)) rmSync(join(path, entry), { recursive: true });
  }

  /** Runs a command to its end and returns its output, or starts a node and waits until it is ready. */
  async run(words: readonly string[]): Promise<string> {
    if (words[0] === 'ledger-node' && words[1]!.startsWith('--')) {
      await this.untilReady(this.launch(words.slice(1)));
      return '';
    }
    const { status, output } = await this.attempt(words);
    if (status !== 0) throw new Error(`${words.join(' ')} ended with ${String(status)}: ${output}`);
    return output;
  }

  attempt([program, ...words]: readonly string[]): Promise<{ status: unknown; output: string }> {
    // There is no terminal at which to confirm a recovery.
    const rest = [...this.localize(words), ...(words[0] === 'recover' ? ['--yes'] : [])];
    const line =
      program === 'ledger'
        ? [join(ROOT, 'dist/cli/ledger.js'), '--addr', this.addresses()[0]!, '--timeout', '2m', ...rest]
        : [this.program, ...rest];
    return new Promise((resolve) =>
      execFile(process.execPath, line, { cwd: this.folder, timeout: WAIT_MS, maxBuffer: 1 << 28 }, (error, out, err) =>
        resolve({ status: error ? (error.code ?? error.signal) : 0, output: out + err }),
      ),
    );
  }

  /** Starts a node without waiting. `node-1` has the manual's default addresses, `node-2` the next ones, and so on. */
  launch(flags: readonly string[]): string {
    const name = flags[flags.indexOf('--node-name') + 1]!;
    const slot = name.startsWith('node-') ? Number(name.slice('node-'.length)) - 1 : NODES - 1;
    const settings = {
      RPC_ADDR: this.address(slot, 'rpc'),
      BIND_ADDR: this.address(slot, 'gossip'),
      HTTP_ADDR: this.address(slot, 'http'),
      DATABASE_URL: 'off',
      ELECTION_TIMEOUT: '2s-4s',
      ...this.settings,
    };
    const env = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`LEDGER_NODE_${key}`, value]));
    if (!flags.includes('--data-dir')) this.disk(name);
    const child = spawn(process.execPath, [this.program, ...this.localize(flags)], {
      cwd: this.folder,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const node = { child, slot, log: this.nodes.get(name)?.log ?? '' };
    child.stderr.on('data', (text) => (node.log += String(text)));
    this.nodes.set(name, node);
    return name;
  }

  async start(name: string, ...flags: string[]): Promise<void> {
    await this.untilReady(this.launch(['--node-name', name, ...flags]));
  }

  /** Starts a node with the gossip address of a running one. */
  join(name: string, ...flags: string[]): Promise<void> {
    return this.start(name, '--start-join-addrs', this.address(this.running()[0]!.slot, 'gossip'), ...flags);
  }

  /** Runs the commands of a section of the manual. `values` replaces the words that are only examples. */
  async follow(page: string, heading: string, values: Record<string, string> = {}): Promise<void> {
    const commands = commandsOf(page, heading);
    expect(commands).not.toEqual([]);
    for (const words of commands) await this.run(words.map((word) => values[word] ?? word));
  }

  async startThree(): Promise<void> {
    await this.follow('operations.md', 'Three nodes by hand');
    await this.untilVoters(...THREE);
    await this.pay(10);
  }

  async restart(name: string, ...flags: string[]): Promise<void> {
    expect(await this.stop(name)).toBe(0);
    await this.start(name, ...flags);
  }

  async rollingRestart(...flags: string[]): Promise<void> {
    const members = await this.withClient((client) => client.members());
    for (const { name } of members.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader)))
      await this.restart(name, ...flags);
  }

  async addWithEmptyDisks(...names: string[]): Promise<void> {
    for (const name of names) {
      this.empty(name);
      await this.join(name);
    }
    await this.untilVoters(...THREE);
  }

  /** Makes a node the leader. On a busy machine, a transfer can time out. */
  async lead(name: string): Promise<void> {
    const leads = async () => {
      await this.attempt(['ledger', 'leader', 'transfer', name]);
      return (await this.metric(name, 'ledger_raft_is_leader')) === 1;
    };
    await eventually(`${name} to lead`, leads, WAIT_MS);
  }

  /** Starts one of the faults in procedure-faults.cjs, and returns a function that ends it. */
  inject(name: string, fault: string, value: string | number = ''): () => void {
    const path = join(this.folder, 'data', `${name}.${fault}`);
    writeFileSync(`${path}.new`, String(value));
    renameSync(`${path}.new`, path);
    return () => rmSync(path);
  }

  /** Returns the first value of a node's metric, or NaN. */
  async metric(name: string, metric: string): Promise<number> {
    const response = await fetch(`http://${this.address(this.nodes.get(name)!.slot, 'http')}/metrics`);
    return Number(new RegExp(`^${metric}(?:\\{.*\\})? (.*)`, 'm').exec(await response.text())?.[1]);
  }

  async untilMetric(name: string, metric: string, value: number): Promise<void> {
    await eventually(
      `${metric} of ${name} to be ${value}`,
      async () => (await this.metric(name, metric)) === value,
      WAIT_MS,
    );
  }

  /** Waits until health reports a problem, such as `disk_full on node-1`, or no longer does. */
  async untilHealth(state: 'reports' | 'lacks', problem: string): Promise<void> {
    const check = async (client: LedgerClient) => {
      const problems = (await client.health()).problems.map(({ cause, node }) => `${cause} on ${node}`).join(', ');
      if (problems.includes(problem) !== (state === 'reports')) throw new Error(`Health reports: ${problems}`);
      return true;
    };
    await this.withClient((client) => eventually(`health ${state} ${problem}`, () => check(client), WAIT_MS));
  }

  async untilFailed(name: string): Promise<void> {
    const failed = new RegExp(`${name}\\b.*\\bfailed\\b`);
    await eventually(`${name} to fail`, async () => failed.test(await this.run(['ledger', 'members'])), WAIT_MS);
  }

  async untilExit(name: string): Promise<number | null> {
    await eventually(`${name} to exit`, () => !this.isRunning(name), WAIT_MS);
    return this.stop(name);
  }

  async untilReady(name: string): Promise<void> {
    const { slot } = this.nodes.get(name)!;
    const isReady = async () => {
      const response = await fetch(`http://${this.address(slot, 'http')}/readyz`).catch(() => undefined);
      return response?.status === 200 || !this.isRunning(name);
    };
    await eventually(`${name} to be ready`, isReady, WAIT_MS);
    if (!this.isRunning(name)) throw new Error(`${name} has ended: ${this.logOf(name).slice(-3_000)}`);
  }

  isRunning(name: string): boolean {
    const child = this.nodes.get(name)?.child;
    return child?.exitCode === null && child.signalCode === null;
  }

  logOf(name: string): string {
    return this.nodes.get(name)!.log;
  }

  async stop(name: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const { child } = this.nodes.get(name)!;
    if (this.isRunning(name)) {
      const exit = once(child, 'exit');
      child.kill(signal);
      await exit;
    }
    return child.exitCode;
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.nodes.keys()].map((name) => this.stop(name, 'SIGKILL')));
  }

  async withClient<T>(work: (client: LedgerClient) => Promise<T>, addresses = this.addresses()): Promise<T> {
    const client = await LedgerClient.connect({ addresses, timeoutMs: WAIT_MS });
    return work(client).finally(() => client.close());
  }

  /** Waits until exactly these nodes are voters, and no partition is moving. */
  async untilVoters(...names: string[]): Promise<void> {
    const isSettled = async (client: LedgerClient) => {
      const voters = (await client.members()).filter(({ suffrage }) => suffrage === 'voter').map(({ name }) => name);
      return (
        voters.sort().join() === names.join() && (await client.partitions()).partitions.every(({ moving }) => !moving)
      );
    };
    await this.withClient((client) => eventually(`the voters ${names.join()}`, () => isSettled(client), WAIT_MS));
  }

  /** Makes further payments of 1.00 to the account `shop`. */
  async pay(count = 1, metadataBytes = 0): Promise<void> {
    await this.withClient(async (client) => {
      if (this.payments === 0)
        await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
      for (let left = count; left > 0; left -= 500) {
        const batch = Array.from({ length: Math.min(left, 500) }, () => payment(this.payments++, metadataBytes));
        expect((await client.transfers(batch)).filter(({ result }) => result !== 'ok')).toEqual([]);
      }
    });
  }

  /** Checks that every payment is there, and that `ledger audit` passes. */
  async expectWholeBooks(addresses = this.addresses()): Promise<void> {
    const balance = await this.withClient((client) => client.balance('shop'), addresses);
    expect(balance.posted).toBe(`${this.payments}.00`);
    await this.run(['ledger', '--addr', addresses[0]!, 'audit']);
  }

  async close(): Promise<void> {
    await this.killAll();
    for (const disk of this.disks.values()) {
      // The projection of a killed node keeps its files open until it has exited too.
      await eventually(`${disk.path} to be unmounted`, () => {
        disk.unmount();
        return true;
      });
    }
    rmSync(this.folder, { recursive: true, force: true });
  }

  private running(): RunningNode[] {
    return [...this.nodes].filter(([name]) => this.isRunning(name)).map(([, node]) => node);
  }

  private addresses(): string[] {
    return this.running().map(({ slot }) => this.address(slot, 'rpc'));
  }

  private localize(words: readonly string[]): string[] {
    const local = (word: string) =>
      word
        .replace(/127\.0\.0\.1:8([03])(\d)([01])\b/g, (_, hundred, slot, last) =>
          this.address(Number(slot), hundred === '0' ? 'http' : last === '0' ? 'rpc' : 'gossip'),
        )
        .replace(/ledger-(\d):8301/g, (_, slot) => this.address(Number(slot), 'gossip'));
    return words.map(local);
  }
}

export function payment(number: number, metadataBytes = 0) {
  const metadata = metadataBytes > 0 ? { metadata: Buffer.alloc(metadataBytes) } : {};
  return { id: `pay-${number}`, debitAccount: 'bank', creditAccount: 'shop', ledger: 'EUR', amount: '1', ...metadata };
}

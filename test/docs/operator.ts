import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { LedgerClient, type MemberView } from '../../src/client';
import type * as Machine from '../../src/group/ledger-machine';
import { ledger } from '../cli/ledger/run-command';
import { runOffline } from '../offline/run-offline';
import { built } from '../support/built-module';
import { auditAndClose } from '../support/final-audit';
import { mountSmallDisk, type SmallDisk } from '../support/small-disk';
import { eventually, until } from '../support/until';
import { fences, read, ROOT } from './documents';
import { type NodeStart, StartedNode } from './started-node';
import { plantStateFaults } from './state-faults.cjs';

export const WAIT_MS = 120_000;
export const DISK_BYTES = 2 ** 30;
export const THREE = ['node-1', 'node-2', 'node-3'];
/** Keeps the leader in place on a busy machine, but delays the first election after all nodes were down. */
export const STEADY_LEADER = { ELECTION_TIMEOUT: '5s-10s' };
const ADDRESS_KINDS = ['rpc', 'gossip', 'http'] as const;
/** A slot is one address of each kind. The first three stand for those of the manual's nodes. */
const SLOTS = 12;
/** The options whose values are paths, which a command in this process needs in their absolute form. */
const PATH_OPTIONS = ['--data-dir', '--partitions-from', '--from', '--to'];
/** Health, metrics and commands are costly to ask for, so a wait for them rests this long after each miss. */
const REST_MS = 250;

export interface Ended {
  readonly status: unknown;
  readonly stdout: string;
  readonly stderr: string;
}

/** Like `eventually`, for a costly check. */
export function patiently<T>(what: string, look: () => Promise<T>): Promise<NonNullable<T>> {
  let looks = 0;
  return eventually(what, () => sleep(looks++ > 0 ? REST_MS : 0).then(look), WAIT_MS);
}

/** Returns why data directories cannot be mount points here, or undefined if they can. */
export function missingMount(): string | undefined {
  const probe = mountSmallDisk(1 << 20);
  if (typeof probe === 'string') return probe;
  probe.unmount();
  return undefined;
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
 * directory is a mount point if this process may create one. `ledger` always runs in this process, so a file that it gets
 * must have an absolute path.
 */
export class Operator {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-operator-'));
  readonly disks = new Map<string, SmallDisk>();
  /** Settings that the operator has put into the environment of every node. */
  readonly settings: Record<string, string> = {
    CLUSTER_NAME: `operator-${process.pid}`,
    DATABASE_URL: 'off',
    ELECTION_TIMEOUT: '2s-4s',
    HEARTBEAT_INTERVAL: '200ms',
  };
  program = join(ROOT, 'dist/cli/ledger-node.js');
  /**
   * The nodes that get a process of their own from now on, so that they can be killed or get faults. With a list, the other
   * nodes and the offline commands run in this process.
   */
  ownProcesses: readonly string[] | 'all' = 'all';
  /** Whether `inject` works on the nodes that are started from now on. Those in this process get only state-faults.cjs. */
  hasFaults = false;
  private removeFaults: (() => void) | undefined;
  private readonly nodes = new Map<string, StartedNode>();
  private readonly earlierLogs = new Map<string, string>();
  private readonly outsiders = new Set<string>();
  /** The node that each slot is given to. A node that has moved uses its last one. */
  private readonly slots = [...THREE];
  private payments = 0;

  private constructor(private readonly ports: readonly number[]) {}

  static async create(settings: Record<string, string> = {}): Promise<Operator> {
    const operator = new Operator(await freePorts(ADDRESS_KINDS.length * SLOTS));
    Object.assign(operator.settings, settings);
    return operator;
  }

  /** Returns the address of a node, which is given by its name or by its slot. */
  address(node: string | number, kind: (typeof ADDRESS_KINDS)[number]): string {
    if (typeof node === 'string' && !this.slots.includes(node)) this.giveNewAddresses(node);
    const slot = typeof node === 'string' ? this.slots.lastIndexOf(node) : node;
    return `127.0.0.1:${this.ports[ADDRESS_KINDS.length * slot + ADDRESS_KINDS.indexOf(kind)]}`;
  }

  giveNewAddresses(name: string): void {
    if (this.slots.push(name) > SLOTS) throw new Error(`All ${SLOTS} slots are in use. Raise SLOTS.`);
  }

  /** Creates the operator of a second cluster on other machines, which expects the payments made so far. */
  async forNewCluster(): Promise<Operator> {
    const other = await Operator.create(this.settings);
    other.payments = this.payments;
    other.ownProcesses = [];
    return other;
  }

  /** Creates the directory `data/NAME`, unless it exists. */
  disk(name: string, bytes = DISK_BYTES): string {
    const path = join(this.folder, 'data', name);
    if (this.disks.has(name)) return path;
    const disk = mkdirSync(path, { recursive: true }) === undefined ? 'it exists' : mountSmallDisk(bytes, path);
    if (typeof disk === 'string') mkdirSync(path, { recursive: true });
    else this.disks.set(name, disk);
    return path;
  }

  /** Creates `data/NAME` as an ordinary directory, which unlike a mount point can be renamed or deleted. */
  plainDirectory(name: string): string {
    mkdirSync(join(this.folder, 'data', name), { recursive: true });
    return this.disk(name);
  }

  empty(name: string): void {
    const path = this.disk(name);
    for (const entry of readdirSync(path)) rmSync(join(path, entry), { recursive: true });
  }

  /** Runs a command to its end and returns its stdout, or starts a node and waits until it is ready. */
  async run(words: readonly string[]): Promise<string> {
    if (words[0] === 'ledger-node' && words[1]!.startsWith('--')) {
      await this.untilReady(this.launch(words.slice(1)));
      return '';
    }
    // There is no terminal at which to confirm a recovery.
    const { status, stdout, stderr } = await this.attempt(words[1] === 'recover' ? [...words, '--yes'] : words);
    if (status !== 0) throw new Error(`${words.join(' ')} ended with ${String(status)}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Runs an offline command with `--json`, and returns the summary that it prints first. */
  async summary(words: readonly string[]): Promise<Record<string, unknown>> {
    const summary = JSON.parse((await this.run([...words, '--json'])).split('\n')[0]!) as Record<string, unknown>;
    expect(summary).toMatchObject({ type: 'summary' });
    return summary;
  }

  async attempt([program, ...words]: readonly string[]): Promise<Ended> {
    if (program === 'ledger') {
      const defaults = ['--addr', this.addresses()[0]!, '--timeout', '2m'];
      const environment = { XDG_CONFIG_HOME: join(this.folder, 'config') };
      const { exitCode, stdout, stderr } = await ledger([...defaults, ...this.localize(words)], { environment });
      return { status: exitCode, stdout, stderr };
    }
    if (this.ownProcesses !== 'all') {
      const { code, stdout, stderr } = await runOffline(this.withAbsolutePaths(words));
      return { status: code, stdout, stderr };
    }
    const options = { cwd: this.folder, timeout: WAIT_MS, maxBuffer: 1 << 28 };
    return new Promise((end) =>
      execFile(process.execPath, this.commandLine(words), options, (error, stdout, stderr) =>
        end({ status: error ? (error.code ?? error.signal) : 0, stdout, stderr }),
      ),
    );
  }

  /** Starts a node without waiting. `node-1` has the manual's default addresses, `node-2` the next ones, and so on. */
  launch(flags: readonly string[], name = flags[flags.indexOf('--node-name') + 1]!): string {
    const settings = {
      BIND_ADDR: this.address(name, 'gossip'),
      HTTP_ADDR: this.address(name, 'http'),
      ...this.settings,
    };
    // The final audit needs this address as a flag.
    const all = flags.includes('--rpc-addr') ? flags : [...flags, '--rpc-addr', this.address(name, 'rpc')];
    const directory = flags.includes('--data-dir') ? [] : ['--data-dir', this.disk(name)];
    const logFile = join(this.folder, `${name}.log`);
    if (this.nodes.has(name)) this.earlierLogs.set(name, this.logOf(name));
    const node =
      this.ownProcesses === 'all' || this.ownProcesses.includes(name)
        ? StartedNode.asProcess({ name, args: this.commandLine(all), settings, logFile }, this.folder)
        : this.launchInProcess({ name, args: this.withAbsolutePaths([...all, ...directory]), settings, logFile });
    this.nodes.set(name, node);
    return name;
  }

  /** Starts a node that is not meant to be a member, on `data/LABEL`. The other methods know it by its label. */
  launchOutsider(label: string, name: string, ...flags: string[]): void {
    this.outsiders.add(label);
    this.launch(['--node-name', name, '--data-dir', this.disk(label), ...flags], label);
  }

  async start(name: string, ...flags: string[]): Promise<void> {
    await this.untilReady(this.launch(['--node-name', name, ...flags]));
  }

  /** Starts one run of a node in a process of its own, so that it can be killed. */
  async startAsProcess(name: string): Promise<void> {
    const { ownProcesses } = this;
    this.ownProcesses = [name];
    await this.start(name).finally(() => (this.ownProcesses = ownProcesses));
  }

  async startAll(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.start(name)));
  }

  /** Returns the flags with which a node joins the running node `through`. */
  joinFlags(through = this.running()[0]!): string[] {
    return ['--start-join-addrs', this.address(through, 'gossip')];
  }

  join(name: string, ...flags: string[]): Promise<void> {
    return this.start(name, ...this.joinFlags(), ...flags);
  }

  /** Runs the commands of a section of the manual. `values` replaces the words that are only examples. */
  async follow(page: string, heading: string, values: Record<string, string> = {}): Promise<void> {
    const commands = commandsOf(page, heading).map((words) => words.map((word) => values[word] ?? word));
    expect(commands).not.toEqual([]);
    const joining: string[] = [];
    const untilJoined = () => Promise.all(joining.splice(0).map((name) => this.untilReady(name)));
    for (const words of commands) {
      if (words.includes('--start-join-addrs')) joining.push(this.launch(words.slice(1)));
      else await untilJoined().then(() => this.run(words));
    }
    await untilJoined();
  }

  async startThree(): Promise<void> {
    await this.follow('members.md', 'Three nodes by hand');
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
    const flags = this.joinFlags();
    for (const name of names) this.empty(name);
    await Promise.all(names.map((name) => this.start(name, ...flags)));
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

  /** Calls one node, whereas a client would turn to another one. Resolves to the status and the body, in one string. */
  async call(node: string | number, path: string, body?: object): Promise<string> {
    const post = { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
    const response = await fetch(`http://${this.address(node, 'http')}/api/v1/${path}`, body && post);
    return `${response.status} ${await response.text()}`;
  }

  /** Returns the first value of a node's metric, or NaN. */
  async metric(name: string, metric: string): Promise<number> {
    const response = await fetch(`http://${this.address(name, 'http')}/metrics`);
    return Number(new RegExp(`^${metric}(?:\\{.*\\})? (.*)`, 'm').exec(await response.text())?.[1]);
  }

  async untilMetric(name: string, metric: string, value: number): Promise<void> {
    await patiently(`${metric} of ${name} to be ${value}`, async () => (await this.metric(name, metric)) === value);
  }

  /** Waits until health reports a problem, such as `disk_full on node-1`, or no longer does. */
  async untilHealth(state: 'reports' | 'lacks', problem: string): Promise<void> {
    const check = async (client: LedgerClient<'return'>) => {
      const problems = (await client.health()).problems.map(({ cause, node }) => `${cause} on ${node}`).join(', ');
      if (problems.includes(problem) !== (state === 'reports')) throw new Error(`Health reports: ${problems}`);
      return true;
    };
    await this.withClient((client) => patiently(`health ${state} ${problem}`, () => check(client)));
  }

  async untilFailed(name: string): Promise<void> {
    const failed = new RegExp(`${name}\\b.*\\bfailed\\b`);
    await patiently(`${name} to fail`, async () => failed.test(await this.run(['ledger', 'members'])));
  }

  async untilExit(name: string): Promise<number | null> {
    await eventually(`${name} to exit`, () => !this.isRunning(name), WAIT_MS);
    return this.stop(name);
  }

  async untilReady(name: string): Promise<void> {
    const isReady = async () => {
      const response = await fetch(`http://${this.address(name, 'http')}/readyz`).catch(() => undefined);
      return response?.status === 200 || !this.isRunning(name);
    };
    await eventually(`${name} to be ready`, isReady, WAIT_MS);
    if (!this.isRunning(name)) throw new Error(`${name} has ended: ${this.logOf(name).slice(-3_000)}`);
  }

  isRunning(name: string): boolean {
    return this.nodes.get(name)?.isRunning === true;
  }

  logOf(name: string): string {
    return (this.earlierLogs.get(name) ?? '') + this.lastLogOf(name);
  }

  /** Returns what a node has logged since its last start. */
  lastLogOf(name: string): string {
    return this.nodes.get(name)!.log;
  }

  /** Returns the parsed lines of a node's log, from all its runs. */
  lines(name: string): Record<string, unknown>[] {
    const whole = this.logOf(name).match(/^\{.*\}$/gm) ?? [];
    return whole.map((line) => JSON.parse(line) as Record<string, unknown>);
  }

  async untilLogged(name: string, text: string): Promise<void> {
    const explain = () => this.logOf(name).slice(-3_000);
    await until(`${name} to log ${text}`, () => this.lastLogOf(name).includes(text), explain, WAIT_MS);
  }

  /** Returns the membership changes that any leader made, oldest first, such as `addLearner node-2`. */
  changes(): string[] {
    return [...this.nodes.keys()]
      .flatMap((name) => this.lines(name))
      .filter(({ msg }) => msg === 'changing the membership')
      .sort((a, b) => String(a['time']).localeCompare(String(b['time'])))
      .map(({ change, node }) => `${String(change)} ${String(node)}`);
  }

  async stop(name: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    return this.nodes.get(name)!.stop(signal);
  }

  /** Kills the nodes that have their own processes, and stops the others. */
  async killAll(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.discard()));
  }

  async withClient<T>(work: (client: LedgerClient<'return'>) => Promise<T>, addresses = this.addresses()): Promise<T> {
    const client = await LedgerClient.connect({ addresses, timeoutMs: WAIT_MS, refusals: 'return' });
    return work(client).finally(() => client.close());
  }

  /** Uses a client that is given only this node's address. */
  ask<T>(name: string, work: (client: LedgerClient<'return'>) => Promise<T>): Promise<T> {
    return this.withClient(work, [this.address(name, 'rpc')]);
  }

  /** Waits until the members, as the node `asked` sees them, meet a condition. Resolves to them by name. */
  untilMembers(
    what: string,
    condition: (members: Map<string, MemberView>) => boolean,
    asked = this.running()[0]!,
  ): Promise<Map<string, MemberView>> {
    const check = async (client: LedgerClient<'return'>) => {
      const listed = (await client.members()).filter(({ suffrage }) => suffrage !== 'none');
      const members = new Map(listed.map((member) => [member.name, member]));
      if (!condition(members)) throw new Error(`${asked} lists ${JSON.stringify(listed)}`);
      return members;
    };
    return this.ask(asked, (client) => eventually(what, () => check(client), WAIT_MS));
  }

  members(asked?: string): Promise<Map<string, MemberView>> {
    return this.untilMembers('the members', () => true, asked);
  }

  async leader(): Promise<string> {
    const leaderOf = (members: Map<string, MemberView>) =>
      [...members.values()].find(({ name, isLeader }) => isLeader && this.isRunning(name))?.name;
    return leaderOf(await this.untilMembers('a running leader', (members) => leaderOf(members) !== undefined))!;
  }

  /** Waits until exactly these nodes are voters, and no partition is moving. */
  async untilVoters(...names: string[]): Promise<void> {
    const isSettled = async (client: LedgerClient<'return'>) => {
      const voters = (await client.members()).filter(({ suffrage }) => suffrage === 'voter').map(({ name }) => name);
      return (
        voters.sort().join() === names.join() && (await client.partitions()).partitions.every(({ moving }) => !moving)
      );
    };
    await this.withClient((client) => patiently(`the voters ${names.join()}`, () => isSettled(client)));
  }

  /** Makes further payments of 1.00 to the account `shop`. */
  pay(count = 1, metadataBytes = 0): Promise<void> {
    return this.withClient((client) => this.payWith(client, count, metadataBytes));
  }

  async payWith(client: LedgerClient<'return'>, count = 1, metadataBytes = 0): Promise<void> {
    if (this.payments === 0)
      await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    for (let left = count; left > 0; left -= 500) {
      const batch = Array.from({ length: Math.min(left, 500) }, () => payment(this.payments++, metadataBytes));
      expect((await client.transfers(batch)).filter(({ result }) => result !== 'ok')).toEqual([]);
    }
  }

  /** Pays through one node, and checks the balance on that node and on each of `seenBy`. */
  async payThrough(through: string, ...seenBy: string[]): Promise<void> {
    await this.ask(through, (client) => this.payWith(client));
    for (const name of [through, ...seenBy]) {
      const { posted } = await this.ask(name, (client) => client.balance('shop'));
      expect([name, posted]).toEqual([name, `${this.payments}.00`]);
    }
  }

  /** Checks that every payment is there, and that `ledger audit` passes. */
  async expectWholeBooks(addresses = this.addresses()): Promise<void> {
    const balance = await this.withClient((client) => client.balance('shop'), addresses);
    expect(balance.posted).toBe(`${this.payments}.00`);
    await this.run(['ledger', '--addr', addresses[0]!, 'audit']);
  }

  /** Runs the final audit, kills the nodes and deletes their disks. */
  async close(): Promise<void> {
    const audited = this.running().map((name) => this.nodes.get(name)!.audited);
    await auditAndClose(audited, () => this.killAll());
    this.removeFaults?.();
    for (const disk of this.disks.values()) disk.unmount();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private launchInProcess(start: NodeStart): StartedNode {
    if (this.hasFaults) {
      const { LedgerMachine } = built<typeof Machine>('group/ledger-machine');
      // The nodes in this process share the class, so a machine finds its faults beside its data directory.
      this.removeFaults ??= plantStateFaults(LedgerMachine, ({ ids }) => ids?.options.directory.split('/groups/')[0]);
    }
    return StartedNode.inThisProcess(start);
  }

  private running(): string[] {
    return [...this.nodes.keys()].filter((name) => this.isRunning(name) && !this.outsiders.has(name));
  }

  private addresses(): string[] {
    return this.running().map((name) => this.address(name, 'rpc'));
  }

  private commandLine(words: readonly string[]): string[] {
    const preload = this.hasFaults ? ['--require', join(__dirname, 'procedure-faults.cjs')] : [];
    return [...preload, this.program, ...this.localize(words)];
  }

  private withAbsolutePaths(words: readonly string[]): string[] {
    return this.localize(words).map((word, at) => {
      const option = words.slice(0, at + 1).findLast((one) => one.startsWith('--')) ?? '';
      const isOffset = words[0] === 'dump' && option === '--from';
      return word !== option && PATH_OPTIONS.includes(option) && !isOffset ? resolve(this.folder, word) : word;
    });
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

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../../src/client';
import { auditVariables } from '../../support/audit-requests.cjs';
import { ClusterProcess } from '../../support/cluster-process';
import { auditAndClose } from '../../support/final-audit';
import { SeededRandom } from '../../support/seeded-random';
import { type Moment, nameOf } from './moments';
import { compareLogs, PartitionLog } from './partition-log';
import { ACCOUNTS, PARTITIONS, Payments } from './payments';

/** Timeout for reaching a step. Under load, each step is reached many times a second. */
const REACH_TIMEOUT_MS = 40_000;
const END_MS = 120_000;
const LOOK_MS = 10;

/**
 * Real nodes with several partitions under load. Nodes are repeatedly killed at a step of a transfer, and
 * restarted.
 */
export class KilledNodes {
  readonly kills = new Map<Moment, number>();
  private readonly random: SeededRandom;
  private readonly folder = mkdtempSync(join(tmpdir(), 'ledger-crossings-'));
  private readonly order = join(this.folder, 'order');

  constructor(
    private readonly seed: number,
    private readonly moments: readonly Moment[],
    private readonly isSpread: boolean,
    private readonly print: (text: string) => void,
  ) {
    this.random = new SeededRandom(seed);
  }

  private get partitions(): number {
    return PARTITIONS + Number(this.isSpread);
  }

  /** @returns the violations that were found */
  async toTheEnd(ms: number): Promise<string[]> {
    process.env['NODE_OPTIONS'] = `${auditVariables().NODE_OPTIONS} --require ${join(__dirname, 'die-at-step.cjs')}`;
    process.env['DEATH_ORDER'] = this.order;
    // If the partitions are spread, partition 0 has no accounts.
    const flags = ['--partitions', String(this.partitions), ...(this.isSpread ? ['--partition-replicas', '3'] : [])];
    const cluster = await ClusterProcess.start({ nodes: this.isSpread ? 5 : 3, flags });
    try {
      return await this.underLoad(cluster, ms);
    } catch (error) {
      this.print(`${cluster.logs()}\n`);
      throw error;
    } finally {
      await cluster.close();
      rmSync(this.folder, { recursive: true });
    }
  }

  private async underLoad(cluster: ClusterProcess, ms: number): Promise<string[]> {
    const payments = await Payments.begin(this.seed, cluster.addresses);
    try {
      const started = performance.now();
      const until = started + ms;
      do {
        for (const moment of this.shuffled()) {
          if (performance.now() >= until) break;
          const victims = await this.killAt(cluster, moment);
          const seconds = ((performance.now() - started) / 1_000).toFixed(1).padStart(7);
          const what = victims.length === 0 ? 'not reached' : `killed ${victims.join(' and ')}`;
          this.print(`${seconds} s  ${payments.answered} payments; ${what}: ${nameOf(moment)}\n`);
        }
      } while (performance.now() < until);
      await payments.end();
      const { answered, refused, askedAgain } = payments;
      this.print(`${answered} payments, ${refused} of them refused; ${askedAgain} asked for again\n`);
      await this.untilSettled(cluster);
      const different = await this.compareBalances(cluster, payments.balances);
      // Reading the logs stops the nodes, so the tear-down would find none to audit.
      const inLogs = await auditAndClose(cluster.nodes, () => this.readLogs(cluster));
      return [...payments.findings, ...different, ...inLogs];
    } finally {
      await payments.close();
    }
  }

  private shuffled(): Moment[] {
    const order = this.moments.map((moment) => ({ moment, place: this.random.next() }));
    return order.sort((a, b) => a.place - b.place).map(({ moment }) => moment);
  }

  /** @returns the names of the nodes that were killed and restarted; none if no node reached the step */
  private async killAt(cluster: ClusterProcess, moment: Moment): Promise<string[]> {
    const path = `${this.order}-${[...this.kills.values()].reduce((a, b) => a + b, 0)}`;
    writeFileSync(this.order, JSON.stringify({ ...moment, path }));
    for (const { pid } of cluster.nodes) if (pid !== undefined) process.kill(pid, 'SIGUSR2');
    // An epoch begins only when the coordinator is replaced.
    if (moment.step === 'epoch') {
      const coordinator = await cluster.leader();
      await cluster.kill9(coordinator);
      await cluster.restart(coordinator);
    }
    const taken = `${path}.taken`;
    const until = performance.now() + REACH_TIMEOUT_MS;
    const victim = (): number => {
      const name = existsSync(taken) ? readFileSync(taken, 'utf8') : '';
      return cluster.nodes.findIndex((node) => node.name === name && !node.isRunning);
    };
    while (victim() < 0) {
      if (performance.now() > until) return [];
      await pause(LOOK_MS);
    }
    const node = victim();
    this.kills.set(moment, (this.kills.get(moment) ?? 0) + 1);
    // Sometimes kill a second node too, so that the cluster is unavailable until one of them is back.
    const { length } = cluster.nodes;
    const other = this.random.chance(0.15) ? [(node + 1 + this.random.below(length - 1)) % length] : [];
    await Promise.all(other.map((one) => cluster.kill9(one)));
    await pause(this.random.below(1_000));
    const victims = [node, ...other];
    await Promise.all(victims.map((one) => cluster.restart(one)));
    return victims.map((one) => cluster.node(one).name);
  }

  /**
   * Waits until nothing is pending. Transfers stay in flight a little after their responses, and some holds have yet to
   * expire.
   */
  private async untilSettled(cluster: ClusterProcess): Promise<void> {
    const client = await LedgerClient.connect({ addresses: cluster.addresses, refusals: 'return' });
    try {
      const partitions = Array.from({ length: this.partitions }, (_, partition) => partition);
      await cluster.node(0).until('the end of all transfers', END_MS, async () => {
        const sagas = await Promise.all(partitions.map((partition) => client.sagas({ partition })));
        const { balances } = await client.balances(ACCOUNTS.flat());
        const isHeld = balances.some(({ creditsPending, debitsPending }) => !isZero(creditsPending + debitsPending));
        return !isHeld && sagas.flat().every(({ side, status }) => side === 'payee' && status !== 'held');
      });
      // On disk, only a later batch shows that a batch was committed. This call appends one to each partition.
      await client.createLedgers([{ code: 'END', scale: 0 }]);
    } finally {
      await client.close();
    }
  }

  /** Checks that every balance on every node matches the responses. */
  private async compareBalances(cluster: ClusterProcess, expected: ReadonlyMap<string, bigint>): Promise<string[]> {
    const findings: string[] = [];
    for (const address of cluster.addresses) {
      const client = await LedgerClient.connect({ addresses: [address], refusals: 'return' });
      for (const name of ACCOUNTS.flat()) {
        const { posted } = await client.balance(name);
        const cents = BigInt(posted.replace('.', ''));
        if (cents !== expected.get(name)) {
          findings.push(`${name} has ${posted} at ${address}, but the answers say ${expected.get(name)} cents`);
        }
      }
      await client.close();
    }
    return findings;
  }

  private async readLogs(cluster: ClusterProcess): Promise<string[]> {
    await Promise.all(cluster.nodes.map((_, node) => cluster.stop(node)));
    const logs: PartitionLog[] = [];
    for (let partition = 0; partition < this.partitions; partition++) {
      const holders = cluster.nodes.filter((node) => existsSync(join(node.dataDir, 'groups', String(partition))));
      const { dataDir } = holders[this.random.below(holders.length)]!;
      logs.push(await PartitionLog.read(dataDir, partition));
    }
    const sum = (of: (log: PartitionLog) => number): number => logs.reduce((total, log) => total + of(log), 0);
    this.print(`${sum(({ begun }) => begun.size)} transfers in ${sum(({ batches }) => batches)} batches read again\n`);
    return compareLogs(logs);
  }
}

function isZero(digits: string): boolean {
  return !/[1-9]/.test(digits);
}

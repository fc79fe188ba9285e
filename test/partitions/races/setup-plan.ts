/** Plans races in which a distant node changes what every partition has a copy of, while a near one tests the change. */
import { partitionOfKey } from '../../../src/client';
import { MILLISECOND, SECOND } from '../../simulator/virtual-time';
import { SeededRandom } from '../../support/seeded-random';
import { type Call } from '../../support/service-calls';
import { finalReads, type RacePlan, RACES_PER_BLOCK, startTimeOf } from './race-plan';
import { transfers } from './scene';
import { STALL } from './world';

/** The change, and the requests in one partition whose answers depend on it. */
interface Change {
  readonly call: Call;
  readonly probes: readonly ((partition: number) => Call)[];
}

/** Has a payer and a payee in each partition. */
class SetupScene {
  readonly ledger: string;
  readonly bank: string;
  readonly unopened: string;
  readonly accounts: string[];
  readonly setup: Call[];
  readonly grants: string[] = [];
  readonly transferIds: string[] = [];
  readonly transactionIds: string[] = [];
  private names = 0;

  constructor(
    private readonly number: number,
    readonly partitions: number,
  ) {
    const ledger = (this.ledger = `L${number}`);
    this.accounts = Array.from({ length: 2 * partitions }, (_, i) => this.nameIn(i >> 1, 'old'));
    [this.bank, this.unopened] = [this.accounts[0]!, this.nameIn(0, 'new')];
    const accounts = this.accounts.map((name) => ({ name, ledger, no_min_balance: true }));
    this.setup = [
      { method: 'CreateLedgers', request: { ledgers: [{ code: ledger, scale: 0, auto_open: true }] } },
      { method: 'OpenAccounts', request: { accounts } },
    ];
  }

  nameIn(partition: number, stem: string): string {
    for (;;) {
      const name = `${stem}:${this.number}-${this.names++}`;
      if (partitionOfKey(name, this.partitions) === partition) return name;
    }
  }

  /** The id is a UUID at home in the partition, so that the transfer stays encoded. */
  pay(partition: number, fields: object = {}): Call {
    const serial = [this.number, this.names++, partition].map((part) => part.toString(16).padStart(4, '0')).join('');
    const id = `5e700000-0000-4000-8000-${serial}`;
    const [debit_account, credit_account] = this.accounts.slice(2 * partition);
    this.transferIds.push(id);
    return transfers({ id, debit_account, credit_account, amount: '10', ledger: this.ledger, ...fields });
  }

  send(partition: number, fields: object = {}): Call {
    const id = this.nameIn(partition, 'send');
    const [from, to] = this.accounts.slice(2 * partition).map((account) => [{ account }]);
    this.transactionIds.push(id);
    return { method: 'Send', request: { id, from, to, amount: '10', ledger: this.ledger, ...fields } };
  }

  open(partition: number, ledger = this.ledger): Call {
    return { method: 'OpenAccounts', request: { accounts: [{ name: this.nameIn(partition, 'new'), ledger }] } };
  }
}

const CHANGES: Record<string, (scene: SetupScene, now: number) => Change> = {
  close: (scene, now) => {
    const backdated = { effective_time: now - 2 * SECOND };
    return {
      call: { method: 'ClosePeriod', request: { ledger: scene.ledger, before: now - SECOND } },
      probes: [(at) => scene.pay(at, backdated), (at) => scene.send(at, backdated)],
    };
  },
  chart: (scene) => {
    const entry = {
      pattern: 'old:*',
      type: 'asset',
      spending_limits: [{ per: 'transaction', amount: '5', time_zone: '' }],
    };
    return {
      call: { method: 'SetChart', request: { ledger: scene.ledger, strict: true, accounts: [entry] } },
      probes: [
        (at) => scene.pay(at),
        (at) => scene.send(at),
        (at) => scene.open(at),
        (at) => ({ method: 'GetAccount', request: { name: scene.accounts[2 * at] } }),
      ],
    };
  },
  ledger: (scene) => {
    const ledger = `${scene.ledger}N`;
    const created = { code: ledger, scale: 0, auto_open: true, default_no_min_balance: true };
    const name = (at: number): string => scene.nameIn(at, 'new');
    return {
      call: { method: 'CreateLedgers', request: { ledgers: [created] } },
      probes: [
        (at) => scene.open(at, ledger),
        (at) => scene.pay(at, { ledger, debit_account: name(at), credit_account: name(at) }),
        (at) => scene.send(at, { ledger, from: [{ account: name(at) }], to: [{ account: name(at) }] }),
      ],
    };
  },
};

export function planSetupRace(seed: number, partitions = 4): RacePlan {
  const [random, startTime] = [new SeededRandom(seed), startTimeOf(seed)];
  const scene = new SetupScene(seed % RACES_PER_BLOCK, partitions);
  const kind = random.pick(Object.keys(CHANGES));
  const { call, probes } = CHANGES[kind]!(scene, startTime);
  // Partition 0 has the change first, so a request there shows that the later ones must meet it too.
  const racers = [0, random.below(partitions), random.below(partitions)].map((partition, i) => ({
    kind: `after-${kind}`,
    call: random.pick(probes)(partition),
    delay: random.below(i === 0 ? 40 * MILLISECOND : STALL),
    node: 0,
  }));
  return {
    scene,
    startTime,
    racers: [{ kind, call, delay: 0, node: 1 }, ...racers],
    stalled: random.pick([[], ['apply_round'], ['set_chart', 'close_period']]),
    distantNode: 1,
    afterwards: finalReads(scene),
  };
}

import { submitCommands } from '../support/ledger-writes';
import type { Written } from '../../src/partitions/ledger';
import type { Command } from '../../src/ledger/codecs/command-codec';
import type { OutcomeRow } from '../../src/ledger/records/outcome-row';
import { ResultCode, resultName } from '../../src/ledger/commands/result-codes';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { failureOfCall } from '../../src/service/call-failure';
import { noteCommit } from '../../src/service/deadline';
import { adjust, linked, post, reversal, transfer, update, voids } from '../ledger/ledger-under-test';
import { endingOfId, idsOf, resultOf } from '../support/not-done-writes';
import type { SeededRandom } from '../support/seeded-random';
import type { PartitionAccounts } from './cross-transfer-accounts';
import { type CrossTransferHistory, type CrossTransferRequest, isDone, type Payment } from './cross-transfer-history';
import type { Requests } from './requests';
import type { SimNode } from './sim-node';
import type { Trace } from './trace';
import { MILLISECOND } from './virtual-time';

const MAX_DEADLINE_MS = 1_500;
const MAX_HOLD_MS = 2_000;
/** While faults are being injected, a request is deferred to the end of the run after this many attempts. */
const MAX_ATTEMPTS = 6;

export interface CrossTransferClientWorld {
  readonly nodes: readonly SimNode[];
  readonly requests: Requests;
  readonly trace: Trace;
  readonly accounts: readonly PartitionAccounts[];
  readonly history: CrossTransferHistory;
}

/**
 * A client that makes transfers, holds, posts, voids, adjustments, reversals and transactions, most of them across
 * partitions.
 */
export class CrossTransferClient {
  private ids = 0;

  constructor(
    private readonly world: CrossTransferClientWorld,
    private readonly name: string,
    private readonly random: SeededRandom,
  ) {}

  async run(stopped: () => boolean): Promise<void> {
    while (!stopped()) {
      await this.world.requests.time.sleep(this.random.below(150 * MILLISECOND));
      const dice = this.random.next();
      if (dice < 0.3) await this.payAndFollow(false);
      else if (dice < 0.5) await this.payAndFollow(true);
      else if (dice < 0.6) await this.make(this.drawChain());
      else if (dice < 0.85) await this.make(this.drawGroup());
      else if (dice < 0.91) await this.useOneIdTwice();
      else if (dice < 0.97) await this.repeatOld();
      else await this.closeOrReopen();
    }
  }

  /**
   * Retries a request until it has a result.
   * @returns false if it still has none after `attempts`
   */
  async submit(request: CrossTransferRequest, attempts: number, mayGiveUp = false): Promise<boolean> {
    const commands = request.payments.map(({ command }) => command);
    for (let left = attempts; left > 0; left -= 1) {
      const outcomes = await this.attempt(commands);
      if (outcomes && !outcomes.some(isUndecided)) {
        const reply = outcomes.every(isRow) ? outcomes : 'not logged';
        const results = reply === 'not logged' ? reply : reply.map(({ result }) => resultName(result)).join(' ');
        this.world.trace.add(this.name, `${request.payments[0]!.id}: ${results}`);
        this.world.history.replied(request, reply);
        return true;
      }
      // A retry would hide the effect of an attempt that was wrongly reported as not done.
      if (mayGiveUp && this.world.history.writes.isDenied(request.payments[0]!.id) && this.random.chance(0.5)) {
        request.isAbandoned = true;
        return false;
      }
      await this.world.requests.time.sleep(this.random.below(150 * MILLISECOND));
    }
    return false;
  }

  /**
   * Submits commands once, to any node that is in service.
   * @returns undefined if there was no response
   */
  async attempt(commands: readonly Command[]): Promise<Written['outcomes'] | undefined> {
    const node = this.pick(this.world.nodes.filter(({ duty }) => duty !== 'spare'));
    const timeoutMs = 20 + this.random.below(MAX_DEADLINE_MS);
    const denials = commands.map((command) => this.world.history.writes.begin(idsOf(command)));
    const budget = { stepMs: timeoutMs, graceMs: Infinity, progress: { hasWritten: false } };
    const attempt = await this.world.requests.attempt(node, timeoutMs + 50, ({ service }) =>
      submitCommands(service.ledger, commands, { subject: '', timeoutMs, onCommit: () => noteCommit(budget) }).catch(
        (error: unknown) => {
          throw failureOfCall(error, budget);
        },
      ),
    );
    if (attempt.kind === 'refused') for (const deny of denials) deny(attempt.reason);
    if (attempt.kind !== 'answer') return undefined;
    for (const [i, result] of attempt.value.outcomes.map(resultOf).entries())
      if (endingOfId(result) === 'not done') denials[i]!(result);
    return attempt.value.outcomes;
  }

  /** @returns true if the payments are known to have been applied */
  private async make(payments: readonly Payment[]): Promise<boolean> {
    const request = this.world.history.add(this.ids % 8 === 0 ? this.withCondition(payments) : payments);
    await this.submit(request, MAX_ATTEMPTS, true);
    return isDone(request.reply);
  }

  /** Adds a condition that is always met, usually on an account in another partition, so that it takes a step of its own. */
  private withCondition(payments: readonly Payment[]): readonly Payment[] {
    const { bank: account } = this.world.accounts[(this.ids / 8) % this.world.accounts.length]!;
    const conditions = [{ account, test: 'posted_lte', value: '1000000', number: 1 }] as const;
    const last = payments.at(-1)!;
    return payments.with(-1, { ...last, command: { ...last.command, conditions } as Payment['command'] });
  }

  /** Makes a payment or a hold, followed by several concurrent requests that compete to change or reverse it. */
  private async payAndFollow(isHold: boolean): Promise<void> {
    const from = this.anyPartition();
    const payment = this.drawPayment(from, this.payeePartition(from), isHold);
    if (!(await this.make([payment])) || !(isHold || this.random.chance(0.5))) return;
    const following = Array.from({ length: this.random.below(4) }, () =>
      this.random.chance(0.3) ? this.drawMixedTransaction(payment, isHold) : [this.drawFollowing(payment, isHold)],
    );
    await Promise.all(following.map((payments) => this.make(payments)));
  }

  /** Draws a transaction that has a new payment among transfers that refer to an earlier one. */
  private drawMixedTransaction(earlier: Payment, isHold: boolean): readonly Payment[] {
    const payments = Array.from({ length: 1 + this.random.below(2) }, () => this.drawFollowing(earlier, isHold));
    const from = this.anyPartition();
    payments.splice(this.random.below(3), 0, this.drawPayment(from, this.payeePartition(from), false));
    return this.asTransaction(payments);
  }

  private asTransaction(payments: readonly Payment[]): readonly Payment[] {
    const commands = linked(this.newId(), ...payments.map(({ command }) => command));
    return payments.map((payment, at) => ({ ...payment, command: commands[at]! }));
  }

  /** Two payers in different partitions use the same id at the same time. At most one of them may pay. */
  private async useOneIdTwice(): Promise<void> {
    const { length } = this.world.accounts;
    const from = this.anyPartition();
    const [id, to] = [this.newId(), (from + 2) % length];
    await Promise.all([from, (from + 1) % length].map((one) => this.make([this.drawPayment(one, to, false, id)])));
  }

  private async repeatOld(): Promise<void> {
    const answered = this.world.history.requests.filter(({ reply }) => isDone(reply));
    await this.submit(this.pick(answered), 1);
  }

  private async closeOrReopen(): Promise<void> {
    const account = this.pick(this.world.accounts).customers.at(-1)!;
    await this.attempt([update(account, { closed: this.random.chance(0.5) })]);
  }

  private drawGroup(): readonly Payment[] {
    const first = this.anyPartition();
    const hasSeveralPayers = this.random.chance(0.5);
    const payments = Array.from({ length: 2 + this.random.below(3) }, (_, at) => {
      const from = hasSeveralPayers && at > 0 ? this.anyPartition() : first;
      return this.drawPayment(from, this.payeePartition(from), this.random.chance(0.1));
    });
    return this.asTransaction(payments);
  }

  /** Draws a transaction that passes more money through two customers than they have or may have. */
  private drawChain(): readonly Payment[] {
    const { accounts } = this.world;
    const customers = accounts.flatMap((partition) => partition.customers);
    const first = this.pick(customers);
    const names = [this.pick(accounts).bank, first, this.pick(customers.filter((name) => name !== first))];
    const payments = names.map((payer, at) => {
      const [id, payee] = [this.newId(), names[(at + 1) % names.length]!];
      const amount = BigInt(1_000 + this.random.below(800));
      const flags = at === 2 && this.random.chance(0.3) ? TransferFlag.BALANCING : 0;
      return { id, payer, payee, command: transfer({ id, from: payer, to: payee, amount, flags }) };
    });
    if (this.random.chance(0.3)) payments.unshift(payments.pop()!);
    return this.asTransaction(payments);
  }

  private drawPayment(from: number, to: number, isHold: boolean, id = this.newId()): Payment {
    const { random } = this;
    const [here, there] = [this.world.accounts[from]!, this.world.accounts[to]!];
    const isEuro = random.chance(0.15);
    const payer = isEuro ? here.euroPayer : random.chance(0.3) ? here.bank : this.pick(here.customers);
    const payees = random.chance(0.03) ? [there.missing] : there.customers.filter((name) => name !== payer);
    const payee = isEuro ? there.euroPayee : this.pick(payees);
    const command = transfer({
      id,
      from: payer,
      to: payee,
      amount: BigInt(1 + random.below(400)),
      ledger: isEuro ? 'EUR' : '',
      flags: (random.chance(0.15) ? TransferFlag.BALANCING : 0) | (isHold ? TransferFlag.PENDING : 0),
      timeoutMs: isHold && random.chance(0.5) ? 1 + random.below(MAX_HOLD_MS) : 0,
    });
    return { id, payer, payee, command };
  }

  private drawFollowing({ id: to, payer, payee }: Payment, isHold: boolean): Payment {
    const id = this.newId();
    if (isHold && this.random.chance(0.35))
      return { id, payer, payee, command: adjust({ id, to, amount: BigInt(1 + this.random.below(600)) }) };
    if (isHold && this.random.chance(0.3)) return { id, payer, payee, command: voids({ id, to }) };
    const options = this.random.chance(0.5) ? { id, to, amount: BigInt(1 + this.random.below(200)) } : { id, to };
    return isHold
      ? { id, payer, payee, command: post(options) }
      : { id, payer: payee, payee: payer, command: reversal(options) };
  }

  private anyPartition(): number {
    return this.random.below(this.world.accounts.length);
  }

  private payeePartition(from: number): number {
    const { length } = this.world.accounts;
    return this.random.chance(0.15) ? from : (from + 1 + this.random.below(length - 1)) % length;
  }

  private newId(): string {
    this.ids += 1;
    return `${this.name}-${this.ids}`;
  }

  private pick<T>(values: readonly T[]): T {
    return values[this.random.below(values.length)]!;
  }
}

type Outcome = Written['outcomes'][number];

export function isRow(outcome: Outcome): outcome is OutcomeRow {
  return 'result' in outcome;
}

/** Both of these results tell the client to retry the request. */
function isUndecided(outcome: Outcome): boolean {
  const { TRANSFER_UNDER_WAY, PARTITION_UNAVAILABLE } = ResultCode;
  const name = resultOf(outcome);
  return name === resultName(TRANSFER_UNDER_WAY) || name === resultName(PARTITION_UNAVAILABLE);
}

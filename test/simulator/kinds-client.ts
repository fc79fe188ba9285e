import type { TransferItem } from '../../src/service/ledger/transfer-item';
import type { Command } from '../../src/ledger/codecs/command-codec';
import { formatId } from '../../src/ledger/commands/identifiers';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { ResultCode, burnsId, resultName } from '../../src/ledger/commands/result-codes';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import type { SeededRandom } from '../support/seeded-random';
import { contentsOf } from './transfer-contents';
import { KindsHistory, type KindsOperation, type KindsSplit, textId } from './kinds-history';
import type { SimClient } from './sim-client';
import { MILLISECOND, type VirtualTime } from './virtual-time';
import { violated } from './violation';
import { derivedId } from '../../src/ledger/commands/derived-id';
import type { SplitRequest } from '../../src/ledger/commands/split-command';
import { legTransfer } from '../../src/ledger/splits/split';
import { FlowDrawer, type MadeLeg, recordsOf } from '../ledger/money-flows/flow-drawer';

/** No other client uses these accounts, so their balances can be checked in isolation. */
export const KINDS_BANK = 'kinds-bank';
const ACCOUNTS = ['kinds-1', 'kinds-2', 'kinds-3'] as const;
export const KINDS_ACCOUNTS: readonly string[] = [KINDS_BANK, ...ACCOUNTS];
/**
 * Posts, voids and reversals refer to one of this many recent transfers, or occasionally to one that does not exist.
 */
const RECENT = 30;
const MAX_TIMEOUT_MS = 2_000;
const OPENING_TRIES = 10;

/**
 * A client that makes, posts and voids holds, makes reversals, transactions and sends, and closes and reopens accounts.
 */
export class KindsClient {
  readonly history = new KindsHistory();
  private ids = 0;
  private readonly flows: FlowDrawer;

  constructor(
    private readonly writer: SimClient,
    private readonly random: SeededRandom,
    private readonly time: VirtualTime,
  ) {
    this.flows = new FlowDrawer(random, KINDS_ACCOUNTS);
  }

  async prepare(): Promise<boolean> {
    for (const name of KINDS_ACCOUNTS) {
      const minimum = name === KINDS_BANK ? undefined : 0n;
      let opened = false;
      // The chosen machine may never have been started, so retry. Opening an account again returns the original result.
      for (let left = OPENING_TRIES; !opened && left > 0; left -= 1) {
        opened = await this.writer.openAccount(name, minimum, undefined, false);
      }
      if (!opened) return false;
    }
    return true;
  }

  /** Runs until `stopped` returns true, and finishes the operation in progress. */
  async run(stopped: () => boolean): Promise<void> {
    while (!stopped()) {
      await this.time.sleep(this.random.below(80 * MILLISECOND));
      const dice = this.random.next();
      if (dice < 0.08) await this.refundInParts();
      else if (dice < 0.2) await this.sendAndFollowUp();
      else if (dice < 0.26) await this.holdAndChange();
      else if (dice < 0.6) await this.submit(Array.from({ length: 1 + this.random.below(3) }, () => this.draw()));
      else if (dice < 0.8) await this.submit(this.drawGroup());
      else if (dice < 0.9) await this.repeat();
      else await this.writer.write([this.drawChange()], () => undefined);
    }
  }

  /**
   * Makes a balancing transfer that exceeds the account's balance, and then tries to reverse more than it moved, in
   * several parts.
   */
  private async refundInParts(): Promise<void> {
    const debit = this.account();
    const asked = 2_000 + this.random.below(4_000);
    const parties = { debit: { name: debit }, credit: { name: this.account(debit) } };
    const amount = { minor: BigInt(asked) };
    const balancing = { kind: 'transfer', flags: TransferFlag.BALANCING, ...parties, amount, ...this.newId() } as const;
    const [made] = await this.submit([balancing]);
    const moved = Number(made?.outcome?.amountMoved ?? 0);
    if (moved === 0) return;
    for (const most of [moved, asked, asked]) {
      const part = { minor: BigInt(1 + this.random.below(most)) };
      await this.submit([{ ...reversalOf(balancing.id), amount: part, ...this.newId() }]);
    }
  }

  /** Makes a send, follows it up as a whole, and repeats it when the balances have changed. */
  private async sendAndFollowUp(): Promise<void> {
    const { flows } = this;
    const send = flows.send();
    const legs = await this.split(send);
    if (legs.length === 0) return;
    for (let left = 1 + this.random.below(3); left > 0; left--) {
      await this.split(
        flows.followUp(send.order.isPending ? flows.pick(['post', 'post', 'void'] as const) : 'reverse', send.id, legs),
      );
    }
    await this.split(send);
  }

  /** Resolves to the transfers that the request has made, as far as the client knows. */
  private async split(request: SplitRequest): Promise<MadeLeg[]> {
    const split: KindsSplit = { id: request.id, outcomes: undefined };
    this.history.splits.push(split);
    const records = recordsOf(request);
    const answer = await this.writer.write(records, () => undefined);
    split.outcomes = answer && records.map((_, i) => decodeOutcomeRow(answer.outcomes, i * OUTCOME_ROW_BYTES));
    return (split.outcomes ?? []).flatMap(({ leg, result }, index) => {
      if (!leg || result !== ResultCode.OK) return [];
      const { id, debit, credit } = legTransfer(request, leg, {
        id: derivedId(request.id, index),
        index,
        size: leg.size,
      });
      return debit && credit && 'name' in debit && 'name' in credit
        ? [{ id, debit: debit.name, credit: credit.name }]
        : [];
    });
  }

  /** Makes a hold with labels and conditions, and posts and adjusts it several times. */
  private async holdAndChange(): Promise<void> {
    const hold = { ...this.flows.transfer(), flags: TransferFlag.PENDING };
    await this.submit([hold]);
    for (let left = 3; left > 0; left--) await this.submit([this.flows.change(hold.id)]);
  }

  private newId() {
    this.ids += 1;
    const name = `kinds-${this.ids}`;
    return { id: textId(name), ledger: '', code: 0, ...contentsOf(name) };
  }

  private async submit(commands: readonly TransferItem[]): Promise<readonly KindsOperation[]> {
    const operations = commands.map((command) => this.history.call(command));
    const answer = await this.writer.write(commands, () => {
      for (const operation of operations) operation.doubtful = true;
    });
    for (const [i, operation] of operations.entries()) {
      if (answer) operation.outcome = decodeOutcomeRow(answer.outcomes, i * OUTCOME_ROW_BYTES);
      else operation.refused = !operation.doubtful;
    }
    return operations;
  }

  /**
   * Resends a transfer with a final outcome, which must return the original result. This also applies to one transfer
   * of a transaction that is resent alone.
   */
  private async repeat(): Promise<void> {
    const old = this.history.operations[this.random.below(this.history.operations.length)];
    if (!old?.outcome || !(old.outcome.result === ResultCode.OK || burnsId(old.outcome.result))) return;
    const answer = await this.writer.write([{ ...old.command, group: undefined }], () => undefined);
    if (!answer) return;
    const { result, offset, replayed, amountMoved } = decodeOutcomeRow(answer.outcomes);
    const first = old.outcome;
    const isSame = result === first.result && offset === first.offset && amountMoved === first.amountMoved;
    if (replayed && isSame) return;
    const id = formatId(old.command.id);
    violated('idempotency', `${id} was ${resultName(first.result)}, and again is ${resultName(result)}`);
  }

  private drawGroup(): TransferItem[] {
    this.ids += 1;
    const id = textId(`kinds-group-${this.ids}`);
    const size = 2 + this.random.below(3);
    return Array.from({ length: size }, (_, index) => ({ ...this.draw(), group: { id, index, size } }));
  }

  private draw(): TransferItem {
    const rest = this.newId();
    const dice = this.random.next();
    const amount = { minor: BigInt(1 + this.random.below(2_000)) };
    if (dice < 0.7) {
      const debit = this.random.chance(0.5) ? KINDS_BANK : this.account();
      const credit = this.account(debit);
      const holds = dice < 0.4;
      const timeout = holds && this.random.chance(0.7) ? { timeoutMs: 1 + this.random.below(MAX_TIMEOUT_MS) } : {};
      const balancing = this.random.chance(0.15) ? TransferFlag.BALANCING : 0;
      const flags = (holds ? TransferFlag.PENDING : 0) | balancing;
      return { kind: 'transfer', debit: { name: debit }, credit: { name: credit }, amount, flags, ...timeout, ...rest };
    }
    const action = dice < 0.8 ? 'post' : dice < 0.87 ? 'void' : 'reverse';
    const part = action !== 'void' && this.random.chance(0.4) ? amount : undefined;
    return { ...reversalOf(this.earlier(action)), action, amount: part, ...rest };
  }

  /** Picks an id to refer to: a recent hold, a recent transfer that moved money, or an id that never existed. */
  private earlier(action: 'post' | 'void' | 'reverse'): TransferItem['id'] {
    const lately = this.history.operations
      .slice(-RECENT)
      .filter(({ command }) => isHold(command) === (action !== 'reverse'));
    const found = lately[this.random.below(lately.length + 1)];
    return found?.command.id ?? textId('kinds-never');
  }

  /**
   * Closes or reopens an account, or changes one of its limits. The current balance may cause the change to be refused.
   */
  private drawChange(): Command {
    const account = { name: this.account() };
    const nothing = { min: undefined, max: undefined, closed: undefined };
    const dice = this.random.next();
    if (dice < 0.5) return { kind: 'update_account', account, ...nothing, closed: this.random.chance(0.3) };
    const text = String(this.random.below(30));
    if (dice < 0.75) return { kind: 'update_account', account, ...nothing, min: { kind: 'given', text: `-${text}` } };
    const max = this.random.chance(0.4) ? ({ kind: 'none' } as const) : ({ kind: 'given', text } as const);
    return { kind: 'update_account', account, ...nothing, max };
  }

  private account(other?: string): string {
    const names = ACCOUNTS.filter((name) => name !== other);
    return names[this.random.below(names.length)]!;
  }
}

function reversalOf(to: TransferItem['id']) {
  return { kind: 'refer', action: 'reverse', to, debit: undefined, credit: undefined } as const;
}

function isHold(command: KindsOperation['command']): boolean {
  return command.kind === 'transfer' && (command.flags & TransferFlag.PENDING) !== 0;
}

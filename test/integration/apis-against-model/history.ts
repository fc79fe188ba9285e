import { type ClusterProcess } from '../../../src/bench/cluster-process';
import { type Command, type AccountRef } from '../../../src/ledger/commands/commands';
import { clientDefinition } from '../../../src/proto/load';
import { BURNS, type ModelOutcome } from '../../ledger/model/facts';
import { Model } from '../../ledger/model/model';
import { expectEqual } from '../../ledger/long-history/agreement';
import { changeAccount, openSome, start } from './accounts';
import { type Answer, Apis, type Row } from './apis';
import { Draw } from './random-transfers';
import { commandsOf, isUuid, type TransferRequest, type Unit } from './transfer-request';
import { independentUnits } from './partition-order';

const LEDGER = clientDefinition('ledger.v1.Ledger');
/** Results for which `POST /api/v1/transfers` uses a different name. */
const OF_PAYMENTS: Readonly<Record<string, string>> = {
  amount_must_not_be_zero: 'amount_lt_min',
  id_invalid: 'request_id_invalid',
};

/**
 * Sends random transfers through every API of three nodes, one call at a time. Each transfer that reached the log is
 * also applied to the model, which must give the same result as the API. Throws an Error that describes any difference.
 */
export class ApiHistory {
  readonly model = new Model();
  readonly draw: Draw;
  readonly apis: Apis;
  /** Counts how often each API was used and each result occurred. */
  readonly tally = new Map<string, number>();
  /** The offset of the next record. The log must contain only the records that this test requested. */
  nextOffset = 0;
  time = 1;
  /** The posted balance of each account after the record at `offset`. */
  readonly past: { readonly offset: number; readonly posted: ReadonlyMap<string, bigint> }[] = [];
  readonly ids = new Set<string>();
  /** The handles that the cluster has given to the accounts of the model. */
  private readonly handles = new Map<string, number>();

  constructor(
    cluster: ClusterProcess,
    private readonly seed: number,
    /** With several partitions, offsets, times and handles are not those of the model. */
    readonly partitions: number,
  ) {
    this.draw = new Draw(seed);
    this.apis = new Apis(cluster, this.draw, (name) => this.handles.get(name) ?? 0);
  }

  /** Some seeds miss a rare result, so the history continues for up to 500 more calls until it is complete. */
  async run(calls: number, isComplete: () => boolean): Promise<void> {
    await start(this);
    await openSome(this);
    for (let call = 0; call < calls + (isComplete() ? 0 : 500); call++) {
      if (this.draw.below(12) === 0) await changeAccount(this);
      else await this.transfers(call);
      if (call % 10 === 0) this.rememberPast();
    }
    this.rememberPast();
  }

  /** Picks the node for the next call. */
  node(): number {
    return this.draw.below(this.apis.cluster.nodes.length);
  }

  count(what: string): void {
    this.tally.set(what, (this.tally.get(what) ?? 0) + 1);
  }

  /** Applies logged commands to the model, and returns its outcomes. */
  decide(commands: readonly Command[]): ModelOutcome[] {
    const outcomes = this.model.applyAll(commands, this.nextOffset, this.time);
    this.nextOffset += commands.length;
    return outcomes;
  }

  private async transfers(call: number): Promise<void> {
    const units = this.partitions === 1 ? this.units() : independentUnits(this.units(), this.model);

    await this.learnHandles();
    for (const { transfers } of units) for (const { id } of transfers) this.ids.add(id);
    const node = this.node();
    const server = this.doorFor(units);
    const where = `call ${call} of seed ${this.seed}, ${server} of node ${node + 1}: ${text(units)}`;
    this.count(server);
    const said = server === 'payment' ? [defaulted(units[0]!, this.model)] : units;
    const rows = server === 'rows' ? this.rowsOf(units) : [];
    const answers = await this.ask(server, node, units, rows);
    const problems = said
      .flatMap(errorsOf)
      .map((fault) => fault && ((server === 'payment' && OF_PAYMENTS[fault]) || fault));
    expectEqual(answers.length, problems.length, `the number of answers to ${where}`);
    const commands =
      server === 'rows'
        ? said.flatMap(commandsOf).map((one, i) => inRow(one, rows[i]!, (name) => this.account(name)))
        : said.flatMap(commandsOf);
    const logged = commands.filter((_, i) => problems[i] === undefined);
    if (this.partitions > 1) this.time = Date.now() * 1000;
    else if (logged.length > 0) await this.learnTime(answers, commands, node);
    const outcomes = this.decide(logged);
    answers.forEach((answer, i) => {
      this.count(answer.replayed === true ? 'replayed' : answer.result);
      const fault = problems[i];
      if (fault === undefined) this.compare(answer, outcomes.shift()!, `transfer ${i} of ${where}`);
      else expectEqual([answer.result, answer.offset ?? -1], [fault, -1], `transfer ${i} of ${where}`);
    });
  }

  /**
   * Picks one unit, or several for a call that accepts them. A transaction is never picked twice, because adjacent
   * copies would merge into a larger one.
   */
  private units(): Unit[] {
    if (this.draw.below(8) === 0) {
      const rows = Array.from({ length: 30 }, () => this.draw.unit()).filter((unit) => this.fitsRows(unit));
      if (rows.length > 0) return rows;
    }
    const units = [this.draw.unit()];
    const most = this.draw.below(3) === 0 ? this.draw.below(8) : 0;
    for (let i = 0; i < most; i++) {
      const unit = this.draw.unit();
      if (unit.group === '' || units.every(({ group }) => group !== unit.group)) units.push(unit);
    }
    return units;
  }

  private doorFor(units: readonly Unit[]): string {
    const isLone = units.length === 1;
    const [first] = units as [Unit];
    const [said] = first.transfers as [TransferRequest];
    const possible = ['call', 'batch'];
    if (units.every((unit) => this.fitsRows(unit))) possible.push(...(isLone ? ['rows'] : ['rows', 'rows', 'rows']));
    if (isLone && first.group !== '') possible.push('transaction', 'transaction');
    if (isLone && first.group === '' && isUuid(said.id)) possible.push('payment', 'payment');
    const hasCommand =
      first.group !== '' ||
      (said.fault === undefined && (said.kind === 'plain' || said.kind === 'pending' || said.from === ''));
    if (isLone && hasCommand) possible.push('command');
    return this.draw.one(possible)!;
  }

  private ask(server: string, node: number, units: readonly Unit[], rows: readonly Row[]): Promise<Answer[]> {
    const { apis } = this;
    if (server === 'call') return apis.call(node, units);
    if (server === 'batch') return apis.batch(node, units);
    if (server === 'rows') return apis.rows(node, rows);
    return server === 'command' ? apis.command(node, units[0]!) : apis.http(node, units[0]!);
  }

  private async learnHandles(): Promise<void> {
    for (const { name } of this.model.facts.accounts.slice(this.handles.size)) {
      const { json } = await this.apis.request(0, 'GET', `/api/v1/accounts/${encodeURIComponent(name)}`);
      this.handles.set(name, Number(json['handle']));
      if (this.partitions === 1) expectEqual(this.handles.get(name), this.account(name), `the handle of ${name}`);
    }
  }

  private account(name: string): number {
    return this.model.facts.accounts.findIndex((account) => account.name === name) + 1;
  }

  private fitsRows({ group, transfers }: Unit): boolean {
    const [said] = transfers as [TransferRequest];
    const isRow = said.kind === 'plain' || (said.kind === 'pending' && said.timeoutMs === 0);
    const rest = said.metadata === '' && said.effectiveTime === 0 && said.importedTime === 0;
    const [from, to] = [this.account(said.from), this.account(said.to)];
    const scale = this.model.facts.accounts[from - 1]?.ledger.scale ?? 0;
    const areThere = from > 0 && to > 0 && (said.amount.split('.')[1] ?? '').length <= scale;
    return group === '' && isRow && rest && said.fault === undefined && isUuid(said.id) && areThere;
  }

  private rowsOf(units: readonly Unit[]): Row[] {
    return units.map(({ transfers: [one] }) => {
      const said = one as TransferRequest;
      const bytes = Buffer.alloc(64);
      const { scale } = this.model.facts.accounts[this.account(said.from) - 1]!.ledger;
      const [whole = '', digits = ''] = said.amount.split('.');
      const minor = BigInt(whole + digits.padEnd(scale, '0'));
      bytes.write(said.id.replaceAll('-', ''), 'hex');
      bytes.writeBigUInt64LE(BigInt(this.handles.get(said.from)!), 16);
      bytes.writeBigUInt64LE(BigInt(this.handles.get(said.to)!), 24);
      bytes.writeBigUInt64LE(minor & (2n ** 64n - 1n), 32);
      bytes.writeBigUInt64LE(minor >> 64n, 40);
      bytes.writeBigUInt64LE(said.userData, 48);
      bytes.writeUInt32LE(said.code, 56);
      bytes.writeUInt32LE((said.kind === 'pending' ? 1 : 0) + (said.balancing ? 8 : 0), 60);
      return { bytes, minor };
    });
  }

  /**
   * Finds out the batch time. If the API did not report it, looks up a transfer that the call has just created, and
   * checks its offset too.
   */
  private async learnTime(answers: readonly Answer[], commands: readonly Command[], node: number): Promise<void> {
    const told = answers.find(({ replayed, timestamp = 0 }) => replayed === false && timestamp > 0);
    if (told?.timestamp !== undefined) {
      this.time = told.timestamp;
      return;
    }
    const bound = answers.findIndex(
      ({ result, replayed }) => replayed !== true && (result === 'ok' || BURNS.has(result)),
    );
    const command = commands[bound];
    if (command === undefined || !('id' in command)) return;
    const id = command.id.kind === 'text' ? command.id.text : command.id.bytes.toString('hex');
    const { transfer } = await this.apis.grpc.at(node).unary(LEDGER.GetTransfer, { id }, 60_000);
    this.time = Number(transfer?.timestamp);
  }

  private compare(answer: Answer, outcome: ModelOutcome, where: string): void {
    const { result, replayed, amount, effect, offset, time } = outcome;
    const moved = effect === 'held' || effect === 'released' ? 0n : amount;
    const held = effect === 'held' ? amount : 0n;
    const expected = {
      result,
      replayed: answer.replayed === undefined ? undefined : replayed,
      moved: answer.moved ? moved : undefined,
      held: answer.held ? held : undefined,
      offset: answer.offset === undefined || this.partitions > 1 ? answer.offset : offset,
      timestamp: answer.timestamp === undefined || this.partitions > 1 ? answer.timestamp : time,
    };
    const found = { ...answer, moved: minorOf(answer.moved), held: minorOf(answer.held) };
    const { moved: m, held: h, offset: o, timestamp: t } = found;
    expectEqual(
      { result: found.result, replayed: found.replayed, moved: m, held: h, offset: o, timestamp: t },
      expected,
      where,
    );
  }

  private rememberPast(): void {
    const posted = this.model.facts.accounts.map(({ name, credits, debits }) => [name, credits - debits] as const);
    this.past.push({ offset: this.nextOffset - 1, posted: new Map(posted) });
  }
}

/**
 * Fills in the default ledger of an HTTP payment: that of its accounts if both have the same one, and otherwise USD.
 */
function defaulted(unit: Unit, { facts }: Model): Unit {
  const [said] = unit.transfers as [TransferRequest];
  const isOfItsOwn = said.kind === 'plain' || said.kind === 'pending';
  const [from, to] = [said.from, said.to].map((name) => facts.accounts.find((one) => one.name === name)?.ledger.code);
  const ledger = from !== undefined && from === to ? from : 'USD';
  return isOfItsOwn && said.ledger === '' ? { ...unit, transfers: [{ ...said, ledger }] } : unit;
}

/** Returns the validation errors that occur before the log. An error in one transfer refuses its whole transaction. */
function errorsOf({ group, transfers }: Unit): (string | undefined)[] {
  const problems = transfers.map(({ fault }) => fault);
  if (group === '' || problems.every((fault) => fault === undefined)) return problems;
  return problems.map((fault) => fault ?? 'linked_transfer_failed');
}

function inRow(command: Command, { minor }: Row, handleOf: (name: string) => number): Command {
  if (command.kind !== 'transfer') throw new Error('Only plain and pending transfers travel in rows.');
  const byHandle = (ref: AccountRef): AccountRef => ('name' in ref ? { handle: handleOf(ref.name) } : ref);
  return {
    ...command,
    debit: byHandle(command.debit),
    credit: byHandle(command.credit),
    amount: { minor },
    ledger: '',
  };
}

/** Converts to minor units. Amounts have all decimal places of their ledger, and are empty if not reported. */
function minorOf(amount: string | undefined): bigint | undefined {
  return amount ? BigInt(amount.replace('.', '')) : undefined;
}

function text(units: readonly Unit[]): string {
  return JSON.stringify(units, (_, part: unknown) => (typeof part === 'bigint' ? `${part}n` : part));
}

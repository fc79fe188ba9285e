import {
  type Command,
  type CrossTransferRequest,
  encodeCommand,
  type TransferCommand,
} from '../../src/ledger/codecs/command-codec';
import { formatId } from '../../src/ledger/commands/identifiers';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { burnsId, ResultCode, resultName } from '../../src/ledger/commands/result-codes';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { type MultiPayerTransaction } from '../../src/ledger/commands/commands';
import { transactionDigest } from '../../src/ledger/commands/transaction-digest';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { CrossTransferDriver } from '../../src/partitions/cross/cross-transfer-driver';
import { LegacyRuns } from '../../src/partitions/legacy/legacy-runs';
import {
  createLedger,
  decodeRows,
  EXPIRE,
  linked,
  openAccount,
  post,
  reversal,
  transfer,
  update,
  voids,
} from '../ledger/ledger-under-test';
import { MILLISECOND, SECOND, VirtualTime } from '../simulator/virtual-time';
import { type BalanceView } from '../../src/ledger/reader';
import { SeededRandom } from '../support/seeded-random';
import { crossTransferClock, type PlantedBug, SimNetwork, SimPartition, SLOWEST_SECONDS } from './cross-transfer-world';
import { linkOutcomes } from './old-transaction-outcomes';
import { Deadline } from '../../src/platform/deadline';

/** An invariant violation. The first word of the message names the check. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

export interface RunOptions {
  readonly seed: number;
  readonly bug?: PlantedBug;
  /**
   * Kills every leader just before the message with this number is sent. By default, leaders are killed at random
   * times.
   */
  readonly killAt?: number;
  readonly transfers?: number;
  /** Fraction of requests that are transactions. */
  readonly linked?: number | undefined;
  /** Fraction of transactions whose payers may be in several partitions. */
  readonly spread?: number | undefined;
}

interface RequestedTransfer {
  /** The partitions of the payer and the payee. */
  readonly from: number;
  readonly to: number;
  readonly command: CrossTransferRequest;
  /** Of a reversal, see StartCrossTransferCommand. */
  readonly reversed?: number | undefined;
  readonly multiPayer?: MultiPayerTransaction | undefined;
}

/** A transfer or a transaction, which a client retries until it has the final result. */
interface ClientRequest {
  /** The partition of the first payer. */
  readonly from: number;
  readonly transfers: readonly RequestedTransfer[];
}

type PendingTotals = Pick<BalanceView, 'creditsPending' | 'debitsPending'>;

const ACCOUNTS = 3;
const FUNDS = '10';
const FAULTY_SECONDS = 12;
/** Once the faults stop, everything must complete long before this time. */
const LAST_SECOND = 120;
const QUIET = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

/**
 * Simulates partitions, crashing drivers, a network that drops and duplicates messages, and clients. Throws a Violation
 * if an invariant fails. Returns the number of messages sent.
 */
export async function runCrossTransfers(options: RunOptions): Promise<number> {
  const run = new CrossTransferRun(options);
  await run.toTheEnd();
  return run.messages;
}

class CrossTransferRun {
  private readonly time = new VirtualTime();
  private readonly random: SeededRandom;
  private readonly partitions: readonly SimPartition[];
  private readonly network: SimNetwork;
  private readonly leaders: (CrossTransferDriver | undefined)[] = [];
  private readonly answers = new Map<ClientRequest, readonly OutcomeRow[]>();
  private readonly wishes: ClientRequest[];
  /** The amount that each payee has received according to the responses. */
  private readonly arrived = new Map<string, bigint>();
  private readonly counted = new Set<string>();
  private failure: Error | undefined;
  private stopExpiring = (): void => undefined;

  constructor(private readonly options: RunOptions) {
    const random = new SeededRandom(options.seed);
    this.random = random;
    const bug = options.bug ?? {};
    this.partitions = Array.from({ length: 2 + random.below(3) }, (_, n) => new SimPartition(n, this.time, bug));
    this.network = new SimNetwork(this.partitions, this.time, random);
    for (const partition of this.partitions) partition.commit(this.setUp(partition.number));
    this.wishes = Array.from({ length: options.transfers ?? 4 + random.below(16) }, (_, n) => this.draw(n));
  }

  get messages(): number {
    return this.network.sent;
  }

  async toTheEnd(): Promise<void> {
    const { network, options, time } = this;
    this.partitions.forEach((_, number) => this.elect(number));
    if (options.killAt === undefined) this.planFaults();
    network.beforeSend = (count) => {
      if (count === options.killAt) this.partitions.forEach((_, number) => this.kill(number));
    };
    this.expireHolds();
    const clients = this.wishes.map((clientRequest) => this.begin(clientRequest));
    await this.until(Promise.all(clients));
    for (const clientRequest of this.wishes) await this.until(this.askAgain(clientRequest));
    await this.until(this.askAboutRefusals());
    const leftAt = time.now + 10 * SECOND;
    while (time.now < leftAt && (await time.step())) this.assertNoFailure();
    this.stopExpiring();
    this.checkEnd();
  }

  private setUp(partition: number): Command[] {
    const names = Array.from({ length: ACCOUNTS }, (_, i) => nameOf(partition, i));
    return [
      createLedger('USD'),
      createLedger('EUR', { autoOpen: true, min: -1_000n }),
      openAccount('bank', { min: 'none' }),
      ...names.map((name, i) => openAccount(name, i === 1 ? { max: '12' } : {})),
      ...names.map((name) => transfer({ id: `fund ${name}`, from: 'bank', to: name, amount: FUNDS })),
    ];
  }

  /**
   * Each id is used by two requests. That is allowed in different partitions; within one partition, only the first
   * request counts.
   */
  private draw(n: number): ClientRequest {
    const { random } = this;
    const from = random.below(this.partitions.length);
    const size = random.chance(this.options.linked ?? 0.3) ? 1 + random.below(4) : 0;
    const id = `t${Math.floor(n / 2)}`;
    if (size === 0) return { from, transfers: [this.drawTransfer(id, n, from, false)] };
    const isMixed = random.chance(this.options.spread ?? 0.5);
    const transfers = Array.from({ length: size }, (_, i) => {
      const payers = isMixed && i > 0 ? random.below(this.partitions.length) : from;
      return this.drawTransfer(`${id}-${i}`, n, payers, true);
    });
    const members = linked(`g${n}`, ...transfers.map(({ command }) => command)) as TransferCommand[];
    const isSpread = transfers.some((one) => one.from !== from);
    const multiPayer = isSpread ? { digest: transactionDigest(members) } : undefined;
    return {
      from,
      transfers: transfers.map((one, i) => ({ ...one, command: members[i] as TransferCommand, multiPayer })),
    };
  }

  private drawTransfer(id: string, n: number, from: number, isLinked: boolean): RequestedTransfer {
    const { random } = this;
    const others = this.partitions.length - 1;
    const to = isLinked && random.chance(0.3) ? from : (from + 1 + random.below(others)) % this.partitions.length;
    const isEuro = random.chance(0.2);
    const isHold = !isLinked && random.chance(0.3);
    const payer = random.below(ACCOUNTS);
    const payee = random.chance(0.03) ? ACCOUNTS : random.below(ACCOUNTS);
    const command = transfer({
      id,
      from: isEuro ? `euro ${from}` : nameOf(from, payer),
      to: isEuro ? `euro ${to} in` : nameOf(to, to === from && payee === payer ? (payer + 1) % ACCOUNTS : payee),
      amount: String((1 + random.below(isLinked ? 200 : 600)) / 100),
      ledger: isEuro ? 'EUR' : '',
      flags: (random.chance(0.2) ? TransferFlag.BALANCING : 0) | (isHold ? TransferFlag.PENDING : 0),
      timeoutMs: isHold && random.chance(0.5) ? 1 + random.below(10_000) : 0,
      code: n,
    });
    return { from, to, command: command as TransferCommand };
  }

  private elect(number: number): void {
    const driver = new CrossTransferDriver({
      partition: number,
      olderSteps: LegacyRuns,
      ledger: () => (this.partitions[number] as SimPartition).state.reader,
      partitionAt: (other) => this.network.to(other),
      // A deposed leader may not know it yet, which must be harmless.
      isLeader: () => true,
      time: crossTransferClock(this.time),
      events: { ...QUIET, error: (fields) => (this.failure ??= fields['err'] as Error) },
      responseTimeoutMs: 3_000,
    });
    this.leaders[number] = driver;
    driver.start();
  }

  /**
   * A killed leader stops at once, while a deposed one continues for a while. In both cases a new leader starts soon.
   */
  private kill(number: number): void {
    const { random, time } = this;
    const driver = this.leaders[number];
    this.leaders[number] = undefined;
    const lives = random.chance(0.3) ? random.below(2_000) : 0;
    if (lives === 0) driver?.stop();
    else time.after(lives * MILLISECOND, () => driver?.stop());
    time.after((50 + random.below(500)) * MILLISECOND, () => {
      if (random.chance(0.5)) (this.partitions[number] as SimPartition).restart();
      this.elect(number);
    });
  }

  private planFaults(): void {
    const { network, random, time } = this;
    for (let i = random.below(6); i > 0; i--) {
      const number = random.below(this.partitions.length);
      time.after(random.below(FAULTY_SECONDS * 1_000) * MILLISECOND, () => this.kill(number));
    }
    if (random.chance(0.4)) {
      const number = random.below(this.partitions.length);
      const from = random.below(3_000) * MILLISECOND;
      time.after(from, () => network.silent.add(number));
      time.after(from + random.below(8_000) * MILLISECOND, () => network.silent.delete(number));
    }
    if (random.chance(0.3)) time.after(random.below(500) * MILLISECOND, () => this.closeOne());
    time.after(FAULTY_SECONDS * SECOND, () => (network.faults = false));
  }

  private closeOne(): void {
    const number = this.random.below(this.partitions.length);
    this.partitions[number]?.commit([update(nameOf(number, this.random.below(ACCOUNTS)), { closed: true })]);
  }

  /** Retries a transfer until its result is final. */
  private async retryUntilFinal(clientRequest: ClientRequest): Promise<readonly OutcomeRow[]> {
    for (;;) {
      const answer = await this.ask(clientRequest);
      if (answer !== undefined) return answer;
      await this.time.sleep((10 + this.random.below(300)) * MILLISECOND);
    }
  }

  private async begin(clientRequest: ClientRequest): Promise<void> {
    await this.time.sleep(this.random.below(2_000) * MILLISECOND);
    const answers = await this.retryUntilFinal(clientRequest);
    this.answers.set(clientRequest, answers);
    const isDone = answers.every(({ result }) => result === ResultCode.OK);
    const following = isDone
      ? clientRequest.transfers.flatMap(({ command, from }) => this.drawFollowing(from, command))
      : [];
    this.wishes.push(...following);
    await Promise.all(following.map((one) => this.begin(one)));
  }

  /** Generates competing requests that end a hold or reverse a payment. */
  private drawFollowing(from: number, command: CrossTransferRequest): ClientRequest[] {
    const { random } = this;
    const isHold = command.kind === 'transfer' && (command.flags & TransferFlag.PENDING) !== 0;
    // Follow up only some transfers, so that the chain of reversals ends.
    if (!isHold && !random.chance(command.kind === 'transfer' ? 0.4 : 0.2)) return [];
    const { moved = 0n, crossTransfer } = this.partitions[from]?.state.reader.transferById(command.id) ?? {};
    if (!crossTransfer || (!isHold && moved === 0n)) return [];
    const { partition: to, start } = crossTransfer;
    return Array.from({ length: random.below(4) }, (_, i): ClientRequest => {
      const following = this.drawReference(`${from}.${i}`, command, isHold) as CrossTransferRequest;
      if (isHold) return { from, transfers: [{ from, to, command: following }] };
      const refund = { ...following, amount: following.amount ?? { minor: moved } };
      return { from: to, transfers: [{ from: to, to: from, command: refund, reversed: start }] };
    });
  }

  /** The command names the accounts, because payers in two partitions may have used the id. */
  private drawReference(name: string, { id, debit, credit }: CrossTransferRequest, isHold: boolean): Command {
    const { random } = this;
    const [payer, payee] = [debit, credit].map((ref) => ('name' in ref ? ref.name : '')) as [string, string];
    const names = isHold ? { from: payer, payee } : { from: payee, payee: payer };
    const options = { id: `${formatId(id)} ${name}`, to: formatId(id), ...names };
    if (isHold && random.chance(0.3)) return voids(options);
    const amount = random.chance(0.5) ? { amount: String((1 + random.below(300)) / 100) } : {};
    return isHold ? post({ ...options, ...amount }) : reversal({ ...options, ...amount });
  }

  /** Expires holds the way each partition's leader does. */
  private expireHolds(): void {
    for (const { state, commit } of this.partitions.map((one) => ({
      state: one.state,
      commit: one.commit.bind(one),
    }))) {
      for (let due = state.reader.countExpiredHolds(SECOND + this.time.now, 10); due > 0; due--) commit([EXPIRE]);
    }
    this.stopExpiring = this.time.after(100 * MILLISECOND, () => this.expireHolds());
  }

  /** Submits the request once. Resolves to undefined if the result is not final and a retry is needed. */
  private async ask({ from, transfers }: ClientRequest): Promise<readonly OutcomeRow[] | undefined> {
    const driver = this.leaders[from];
    if (driver === undefined) return undefined;
    const records = transfers.map(({ command, ...places }) =>
      encodeCommand({ kind: 'start_crossing', transfer: command, ...places }),
    );
    const submitted = await this.network
      .to(from)
      .submit(encodeValues(RecordType.Ledger, records), records.length, new Deadline(performance, 0))
      .catch(() => undefined);
    if (submitted === undefined) return undefined;
    const begun = decodeRows(submitted.outcomes);
    const { outcomes } = await driver.complete({ ...submitted, term: 1, time: 0, leader: '' }, 1_000);
    if (transfers[0]?.command.group) linkOutcomes(outcomes);
    const answers = decodeRows(outcomes);
    if (answers.some(({ result }) => isOpen(result))) return undefined;
    answers.forEach((answer, i) => {
      const { from: payers, to, command } = transfers[i] as RequestedTransfer;
      // These results are internal to the protocol steps, and must never reach the caller of a transfer.
      if (command.kind === 'transfer' && resultName(answer.result).startsWith('pending_'))
        throw new Violation(`strange: a transfer is ${shown(answer)}.`);
      if (answer.result === ResultCode.OK && isOpen(begun[i]?.result ?? 0))
        this.checkArrived(payers, to, command, answer);
    });
    const done = answers.filter(({ result }) => result === ResultCode.OK).length;
    if (done === 0 || done === answers.length) return answers;
    throw new Violation(`linked: ${done} of ${answers.length} transfers of a group were done.`);
  }

  /**
   * Retries the refused requests. If a refusal did not use up the id, a delayed duplicate may have succeeded long after
   * the response.
   */
  private async askAboutRefusals(): Promise<void> {
    const { time } = this;
    await time.sleep(Math.max(0, (FAULTY_SECONDS + SLOWEST_SECONDS) * SECOND - time.now));
    for (const [clientRequest, answers] of this.answers) {
      if (answers.some(({ result }) => result !== ResultCode.OK)) await this.askAgain(clientRequest);
    }
  }

  private async askAgain(clientRequest: ClientRequest): Promise<void> {
    const first = this.answers.get(clientRequest) as readonly OutcomeRow[];
    const again = await this.retryUntilFinal(clientRequest);
    const isFinal = first.some(({ result }) => result === ResultCode.OK || burnsId(result));
    const isGroup = clientRequest.transfers[0]?.command.group !== undefined;
    const keys = ['result', 'offset', 'timestamp', 'amountMoved'] as const;
    const isSame = first.every((row, i) => keys.every((key) => row[key] === again[i]?.[key]));
    // A refusal that does not use up the id may succeed on retry. A permanently refused transaction may fail for a
    // different reason.
    const mayDiffer = !isFinal || (isGroup && [first, again].every(([row]) => row?.result !== ResultCode.OK));
    if (mayDiffer) this.answers.set(clientRequest, again);
    else if (!isSame) {
      throw new Violation(
        `answers: ${describe(clientRequest)} was first ${first.map(shown).join()}, then ${again.map(shown).join()}.`,
      );
    }
  }

  /** Checks that once a payment is acknowledged, the money is visible at the payee. */
  private checkArrived(
    from: number,
    to: number,
    { id, credit }: CrossTransferRequest,
    { amountMoved }: OutcomeRow,
  ): void {
    const name = 'name' in credit ? credit.name : '';
    const key = `${from} ${formatId(id)}`;
    const answered = (this.arrived.get(name) ?? 0n) + (this.counted.has(key) ? 0n : amountMoved);
    this.arrived.set(name, answered);
    this.counted.add(key);
    const { reader } = (this.partitions[to] as SimPartition).state;
    const credits = reader.balance(reader.account(name)?.handle ?? 0)?.creditsPosted ?? 0n;
    if (credits >= answered + (name.startsWith('euro') ? 0n : 1_000n)) return;
    throw new Violation(`early: the answers say that ${name} was paid ${answered}, but it has ${credits}.`);
  }

  private async until(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    void work.then(
      () => (isDone = true),
      (error: unknown) => (this.failure ??= error as Error),
    );
    while (!isDone) {
      this.assertNoFailure();
      if (!(await this.time.step()) || this.time.now > LAST_SECOND * SECOND) {
        this.assertNoFailure();
        const open = this.wishes.filter((clientRequest) => !this.answers.has(clientRequest));
        throw new Violation(`stuck: ${open.map(describe).join('; ')} has no final answer.`);
      }
    }
  }

  private assertNoFailure(): void {
    if (this.failure !== undefined) throw this.failure;
  }

  private checkEnd(): void {
    checkEnds(this.partitions);
    for (const { number, state, batches } of this.partitions) {
      const replayed = new SimPartition(number, this.time, {});
      for (const { payload, ...batch } of batches) replayed.state.apply({ ...batch, kind: 'records' }, payload);
      if (replayed.state.hash() !== state.hash()) throw new Violation(`replay: partition ${number} has another state.`);
    }
    this.checkBalances();
  }

  /** Checks that every balance matches the responses exactly. */
  private checkBalances(): void {
    const expected = new Map<string, bigint>();
    const add = (name: string, amount: bigint): void => void expected.set(name, (expected.get(name) ?? 0n) + amount);
    for (const { number } of this.partitions) for (let i = 0; i < ACCOUNTS; i++) add(nameOf(number, i), 1_000n);
    const counted = new Set<string>();
    for (const [{ transfers }, answers] of this.answers) {
      transfers.forEach(({ command, from }, i) => {
        const { result, amountMoved } = answers[i] as OutcomeRow;
        const id = `${from} ${formatId(command.id)}`;
        if (result !== ResultCode.OK || counted.has(id)) return;
        counted.add(id);
        add('name' in command.debit ? command.debit.name : '', -amountMoved);
        add('name' in command.credit ? command.credit.name : '', amountMoved);
      });
    }
    for (const [name, amount] of expected) {
      const found = this.partitions.reduce((sum, partition) => sum + balanceOf(partition, name), 0n);
      if (found !== amount) throw new Violation(`balances: ${name} has ${found}, but the answers say ${amount}.`);
    }
  }
}

function nameOf(partition: number, account: number): string {
  return `p${partition}a${account}`;
}

function isOpen(result: ResultCode): boolean {
  return result === ResultCode.TRANSFER_UNDER_WAY || result === ResultCode.PARTITION_UNAVAILABLE;
}

function balanceOf({ state: { reader } }: SimPartition, name: string): bigint {
  const account = reader.account(name);
  return account === undefined ? 0n : (reader.balance(account.handle)?.posted ?? 0n);
}

function pendingOf({ number, state: { reader } }: SimPartition, other: number, ledger: string): PendingTotals {
  const account = reader.account(`in-transit:${number}:${other}:${ledger}`);
  return (account && reader.balance(account.handle)) ?? { creditsPending: 0n, debitsPending: 0n };
}

function describe({ transfers }: ClientRequest): string {
  return transfers.map(({ command, from, to }) => `${formatId(command.id)} from ${from} to ${to}`).join(', ');
}

function shown({ result, offset, timestamp, amountMoved }: OutcomeRow): string {
  return `${resultName(result)} of ${amountMoved} at offset ${offset}, time ${timestamp}`;
}

/** Checks that no transfer is in flight, and that everything one partition sent to another has arrived. */
function checkEnds(partitions: readonly SimPartition[]): void {
  for (const { number, state } of partitions) {
    const { reader } = state;
    if (reader.crossTransferStarts().length > 0) throw new Violation(`open: partition ${number} has not finished.`);
    const held = reader.incomingTransfers().filter(({ status }) => status === 'held');
    if (held.length > 0) {
      throw new Violation(`held: partition ${number} holds ${held.length} transfers forever.`);
    }
  }
  for (const ledger of ['USD', 'EUR']) {
    for (const a of partitions) {
      for (const b of partitions) {
        const there = balanceOf(a, `in-transit:${a.number}:${b.number}:${ledger}`);
        const back = balanceOf(b, `in-transit:${b.number}:${a.number}:${ledger}`);
        if (there + back !== 0n)
          throw new Violation(`pairs: ${a.number} and ${b.number} differ by ${there + back} in ${ledger}.`);
        const held = pendingOf(a, b.number, ledger).creditsPending;
        const arriving = pendingOf(b, a.number, ledger).debitsPending;
        if (held === arriving) continue;
        throw new Violation(`on hold: ${a.number} has ${held} ${ledger} for ${b.number}, which has ${arriving}.`);
      }
    }
  }
}

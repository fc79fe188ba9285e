import { join } from 'node:path';
import { firstRulesOf, LedgerMachine } from '../../../src/group/ledger-machine';
import {
  type CrossTransferCommand,
  decodeCommand,
  type SettleCrossTransferCommand,
} from '../../../src/ledger/codecs/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { type BalanceView, type LedgerReader } from '../../../src/ledger/reader';
import { payloadOf } from '../../../src/log/batch';
import { iterateChunks, RecordType } from '../../../src/log/chunk';
import { auditLog, findCommitIndex, listSegments } from '../../../src/offline/log-audit';
import { NodeFiles } from '../../../src/platform/node-files';
import { isOutsideLimits } from '../../simulator/money-checks';

const WHOLE_CHECK = 2_000;

/** The facts found by replaying a partition's log batch by batch. */
export class PartitionLog {
  readonly findings: string[] = [];
  /** Whether each transfer that started in this partition was posted, by start offset. */
  readonly decided = new Map<number, boolean>();
  /** Whether each incoming transfer was posted, by source partition and start offset. */
  readonly settled = new Map<string, boolean>();
  readonly begun = new Set<number>();
  batches = 0;
  private readonly machine: LedgerMachine;

  private constructor(private readonly partition: number) {
    const nowhere = { write: () => undefined, sync: () => Promise.resolve() };
    this.machine = new LedgerMachine(nowhere, 1, undefined, undefined, firstRulesOf(partition));
  }

  /** Reads the log from the data directory of a stopped node. */
  static async read(dataDir: string, partition: number): Promise<PartitionLog> {
    const log = new PartitionLog(partition);
    const files = new NodeFiles();
    const { segments } = await listSegments(files, join(dataDir, 'groups', String(partition), 'log'));
    const options = { files, group: partition, segments };
    const committed = await findCommitIndex(options);
    for await (const item of auditLog(options)) {
      if (item.kind !== 'batch') continue;
      if (item.header.index > committed) break;
      const outcomes = log.machine.apply(item.bytes, item.header);
      if (outcomes.length === 0) continue;
      log.note(payloadOf(item.bytes), outcomes, item.header.baseOffset);
      log.check(item.header.index);
    }
    log.machine.assertInvariants();
    return log;
  }

  get ledger(): LedgerReader {
    return this.machine.reader;
  }

  private note(payload: Buffer, outcomes: Buffer, baseOffset: number): void {
    let at = 0;
    for (const chunk of iterateChunks(payload)) {
      for (let i = 0; i < chunk.count; i++, at++) {
        const isCommand = chunk.type === RecordType.Ledger && chunk.width === 0;
        const command = isCommand ? decodeCommand(chunk.record(i)) : undefined;
        if (!command?.kind.includes('_crossing')) continue;
        this.noteStep(command as CrossTransferCommand, baseOffset + at, outcomes, at * OUTCOME_ROW_BYTES);
      }
    }
  }

  private noteStep(command: CrossTransferCommand, offset: number, outcomes: Buffer, row: number): void {
    const { result, replayed } = decodeOutcomeRow(outcomes, row);
    const isDone = result === ResultCode.OK;

    if (command.kind === 'resolve_crossing' && isDone && !replayed) this.noteEnd(command, true);
    // A step that arrives after the transfer has ended is refused, and changes nothing.
    const isLate = replayed || result === ResultCode.PENDING_TRANSFER_NOT_FOUND;
    if (command.kind === 'reserve_crossing' && command.settles && !isLate) this.noteEnd(command, isDone);
    if (replayed) return;
    // The coordinator numbers the transfers that it has decided.
    if (command.kind === 'start_crossing' && command.start !== undefined) {
      if (this.begun.has(command.start)) this.findings.push(`transfer ${command.start} was delivered twice`);
      this.begun.add(command.start);
      this.decided.set(command.start, isDone);
    }
    if (command.kind === 'start_crossing' && result === ResultCode.TRANSFER_UNDER_WAY) this.begun.add(offset);
    if (command.kind === 'decide_crossing' && result !== ResultCode.PENDING_TRANSFER_NOT_FOUND) {
      this.decided.set(command.start, result === ResultCode.OK);
    }
  }

  /** Records how a transfer ended. The log may state this several times, but always with the same result. */
  private noteEnd({ from, start }: Pick<SettleCrossTransferCommand, 'from' | 'start'>, posts: boolean): void {
    const key = `${from} ${start}`;
    if ((this.settled.get(key) ?? posts) !== posts) this.findings.push(`transfer ${key} was posted and cancelled`);
    this.settled.set(key, posts);
  }

  /** Checks the invariants that must hold at every offset. */
  private check(index: number): void {
    this.batches += 1;
    if (this.batches % WHOLE_CHECK === 0) this.machine.assertInvariants();
    const { ledger, partition } = this;
    let [posted, pending] = [0n, 0n];
    for (const account of ledger.accountsFrom(1, 1_000)) {
      const balance = ledger.balance(account.handle);
      if (!balance) continue;
      posted += balance.posted;
      pending += balance.creditsPending - balance.debitsPending;
      if (isOutsideLimits(ledger, account, balance))
        this.findings.push(`${account.name} is outside its limits after entry ${index} of partition ${partition}`);
    }
    if (posted === 0n && pending === 0n) return;
    this.findings.push(`partition ${partition} has ${posted} too much, ${pending} on hold, after entry ${index}`);
  }
}

/** Returns the inconsistencies between the logs of all partitions. `logs` must be in partition order. */
export function compareLogs(logs: readonly PartitionLog[]): string[] {
  const findings = logs.flatMap((log) => log.findings);
  for (const [from, { begun, decided, ledger }] of logs.entries()) {
    for (const start of begun) {
      const posts = decided.get(start);
      const others = logs.flatMap(({ settled }) => settled.get(`${from} ${start}`) ?? []);
      // The payee's partition never sees a refused attempt to end a hold.
      if (posts !== undefined && (others.length === 0 ? !posts : others.length === 1 && others[0] === posts)) continue;
      findings.push(`transfer ${start} of partition ${from}: posted there ${posts}, at the payee ${others.join()}`);
    }
    if (ledger.rounds.status().hasLocks) findings.push(`partition ${from} still has locks`);
    for (const [to, other] of logs.entries()) {
      const [there, back] = [inTransit(ledger, from, to), inTransit(other.ledger, to, from)];
      const moved = (there?.posted ?? 0n) + (back?.posted ?? 0n);
      if (to > from && moved !== 0n) findings.push(`between ${from} and ${to}, ${moved} is in transit`);
      const [held, arriving] = [there?.creditsPending ?? 0n, back?.debitsPending ?? 0n];
      if (held !== arriving) findings.push(`${from} holds ${held} for ${to}, which holds ${arriving}`);
    }
  }
  return findings;
}

function inTransit(ledger: LedgerReader, own: number, other: number): BalanceView | undefined {
  const account = ledger.account(`in-transit:${own}:${other}:USD`);
  return account && ledger.balance(account.handle);
}

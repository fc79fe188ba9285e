/**
 * Applies all short sequences of steps to two builds, and compares their outcomes and state hashes. If several sequences
 * leave the holds with the same stored values, only the first one is continued.
 */
import { inspect } from 'node:util';
import { type Command, type TransferCommand } from '../../../src/ledger/commands/commands';
import { resultName } from '../../../src/ledger/commands/result-codes';
import { copyAccount, copyTransfer } from '../../../src/ledger/participant/row-copies';
import { LedgerState } from '../../../src/ledger/state';
import { Tables } from '../../../src/ledger/tables/tables';
import { type Resolution } from '../../../src/partitions/coordinator/resolver';
import { ScratchLedger } from '../../../src/partitions/coordinator/scratch-ledger';
import { decodeRows, EXPIRE } from '../ledger-under-test';
import { chunkOf } from '../recordings/short-log';
import { ACCOUNTS, HOUR_MS, type LedgerEvent, SETUP, type Shape, type Step, stepsOf, transactionOf } from './steps';

const CURRENT = { copyAccount, copyTransfer, LedgerState, ScratchLedger, Tables };
export type Build = typeof CURRENT;

const LAST_VERSION = 7;
const HOUR = HOUR_MS * 1000;
/** A new ledger costs more than a sequence, so this many sequences with the same events share one. */
const SEQUENCES_PER_LEDGER = 1_000;

type Sequence = readonly Step[];

const isUpgrade = (step: Step | undefined): boolean => typeof step === 'string' && step.startsWith('upgrade');

class Ledger {
  readonly tables: Tables;
  readonly state: LedgerState;
  private scratch: ScratchLedger | undefined;
  private time = 0;
  private unheldPostsFrom = 0;

  constructor(
    private readonly build: Build,
    version: number,
  ) {
    this.tables = new build.Tables(0);
    this.state = new build.LedgerState(this.tables);
    this.state.switchRules(version);
    this.apply(chunkOf(...SETUP));
  }

  apply(payload: Buffer): Buffer {
    return this.state.apply({ time: ++this.time, baseOffset: this.state.nextOffset, kind: 'records' }, payload);
  }

  undergo(event: LedgerEvent): Buffer {
    const { state } = this;
    if (isUpgrade(event)) {
      const version = event === 'upgrade to 7' ? LAST_VERSION : Math.min(state.rulesVersion + 1, LAST_VERSION);
      if (version === 6) this.unheldPostsFrom = state.nextOffset;
      state.switchRules(version, { unheldPostsFrom: this.unheldPostsFrom });
    } else this.time += HOUR;
    if (!event.endsWith('released')) return Buffer.alloc(0);
    return this.apply(chunkOf(...new Array<Command>(this.tables.holds.count + 1).fill(EXPIRE)));
  }

  /** Decides a request as the coordinator does, on copies of the rows, and changes nothing. */
  decideOnCopies(members: Command[], commands: Command[]): Buffer {
    const { build, tables } = this;
    if (this.scratch === undefined) (this.scratch = new build.ScratchLedger()).adoptSetup(this.state.reader);
    const accounts = ACCOUNTS.map((_, i) => ({ partition: 0, copy: build.copyAccount(tables, i + 1) }));
    const transfers = this.rowsOf(members).map((row) => ({ partition: 0, copy: build.copyTransfer(tables, row) }));
    const request: Partial<Resolution> = { commands, accounts, transfers, changes: [], oldRefusals: [], takenIds: [] };
    return this.scratch.evaluate([request as Resolution], this.time + 1, ({ outcomes }) => Buffer.from(outcomes));
  }

  /** Describes what is stored about the holds, apart from numbers of rows and counts of posts. */
  situationOf(members: Command[]): string {
    const { holds, rulesVersion } = this.tables;
    const values = this.rowsOf(members).map((row) => {
      const { hold, hasOldEnd } = this.build.copyTransfer(this.tables, row);
      if (hold === undefined) return [];
      const { number, expiresAt, furtherPosts: _count, ...stored } = hold;
      const hoursLeft = holds.isPending(number) ? Math.max(0, Math.round((expiresAt - this.time) / HOUR)) : 0;
      return [stored, holds.status(number), hoursLeft, hasOldEnd, holds.endedBefore(number, this.unheldPostsFrom)];
    });
    return JSON.stringify([rulesVersion, values], (_, value) => (typeof value === 'bigint' ? String(value) : value));
  }

  private rowsOf(members: Command[]): number[] {
    return members.map((member) => this.tables.transfers.findId((member as TransferCommand).id));
  }
}

function differenceIn(sequence: Sequence, what: string, ...outcomes: Buffer[]): Error {
  const titles = sequence.map((step) => (typeof step === 'string' ? step : step.title));
  return new Error(`${what} differ after these steps:\n${titles.join('\n')}\n${inspect(outcomes.map(decodeRows))}`);
}

const decisionOf = (outcomes: Buffer): string =>
  decodeRows(outcomes)
    .map(({ result, amount }) => `${result} ${amount}`)
    .join();

export class SequenceSearch {
  /** The results that the requests have had. */
  readonly results = new Set<string>();
  private readonly situations = new Set<string>();

  constructor(
    private readonly released: Build,
    private readonly shape: Shape,
    private readonly firstVersion: number,
  ) {}

  /**
   * Throws at the first difference. Returns the number of sequences that were applied.
   * @param length a sequence that would end with an upgrade gets one more step, which shows the upgrade's effect
   */
  run(length: number): number {
    const steps = stepsOf(this.shape);
    let count = 0;
    let prefixes: Sequence[] = [[]];
    for (let level = 0; level <= length; level++) {
      if (level === length) prefixes = prefixes.filter((prefix) => isUpgrade(prefix.at(-1)));
      const byEvents = new Map<string, Sequence[]>();
      for (const sequence of prefixes.flatMap((prefix) => steps.map((step) => [...prefix, step]))) {
        const events = sequence.map((step) => (typeof step === 'string' ? step : '')).join();
        if (!byEvents.has(events)) byEvents.set(events, []);
        byEvents.get(events)!.push(sequence);
        count++;
      }
      prefixes = [];
      for (const group of byEvents.values())
        while (group.length > 0) prefixes.push(...this.compare(group.splice(0, SEQUENCES_PER_LEDGER)));
    }
    return count;
  }

  /** Applies sequences with the same events side by side, and returns those that end in a new situation. */
  private compare(sequences: Sequence[]): Sequence[] {
    const old = new Ledger(this.released, this.firstVersion);
    const current = new Ledger(CURRENT, this.firstVersion);
    const inBoth = (sequence: Sequence, act: (ledger: Ledger) => Buffer): Buffer => {
      const expected = act(old);
      const actual = act(current);
      if (!actual.equals(expected)) throw differenceIn(sequence, 'The release and the sources', expected, actual);
      return actual;
    };
    const members = sequences.map((_, i) => transactionOf(this.shape, `t${i}`));
    const holds = chunkOf(...members.flat());
    inBoth([], (ledger) => ledger.apply(holds));
    for (const [at, first] of sequences[0]!.entries()) {
      if (typeof first === 'string') inBoth(sequences[0]!, (ledger) => ledger.undergo(first));
      for (const [i, sequence] of sequences.entries()) {
        const step = sequence[at]!;
        if (typeof step === 'string') break;
        const commands = step.commands(`t${i} step ${at}`, `t${i}`, members[i]!);
        const usesCopies = at === sequence.length - 1 && old.state.rulesVersion >= 5;
        const onCopies = usesCopies && inBoth(sequence, (ledger) => ledger.decideOnCopies(members[i]!, commands));
        const payload = chunkOf(...commands);
        const outcomes = inBoth(sequence, (ledger) => ledger.apply(payload));
        if (onCopies && decisionOf(onCopies) !== decisionOf(outcomes))
          throw differenceIn(sequence, 'The rows and their copies', outcomes, onCopies);
        this.results.add(resultName(decodeRows(outcomes)[0]!.result));
      }
      if (current.state.hash() !== old.state.hash())
        throw differenceIn(sequences[0]!.slice(0, at + 1), 'The state hashes, which also cover other sequences,');
    }
    return sequences.filter((_, i) => {
      const { size } = this.situations;
      return this.situations.add(old.situationOf(members[i]!)).size > size;
    });
  }
}

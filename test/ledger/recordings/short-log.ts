import { type Command, encodeCommand } from '../../../src/ledger/codecs/command-codec';
import { type SwitchFacts } from '../../../src/ledger/tables/tables';
import { encodeValues, iterateChunks, RecordType } from '../../../src/log/chunk';
import { createLedger, openAccount } from '../ledger-under-test';
import { type LogEntry } from './recording';

/** A few requests whose results differ between `version` and the version before it. */
export interface ShortHistory {
  readonly title: string;
  readonly version: number;
  /** The rules under which the log begins, if the history calls `upgrade`. */
  readonly from?: number;
  write(log: ShortLog): void;
}

const SECOND = 1_000_000;

export const chunkOf = (...commands: Command[]): Buffer => encodeValues(RecordType.Ledger, commands.map(encodeCommand));

/** Builds a log with one entry per second. It begins with the accounts `a`, `b`, `c` and `d`, which have no limits. */
export class ShortLog {
  readonly entries: LogEntry[] = [];
  /** The offset of the next record. */
  offset = 0;
  private facts: SwitchFacts | undefined = {};

  constructor(
    private rules: number,
    private readonly finalRules: number,
  ) {
    this.add(createLedger('USD', { autoOpen: true }), ...[...'abcd'].map((name) => openAccount(name, { min: 'none' })));
  }

  add(...commands: Command[]): void {
    this.addPayload(chunkOf(...commands));
  }

  addPayload(payload: Buffer, kind: LogEntry['kind'] = 'records'): void {
    const { rules, facts } = this;
    this.entries.push({
      rules,
      facts,
      kind,
      time: (this.entries.length + 1) * SECOND,
      payload: payload.toString('hex'),
    });
    this.facts = undefined;
    if (kind === 'records') for (const { count } of iterateChunks(payload)) this.offset += count;
  }

  /** Puts a version entry before the next entry. */
  upgrade(facts: SwitchFacts = {}): void {
    this.rules = this.finalRules;
    this.facts = facts;
  }
}

export function entriesOf(history: ShortHistory, rules: number): LogEntry[] {
  const log = new ShortLog(history.from ?? rules, rules);
  history.write(log);
  return log.entries;
}

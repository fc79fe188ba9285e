import type { RecordView } from '../../src/client/types';
import type { AccountRef, Command } from '../../src/ledger/codecs/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import type { LedgerReader } from '../../src/ledger/reader';
import { violated } from './violation';

/** The records that one reader received from a range of the log. */
export interface ReadRange {
  readonly from: number;
  /** All records before this offset have been scanned. */
  readonly next: number;
  readonly offsets: readonly number[];
}

/** The records of the log as consumers must see them, on whichever node they read. */
export class RecordHistory {
  /** The accounts that each record names or changes, by offset. */
  private readonly accounts: (readonly string[])[] = [];
  /** The value that was first read at each offset. */
  private readonly values: string[] = [];

  get nextOffset(): number {
    return this.accounts.length;
  }

  /** Records a committed batch that occupies offsets. `reader` reads the state immediately after it. */
  committed(
    baseOffset: number,
    commands: readonly (Command | undefined)[],
    outcomes: Buffer,
    reader: LedgerReader,
  ): void {
    const nameOf = (handle: number): string | undefined => reader.accountByHandle(handle)?.name;
    for (const [i, command] of commands.entries()) {
      const { debitHandle, creditHandle } = decodeOutcomeRow(outcomes, i * OUTCOME_ROW_BYTES);
      const named = (command ? partiesOf(command) : []).map((party) =>
        'name' in party ? party.name : nameOf(party.handle),
      );
      const names = [...named, nameOf(debitHandle), nameOf(creditHandle)].filter((name) => name !== undefined);
      this.accounts[baseOffset + i] = names;
    }
  }

  /** Checks that a record delivered to a consumer is committed and is identical for all consumers. */
  read(name: string, { offset, term, timestamp, type, value }: RecordView): void {
    if (offset >= this.nextOffset) {
      violated('records are committed', `${name} was given record ${offset}; ${this.nextOffset} are committed`);
    }
    const text = `${term} ${timestamp} ${type} ${Buffer.from(value).toString('hex')}`;
    const before = (this.values[offset] ??= text);
    if (before !== text) violated('records never change', `record ${offset} was ${before}, and ${name} got ${text}`);
  }

  /**
   * Checks that a consumer received every record in a range or, with a filter, every record that involves the account.
   */
  expectAll(name: string, { from, next, offsets }: ReadRange, account: string | undefined): void {
    const expected: number[] = [];
    for (let offset = from; offset < next; offset += 1) {
      if (account === undefined || this.accounts[offset]?.includes(account)) expected.push(offset);
    }
    if (expected.join() === offsets.join()) return;
    const what = account === undefined ? 'all records' : `the records of ${account}`;
    const missing = expected.filter((offset) => !offsets.includes(offset));
    violated(
      'records are complete',
      `${name} asked for ${what} from ${from} to ${next}; it got ${offsets.join(' ')}, without ${missing.join(' ')}`,
    );
  }
}

function partiesOf(command: Command): readonly AccountRef[] {
  switch (command.kind) {
    case 'transfer':
    case 'refer':
      return [command.debit, command.credit].filter((party) => party !== undefined);
    case 'open_account':
      return [{ name: command.name }];
    case 'update_account':
      return [command.account];
    default:
      return [];
  }
}

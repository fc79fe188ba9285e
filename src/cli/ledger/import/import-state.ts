import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { type Decimal } from 'decimal.js';
import { z } from 'zod';
import { transfersOf } from '../../../books/import-files/import-row';
import { ZERO } from '../../../books/import-files/statement/exact';
import { type LedgerClient } from '../../../client';
import { CommandRefusedError, UsageError } from '../terminal';
import { balancesOf, ifReadable } from './lookups';
import { type RowResult } from './row-sender';

const FORMAT_VERSION = 1;

const count = z.number().nonnegative();

/** What the comparison with the ledger has decided, and cannot find out again once some of its rows are booked. */
const DECISIONS_SCHEMA = z.object({
  /** The new ids of the further payments that are identical to imported ones, by their derived ids. */
  newIds: z.record(z.string(), z.string()),
  /** If `--overlap take` had no lines, the timestamp of the latest transfer that the rows were compared with. */
  takenUpTo: count.optional(),
  /** The `FinalTurnover` of a journal, or of a statement with one answer for all rows. Empty if it was not known. */
  finalTurnover: z.stringFormat('amount', /^(?:\d+(?:\.\d+)?)?$/).optional(),
});

/** Saved progress of an import: everything a later run needs to resume it and to verify that it is the same import. */
const STATE_SCHEMA = z.object({
  format: z.literal(FORMAT_VERSION),
  clusterId: z.string(),
  /** The serialized parsing options. Different options could produce different transfers under the same ids. */
  reading: z.string(),
  /** Position in the input. All rows before it have a result. */
  place: z.object({ bytes: count, line: count, sha256: z.string() }),
  /** Number of rows for each result. */
  results: z.record(z.string(), count),
  /** Number of rows whose result was replayed from an earlier request. */
  repeats: count,
  /** Length in bytes that the file of refused rows had when the import reached `place`. */
  refusedBytes: count,
  /** The CRC-32 of those bytes. State files of 0.7.0 and earlier lack it. */
  refusedCrc: count.optional(),
  decisions: DECISIONS_SCHEMA.optional(),
});

export type Decisions = z.infer<typeof DECISIONS_SCHEMA>;
export type ImportProgress = Omit<z.infer<typeof STATE_SCHEMA>, 'format'>;

/**
 * The state file of an import, stored next to the input. Losing this file only costs time, because each row has an id
 * and can safely be sent again.
 */
export class ImportState {
  constructor(readonly path: string) {}

  get exists(): boolean {
    return existsSync(this.path);
  }

  /** Throws a UsageError if the file is not a valid state file. */
  read(): ImportProgress {
    try {
      const { format: _format, ...progress } = STATE_SCHEMA.parse(JSON.parse(readFileSync(this.path, 'utf8')));
      return progress;
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof z.ZodError)) throw error;
      throw new UsageError(`import: ${this.path} is not a valid import state file; remove it to start over`);
    }
  }

  /** Replaces the file atomically, so that a reader sees either the old or the new state. */
  write(progress: ImportProgress): void {
    writeFileSync(`${this.path}.new`, `${JSON.stringify({ format: FORMAT_VERSION, ...progress })}\n`);
    renameSync(`${this.path}.new`, this.path);
  }

  remove(): void {
    rmSync(this.path, { force: true });
  }
}

/**
 * The sum of the debits and credits that the accounts will have after the import. Sending its rows does not change
 * that, but every other transfer raises it. So it shows without a history that nothing but an interrupted import has
 * used its accounts.
 */
export class FinalTurnover {
  /** Undefined if the rows could not be tried. */
  private unsent: Decimal | undefined = ZERO;
  private readonly names: ReadonlySet<string>;

  /** @param accounts undefined if there are too many to list */
  constructor(private readonly accounts: readonly string[] | undefined) {
    this.names = new Set(accounts?.map((name) => name.normalize('NFC')));
  }

  /** Counts a row of a dry run if the import would book it. */
  add({ row, result, replayed }: RowResult): void {
    if (result !== 'ok' || replayed) return;
    for (const { debitAccount = '', creditAccount = '', amount = '0' } of transfersOf(row))
      for (const name of [debitAccount, creditAccount])
        if (this.names.has(name.normalize('NFC'))) this.unsent = this.unsent?.plus(amount);
  }

  markUnknown(): void {
    this.unsent = undefined;
  }

  /**
   * Returns the value for the state file. Throws Refused if an earlier run's answer would cover transfers made since.
   * @param advice what settles the rows instead, or undefined if they were checked in another way
   */
  async check(
    client: LedgerClient<'return'>,
    earlier: Decisions | undefined,
    advice: string | undefined,
  ): Promise<string> {
    const { accounts, unsent } = this;
    const balances = accounts && unsent && (await ifReadable(balancesOf(client, accounts)));
    const now = balances
      ?.values()
      .reduce((sum, view) => sum.plus(view.debitsPosted || 0).plus(view.creditsPosted || 0), unsent!);
    const then = earlier?.finalTurnover;
    if (then === undefined) return now?.toFixed() ?? '';
    const isUnchanged = then !== '' && now?.lte(then);
    if (advice === undefined || isUnchanged || (accounts && unsent?.isZero())) return then;
    throw new CommandRefusedError(
      'file_has_mistakes',
      'another import may have booked the remaining rows since the interruption, and they cannot be compared with ' +
        `the history. Nothing was sent. ${advice}, or import the rows that the ledger lacks from a new file`,
    );
  }
}

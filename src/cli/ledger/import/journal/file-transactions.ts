/** Reads what the comparison needs of a journal's transactions. It takes about 100 bytes for each. */
import { hash } from 'node:crypto';
import { type PairedEntries } from '../../../../books/import-files/entries/entry-transfers';
import { type FilePasses, interruptedError } from '../../../../books/import-files/import-input';
import { hashedId, SeenTexts } from '../../../../books/import-files/ids/derived-ids';
import { type NamedTransfer } from '../../../../books/import-files/import-row';
import { type Calendar, DAY_MICROS } from '../../../../text/calendar';
import { chunksOfFile } from '../input-chunks';
import { canonicalId } from '../lookups';

/** A longer id leaves no room for the suffix of an edition. */
const MAX_STEM_BYTES = 58;
const COLUMNS = ['line', 'day', 'otherDay', 'sums', 'daily', 'total'] as const;
const MAX_NAMES = 1000;
const UUID_PATTERN = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

interface FileTransaction extends Readonly<Effect> {
  readonly line: number;
  /** The day of its first entry. */
  readonly day: number;
  /** The same with the other choice of `--clearing-account`. */
  readonly otherDay: number;
}

/**
 * Returns the id for a transaction whose own id the ledger has used, as for one that was reversed and corrected.
 * @param edition 1 for the id itself
 */
export function editionId(id: string, edition: number): string {
  if (edition === 1) return id;
  return `${Buffer.byteLength(id) > MAX_STEM_BYTES ? hashedId(id) : id}~${edition}`;
}

/** Returns the namespace of an id, or the like that the source itself has put in front. */
export function prefixOf(id: string): string {
  return id.slice(0, id.lastIndexOf(':') + 1);
}

/** Returns what the ids of one source have in common, such as `JE-#` for `JE-17`, or the form of a UUID. */
export function seriesOf(id: string): string {
  if (UUID_PATTERN.test(id)) return `UUID ${id[14]}`;
  return id.replace(/[\p{L}\d]*$/u, (end) => (/^\p{L}*\d+$/u.test(end) ? end.replace(/\d+/, '#') : `${end.length}`));
}

export class FileTransactions {
  /** The range of the transactions' first entries, and the time of the last entry of all. */
  firstDay = Infinity;
  lastDay = -Infinity;
  firstTime = Infinity;
  lastTime = -Infinity;
  transferCount = 0;
  readonly prefixes = new Set<string>();
  readonly series = new Set<string>();
  /** Has `undefined` if a transfer takes the ledger of its accounts. */
  readonly ledgers = new Set<string | undefined>();
  private readonly indexes = new SeenTexts();
  /** Arrays of numbers take much less memory than an object for each transaction. */
  private readonly columns: Record<keyof FileTransaction, number[]> = {
    line: [],
    day: [],
    otherDay: [],
    sums: [],
    daily: [],
    total: [],
  };

  /** @param hasIds false if the ids only number the transactions of each day */
  constructor(readonly hasIds: boolean) {}

  get count(): number {
    return this.columns.line.length;
  }

  at(index: number): FileTransaction {
    const { line, day, otherDay, sums, daily, total } = this.columns;
    return {
      line: line[index]!,
      day: day[index]!,
      otherDay: otherDay[index]!,
      sums: sums[index]!,
      daily: daily[index]!,
      total: total[index]!,
    };
  }

  /** Finds the transaction from whose id an id of the ledger comes. */
  find(id: string): { readonly index: number; readonly edition: number } | undefined {
    const exact = this.indexes.get(id);
    if (exact !== undefined) return { index: exact - 1, edition: 1 };
    const [, stem, edition] = /^(.+)~([2-9]|[1-9]\d{1,3})$/s.exec(id) ?? [];
    const place = stem === undefined ? undefined : this.indexes.get(stem);
    return place === undefined ? undefined : { index: place - 1, edition: Number(edition) };
  }

  add(id: string, transaction: FileTransaction): void {
    for (const name of COLUMNS) this.columns[name].push(transaction[name]);
    this.indexes.add(id, this.count);
    if (Buffer.byteLength(id) > MAX_STEM_BYTES) this.indexes.add(hashedId(id), this.count);
    if (this.prefixes.size < MAX_NAMES) this.prefixes.add(prefixOf(id));
    if (this.count <= MAX_NAMES) this.series.add(seriesOf(id));
    if (!Number.isNaN(transaction.day)) this.cover(transaction.day);
  }

  cover(day: number): void {
    this.firstDay = Math.min(this.firstDay, day);
    this.lastDay = Math.max(this.lastDay, day);
  }
}

/** @param paired undefined if the transfers were not paired from entries */
export async function readFileTransactions(
  passes: FilePasses,
  paired: PairedEntries | undefined,
  signal: AbortSignal,
): Promise<FileTransactions> {
  const file = new FileTransactions(!paired?.numberedDays.size);
  const fingerprints = new Fingerprints(passes.calendar);
  const now = Date.now() * 1000;
  for await (const { units } of chunksOfFile(passes)) {
    if (signal.aborted) throw interruptedError();
    for (const { transaction, rows } of units.filter((unit) => unit.transaction !== '')) {
      const effect = { ...NO_EFFECT };
      let time = Infinity;
      for (const transfer of rows.flatMap((row) => row.transfer ?? [])) {
        fingerprints.add(effect, transfer, transfer.amount ?? '', transfer.effectiveTime ?? 0);
        time = Math.min(time, transfer.effectiveTime || now);
        file.lastTime = Math.max(file.lastTime, transfer.effectiveTime || now);
        if (file.ledgers.size < MAX_NAMES) file.ledgers.add(transfer.ledger);
      }
      if (time === Infinity) continue;
      const { line } = rows[0]!;
      const otherTime = paired?.transactions.otherTimeAt(line) ?? time;
      const [day, otherDay] = [fingerprints.dayOf(time), fingerprints.dayOf(otherTime)];
      file.add(canonicalId(transaction), { line, day, otherDay, ...effect });
      file.firstTime = Math.min(file.firstTime, time);
      file.transferCount += rows.length;
    }
  }
  for await (const empty of paired?.transactions.emptyTransactions() ?? [])
    for (const { id, line } of empty) file.add(canonicalId(id), { line, day: NaN, otherDay: NaN, ...NO_EFFECT });
  for (const date of paired?.numberedDays.keys() ?? []) file.cover((Date.parse(date) * 1000) / DAY_MICROS);
  return file;
}

/** The largest prime that a JavaScript number holds exactly. */
const PRIME = 2n ** 53n - 111n;
const MAX_SCALE = 18;
const MAX_CACHED_HASHES = 100_000;

/** The first two numbers are zero for a transaction that moves nothing. */
export interface Effect {
  /** Equal for transactions that change each account by the same amount. */
  sums: number;
  /** Equal for those that also do so on the same days. */
  daily: number;
  /** Equal for those whose transfers add up to the same amount, whatever their accounts. */
  total: number;
}

export const NO_EFFECT: Readonly<Effect> = { sums: 0, daily: 0, total: 0 };

type Movement = Pick<NamedTransfer, 'debitAccount' | 'creditAccount'>;

/**
 * Reduces the effect of a transaction to a number: the sum of each account's hash times its change, modulo a prime.
 * The number is therefore the same however the entries were paired, and an account that only passes money on drops out.
 */
export class Fingerprints {
  private readonly hashes = new Map<string | number, bigint>();

  constructor(readonly calendar: Calendar) {}

  /** Returns the number of a local day, counted from 1970. */
  dayOf(time: number): number {
    return Math.floor(this.calendar.localTime(time) / DAY_MICROS);
  }

  /** @param time the effective time, or zero if the transfer has none */
  add(effect: Effect, { debitAccount = '', creditAccount = '' }: Movement, amount: string, time: number): void {
    const [, whole, fraction = ''] = /^(\d+)(?:\.(\d+))?$/.exec(amount) ?? [];
    // The ledger refuses such an amount, so it moves nothing.
    if (whole === undefined) return;
    const units = BigInt(whole + fraction.padEnd(MAX_SCALE, '0').slice(0, MAX_SCALE));
    const change = ((this.hashOf(creditAccount) + PRIME - this.hashOf(debitAccount)) * units) % PRIME;
    effect.sums = Number((BigInt(effect.sums) + change) % PRIME);
    effect.total = Number((BigInt(effect.total) + units) % PRIME);
    effect.daily = Number((BigInt(effect.daily) + change * this.hashOf(time ? this.dayOf(time) : NaN)) % PRIME);
  }

  private hashOf(accountOrDay: string | number): bigint {
    let value = this.hashes.get(accountOrDay);
    if (value !== undefined) return value;
    if (this.hashes.size >= MAX_CACHED_HASHES) this.hashes.clear();
    const text = typeof accountOrDay === 'string' ? accountOrDay.normalize('NFC') : `\n${accountOrDay}`;
    this.hashes.set(accountOrDay, (value = hash('sha256', text, 'buffer').readBigUInt64LE() % PRIME));
    return value;
  }
}

/** Returns the `sums` of the same transaction with debits and credits exchanged. */
export function mirrored(sums: number): number {
  return sums === 0 ? 0 : Number(PRIME) - sums;
}

/**
 * One call can mix transfers whose ids and accounts take different routes. Each transfer must get the outcome that one
 * partition gives it, whatever stands before it in the call.
 */
import { encodeCommands } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../src/ledger/reader';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import {
  createLedger,
  decodeRows,
  LedgerUnderTest,
  openAccount,
  packed,
  transfer,
  uuid,
} from '../ledger/ledger-under-test';
import { encodePackedRows } from '../support/record-bytes';
import { InMemoryPartitions } from './in-memory-partitions';
import { submitRecords, submitRows } from '../support/ledger-writes';

/** The accounts of each of four partitions. */
const ACCOUNTS = ['ae', 'dh', 'cg', 'bf'];
const OPTIONS = { subject: '', timeoutMs: 60_000 };

/** The numbers are partitions, counted from the payer's. */
interface Kind {
  readonly home: number;
  readonly payee?: number;
  /** Where an earlier transfer has used the id. In the payer's partition, that was the same transfer. */
  readonly usedIn?: number;
  readonly isTooLarge?: boolean;
}

const KINDS: Readonly<Record<string, Kind>> = {
  'an id at home': { home: 0 },
  'a foreign id': { home: 1 },
  'a foreign id that its home has used': { home: 1, usedIn: 1 },
  'a foreign id that a third partition has used': { home: 1, usedIn: 2 },
  'an id at home that another partition has used': { home: 0, usedIn: 3 },
  'a retry with an id at home': { home: 0, usedIn: 0 },
  'a retry with a foreign id': { home: 2, usedIn: 0 },
  'too little money': { home: 0, isTooLarge: true },
  'a payee elsewhere': { home: 0, payee: 1 },
  'a payee elsewhere and a foreign id': { home: 3, payee: 2 },
  'a retry with a payee elsewhere': { home: 0, payee: 3, usedIn: 0 },
};

interface Payment {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly amount: bigint;
}

const commandOf = ({ id, ...rest }: Payment): Command => transfer({ id: uuid(id), ...rest });

type Submit = (partitions: InMemoryPartitions, payments: readonly Payment[]) => Promise<readonly OutcomeRow[]>;

const FORMS: Readonly<Record<string, Submit>> = {
  'packed rows': async ({ ledger }, payments) => {
    const handleOf = (name: string): number => ledger.reader.account(name)!.handle;
    const rows = payments.map(({ id, from, to, amount }) => packed(id, handleOf(from), handleOf(to), amount));
    return decodeRows((await submitRows(ledger, encodePackedRows(rows), OPTIONS)).outcomes);
  },
  'encoded transfers': async ({ ledger }, payments) =>
    (await submitRecords(ledger, [encodeCommands(payments.map(commandOf))], payments.length, OPTIONS)).outcomes,
};

class Comparison {
  private readonly single = new LedgerUnderTest();
  private count = 0;

  constructor(
    private readonly partitions: InMemoryPartitions,
    private readonly submit: Submit,
  ) {}

  async prepare(): Promise<void> {
    const names = [...ACCOUNTS.join('')];
    expect(names.map((name) => this.partitions.ledger.partitionOf(name)).join('')).toBe('00112233');
    await this.toBoth([createLedger('JPY', { scale: 0 }), createLedger('USD', { min: -1_000_000n })]);
    await this.toBoth(names.map((name) => openAccount(name)));
  }

  /** @param call the kind of each transfer, and its payer's partition */
  async check(call: readonly (readonly [string, number])[]): Promise<void> {
    const earlier: Payment[] = [];
    const payments = call.map(([name, payer]) => {
      const { home, payee = 0, usedIn, isTooLarge } = KINDS[name]!;
      const account = (distance: number, index: number): string => ACCOUNTS[(payer + distance) % 4]![index]!;
      const id = 4 * ++this.count + ((payer + home) % 4);
      const amount = BigInt(isTooLarge ? 10_000_000 : this.count);
      const payment = { id, from: account(0, 0), to: account(payee, 1), amount };
      if (usedIn !== undefined)
        earlier.push(usedIn === 0 ? payment : { ...payment, from: account(usedIn, 0), to: account(usedIn, 1) });
      return payment;
    });
    if (earlier.length > 0) await this.toBoth(earlier.map(commandOf));
    const expected = this.single.do(...payments.map(commandOf));
    const outcomes = await this.submit(this.partitions, payments);
    const summaryIn = (reader: LedgerReader, rows: readonly OutcomeRow[]) => ({
      call,
      rows: rows.map((row, i) => summaryOf(reader, row, payments[i]!)),
      balances: [...ACCOUNTS.join('')].map((name) => reader.balance(reader.account(name)!.handle)!.posted),
    });
    const found = await this.partitions.read((reader) => summaryIn(reader, outcomes));
    expect(found).toEqual(summaryIn(this.single.state.reader, expected));
  }

  private async toBoth(commands: Command[]): Promise<void> {
    expect(await this.partitions.results(...commands)).toEqual(this.single.results(...commands));
  }
}

/** Handles, offsets and times depend on the number of partitions, so they are compared with what is stored. */
function summaryOf(reader: LedgerReader, row: OutcomeRow, { id }: Payment): unknown[] {
  const decision = [resultName(row.result), row.replayed, row.amount];
  if (decision[0] !== 'ok') return decision;
  const { offset, timestamp } = reader.transferById(normaliseId(uuid(id))!)!;
  const names = [row.debitHandle, row.creditHandle].map((handle) => reader.accountByHandle(handle)?.name);
  return [...decision, ...names, row.ledgerNumber, row.scale, row.offset - offset, row.timestamp - timestamp];
}

describe.each(Object.keys(FORMS))('a call of %s', (form) => {
  const names = Object.keys(KINDS);

  async function compare(isRestored: boolean, calls: readonly (readonly [string, number])[][]): Promise<void> {
    const partitions = new InMemoryPartitions({ partitions: 4, isRestored });
    try {
      const comparison = new Comparison(partitions, FORMS[form]!);
      await comparison.prepare();
      for (const call of calls) await comparison.check(call);
      expect(partitions.errors).toEqual([]);
    } finally {
      await partitions.finish();
    }
  }

  test.each([false, true])(
    'may have every kind of transfer from every partition (restored cluster: %s)',
    (isRestored) => {
      const from = (kinds: string[]) => kinds.flatMap((name) => [2, 0, 3, 1].map((payer) => [name, payer] as const));
      const withoutClaims = names.filter((name) => KINDS[name]!.home === 0);
      const orders = [names, names.toReversed(), withoutClaims, withoutClaims.toReversed()];
      const byPayer = orders.map((kinds) => from(kinds).sort((a, b) => a[1] - b[1]));
      return compare(isRestored, [...orders.map(from), ...byPayer]);
    },
  );

  test('may have any kind of transfer after any other', () => {
    const pairs = names.flatMap((first, i) =>
      names.map((second, j) => [first, second].map((name) => [name, (i + j) % 4] as const)),
    );
    return compare(false, pairs);
  });
});

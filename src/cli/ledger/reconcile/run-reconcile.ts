/** `ledger reconcile`: reads the statement, matches it, applies the result if asked to, and prints it. */
import { type LedgerClient } from '../../../client';
import { formatMinor } from '../../../ledger/commands/amounts';
import { type ImportOptions } from '../import/import-options';
import { type Output, timeText } from '../output';
import { type Session } from '../session';
import { Refused, throwIfInterrupted, UsageError } from '../terminal';
import { type BankLine, readStatement, type ReconciledAccount, type Statement } from './read-statement';
import { reconcile, reconciledLabel, type ReconcileOptions, type Reconciliation, sumOf } from './reconciliation';

/** Writes in flight while a reconciliation is applied. */
const WRITES_AT_ONCE = 64;

export interface ReconcileFlags extends ImportOptions, ReconcileOptions {
  readonly account: string;
  readonly apply: boolean;
  readonly book?: string;
}

interface Applied {
  labelled: number;
  booked: number;
  readonly refused: { readonly line: number; readonly result: string; readonly message: string }[];
}

export async function runReconcile(session: Session, file: string, flags: ReconcileFlags): Promise<void> {
  if (flags.book !== undefined && !flags.apply)
    throw new UsageError('reconcile: --book writes transfers, so it needs --apply');
  await session.connected(
    async (client) => {
      const { account: name, ledger, posted } = await client.balance(flags.account);
      const account = { name, ledger, scale: posted.split('.')[1]?.length ?? 0 };
      const statement = await readStatement(file, { session, client, account, options: flags });
      const compare = (options: ReconcileOptions): Promise<Reconciliation> =>
        session.waiting('matching', () => reconcile(client, account, statement, options));
      const found = await compare(flags);
      const applied = flags.apply ? await apply(session, client, account, found, flags.book) : undefined;
      const result = applied?.booked ? await compare({ ...flags, moneyIn: found.moneyIn }) : found;
      print(session.output, report(account, statement, result, applied));
      const [first] = applied?.refused ?? [];
      if (first)
        throw new Refused(
          first.result,
          `${applied?.refused.length} lines were not booked; line ${first.line}: ${first.message}`,
        );
    },
    { isBulk: true },
  );
}

/** Every write is idempotent, so a run that was interrupted can simply be repeated. */
async function apply(
  session: Session,
  client: LedgerClient,
  account: ReconciledAccount,
  { matches, onlyAtBank, doubts, moneyIn, isSideKnown }: Reconciliation,
  book: string | undefined,
): Promise<Applied> {
  const unbooked = book === undefined ? [] : onlyAtBank.filter((line) => !doubts.has(line));
  if (unbooked.length > 0 && !isSideKnown) {
    throw new UsageError(
      `reconcile: say with --money-in debit|credit on which side ${account.name} books money that comes in`,
    );
  }
  const label = reconciledLabel(account.name);
  const applied: Applied = { labelled: 0, booked: 0, refused: [] };
  const bookLine = async ({ id, amount, time, text, line }: BankLine, other: string): Promise<void> => {
    const isDebit = amount > 0n === (moneyIn === 'debit');
    const { result, message } = await client.transfer({
      id,
      debitAccount: isDebit ? account.name : other,
      creditAccount: isDebit ? other : account.name,
      amount: formatMinor(amount < 0n ? -amount : amount, account.scale),
      ledger: account.ledger,
      metadata: Buffer.from(text),
      labels: { [label]: id },
      ...(time !== undefined && { effectiveTime: time }),
    });
    if (result === 'ok') applied.booked++;
    else applied.refused.push({ line, result, message });
  };
  const writes = [
    ...[...matches].flatMap(([{ id }, { transfer, by }]) =>
      by === 'earlier'
        ? []
        : () => client.labelTransfer(transfer.id, { [label]: id }).then(() => void applied.labelled++),
    ),
    ...unbooked.map((line) => () => bookLine(line, book ?? '')),
  ];
  for (let i = 0; i < writes.length; i += WRITES_AT_ONCE) {
    throwIfInterrupted(session.terminal);
    await Promise.all(writes.slice(i, i + WRITES_AT_ONCE).map((write) => write()));
  }
  return applied;
}

function report(
  { name, scale }: ReconciledAccount,
  { closing }: Statement,
  result: Reconciliation,
  applied: Applied | undefined,
) {
  const text = (minor: bigint): string => formatMinor(minor, scale);
  const date = (time: number | undefined): string | null => (time === undefined ? null : timeText(time).slice(0, 10));
  const lineOf = (line: BankLine) => ({
    line: line.line,
    date: date(line.time),
    amount: text(line.amount),
    text: line.text,
  });
  const [onlyAtBank, onlyInLedger] = [sumOf(result.onlyAtBank), sumOf(result.onlyInLedger)];
  const difference = closing === undefined ? undefined : closing - result.ledgerClosing;
  return {
    account: name,
    moneyIn: result.moneyIn,
    matched: [...result.matches]
      .map(([line, { transfer, by }]) => ({ ...lineOf(line), transfer: transfer.id, by }))
      .sort((a, b) => a.line - b.line),
    onlyAtBank: result.onlyAtBank.map((line) => ({ ...lineOf(line), doubt: result.doubts.get(line) ?? null })),
    onlyInLedger: result.onlyInLedger.map(({ id, time, amount }) => ({
      transfer: id,
      date: date(time),
      amount: text(amount),
    })),
    balances: {
      bank: closing === undefined ? null : text(closing),
      ledger: text(result.ledgerClosing),
      difference: difference === undefined ? null : text(difference),
      onlyAtBank: text(onlyAtBank),
      onlyInLedger: text(onlyInLedger),
      datedLater: text(result.datedLater),
      unexplained: difference === undefined ? null : text(difference - onlyAtBank + onlyInLedger - result.datedLater),
    },
    applied: applied ?? null,
  };
}

function print(output: Output, result: ReturnType<typeof report>): void {
  if (output.json) return output.document(result);
  const { account, moneyIn, matched, onlyAtBank, onlyInLedger, balances, applied } = result;
  const section = (title: string, rows: readonly Readonly<Record<string, string | number | null>>[]): void => {
    output.line(`${title}: ${rows.length}`);
    const cells = rows.map((row) => Object.values(row).map((cell) => cell ?? undefined));
    if (rows[0]) output.list({}, Object.keys(rows[0]), cells);
    output.line('');
  };
  section('matched', matched);
  section('only at the bank', onlyAtBank);
  section('only in the ledger', onlyInLedger);
  output.record({}, [
    ['closing balance at the bank', balances.bank ?? 'not in the file'],
    ['closing balance in the ledger', balances.ledger],
    ['difference', balances.difference ?? undefined],
    ['  lines only at the bank', balances.onlyAtBank],
    ['  less transfers only in the ledger', balances.onlyInLedger],
    ['  matched transfers dated after the statement', balances.datedLater],
    ['  from before the statement', balances.unexplained ?? undefined],
  ]);
  output.note(`money that came in is a ${moneyIn} of ${JSON.stringify(account)}; --money-in changes that`);
  if (applied) output.line(`labelled ${applied.labelled} transfers, and booked ${applied.booked} lines`);
}

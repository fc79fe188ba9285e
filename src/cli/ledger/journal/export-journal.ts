/** `ledger export`: writes the transfers of a ledger as a journal for hledger or Beancount, in the order of effective time. */
import { once } from 'node:events';
import { type LedgerClient, LedgerError, type ListedTransfer } from '../../../client';
import { PatternList } from '../../../ledger/accounting/name-pattern';
import { parseMinorUnits } from '../../../projection/history/number-parsing';
import { allTransfers } from '../all-transfers';
import { type Session } from '../session';
import { Refused, throwIfInterrupted } from '../terminal';
import { BeancountFormat } from './beancount';
import { HledgerFormat } from './hledger';
import { type JournalEntry, type JournalFormat, type JournalLedger } from './journal-format';

const FORMATS = { hledger: HledgerFormat, beancount: BeancountFormat };

export interface JournalOptions {
  readonly format: keyof typeof FORMATS;
  readonly ledger: { readonly code: string; readonly scale: number };
  readonly from: number | undefined;
  readonly to: number | undefined;
}

export async function exportJournal(session: Session, client: LedgerClient, options: JournalOptions): Promise<void> {
  const { code, scale } = options.ledger;
  const { accounts } = await client.accounting.chart(code);
  const patterns = new PatternList(accounts.map(({ pattern }) => pattern));
  const ledger: JournalLedger = { code, scale, typeOf: (account) => accounts[patterns.indexOf(account)]?.type };
  const format: JournalFormat = new FORMATS[options.format](ledger);
  const { stdout } = session.terminal;
  const write = async (text: string): Promise<void> => {
    if (!stdout.write(text)) await once(stdout, 'drain');
  };
  const balances = new Map<string, bigint>();
  let lastDate: string | undefined;
  for await (const entry of entries(client, options)) {
    throwIfInterrupted(session.terminal);
    let text = lastDate === undefined ? format.header() : '';
    for (const [account, amount] of entry.postings) {
      if (!balances.has(account)) text += format.declare(account, entry.date);
      balances.set(account, (balances.get(account) ?? 0n) + amount);
    }
    await write(text + format.entry(entry));
    lastDate = entry.date;
  }
  if (lastDate === undefined) return write(format.header());
  for (const line of format.assertions(lastDate, balances)) await write(line);
  await compareWithTrialBalance(session, client, options, balances);
}

function dateOf(micros: number): string {
  return new Date(Math.floor(micros / 1000)).toISOString().slice(0, 10);
}

/** Consecutive transfers of one transaction on one day form one entry. */
async function* entries(client: LedgerClient, { ledger, from, to }: JournalOptions): AsyncGenerator<JournalEntry> {
  if (from !== undefined) {
    const { rows } = await client.accounting.trialBalance(ledger.code, { to: from });
    const postings = rows.map(({ name, closing }) => [name, -parseMinorUnits(closing, ledger.scale)] as const);
    if (rows.length > 0) yield { date: dateOf(from), description: 'opening balances', labels: {}, postings };
  }
  const range = { ...(from !== undefined && { fromTime: from }), ...(to !== undefined && { toTime: to }) };
  let open:
    { readonly first: ListedTransfer; readonly entry: JournalEntry & { postings: [string, bigint][] } } | undefined;
  for await (const transfer of allTransfers(client, { ledger: ledger.code, by: 'effective', ...range })) {
    const moved = parseMinorUnits(transfer.amountMoved, ledger.scale);
    if (moved === 0n) continue;
    const date = dateOf(transfer.effectiveTime || transfer.timestamp);
    if (
      !open ||
      transfer.transaction === '' ||
      transfer.transaction !== open.first.transaction ||
      date !== open.entry.date
    ) {
      if (open) yield open.entry;
      const description = transfer.transaction || transfer.id;
      open = { first: transfer, entry: { date, description, labels: transfer.labels ?? {}, postings: [] } };
    }
    open.entry.postings.push([transfer.debitAccount, moved], [transfer.creditAccount, -moved]);
  }
  if (open) yield open.entry;
}

/** The assertions are sums of the exported transfers. They say something about the ledger only if it has the same sums. */
async function compareWithTrialBalance(
  { output }: Session,
  client: LedgerClient,
  { ledger, to }: JournalOptions,
  balances: ReadonlyMap<string, bigint>,
): Promise<void> {
  try {
    const { rows, closed } = await client.accounting.trialBalance(ledger.code, to === undefined ? {} : { to });
    const other = rows.find(
      ({ name, closing }) => -parseMinorUnits(closing, ledger.scale) !== (balances.get(name) ?? 0n),
    );
    if (!other) return;
    // A cross-partition transfer at the very end of the range is in the journal, although its payee got it just after.
    if (closed && !rows.some(({ name }) => name === 'in-transit')) {
      throw new Refused('journal_differs', `the journal and the trial balance differ for ${other.name}`);
    }
    output.printError(
      `${other.name} changed during the export, so the journal asserts the balances of the exported transfers`,
    );
  } catch (error) {
    if (!(error instanceof LedgerError) || error.reason !== 'REPORT_TOO_LARGE') throw error;
    output.printError(
      'the ledger has too many accounts for one trial balance, so the journal was not compared with it',
    );
  }
}

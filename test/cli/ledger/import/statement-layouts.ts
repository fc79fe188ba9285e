/** Statement layouts of banks and payment providers, with random choices for the details that vary among them. */
import { writeFileSync } from 'node:fs';
import { csvCell } from '../../../../src/text/csv-cell';
import { type SeededRandom } from '../../../support/seeded-random';
import { camt, mt940, ofx, xmlText } from './bank-files';
import { decimal, type Payment, pick, type Statement } from './random-statement';
import { writeWorkbook } from './workbook-file';

export interface Layout {
  readonly fees: boolean;
  readonly pending: boolean;
  readonly pendingRowsHaveBalance?: boolean;
  /** Whether the file and the opening balance together determine the closing balance. */
  readonly statesBalance: boolean;
  /** Whether a wrong row can be detected from the file alone. */
  readonly checksItself: boolean;
  readonly options: readonly string[];
  write(path: string, statement: Statement): Promise<void> | void;
}

type Table = (statement: Statement) => string[][];

const LANGUAGES = [
  {
    names: ['Date', 'Description', 'Amount', 'Debit', 'Credit', 'Type', 'Balance', 'Status'],
    words: ['Credit', 'Debit', 'Posted', 'Pending', 'Opening balance', 'Closing balance', 'Total'],
    marks: ['.', ','],
    dates: ['YYYY-MM-DD', 'MM/DD/YYYY', 'DD/MM/YYYY', 'DD-Mar-25', 'YYYY-MM-DD 09:30 Europe/London'],
  },
  {
    names: ['Buchungstag', 'Verwendungszweck', 'Betrag (USD)', 'Soll', 'Haben', 'S/H', 'Saldo', 'Status'],
    words: ['H', 'S', 'Gebucht', 'Vorgemerkt', 'Anfangssaldo', 'Endsaldo', 'Summe'],
    marks: [',', '.'],
    dates: ['DD.MM.YYYY', 'DD.MM.25', 'DD. März YYYY'],
  },
  {
    names: ['Date', 'Libellé', 'Montant', 'Débit', 'Crédit', 'Sens', 'Solde', 'Statut'],
    words: ['Crédit', 'Débit', 'Comptabilisé', 'En attente', 'Solde initial', 'Nouveau solde', 'Total'],
    marks: [',', '\u202f'],
    dates: ['DD/MM/YYYY', 'DD mars YYYY'],
  },
] as const;

function dateIn(pattern: string, day: string): string {
  return pattern.replace('YYYY', day.slice(0, 4)).replace('MM', day.slice(5, 7)).replace('DD', day.slice(8));
}

function inOrder(random: SeededRandom): (statement: Statement) => Statement {
  const isNewestFirst = random.chance(0.5);
  return (statement) => (isNewestFirst ? { ...statement, payments: [...statement.payments].reverse() } : statement);
}

/** Writes a table as CSV or as a workbook. */
function container(random: SeededRandom, table: Table): Layout['write'] {
  const separator = pick(random, [',', ';', '\t', 'workbook']);
  const encoding = pick(random, ['utf8', 'utf16le'] as const);
  const end = pick(random, ['\n', '\r\n']);
  return async (path, statement) => {
    const rows = table(statement);
    if (separator === 'workbook') {
      const cell = (text: string): string => `<c t="inlineStr"><is><t>${xmlText(text)}</t></is></c>`;
      return writeWorkbook(path, {
        sheets: { Rows: rows.map((row) => `<row>${row.map(cell).join('')}</row>`).join('') },
      });
    }
    const lines = rows.map((row) => row.map((cell) => csvCell(cell, separator)).join(separator));
    writeFileSync(path, `\ufeff${lines.join(end)}${end}`, encoding);
  };
}

function bankTable(random: SeededRandom): Layout {
  const { names, words, marks, dates } = pick(random, LANGUAGES);
  const [dateName, textName, amountName, debitName, creditName, typeName, balanceName, statusName] = names;
  const [credit, debit, booked, pending, openingLabel, closingLabel, totalLabel] = words;
  const pattern = pick(random, dates);
  const style = pick(random, ['signed', 'columns', 'direction'] as const);
  const hasBalance = random.chance(0.6);
  const hasStatus = hasBalance && random.chance(0.5);
  const hasHeader = random.chance(0.8);
  const summary = pick(random, ['none', 'total', 'balances', hasHeader ? 'titles' : 'none'] as const);
  const group = random.chance(0.5) ? marks[1] : '';
  const number = (cents: number): string => decimal(cents, marks[0]).replace(/(?<=\d)(?=\d{3}\D)/, group);
  const money = (cents: number): string[] => {
    if (style === 'signed') return [number(cents)];
    if (style === 'direction') return [number(Math.abs(cents)), cents < 0 ? debit : credit];
    return cents < 0 ? [number(-cents), ''] : ['', number(cents)];
  };
  const row = (first: string[], balance: string, status: string): string[] => [
    ...first,
    ...(hasBalance ? [balance] : []),
    ...(hasStatus ? [status] : []),
  ];
  const moneyNames = { signed: [amountName], columns: [debitName, creditName], direction: [amountName, typeName] }[
    style
  ];
  const header = row([dateName, textName, ...moneyNames], balanceName, statusName);
  const ordered = inOrder(random);
  const table: Table = (statement) => {
    const { opening, closing, payments } = ordered(statement);
    const labelled = (label: string, cents: number): string[] => row(['', label, ...money(cents)], '', '');
    const rows = payments.map(({ day, text, gross, balance, isBooked }) =>
      row([dateIn(pattern, day), text, ...money(gross)], isBooked ? number(balance) : '', isBooked ? booked : pending),
    );
    return [
      ...(summary === 'titles' ? [[openingLabel, number(opening)], [closingLabel, number(closing)], ['']] : []),
      ...(hasHeader ? [header] : []),
      ...(summary === 'balances' ? [labelled(openingLabel, opening), ...rows, labelled(closingLabel, closing)] : rows),
      ...(summary === 'total' ? [labelled(totalLabel, closing - opening)] : []),
    ];
  };
  return {
    fees: false,
    pending: hasStatus,
    statesBalance: hasBalance || summary === 'balances' || summary === 'titles',
    checksItself: summary === 'balances' || summary === 'titles',
    options: ['--profile', 'bank', ...(hasHeader ? [] : ['--columns', header.join(',')])],
    write: container(random, table),
  };
}

function paypal(random: SeededRandom): Layout {
  const zone = pick(random, ['PST', 'CET', 'America/Los_Angeles']);
  const header = 'Date,Time,TimeZone,Type,Status,Currency,Gross,Fee,Net,Transaction ID,Balance'.split(',');
  const ordered = inOrder(random);
  const row = ({ id, day, gross, fee, balance, isBooked }: Payment): string[] => {
    // PayPal includes some pending rows in the balance, such as money that it is drawing from a bank.
    const status = isBooked && (id.endsWith('-0') || gross % 3 !== 0) ? 'Completed' : 'Pending';
    const amounts = [gross, -fee, gross - fee].map((cents) => decimal(cents));
    return [dateIn('MM/DD/YYYY', day), '09:00:00', zone, 'Payment', status, 'USD', ...amounts, id, decimal(balance)];
  };
  const write = container(random, (statement) => [header, ...ordered(statement).payments.map(row)]);
  return {
    fees: true,
    pending: true,
    pendingRowsHaveBalance: true,
    statesBalance: true,
    checksItself: false,
    options: ['--profile', 'paypal'],
    write,
  };
}

function stripe(random: SeededRandom): Layout {
  const header = 'balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category'.split(',');
  const ordered = inOrder(random);
  const row = ({ id, day, gross, fee }: Payment): string[] => {
    return [id, `${day} 09:00:00`, 'usd', ...[gross, fee, gross - fee].map((cents) => decimal(cents)), 'charge'];
  };
  const write = container(random, (statement) => [header, ...ordered(statement).payments.map(row)]);
  return {
    fees: true,
    pending: false,
    statesBalance: false,
    checksItself: false,
    options: ['--profile', 'stripe'],
    write,
  };
}

function bankFile(random: SeededRandom): Layout {
  const format = pick(random, ['camt', 'mt940', 'ofx'] as const);
  const isNew = random.chance(0.5);
  const ordered = inOrder(random);
  const writers = {
    camt: (statement: Statement) => camt(statement, isNew ? 8 : 2),
    mt940: (statement: Statement) => mt940(statement, isNew),
    ofx: (statement: Statement) => ofx(statement, isNew ? 2 : 1),
  };
  const encoding = format === 'ofx' && !isNew ? 'latin1' : 'utf8';
  return {
    fees: false,
    pending: format === 'camt',
    statesBalance: true,
    checksItself: format !== 'ofx',
    options: [],
    write: (path, statement) => writeFileSync(path, writers[format](ordered(statement)), encoding),
  };
}

export function randomLayout(random: SeededRandom): Layout {
  return pick(random, [bankTable, bankTable, bankTable, bankTable, paypal, stripe, bankFile, bankFile, bankFile])(
    random,
  );
}

import { isDirectionTitle } from '../../../src/books/import-files/statement/direction-titles';

function spellingsOf(titles: string): string[] {
  return titles
    .split(/,\s+/)
    .flatMap((title) => [' ', '', '_', '-', '. ', '/'].map((separator) => title.replaceAll(' ', separator)))
    .flatMap((title) => [title, title.toUpperCase(), title.toLowerCase()]);
}

test('the titles that banks use for a direction are recognized in every spelling', () => {
  const titles = `Dr Cr Ind, D C Flag, Cr Db Code, Dr or Cr, Cdt Dbt, Transaction Code, Type of Transaction, Txn Type Code,
    Entry, Mark, Dir, Flow, In Out, S H Kennzeichen, Umsatz Art, Type d'opération, Sens de l'opération, Naturaleza,
    Tipo de lançamento, Mutatie soort, Amount Sign, Deposit Withdrawal, Art der Buchung, Art des Umsatzes,
    Type of the Transaction, Tipo dell'operazione, Transaction Types, Entrada Salida, Part Tran Type, SHKZG,
    Card Debit Credit Indicator, Credit Card Debit Credit`;
  expect(spellingsOf(titles).filter((title) => !isDirectionTitle(title))).toEqual([]);
});

test('other titles are not', () => {
  const titles = `Flat, Card Type, Account Type, Room Type, Code, Category, Part, Team, Grade, Block, Class, Initials,
    Tax Code, Bank Code, Line, Payment Status, Payment Method, Door, Desk, Shop, Dock, Debit Credit Card, Credit or Debit Card,
    Debit Card Credit Card, Dr Cr Card Type, Debit Kreditkarte, Carte de débit crédit, Tarjeta débito crédito`;
  expect(spellingsOf(titles).filter(isDirectionTitle)).toEqual([]);
});

/**
 * Import profiles for common export formats. With `--save-profile`, users can copy a profile as a starting point for
 * their own profile.
 */
import { DESCRIPTIVE_TITLES, type ImportProfile, splitNames } from './import-profile';
import { PROVIDERS, UNMAPPED_FIELDS } from './provider-profiles';

/**
 * The usual titles in bank statements. If a file has several candidate columns for the id, the date or the description,
 * the first in the list is used. These three fields identify rows that were imported before, so append new names at the
 * end of a list, and never add to the list of ids.
 */
const BANK_TITLES = {
  id: splitNames("Transaction ID, Transaction Reference, Numéro d'opération, Référence de l'opération,"),
  effective_time: splitNames(`Date, Booking Date, Transaction Date, Posting Date, Buchungstag, Buchungsdatum, Datum,
      Date d'opération, Date de l'opération, Date de comptabilisation, Fecha, Data, Completed Date, Posted Date, Post Date,
      Trans. Date, Txn Date, Buchung, Date opération, Fecha operación, Fecha de operación, Data contabile, Data operazione,
      Boekingsdatum, Transactiedatum, Value Date, Valutadatum, Wertstellung, Date de valeur, Fecha valor, Data valuta,`),
  amount: splitNames(`Amount, Amount Currency, Betrag, Umsatz, Montant, Importe, Importo, Bedrag, Transaction Amount,
      Transactiebedrag, Valor, Kwota, Belopp,`),
  debit: splitNames(`Debit, Debit Amount, Paid Out, Money Out, Soll, Belastung, Débit, Cargo, Dare, Addebito, Debits,
      Withdrawal, Withdrawals, Withdrawal Amount, Withdrawal Amt., Outflow, Ausgang, Debe, Débito, Addebiti, Uscite, Debet,`),
  credit:
    splitNames(`Credit, Credit Amount, Paid In, Money In, Haben, Gutschrift, Crédit, Abono, Avere, Credits, Deposit,
      Deposits, Deposit Amount, Deposit Amt., Inflow, Eingang, Haber, Crédito, Accredito, Accrediti, Entrate,`),
  currency: splitNames('Currency, Währung, Devise, Moneda, Divisa, Munt, Waehrung, Moeda, Muntsoort, Waluta,'),
  metadata_text: splitNames(`Description, Label, Memo, Details, Verwendungszweck, Libellé, Concepto, Causale,
      Transaction Description, Narrative, Narration, Particulars, Payee, Name, Buchungstext, Beschreibung, Omschrijving,
      Naam / Omschrijving, Descripción, Descrizione, Descrição, Histórico, Text, Reference,`),
};

const BANK_PROFILE: ImportProfile = {
  description:
    'a bank statement with signed amounts or with debit and credit columns; add --own-account and the counter account',
  kind: 'transfers',
  map: BANK_TITLES,
  // Some banks put DEBIT and CREDIT into the column Details.
  'ignore-columns': [DESCRIPTIVE_TITLES, BANK_TITLES.id, BANK_TITLES.effective_time, BANK_TITLES.metadata_text]
    .flat()
    .filter((title) => title !== '' && title !== 'Details'),
  set: UNMAPPED_FIELDS,
};

export const BUILT_IN_PROFILES: ReadonlyMap<string, ImportProfile> = new Map([
  ...Object.entries(PROVIDERS).map(([name, { profile }]) => [name, profile] as const),
  ['bank', BANK_PROFILE],
]);

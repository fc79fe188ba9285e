/**
 * Import profiles for common export formats. With `--save-profile`, users can copy a profile as a starting point for
 * their own profile.
 */
import {
  DESCRIPTIVE_TITLES,
  type ImportProfile,
  mappingOf,
  namedColumns,
  splitNames,
  withFlags,
} from './import-profile';
import { UsageError } from '../../../errors/command-errors';
import { leadingRows } from '../formats/csv-fields';
import { type Need } from '../needs';
import { columnName } from './column-mapping';

// The layouts of payment providers' exports. A row without an id is identified by its account, date, amount and
// `reference`, so a released profile must keep the columns of these fields.

export interface Provider {
  readonly profile: ImportProfile;
  /** Titles that together occur only in this provider's export. */
  readonly marks: readonly string[];
}

/**
 * Columns with these names mean something different in other systems, so they must not be mapped to the ledger fields
 * of the same name.
 */
const UNMAPPED_FIELDS = { transaction: '', code: '', kind: '', metadata: '' };

/** The columns of an export that do not change what it books. */
const ignoring = (titles: string): string[] => [...DESCRIPTIVE_TITLES, ...splitNames(titles)];

const STRIPE_PROFILE: ImportProfile = {
  description: "Stripe's itemized balance or payout report, or its balance transactions",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`created*, available_on*, effective_at*, automatic_payout_*, payout_*, trace_id*, transfer, transfer_id,
    transfer_date*, transfer_group, type, reporting_category, source, source_id, id, object, status, livemode, exchange_rate,
    customer_*, shipping_*, card_*, charge_id, charge_created*, payment_intent_id, payment_method_type, invoice_id, order_id,
    subscription_id, refund_id, dispute_id, dispute_reason, statement_descriptor, is_link, *metadata*`),
  'own-account': 'stripe:{currency}',
  map: {
    id: ['balance_transaction_id', 'id'],
    event_id: ['source_id', 'source', 'balance_transaction_id', 'id'],
    effective_time: ['created_utc', 'created (UTC)', 'created', 'created date (UTC)'],
    currency: 'currency',
    amount: ['gross', 'amount'],
    fee: 'fee',
    net: 'net',
    metadata_text: ['description', ''],
  },
  set: {
    counter_account: 'stripe:{currency}:{reporting_category|type}',
    fee_account: 'stripe:{currency}:fees',
    direction: '',
    ...UNMAPPED_FIELDS,
  },
  // In Stripe, "pending" means that the money has been received but cannot be paid out yet, so these rows are imported.
  status: { pending: 'take' },
};

/**
 * The report `payouts.itemized` writes a payout without a minus, and its reversal with one. A payout that has failed
 * still counts, because its reversal has a row of its own.
 */
const STRIPE_PAYOUTS: ImportProfile = {
  map: { effective_time: splitNames('effective_at_utc, effective_at (UTC), effective_at, created_utc, created') },
  set: { direction: '{reporting_category|type}' },
  direction: { payout: 'out', payout_reversal: 'in', payout_failure: 'in', payout_cancel: 'in' },
  credits: 'minus',
};

const CURRENCY_COLUMNS = 'Currency|Währung|Devise|Divisa|Moneda|Moeda|Valuta';
const DATE_TEMPLATE = '{Date|Datum|Fecha|Data} {Time|Uhrzeit|Heure|Hora|Orario|Ora|Tijd}';
const ZONE_TEMPLATE = '{TimeZone|Time Zone|Zeitzone|Fuseau horaire|Zona horaria|Fuso orario|Fuso horário|Tijdzone}';

const PAYPAL_ID_COLUMNS = splitNames(`Transaction ID, Transaktionscode, Numéro de transaction, Id. de transacción,
  Codice transazione, Transactiereferentie, ID da transação`);

const PAYPAL_PROFILE: ImportProfile = {
  description: "PayPal's activity report and monthly statement",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`*mail*, *address*, *adres*, *indirizzo*, *direcci*, *endereço*, *phone*, *telef*, *téléphone*, Type,
    Item Title, Item ID, Item URL, Item Details, Option *, Quantity, Shipping and Handling Amount, Insurance Amount, Sales Tax,
    Tip, Discount, Reference Txn ID, Invoice ID, Custom Number, Receipt ID, Subscription Number, Auction Site, Buyer ID,
    Closing Date, Escrow Id, Town/City, State/Province*, County, Zip/Postal Code, Postcode, *Country Code, Bank Name,
    Bank Account, Payment Source, Card Type, Transaction Event Code, Payment Tracking ID, Bank Reference ID, Artikel*, Betreff,
    Versand- und Bearbeitungsgebühr, Versicherungsbetrag, Umsatzsteuer, Zugehöriger Transaktionscode, Rechnungsnummer,
    Zollnummer, Anzahl, Empfangsnummer, Ort, Bundesland, PLZ, Land, Hinweis, Ländervorwahl, Name der Bank, Bankkonto, Objet,
    *de l'objet, Montant des frais d*, Montant de l'assurance, TVA, Numéro de *, Quantité, Ville, État/Province*, Code postal,
    Pays, Remarque, Indicatif pays, Nom de la banque, Compte bancaire, Asunto, Oggetto, Onderwerp`),
  'own-account': `paypal:{${CURRENCY_COLUMNS}}`,
  map: {
    id: PAYPAL_ID_COLUMNS,
    event_id: PAYPAL_ID_COLUMNS,
    currency: CURRENCY_COLUMNS.split('|'),
    amount: splitNames('Gross, Brutto, Avant commission, Brut, Bruto, Lordo'),
    fee: splitNames('Fee, Gebühr, Entgelt, Commission, Frais, Comisión, Tarifa, Tariffa, Kosten'),
    net: splitNames('Net, Netto, Neto, Líquido'),
    metadata_text: splitNames(
      'Subject, Item Title, Name, Betreff, Objet, Asunto, Oggetto, Onderwerp, Nom, Nombre, Nome, Naam,',
    ),
  },
  set: {
    counter_account: `paypal:{${CURRENCY_COLUMNS}}:{Type|Description|Typ|Beschreibung|Tipo|Descripción|Descrizione|Omschrijving}`,
    fee_account: `paypal:{${CURRENCY_COLUMNS}}:fees`,
    effective_time: `${DATE_TEMPLATE} ${ZONE_TEMPLATE}`,
    direction: '',
    ...UNMAPPED_FIELDS,
  },
};

/** See docs.adyen.com/reporting/settlement-detail-report. The gross amounts can be in another currency than the account. */
const ADYEN_PROFILE: ImportProfile = {
  description: "Adyen's settlement details report",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Company Account, Merchant*Reference, Modification Merchant Reference, Payment Method*, Type, Exchange Rate,
    Batch Number, Reserved*, * (AMS), Authorised Date*, Surcharge Amount, Gratuity Amount, Store, Terminal ID, Shopper *,
    Global Card Brand, Issuer Country, Funding Source, Acquirer*, ARN, Metadata`),
  'own-account': 'adyen:{Merchant Account}:{Net Currency}',
  map: {
    effective_time: 'Creation Date',
    time_zone: 'TimeZone',
    currency: 'Net Currency',
    debit: 'Net Debit (NC)',
    credit: 'Net Credit (NC)',
    booking_time: ['Booking Date', ''],
    booking_zone: ['Booking Date TimeZone', ''],
    bank_account: ['Merchant Account', ''],
    included_fee: splitNames('Commission (NC), Markup (NC), Scheme Fees (NC), Interchange (NC),'),
    total_fee: ['Payment Fees (NC)', ''],
    other_fee: ['DCC Markup (NC)', ''],
    gross: ['Gross Debit (GC)', 'Gross Credit (GC)', ''],
    gross_currency: ['Gross Currency', ''],
  },
  set: {
    counter_account: 'adyen:{Merchant Account}:{Net Currency}:{Type}',
    fee_account: 'adyen:{Merchant Account}:{Net Currency}:fees',
    // A payment, its refunds and its chargebacks have the same Psp Reference, and fees and payouts have none.
    reference: '{Type} {Psp Reference} {Modification Reference}',
    event_id: '{Psp Reference} {Modification Reference}',
    metadata_text: '{Type} {Merchant Reference}',
    fee: '',
    status: '',
    direction: '',
    ...UNMAPPED_FIELDS,
  },
  // Without these signs, a batch whose only fee was returned would seem to write its fees with a minus.
  charges: 'plus',
  credits: 'plus',
};

const SHOPIFY_PROFILE: ImportProfile = {
  description: 'the transactions of Shopify Payments',
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Card Brand, Card Source, Payout Status, Payout Date, Payout ID, Available On, Checkout, Payment Method Name,
    Presentment Amount, Presentment Currency, VAT, GST, Business Entity *`),
  'own-account': 'shopify:{Currency}',
  map: {
    effective_time: 'Transaction Date',
    event_id: 'Order',
    currency: ['Currency', ''],
    amount: 'Amount',
    fee: 'Fee',
    net: 'Net',
  },
  set: {
    counter_account: 'shopify:{Currency}:{Type}',
    fee_account: 'shopify:{Currency}:fees',
    reference: '{Type} {Order}',
    metadata_text: '{Type} {Order}',
    direction: '',
    // The column Payout Status is about the later payout. The sale has happened even if that has failed.
    status: '',
    ...UNMAPPED_FIELDS,
  },
};

const WISE_PROFILE: ImportProfile = {
  description: 'the statement of a balance at Wise',
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Date Time, Payment Reference, Exchange *, Payer Name, Payee *, Card Last Four Digits, Card Holder Full Name,
    Attachment, Total fees, Transaction Details Type`),
  'own-account': 'wise:{Currency}',
  dates: 'dmy',
  map: {
    // Older statements lack the column Date Time, and a row must have the same id in both.
    effective_time: 'Date',
    // A payment and the row of its fee have the same id, and so do both sides of a conversion.
    reference: ['TransferWise ID', 'Wise ID'],
    currency: 'Currency',
    amount: 'Amount',
    balance: 'Running Balance',
    metadata_text: 'Description',
  },
  // Total fees are already part of the amount, or have a row of their own.
  set: { counter_account: 'wise:{Currency}:unsorted', fee: '', direction: '', status: '', ...UNMAPPED_FIELDS },
};

const MERCURY_PROFILE: ImportProfile = {
  description: "Mercury's export of transactions, with one or several accounts",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Bank Description, Last Four Digits, Name On Card, *Category, *GL Code, Merchant Type, Timestamp, Original Currency,
    Tags, Cardholder Email, Tracking ID, Failure Reason`),
  'own-account': 'mercury:{Source Account}',
  ledger: 'USD',
  dates: 'mdy',
  map: {
    effective_time: ['Date (UTC)', 'Date'],
    amount: 'Amount',
    status: 'Status',
    reference: 'Description',
    metadata_text: 'Description',
  },
  // The amounts are in dollars, whatever the column Original Currency says.
  set: { counter_account: 'mercury:unsorted', currency: '', fee: '', direction: '', ...UNMAPPED_FIELDS },
  // Incoming payments are "Sent" too. A pending one comes again in a later export, possibly with another date or amount.
  status: { sent: 'take', pending: 'skip', blocked: 'skip' },
};

const PROVIDERS: Readonly<Record<string, Provider>> = {
  stripe: { profile: STRIPE_PROFILE, marks: ['balance_transaction_id', 'gross'] },
  paypal: { profile: PAYPAL_PROFILE, marks: ['Transaction ID', 'Gross', 'From Email Address'] },
  adyen: { profile: ADYEN_PROFILE, marks: ['Psp Reference', 'Net Credit (NC)', 'Creation Date'] },
  shopify: { profile: SHOPIFY_PROFILE, marks: ['Transaction Date', 'Order', 'Payout Status', 'Net'] },
  wise: { profile: WISE_PROFILE, marks: ['TransferWise ID', 'Running Balance'] },
  mercury: { profile: MERCURY_PROFILE, marks: ['Source Account', 'Bank Description', 'Status'] },
};

/**
 * Names the profile for a file that could not be read, if its header is a provider's.
 * @param head the start of the file
 * @param given the value of `--profile`
 */
export function providerNeed(head: string, given: string | undefined): Need | undefined {
  const fits = ({ marks }: Provider): boolean => hasTitles(head, marks);
  const [name, provider] = Object.entries(PROVIDERS).find(([, one]) => fits(one)) ?? [];
  if (!provider || name === given) return undefined;
  return { problem: `the file looks like ${provider.profile.description}`, choices: { [`--profile ${name}`]: '' } };
}

/**
 * Returns the profile for the report that the file is, if a provider has several.
 * @param named the value of `--profile`, which may be a saved copy of the provider's
 */
export function profileOfReport(head: string, named: ImportProfile): ImportProfile {
  const isPayouts = named.description === STRIPE_PROFILE.description && hasTitles(head, ['payout_id']);
  return isPayouts ? withFlags(named, STRIPE_PAYOUTS) : named;
}

/** Wise's transaction history has both sides of a conversion in one row, so it is read only by the user's own options. */
export function rejectWiseHistory(head: string, profile: ImportProfile): void {
  const isDescribed = [...namedColumns(mappingOf(profile))].some((name) => name.includes('(after_fees)'));
  if (isDescribed || !hasTitles(head, ['Source amount (after fees)'])) return;
  const advice = 'export the statement of each balance instead, and import it with --profile wise';
  throw new UsageError(`import: the file is Wise's transaction history; ${advice}`);
}

function hasTitles(head: string, titles: readonly string[]): boolean {
  return leadingRows(head).some(({ names }) => titles.every((title) => names.includes(columnName(title))));
}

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
